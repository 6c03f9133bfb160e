"""Deleting records, and creating many topics."""
import json

from held import delete
from offsets import days_ago, read_topic
from story import equal, find, scaled, story_on

ORDER = 2
TRIM = '.state/admin/delete_records'


def counts(c, topic):
    return ' '.join(c.ask(f'count {topic}:{partition}') for partition in (0, 1))


@story_on('real', 'recent')
def only_messages_before_the_position_go(c):
    read_topic(c, 'trimmed', '1,2/2,1')
    c.sh(f"""echo '{json.dumps({'partitions': [{'topic': 'trimmed', 'partition': 0, 'offset': 2}]})}' > {TRIM}""")
    c.sh(f'echo trimmed 0 1 > {TRIM}')
    equal(counts(c, 'trimmed'), '18 5')
    c.sh(f"echo 'trimmed * {days_ago(2)}' > {TRIM}")
    equal(counts(c, 'trimmed'), '10 0')
    find(r'delete_records \(trimmed-0, trimmed-1\); .*trimmed-0 2 -> 10, trimmed-1 0 -> 5', c.read('.state/events'))
    delete(c, 'trimmed')


@story_on('real')
def a_deletion_that_times_out_after_it_has_deleted_is_done(c):
    leader, follower = (2, 1) if c.servers.controller == 2 else (1, 2)  # without the controller nothing is sent
    read_topic(c, 'stalled', f'{leader},{follower}/{leader},{follower}')
    with c.mounted_with('noguard'), c.servers.frozen(follower):
        logged = c.logged('errors', lambda: c.sh(f'echo stalled 0 4 > {TRIM}'))
    if 'kraft' not in c.traits:  # KRaft may fence the follower first, and the leader then no longer waits for it.
        find('not every follower has confirmed', logged)
    equal(counts(c, 'stalled'), '16 5')
    delete(c, 'stalled')


@story_on('real')
def many_topics_are_created_or_none(c):
    topics = {f'placed_batch{n}': {'partitions': 2, 'config': {'retention.ms': '-1'}} for n in range(scaled(5, 300))}
    (c.dir / 'good').write_text(json.dumps({'version': 1, 'topics': topics}, indent=2))
    (c.dir / 'bad').write_text(json.dumps({'topics': {**topics, 'thin': {'partitions': 1, 'replication_factor': 9}}}))
    c.refused('cp "$W/bad" .state/admin/create_topics', 'EINVAL', 'nothing was changed: topic thin: ')
    equal(c.ask('topics placed_batch0'), 'none')
    c.sh('cp "$W/good" .state/admin/create_topics; test -d brokers/topics/placed_batch4')
    c.shows('replica-counts placed_batch4', '1/1')
    c.shows('config topics/placed_batch4', 'retention.ms=-1')
    delete(c, *topics)
