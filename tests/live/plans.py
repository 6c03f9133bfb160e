"""The plans of .state/plans, applied to a cluster whose messages a consumer then reads."""
import json

from story import PLAN, equal, eventually, story, story_on

ORDER = -3  # balance moves every topic, and the stories after these expect theirs where they put them
NEEDS = 'primary',
ELECTION = 'admin/preferred_replica_election'


def planned(c, name):
    return json.loads(c.sh(f'cat .state/plans/{name}'))['partitions']


def apply(c, name, file=PLAN):
    c.sh(f'cat .state/plans/{name} > "$W/plan"; cat "$W/plan" > {file}')
    c.settle()


def has_nothing_to_do(c, name):
    eventually(lambda: (c.settle(), c.sh(f'grep -Fx \'{{"version":1,"partitions":[]}}\' .state/plans/{name}')))


def fill(c, topic, assignment):
    c.topic(topic, assignment, 'retention.ms=-1')
    for partition in range(assignment.count('/') + 1):
        c.produce(f'{topic}:{partition}', 25)


def keeps_messages(c, topic, partitions):
    for partition in range(partitions if 'real' in c.traits else 0):
        c.shows(f'count {topic}:{partition}', '25')


def assignments(c):
    return {topic: c.ask(f'replicas {topic}') for topic in c.ask('topics').split()}


def restore(c, before):
    entries = [{'topic': topic, 'partition': partition, 'replicas': json.loads(f'[{replicas}]')}
               for topic, assignment in before.items() for partition, replicas in enumerate(assignment.split('/'))]
    c.sh(f"echo '{json.dumps({'version': 1, 'partitions': entries})}' > {PLAN}")
    c.settle()
    for topic, assignment in before.items():
        c.shows(f'replicas {topic}', assignment)


def remove(c, topic):
    c.given(f'delete {topic}')
    c.shows(f'topics {topic}', 'none')
    c.settle()


@story
def balance_evens_out_the_brokers_and_loses_no_message(c):
    before = assignments(c)
    fill(c, 'lopsided', '1/1/1/1')
    assert planned(c, 'balance')
    apply(c, 'balance')

    def is_even():
        replicas = '/'.join(assignments(c).values())
        assert abs(replicas.count('1') - replicas.count('2')) <= 1, replicas
    eventually(is_even)
    has_nothing_to_do(c, 'balance')
    keeps_messages(c, 'lopsided', 4)
    restore(c, before)
    remove(c, 'lopsided')


@story_on('kraft')
def balance_fails_while_a_broker_is_down(c):
    c.servers.stop(2)
    c.connect(c.brokers)
    c.shows('brokers', '1')
    c.settle()
    c.refused('cat .state/plans/balance', 'EBUSY', r'broker 2 has replicas but is down.* \.state/plans/drain/2')
    c.revive()
    eventually(lambda: planned(c, 'balance'))


@story
def a_replication_factor_rises_and_falls_around_an_election_and_loses_no_message(c):
    fill(c, 'resized', '1/2')
    c.refused('cat .state/plans/replicas/resized/3', 'EINVAL', 'needs 3 live brokers')
    apply(c, 'replicas/resized/2')
    c.shows('replicas resized', '1,2/2,1')
    c.shows('isr resized', '1,2/1,2')
    c.shows('leaders resized', '1/2')
    c.given('move resized 2,1')
    c.shows('replicas resized', '2,1/2,1')
    eventually(lambda: equal(planned(c, 'preferred_leaders'), [{'topic': 'resized', 'partition': 0}]))
    apply(c, 'preferred_leaders', ELECTION)
    c.shows('leaders resized', '2/2')
    has_nothing_to_do(c, 'preferred_leaders')
    apply(c, 'replicas/resized/1')
    c.shows('replicas resized', '2/2')  # so partition 0 is read from the copy
    keeps_messages(c, 'resized', 2)
    remove(c, 'resized')
