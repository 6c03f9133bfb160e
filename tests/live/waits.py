"""--wait: a script that was rehearsed on a clone runs on a real cluster without reading .state/settled."""
from held import delete
from slow_moves import slow_topics
from story import equal, find, story, story_on, write_json, write_plan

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
    with c.mounted_with('wait'):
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
    election = {'version': 1, 'partitions': [{'topic': 'awaited_leader', 'partition': 0}]}
    with c.mounted_with('wait'):
        find('"leader":2', c.sh(write_json(election, 'admin/preferred_replica_election') + '''
            [ ! -e admin/preferred_replica_election ]; cat brokers/topics/awaited_leader/partitions/0/state'''))
    c.shows('leaders awaited_leader', '2')
    delete(c, 'awaited_leader')


@story_on('real', 'primary')
def no_change_waits_for_a_move(c):
    with slow_topics(c, 'unawaited_a', 'unawaited_b'):
        c.mount('wait')
        c.sh('echo 1K > .state/admin/throttle; echo 1 > .state/admin/max_moves')
        c.sh(write_plan('unawaited_a', [2]) + ';' + write_plan('unawaited_b', [2]))
        create_and_delete(c, 'placed_beside_move')
        assert 'the change was made' not in c.read('.state/errors')
        c.shows('moves', 'unawaited_a-0')
    delete(c, 'placed_beside_move')
