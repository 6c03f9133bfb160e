"""What Kafka 4.4 omits or applies elsewhere. Its dedicated controller allows unclean elections, and its brokers do not."""
import contextlib
import threading
from datetime import datetime, timezone

from clusters import LISTENERS, SETTINGS, Bootstrap
from held import confirm, confirming, hold
from kafka_users import mount_as
from kafka_wire import Broker
from repository import Repository
from servers import Kraft
from story import equal, eventually, find, scaled, write_json, write_plan
from suite import suite

UNCLEAN = 'unclean.leader.election.enable'
DEFAULTS = "'config/brokers/<default>'"
CLUSTER = 'DESCRIBE CLUSTER kafka-cluster'


class Uneven(Kraft):
    def properties(self, node):
        own = {self.DEDICATED: {UNCLEAN: 'true'}, 1: {'log.retention.hours': -1}}
        return {**super().properties(node), 'controller.quota.window.num': 1, **own.get(node, {})}


def a_move_to_a_shorter_retention_is_held(c):
    c.full_topic('kept', '1', '')
    with confirming(c):
        _, line = hold(c, write_plan('kept', [2]))
        find('default of broker 2, retention.ms -1 -> 604800000, which puts up to 100 messages', line)
        c.sh('echo retention.ms=-1 >> config/topics/kept')
        c.sh(write_plan('kept', [2]))
    c.shows('replicas kept', '2')
    c.shows('count kept', '100')


def lists_stay_complete_for_users_with_few_acls(c):
    """Neither user may describe the offsets topic, and the second may not send the probes."""
    c.full_topic('ledger')
    c.given('commit tellers ledger 5')
    for user, group in ('prober', '*'), ('narrow', 'tellers'):
        with mount_as(c, user, 'ledger', CLUSTER, 'DESCRIBE TOPIC ledger', f'DESCRIBE GROUP {group}') as m:
            answers, enough = {m.read('.state/topics/ledger/groups')}, threading.Event()

            def read():
                while not enough.is_set():
                    try:
                        answers.add(m.read('.state/topics/ledger/groups'))
                    except OSError:
                        pass
            reader = threading.Thread(target=read)
            reader.start()
            try:
                for replicas in ('2,1', '1,2') * scaled(4, 30):
                    c.given(f'move __consumer_offsets {replicas}')
                    c.shows('moves', 'none')
                    c.given('elect')
                    c.shows('leaders __consumer_offsets', replicas[0])
            finally:
                enough.set()
                reader.join()
            equal(answers, {'tellers\n'})


def a_group_is_listed_right_after_its_coordinator_changes(c):
    """The new coordinator can stay behind until the next commit, so a read may fail. Not all of them may."""
    answers = []
    for n, replicas in enumerate(('2,1', '1,2') * scaled(3, 30)):
        c.given(f'move __consumer_offsets {replicas}')
        c.shows('moves', 'none')
        equal((c.ask(f'commit newcomer{n} ledger 0'), c.ask('elect')), ('none', 'none'))
        c.shows('leaders __consumer_offsets', replicas[0])
        with contextlib.suppress(OSError):
            answers.append(f'newcomer{n}' in c.read('.state/topics/ledger/groups').split())
    equal(set(answers), {True})


def groups_are_listed_while_commits_cannot_be_replicated(c):
    """Below min.insync.replicas, the pending commit stays pending after the follower has left the ISR."""
    c.given('commit tellers ledger 6', 'set-config topics/__consumer_offsets min.insync.replicas=2')
    coordinator = Broker(c.servers.port(1, 'PLAINTEXT'))
    with c.servers.frozen(2):
        commit = [{'Name': 'ledger', 'Partitions': [{'CommittedOffset': 7}]}]
        assert coordinator.ask('OffsetCommit', 8, GroupId='tellers', Topics=commit)['Topics'][0]['Partitions'][0]['ErrorCode']
        find('(?m)^tellers$', c.read('.state/topics/ledger/groups'))
        equal(c.read('.state/groups/tellers/lag'), '94\n')
        barrier = coordinator.ask('OffsetFetch', 8, Groups=[{'GroupId': 'tellers'}], RequireStable=True)
        assert barrier['Groups'][0]['ErrorCode'], 'the coordinator did not stall'
    c.shows('isr __consumer_offsets', '1,2')
    c.shows('brokers', '1 2')
    c.given('set-config topics/__consumer_offsets min.insync.replicas=1')


def a_single_topic_passes_a_mutation_quota(c):
    c.given('set-quota user=rationed controller_mutation_rate=0.2')
    with mount_as(c, 'rationed', 'none', 'ALL TOPIC rationed') as m:
        m.sh(write_json({'topics': {'rationed': {'partitions': 12, 'config': {UNCLEAN: 'false'}}}}, '.state/admin/create_topics'))
    c.shows('topics rationed', 'rationed')


def a_partly_throttled_batch_is_completed(c):
    """The quota saves up 10 partitions, and each change has more. So Kafka accepts only one topic of each request."""
    def have(topics, partitions):
        for name in topics:
            c.shows(f'replica-counts {name}', '/'.join('1' * partitions))

    def sized(topics, partitions):
        return {name: {'partitions': partitions, 'replication_factor': 1} for name in topics}
    written, applied = ('paced.a', 'paced.b'), ('paced.c', 'paced.d')
    c.given('set-password applier secret', *(f'allow applier ALL TOPIC {name}' for name in applied),
            *(f'set-quota user={user} controller_mutation_rate=10' for user in ('paced', 'applier')))
    with mount_as(c, 'paced', 'none', *(f'ALL TOPIC {name}' for name in written)) as m:
        for partitions in 11, 22:
            m.sh(write_json({'topics': sized(written, partitions)}, '.state/admin/topics'))
            have(written, partitions)
        m.sh(write_json({'version': 1, 'topics': written}, 'admin/delete_topics/.data'))
    for name in written:
        c.shows(f'topics {name}', 'none')
    r = Repository(c, 'applier', '*\n!brokers/topics/paced.*\n')
    for partitions in 11, 22:
        r.topics(sized(applied, partitions))
        r.review()
        r.apply()
        have(applied, partitions)
    r.delete(*applied)
    r.review()
    r.apply()
    for name in applied:
        c.shows(f'topics {name}', 'none')


def the_last_write_of_a_busy_topic_is_a_time(c):
    def now():
        return datetime.now(timezone.utc).strftime('%Y-%m-%dT%H:%M:%SZ')

    def is_hidden_from_the_judge():
        _, _, _, end, last_write = c.rows('offset-rows busy')[0]
        assert int(end) > 0 and last_write == '-', (end, last_write)
    c.topic('busy', '1,2')
    began = now()
    equal(c.ask('start-producing busy'), 'none')
    try:
        eventually(is_hidden_from_the_judge)
        times = [c.read('.state/topics/busy/offsets').split()[-1] for _ in range(scaled(100, 2000))]
        times.append(find(r'^busy \S+ \S+ (\S+)', c.read('.state/tables/topics')))
    finally:
        sent = c.ask('stop-producing')
    equal([time for time in times if not began <= time <= now()], [])
    c.shows('offset-rows busy', f'busy 0 0 {sent} {c.read(".state/topics/busy/offsets").split()[-1]}')
    c.given('delete busy')


def begin_outage(c):
    c.full_topic('exposed', '2')
    c.full_topic('asleep', '2', f'retention.ms=-1 {UNCLEAN}=false')
    c.full_topic('stranded', '2', f'retention.ms=-1 {UNCLEAN}=false')
    c.full_topic('awake', '1', f'{UNCLEAN}=false')
    c.topic('stalled', '1,2', 'min.insync.replicas=2')
    c.servers.stop(2)
    c.connect([1])
    c.shows('brokers', '1')


def the_controllers_unclean_elections_count(c):
    c.shows(f'effective topics/exposed {UNCLEAN}', 'false DEFAULT_CONFIG')
    c.refused(write_plan('exposed', [1]), 'EBUSY', 'an unclean election')
    with confirming(c, 'noguard'):
        find('leader without any messages', hold(c, write_plan('exposed', [1]))[1])
        find('false -> true', hold(c, f'echo -{UNCLEAN} >> config/topics/awake')[1])


def uncommitted_messages_are_not_zero(c):
    equal(c.ask(f'connect {c.address(1)} acks=1'), 'none')
    c.produce('stalled', 30, days=0)
    with confirming(c):
        find('at least 0 messages.* not committed', hold(c, 'mkdir admin/delete_topics/stalled')[1])


def only_a_confirmed_min_isr_strands_a_partition(c):
    with confirming(c):
        c.sh(f'echo min.insync.replicas=1 >> {DEFAULTS}')
        find('offline partitions asleep-0, exposed-0', hold(c, f'echo min.insync.replicas=2 >> {DEFAULTS}')[1])
        confirm(c, hold(c, 'echo min.insync.replicas=1 >> config/topics/stranded')[0])
    find('topics/asleep/.*recovers', c.read('.state/check'))
    find('topics/stranded/.*stays offline', c.read('.state/check'))


def end_outage(c):
    """Broker 2 returns with the SASL address of broker 1."""
    c.servers.settings += f'advertised.listeners=PLAINTEXT://{c.address(2)},SASL_PLAINTEXT://{c.address(1, "SASL_PLAINTEXT")}\n'
    c.servers.start(2)
    c.connect(c.brokers)
    for topic, count in ('asleep', 100), ('exposed', 100), ('stalled', 30):
        c.shows(f'count {topic}', str(count))
    equal(c.ask('leaders stranded'), '-1')


def a_user_who_cannot_describe_configs_notices_the_wrong_broker(c):
    with mount_as(c, 'tunnelled', 'none', CLUSTER) as m:
        find(r'\A1 \d.*\n2 - - - -\n\Z', m.read('.state/tables/disks'))
        find(f'{c.address(1, "SASL_PLAINTEXT")}: broker 1 answers at the address of broker 2', m.read('.state/errors'))
        find('timed out', m.attempt('ls .state/groups')[1])


@suite('evidence')
def evidence(run):
    c = run.cluster(Bootstrap, run.judge('4.4.0'), 'evidence')
    c.servers = Uneven(c.dir, '4.4.0', SETTINGS + Kraft.AUTHORIZER, LISTENERS)
    c.servers.start(1, 2)
    c.source = f'kafka://{c.servers.bootstrap()}'
    c.attach()
    for step in (a_move_to_a_shorter_retention_is_held, lists_stay_complete_for_users_with_few_acls,
                 a_group_is_listed_right_after_its_coordinator_changes, groups_are_listed_while_commits_cannot_be_replicated,
                 a_single_topic_passes_a_mutation_quota, a_partly_throttled_batch_is_completed,
                 the_last_write_of_a_busy_topic_is_a_time, begin_outage, the_controllers_unclean_elections_count,
                 uncommitted_messages_are_not_zero, only_a_confirmed_min_isr_strands_a_partition, end_outage,
                 a_user_who_cannot_describe_configs_notices_the_wrong_broker):
        run.test(f'evidence: {step.__name__.replace("_", " ")}', step, c)
