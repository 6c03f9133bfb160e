"""A time as a position, where Kafka's search by time finds nothing."""
from held import delete
from offsets import days_ago
from story import equal, story_on

ORDER = 1


@story_on('real')
def an_empty_search_counts_only_since_kafka_3(c):
    """Every message of `missed` is older than the time. The topic `found` is the control."""
    for topic in 'missed', 'found':
        c.topic(topic, '1', 'retention.ms=-1')
        c.produce(topic, 10)
    c.produce('found', 5, days=1)
    c.given('commit missed missed 3', 'commit missed found 3')
    offsets, time = '.state/groups/missed/offsets', days_ago(2)
    c.sh(f'echo found 0 {time} >> {offsets}; echo found 0 {time} > .state/admin/delete_records')
    equal((c.ask('resume missed found'), c.ask('count found')), ('5', '5'))
    commands = f'echo missed 0 {time} >> {offsets}', f'echo missed 0 {time} > .state/admin/delete_records'
    if 'recent' not in c.traits:
        for command in commands:
            c.refused(command, 'EOPNOTSUPP', 'no message of that time or later in missed-0, but before Kafka 3.0')
        equal((c.ask('resume missed missed'), c.ask('count missed')), ('7', '10'))
        commands = [command.replace(time, 'latest') for command in commands]
    c.sh('; '.join(commands))
    equal((c.ask('resume missed missed'), c.ask('count missed')), ('0', '0'))
    delete(c, 'missed', 'found')
