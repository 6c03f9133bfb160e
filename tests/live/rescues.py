"""The repairs that --check prints after an edit by hand, run through zk:// on topics that have messages.

tests/e2e/core/by_hand.bats and way_out.bats have the same findings and repairs on a hosted cluster.
"""
import itertools
import json
import re
import shutil
import threading
from pathlib import Path

from clusters import Real
from servers import ZooKeeperMode
from story import equal, eventually, find, scaled
from suite import suite

SETTINGS = '''\
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
controlled.shutdown.retry.backoff.ms=100
replica.fetch.backoff.ms=20
replica.fetch.wait.max.ms=100
allow.everyone.if.no.acl.found=true
'''
KEPT = 'retention.ms=-1'
KILLS = itertools.count()


def report(c):
    return json.loads(c.sh(f'"$KAFKAFS" --check --json --fail-on= {c.source}'))


def findings(c, topic):
    """Returns the findings about the topic, by rule."""
    return {finding['rule']: finding for finding in report(c)['findings'] if topic in finding['path'].split('/')}


def cure(c, topic, rule):
    found = findings(c, topic)
    assert rule in found, f'{rule} is not among {found}'
    return '\n'.join(found[rule]['cure'])


def run_with_election(c, commands):
    """Runs commands that remove /controller, and waits until the next controller has told the brokers."""
    epoch = int(c.read('controller_epoch'))
    c.sh(commands)
    eventually(lambda: equal(int(c.read('controller_epoch')), epoch + 1))
    # A controller handles a new topic only after its start.
    c.topic(f'elected{epoch}', ','.join(map(str, c.brokers)))


def elect(c):
    run_with_election(c, 'rm controller')


def start(c, *brokers):
    c.servers.start(*brokers)
    c.connect(c.brokers)
    c.shows('brokers', ' '.join(map(str, c.brokers)))


def kill(c, broker):
    """Returns when a controller is at work again, because the broker may have been the controller. One that takes over does
    not begin a deletion that it finds waiting for a stopped broker. If /controller is removed while the only broker takes
    over, Kafka elects none."""
    c.kill_broker(broker)
    c.topic(f'after-kill{next(KILLS)}', '1')


def restart(c, broker):
    c.servers.stop(broker)
    start(c, broker)


def carry_out(c, comment):
    """Does what a comment among the steps asks a person to do."""
    def directory(broker, path):
        return path.replace('LOG_DIR', str(c.log_dir(int(broker))))
    if match := re.fullmatch(r'# on broker (\d+), copy this to a place outside its log dirs: (.*)', comment):
        c.sh(f'[ ! -e {directory(*match.groups())} ] || cp -a {directory(*match.groups())} "$(mktemp -d -p "$W")"')
    elif match := re.fullmatch(r'# stop broker (\d+) when \S+ says yes, or if you accept its reason', comment):
        c.stopped = int(match[1])
        c.servers.stop(c.stopped)
    elif match := re.fullmatch(r'#   move this to a place outside its log dirs: (.*)', comment):
        shutil.move(directory(c.stopped, match[1]), c.sh('mktemp -d -p "$W"').strip())
    elif match := re.fullmatch(r'# start broker (\d+)', comment):
        start(c, int(match[1]))
    else:
        equal(comment, '# on a live cluster, this needs -o raw:')


def follow_steps(c, topic, rule, accepts_loss=False):
    """Runs the sequence at the end of the report, which must have this finding. The commands run as they are printed."""
    cure(c, topic, rule)
    steps = [line for line in report(c)['steps'] if line not in ('(', ')')]
    if accepts_loss:
        status, text = c.attempt(steps.pop(0))
        equal(status, 1)
        find('this needs a person: .* skip this line', text)
    assert sum('rm -f controller' in line for line in steps) <= 1, steps
    for line in steps:
        if line.startswith('#'):
            carry_out(c, line)
        elif 'rm -f controller' in line:
            run_with_election(c, line)
        else:
            c.sh(line)


def printed_steps(c, topic):
    """Returns the subshell at the end of a report that rescues the topic. Its comments leave the brokers to the caller."""
    text = c.sh(f'"$KAFKAFS" --check --fail-on= {c.source}')
    find(f'error delete-unmarked /brokers/topics/{topic}:', text)
    return text.partition('steps for the whole cluster')[2].partition('\n')[2]


def changes_nothing(c, steps, topic, reason):
    def znodes():
        with c.servers.session() as session:
            return [session.read(f'/{path}') for path in ('controller', 'controller_epoch', state_of(topic))]
    before = znodes()
    status, text = c.attempt(steps)
    equal((status, znodes()), (1, before))
    find(reason, text)


def edit(c, path, **fields):
    file = c.root / path
    file.write_text(json.dumps(json.loads(file.read_text()) | fields))


def state_of(topic):
    return f'brokers/topics/{topic}/partitions/0/state'


def works(c, topic, isr, messages=100):
    """The topic has kept its messages, takes more, and has no finding but for leftovers."""
    c.shows(f'isr {topic}', isr)
    c.shows(f'count {topic}', str(messages))
    c.produce(topic, 10)
    c.shows(f'count {topic}', str(messages + 10))
    equal(set(findings(c, topic)) - {'log-dir-leftover'}, set())


def begin_deletion(c, topic):
    c.sh(f'touch admin/delete_topics/{topic}')
    eventually(lambda: equal(json.loads(c.read(state_of(topic)))['leader'], -1))
    eventually(lambda: equal([broker for broker in c.brokers if (c.log_dir(broker) / f'{topic}-0').exists()], []))
    c.shows(f'topics {topic}', 'none')


def stuck_deletion(c, topic, assignment):
    c.full_topic(topic, assignment, KEPT)
    kill(c, 3)
    begin_deletion(c, topic)


def rescue(c, topic, assignment):
    stuck_deletion(c, topic, assignment)
    find('leave these brokers stopped, remove the marker', cure(c, topic, 'delete-stuck'))
    c.sh(f'rm admin/delete_topics/{topic}')
    follow_steps(c, topic, 'delete-unmarked')
    works(c, topic, assignment)


def a_rescue_after_the_emptied_broker_has_stopped(c):
    def broker_1_is_controller():
        if c.servers.controller != 1:
            elect(c)
        equal(c.servers.controller, 1)
    eventually(broker_1_is_controller)  # After a failover, the brokers list the topic again, which hides the deletion.
    stuck_deletion(c, 'late', '2,3')
    kill(c, 2)
    c.sh('rm admin/delete_topics/late')
    run_with_election(c, f'export LEADER_late_0=3\n{printed_steps(c, "late")}')
    start(c, 2, 3)
    works(c, 'late', '2,3')


def a_rescue_of_two_stopped_replicas(c, first, last):
    """The broker that stops last has 50 more messages. The other one returns first, and must not lead."""
    topics = {f'up-{last}': '1,2,3', f'down-{last}': '3,2,1'}
    for topic, assignment in topics.items():
        c.full_topic(topic, assignment, KEPT)
    kill(c, first)
    for topic in topics:
        c.shows(f'isr {topic}', f'1,{last}')
        c.produce(topic, 50)
    kill(c, last)
    for topic in topics:
        begin_deletion(c, topic)
    c.sh(' '.join(['rm', *(f'admin/delete_topics/{topic}' for topic in topics)]))
    steps = printed_steps(c, f'up-{last}')
    changes_nothing(c, steps, f'down-{last}', 'this needs a person: .*leader-epoch-checkpoint')

    def log_of(broker, topic):
        directory = c.log_dir(broker) / f'{topic}-0'
        return int((directory / 'leader-epoch-checkpoint').read_text().split()[-2]), sum(
            segment.stat().st_size for segment in directory.glob('*.log'))
    equal([log_of(last, topic) > log_of(first, topic) for topic in topics], [True, True])
    steps = f'export LEADER_down_2D{last}_0={last}\n{steps}'
    changes_nothing(c, steps, f'down-{last}', f'export LEADER_up_2D{last}_0=BROKER')
    run_with_election(c, f'export LEADER_up_2D{last}_0={last}\n{steps}')
    start(c, first)
    equal([json.loads(c.read(state_of(topic)))['leader'] for topic in topics], [-1, -1])
    start(c, last)
    for topic in topics:
        works(c, topic, '1,2,3', messages=150)


def a_protecting_write_that_fails(c):
    stuck_deletion(c, 'refused', '1,3')
    c.sh('rm admin/delete_topics/refused')
    steps = printed_steps(c, 'refused')
    with c.servers.session() as session:
        session.set_writable(f'/{state_of("refused")}', writable=False)
    changes_nothing(c, steps, 'refused', 'state was not written')
    with c.servers.session() as session:
        session.set_writable(f'/{state_of("refused")}', writable=True)
    run_with_election(c, steps)
    start(c, 3)
    works(c, 'refused', '1,3')


def one_sequence_rescues_two_topics(c):
    topics = {'first': '1,3', 'second': '2,3'}
    c.topic('__consumer_offsets', '1', 'cleanup.policy=compact')
    for offset, (topic, assignment) in enumerate({**topics, 'spared': '1'}.items(), 41):
        c.full_topic(topic, assignment, KEPT)
        c.given(f'commit readers {topic} {offset}')
    c.shows('committed readers', '41 42 43')
    kill(c, 3)
    for topic in topics:
        begin_deletion(c, topic)
    c.sh('rm admin/delete_topics/first admin/delete_topics/second')
    find('offsets.*before consumers start', cure(c, 'second', 'delete-unmarked'))
    follow_steps(c, 'first', 'delete-unmarked')
    for topic, assignment in topics.items():
        works(c, topic, assignment)
    c.shows('committed readers', '43')


def ignored_notifications(c):
    c.catch_up()
    applied = c.ask('sentinel 1')
    c.sh("""printf %s '{"version":2,"entity_path":"clients/c"}' > config/changes/config_change_12231""")
    eventually(lambda: [find('"clients/c"|entityPath: clients/c', Path(c.servers.log(broker)).read_text()) for broker in c.brokers])
    c.shows('set-sentinel 7', 'none')
    equal(findings(c, 'changes')['config-changes-copied']['level'], 'error')
    equal([c.ask(f'sentinel {broker}') for broker in c.brokers], [applied] * 3)
    follow_steps(c, 'changes', 'config-changes-copied')
    equal([c.ask(f'sentinel {broker}') for broker in c.brokers], ['7'] * 3)
    c.catch_up()
    equal(findings(c, 'changes'), {})


def an_election_alone_loses_the_messages(c):
    stuck_deletion(c, 'emptied', '1,3')
    c.sh('rm admin/delete_topics/emptied')
    elect(c)
    start(c, 3)
    works(c, 'emptied', '1,3', messages=0)


def a_marker_that_is_left_and_an_old_directory(c):
    stuck_deletion(c, 'again', '1,3')
    c.sh('rm -r brokers/topics/again')
    find('^rm admin/delete_topics/again$', cure(c, 'again', 'delete-marker-left'))
    c.sh('''printf %s '{"version":1,"partitions":{"0":[1,3]}}' > brokers/topics/again''')
    c.shows('leaders again', '1')
    c.produce('again')
    c.sh(find(r'cluster: (rm .*)$', cure(c, 'again', 'delete-marker-old')))
    elect(c)
    start(c, 3)
    eventually(lambda: cure(c, 'again', 'log-dir-other-topic'))
    c.shows('isr again', '1')
    follow_steps(c, 'again', 'log-dir-other-topic')
    works(c, 'again', '1,3')


def an_ignored_state(c, topic, elects, **fields):
    c.full_topic(topic, '1,2', KEPT)
    edit(c, state_of(topic), **fields)
    if elects:
        elect(c)
    follow_steps(c, topic, 'state-ignored')
    c.shows(f'leaders {topic}', '1')
    works(c, topic, '1,2')


def a_follower_that_was_replaced_in_the_assignment(c):
    c.full_topic('replaced', '1,2', KEPT)
    edit(c, 'brokers/topics/replaced/.data', partitions={'0': [1, 3]})
    elect(c)
    c.sh(cure(c, 'replaced', 'state-isr-stranger'))
    follow_steps(c, 'replaced', 'state-ignored')
    works(c, 'replaced', '1,3')


def a_leader_that_was_replaced_in_the_assignment(c):
    c.full_topic('deposed', '1,2', KEPT)
    edit(c, 'brokers/topics/deposed/.data', partitions={'0': [2, 3]})
    elect(c)
    c.sh(cure(c, 'deposed', 'state-leader-stranger').replace('LEADER= EPOCH=', 'LEADER=2 EPOCH=1'))
    follow_steps(c, 'deposed', 'state-ignored', accepts_loss=True)
    works(c, 'deposed', '2,3')


def a_removed_state(c, topic, elects):
    c.full_topic(topic, '1,2', KEPT)
    for replicas in '2,1', '1,2', '2,1', '1,2':  # Each move raises the leader epoch and the state's version.
        c.given(f'move {topic} {replicas}')
        c.shows(f'replicas {topic}', replicas)
        c.shows('moves', 'none')
    c.sh(f'rm {state_of(topic)}')
    if elects:
        elect(c)
    follow_steps(c, topic, 'state-ignored')
    works(c, topic, '1,2')


def a_forced_leader_of_an_offline_partition(c):
    c.full_topic('forced', '3,2', KEPT)
    c.servers.stop(2)
    c.servers.stop(3)
    start(c, 2)
    state = json.loads(c.read(state_of('forced')))
    equal(state['leader'], -1)
    edit(c, state_of('forced'), leader=2, isr=[2], leader_epoch=state['leader_epoch'] + 1)
    follow_steps(c, 'forced', 'state-ignored', accepts_loss=True)
    start(c, 3)
    works(c, 'forced', '2,3')


def a_deletion_without_a_state(c):
    c.full_topic('stateless', '1,2', KEPT)
    c.sh(f'rm {state_of("stateless")}; touch admin/delete_topics/stateless')
    c.shows('topics stateless', 'none')
    follow_steps(c, 'stateless', 'delete-state-missing')
    eventually(lambda: equal(c.exists('brokers/topics/stateless'), False))
    equal(list(c.dir.glob('node-*/stateless-0')), [])


def a_topic_that_the_user_may_not_describe(c):
    def text():
        return c.sh(f'"$KAFKAFS" --check --fail-on= {c.source}')
    unchecked = 'the leader epochs of the topics that this user may not describe'
    c.topic('hidden', '1,2')
    equal(text().count(unchecked), 0)
    c.given('deny ANONYMOUS DESCRIBE TOPIC hidden')
    eventually(lambda: equal(text().count(unchecked), 1))
    equal(set(findings(c, 'hidden')) & {'delete-unmarked', 'state-ignored', 'log-dir-other-topic'}, set())


def restarts_and_elections_cause_no_finding(c):
    c.topic('busy', '/'.join(['1,2,3', '2,3,1', '3,1,2'] * 10))
    reports, done = [], threading.Event()

    def check():
        while not done.is_set():
            reports.append(c.attempt(f'"$KAFKAFS" --check {c.source}')[1])
    checker = threading.Thread(target=check)
    checker.start()
    try:
        rounds = 0
        while rounds < scaled(1, 10) or len(reports) <= 10:  # On a quick machine, one round leaves time for too few checks.
            assert checker.is_alive(), reports
            for broker in 1, 2, 3:
                restart(c, broker)
                c.shows('isr busy', '/'.join(['1,2,3'] * 30))
                c.ask('elect')
                elect(c)
            rounds += 1
    finally:
        done.set()
        checker.join()
    equal(re.findall(r'^\w+ (?:state-ignored|log-dir-other-topic|delete-\S+) .*', '\n'.join(reports), re.M), [])


@suite('rescues', stage='release')
def rescues(run):
    c = run.cluster(Real, run.judge(), 'rescues')
    c.servers = ZooKeeperMode(c.dir, '3.9.1', SETTINGS + ZooKeeperMode.AUTHORIZER)
    c.servers.start(1, 2, 3)
    c.source, c.options = f'zk://{c.servers.zookeeper}', 'write,raw'
    c.attach()
    for name, *test in (
            ('restarts and elections cause no finding', restarts_and_elections_cause_no_finding),
            ('a rescue keeps the messages of a stopped broker', rescue, 'alone', '3'),
            ('a rescue keeps them beside an emptied replica', rescue, 'beside', '1,3'),
            ('a rescue keeps them after the emptied broker has stopped', a_rescue_after_the_emptied_broker_has_stopped),
            ('two stopped replicas, of which the lower id has more', a_rescue_of_two_stopped_replicas, 3, 2),
            ('two stopped replicas, of which the higher id has more', a_rescue_of_two_stopped_replicas, 2, 3),
            ('no election follows a protecting write that fails', a_protecting_write_that_fails),
            ('one sequence rescues two topics, whose group has lost its offsets', one_sequence_rescues_two_topics),
            ('control: an election alone loses them', an_election_alone_loses_the_messages),
            ('a marker that is left, and an old directory', a_marker_that_is_left_and_an_old_directory),
            ('a forced leader without an election', lambda c: an_ignored_state(c, 'unelected', False, leader=2, leader_epoch=1)),
            ('a forced leader in the same epoch', lambda c: an_ignored_state(c, 'same', True, leader=2)),
            ('a rewritten ISR', lambda c: an_ignored_state(c, 'shrunk', False, isr=[1])),
            ('a forced leader of an offline partition', a_forced_leader_of_an_offline_partition),
            ('a follower that was replaced in the assignment', a_follower_that_was_replaced_in_the_assignment),
            ('a leader that was replaced in the assignment', a_leader_that_was_replaced_in_the_assignment),
            ('a removed state', a_removed_state, 'removed', False),
            ('a removed state after an election', a_removed_state, 'recreated', True),
            ('a deletion without a state', a_deletion_without_a_state),
            ('ignored notifications apply after the steps', ignored_notifications),
            ('a topic that the user may not describe is not checked', a_topic_that_the_user_may_not_describe)):
        if not run.test(f'rescues: {name}', test[0], c, *test[1:]) and len(c.brokers) < 3:
            c.servers.start(*{1, 2, 3} - set(c.brokers))
            c.connect(c.brokers)
