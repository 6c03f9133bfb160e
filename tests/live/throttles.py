""".state/admin/throttle. Its moves go from broker 1 to broker 2."""
from kafka_users import mount_as
from story import EXTENDED, PLAN, equal, eventually, find, story_on, write_plan

NEEDS = 'primary',
THROTTLE = '.state/admin/throttle'
LEADER, FOLLOWER = 'leader.replication.throttled', 'follower.replication.throttled'


def configs(c, topic):
    c.catch_up()
    return [c.ask(f'config {entity}') for entity in ('brokers/', 'brokers/1', 'brokers/2', f'topics/{topic}')]


def sizes(c, topic):
    return {int(broker): int(size) for name, _, broker, size in c.rows('log-rows') if name == topic}


def heavy(c, topic, config=''):
    c.topic(topic, '1', f'retention.ms=-1 {config}')
    c.produce(topic, 500, 10000)


@story_on('real')
def a_throttled_move_is_slower_and_leaves_the_configs_as_they_were(c):
    heavy(c, 'braked', f'{FOLLOWER}.replicas=0:1')
    heavy(c, 'unbraked')
    c.given(f'set-config brokers/2 {LEADER}.rate=700000000')
    try:
        before = configs(c, 'braked')
        c.sh(f'echo 1K > {THROTTLE}; {write_plan("braked", [2])}')
        c.shows('move unbraked 2', 'none')  # the control starts later, and is another client's
        c.shows('replicas unbraked', '2')
        copied = sizes(c, 'braked')
        assert copied.get(2, 0) < copied[1] / 2, copied
        c.shows('config topics/unbraked', 'retention.ms=-1')
        c.shows('config topics/braked', f'{FOLLOWER}.replicas=0:1,0:2 {LEADER}.replicas=0:1 retention.ms=-1')
        c.sh(f'echo 1G > {THROTTLE}')
        c.settle()
        assert not c.exists(PLAN)
        assert LEADER not in c.read('config/topics/braked')
        equal(configs(c, 'braked'), before)
        c.shows('count braked', '500')
    finally:
        c.sh(f'echo none > {THROTTLE}')
        c.given(f'set-config brokers/2 {LEADER}.rate=', 'delete braked', 'delete unbraked')


@story_on('real')
def a_cancel_and_a_deletion_remove_the_throttle(c):
    heavy(c, 'halted')
    before = configs(c, 'halted')
    try:
        c.sh(f'echo 1K > {THROTTLE}; {write_plan("halted", [2])}; rm {PLAN}')
        c.settle()
        equal(configs(c, 'halted'), before)
        if 'kafka' in c.traits:  # Kafka would leave the znode of the plan behind, for the later stories
            c.sh(write_plan('halted', [2]))
            c.shows('config brokers/2', f'{FOLLOWER}.rate=1000 {LEADER}.rate=1000')
        c.given('delete halted')
        c.shows('config brokers/1', before[1])
        c.shows('config brokers/2', before[2])
    finally:
        c.sh(f'echo none > {THROTTLE}')
    # In ZooKeeper mode the response comes before the deletion ends. Its marker is the last znode to go.
    eventually(lambda: equal(c.exists('admin/delete_topics/halted'), False))
    c.settle()
    assert not c.exists('config/topics/halted')


@story_on('kafka')
def a_user_who_may_move_but_not_throttle_starts_no_move(c):
    c.topic('unpermitted')
    rights = 'ALL TOPIC unpermitted', 'ALTER CLUSTER kafka-cluster', 'DESCRIBE_CONFIGS CLUSTER kafka-cluster'
    with mount_as(c, 'mover', 'unpermitted', *rights) as m:
        m.sh(f'echo 1K > {THROTTLE}')
        status, errors = m.attempt_with_errors(write_plan('unpermitted', [2]))
        assert status != 0
        m.settle()  # The lists are set before the rates, so they have to be removed again.
        find('EACCES .*no move was started.*AlterConfigs', errors)
        equal(configs(c, 'unpermitted')[-1], 'none')
        c.shows('replicas unpermitted', '1')
        m.sh(find('To move without one: (.*)', errors))
        m.sh(write_plan('unpermitted', [2]))
        c.shows('replicas unpermitted', '2')
    c.given('delete unpermitted')


@story_on('kraft')
def a_broker_that_was_down_when_the_move_ended_is_cleaned_when_it_returns(c):
    heavy(c, 'interrupted')
    before = configs(c, 'interrupted')
    try:
        c.sh(f'echo 1K > {THROTTLE}; {write_plan("interrupted", [2])}')
        c.servers.stop(2)
        c.connect(c.brokers)
        warning = c.warning(f'rm {PLAN}')
        c.shows('config brokers/1', before[1])
        find('/config/brokers/2: broker 2 is not running, so its throttle', warning)
        c.revive()
        c.settle()
        equal(configs(c, 'interrupted'), before)
    finally:
        c.sh(f'echo none > {THROTTLE}')
    c.given('delete interrupted')


@story_on('real')
def the_status_tells_what_limits_a_move(c):
    def status_has(pattern):
        eventually(lambda: find(pattern, c.read('.state/status')))

    heavy(c, 'loosened')
    c.produce('loosened', 1500, 10000)
    heavy(c, 'unhindered')
    try:
        c.sh(f'echo 1K > {THROTTLE}; {write_plan("loosened", [2])}')
        status_has('throttle 1 kB/s')
        assert 'unthrottled' not in c.read('.state/status')
        c.shows(f'set-config brokers/2 {FOLLOWER}.rate=0', 'none')  # given() would wait for the move.
        c.shows(f'set-config topics/loosened {LEADER}.replicas=', 'none')
        status_has(r'throttle 0 bytes/s  .*\n +unthrottled on the leader: loosened-0')
        c.shows('move unhindered 2', 'none')
        c.shows('replicas unhindered', '2')
        copied = sizes(c, 'loosened')
        assert copied.get(2, 0) < copied[1] / 2, copied
        c.shows(f'set-config topics/loosened {FOLLOWER}.replicas=', 'none')
        c.shows('replicas loosened', '2')
    finally:
        c.sh(f'echo none > {THROTTLE}')
        c.given(f'set-config brokers/2 {FOLLOWER}.rate=', 'delete loosened', 'delete unhindered')


STORIES = [a_throttled_move_is_slower_and_leaves_the_configs_as_they_were, a_cancel_and_a_deletion_remove_the_throttle,
           a_user_who_may_move_but_not_throttle_starts_no_move]
if EXTENDED:
    STORIES.append(the_status_tells_what_limits_a_move)
    # A restart takes long, and tests/e2e/admin/throttle.bats has this story too.
    STORIES.append(a_broker_that_was_down_when_the_move_ended_is_cleaned_when_it_returns)
