"""A script that was rehearsed on a clone runs on a real cluster without reading .state/settled."""
from held import delete
from slow_moves import slow_topics
from story import equal, find, story, story_on, write_json, write_moves, write_plan

TOPIC = {'partitions': 2, 'replication_factor': 2}


def create_and_delete(c, topic):
    """Each command needs the work of the one before it."""
    singly = write_json(TOPIC, f'brokers/topics/{topic}')
    as_list = write_json({'topics': {topic: TOPIC}}, '.state/admin/create_topics')
    check_and_delete = f'''
        grep -q '"leader":[12]' brokers/topics/{topic}/partitions/1/state
        mkdir brokers/topics/{topic}/partitions/2
        grep -q '"leader":[12]' brokers/topics/{topic}/partitions/2/state
        mkdir admin/delete_topics/{topic}
        [ ! -e brokers/topics/{topic} ]; [ ! -e config/topics/{topic} ]; [ ! -e admin/delete_topics/{topic} ]
    '''
    equal(c.logged('errors', lambda: c.sh(check_and_delete.join([singly, as_list, singly]))), '')


@story
def a_topic_is_deleted_and_created_again(c):
    create_and_delete(c, 'placed_again')
    c.shows('isr placed_again', '1,2/1,2')
    c.produce('placed_again', days=0)
    delete(c, 'placed_again')


@story
def an_election_is_done_when_it_returns(c):
    c.topic('awaited_leader', '1,2')
    c.sh(write_plan('awaited_leader', [2, 1]))
    c.shows('replicas awaited_leader', '2,1')
    c.shows('leaders awaited_leader', '1')
    find('"leader":2', c.sh(elect(('awaited_leader', 0)) + '''
        [ ! -e admin/preferred_replica_election ]; cat brokers/topics/awaited_leader/partitions/0/state'''))
    c.shows('leaders awaited_leader', '2')
    delete(c, 'awaited_leader')


def elect(*partitions):
    entries = [{'topic': topic, 'partition': n} for topic, n in partitions]
    return write_json({'version': 1, 'partitions': entries}, 'admin/preferred_replica_election')


@story
def a_list_with_one_mistyped_entry_is_refused(c):
    known, no_topic, no_partition = ('strict', 0), ('strikt', 0), ('strict', 1)
    c.topic('strict', '1,2')
    c.refused('mkdir admin/delete_topics/strikt', 'ENOENT', 'strikt')
    c.refused(write_json({'version': 1, 'topics': ['strict', 'strikt']}, 'admin/delete_topics/.data'), 'ENOENT', 'strikt')
    c.refused(write_json({'version': 2, 'entity_path': 'topics/strikt'}, 'config/changes/config_change_'), 'ENOENT', 'strikt')
    c.refused(write_moves({known: [2, 1], no_topic: [1]}), 'ENOENT', 'strikt')
    c.refused(write_moves({known: [2, 1], no_partition: [1]}), 'EINVAL')
    equal(c.ask('replicas strict'), '1,2')
    c.sh(write_moves({known: [2, 1]}))
    c.shows('replicas strict', '2,1')
    c.refused(elect(known, no_topic), 'ENOENT', 'strikt')
    c.refused(elect(known, no_partition), 'ENOENT')
    equal(c.ask('leaders strict'), '1')
    c.sh(elect(known))
    c.shows('leaders strict', '2')
    c.sh('mkdir admin/delete_topics/strict')
    c.shows('topics strict', 'none')


def ways_to_create(topic, value):
    return [write_json(value, f'brokers/topics/{topic}'),
            *(write_json({'topics': {topic: value}}, f'.state/admin/{file}') for file in ('create_topics', 'topics'))]


@story
def every_way_to_create_refuses_a_huge_count(c):
    for create in ways_to_create('placed_huge', {'partitions': 2000000000}):
        c.refused(create, 'EINVAL', 'at most 125000')
    equal(c.ask('topics placed_huge'), 'none')


@story_on('kafka')
def every_way_to_create_waits_for_a_deletion_with_wait_none(c):
    c.topic('placed_unawaited')
    with c.mounted_with('wait=none'):
        for create in ways_to_create('placed_unawaited', TOPIC):
            c.sh(f'mkdir admin/delete_topics/placed_unawaited; {create}')
            c.shows('isr placed_unawaited', '1,2/1,2')
            c.settle()
    delete(c, 'placed_unawaited')


@story_on('real', 'primary')
def no_change_waits_for_a_move(c):
    with slow_topics(c, 'unawaited_a', 'unawaited_b'):
        c.sh('echo 1K > .state/admin/throttle; echo 1 > .state/admin/max_moves')
        c.sh(write_plan('unawaited_a', [2]) + ';' + write_plan('unawaited_b', [2]))
        create_and_delete(c, 'placed_beside_move')
        assert 'the change was made' not in c.read('.state/errors')
        c.shows('moves', 'unawaited_a-0')
    delete(c, 'placed_beside_move')
