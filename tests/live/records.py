"""Deleting records, and creating many topics."""
import json

from held import confirm, confirming, delete, hold
from offsets import days_ago, read_topic
from story import equal, find, scaled, story_on

ORDER = 2
TRIM = '.state/admin/delete_records'


def counts(c, topic):
    return ' '.join(c.ask(f'count {topic}:{partition}') for partition in (0, 1))


@story_on('real')
def only_messages_before_the_position_go(c):
    read_topic(c, 'trimmed', '1,2/2,1')
    c.topic('trimmed_compact', '1', 'cleanup.policy=compact')
    c.produce('trimmed_compact', 3)
    for lines, errno, why in (('trimmed 1 6', 'ERANGE', 'runs from 0 to 5'), ('trimmed 1 -1', 'ERANGE', 'outside'),
                              (f'trimmed 1 {days_ago(-1)}', 'ERANGE', 'future'), ('trimmed_compact 0 1', 'EINVAL', 'compact'),
                              ('__consumer_offsets 0 1', 'EINVAL', 'internal')):
        c.refused(f"cat > {TRIM} <<< $'trimmed 0 2\\n{lines}'", errno, why)
    equal(counts(c, 'trimmed'), '20 5')
    c.sh(f"""echo '{json.dumps({'partitions': [{'topic': 'trimmed', 'partition': 0, 'offset': 2}]})}' > {TRIM}""")
    c.sh(f'echo trimmed 0 1 > {TRIM}')
    equal(counts(c, 'trimmed'), '18 5')
    c.sh(f"echo 'trimmed * {days_ago(2)}' > {TRIM}")
    equal(counts(c, 'trimmed'), '10 0')
    find(r'delete_records \(trimmed-0, trimmed-1\); .*trimmed-0 2 -> 10, trimmed-1 0 -> 5', c.read('.state/events'))
    delete(c, 'trimmed', 'trimmed_compact')


@story_on('real')
def unread_messages_are_guarded_and_a_confirmation_spares_new_ones(c):
    read_topic(c, 'guarded')
    c.given('commit slow guarded 8')
    c.refused(f'echo guarded 0 9 > {TRIM}', 'EBUSY', 'group slow has not read up to 1 of')
    c.refused(f'echo guarded 1 1 > {TRIM}', 'EBUSY', 'group slow .* in guarded-1')
    with confirming(c, 'noguard'):
        held, line = hold(c, f'echo guarded 0 latest > {TRIM}')
        find(r'deletes up to 20 messages of 25 from topic guarded \(\d+ bytes .*read by guarded, slow; .* 0 -> 20', line)
        c.produce('guarded', 3)
        equal(counts(c, 'guarded'), '23 5')
        confirm(c, held)
        equal(counts(c, 'guarded'), '3 5')
        held, _ = hold(c, f'echo guarded 1 2 > {TRIM}')
        delete(c, 'guarded')
        read_topic(c, 'guarded')
        c.refused(f'echo {held} > .state/confirm', 'EBUSY', 'the id of topic guarded')
        equal(counts(c, 'guarded'), '20 5')
    delete(c, 'guarded')


@story_on('real')
def a_deletion_that_times_out_after_it_has_deleted_is_done(c):
    leader, follower = (2, 1) if c.servers.controller == 2 else (1, 2)  # without the controller nothing is sent
    read_topic(c, 'stalled', f'{leader},{follower}/{leader},{follower}')
    with c.mounted_with('noguard'), c.servers.frozen(follower):
        find('not every follower has confirmed', c.logged('errors', lambda: c.sh(f'echo stalled 0 4 > {TRIM}')))
    equal(counts(c, 'stalled'), '16 5')
    delete(c, 'stalled')


@story_on('real')
def many_topics_are_created_or_none(c):
    topics = {f'placed_batch{n}': {'partitions': 2, 'config': {'retention.ms': '-1'}} for n in range(scaled(5, 300))}
    (c.dir / 'good').write_text(json.dumps({'version': 1, 'topics': topics}, indent=2))
    (c.dir / 'bad').write_text(json.dumps({'topics': {**topics, 'thin': {'partitions': 1, 'replication_factor': 9}}}))
    c.refused('cp "$W/bad" .state/admin/create_topics', 'EINVAL', 'thin: .*No topic was created')
    equal(c.ask('topics placed_batch0'), 'none')
    c.sh('cp "$W/good" .state/admin/create_topics; test -d brokers/topics/placed_batch4')
    c.shows('replica-counts placed_batch4', '1/1')
    c.shows('config topics/placed_batch4', 'retention.ms=-1')
    delete(c, *topics)
