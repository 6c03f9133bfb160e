"""Kafka releases that lack today's requests, as users of zk:// still run them."""
from clusters import SETTINGS, Real
from servers import ZooKeeperMode
from story import PLAN, equal, eventually, find, write_json, write_plan
from suite import suite


class Old(Real):
    kind = 'zk'

    def start(self, version):
        self.version = version
        self.servers = ZooKeeperMode(self.dir, version, f'{SETTINGS}auto.create.topics.enable=false\n',
                                     java_options=ZooKeeperMode.OLD_JAVA)
        self.source = f'zk://{self.servers.zookeeper}'
        self.servers.start(1, 2)
        self.attach()

    def is_before(self, release):
        return [int(number) for number in self.version.split('.')] < [int(number) for number in release.split('.')]


def create(topic, config):
    return write_json({'partitions': 1, 'replication_factor': 1, 'config': config}, f'brokers/topics/{topic}')


def a_topic_is_created_with_its_config(c):
    equal(c.warning(create('configured', {'segment.ms': '900000'})), '')
    c.shows('config topics/configured', 'segment.ms=900000')
    equal(c.warning('echo flush.ms=7 >> config/topics/configured'), '')
    c.shows('config topics/configured', 'flush.ms=7 segment.ms=900000')


def a_value_that_would_stop_the_broker_is_refused(c):
    c.topic('format', '1')
    c.refused('echo message.format.version=2.8 >> config/topics/format', 'EINVAL', 'rejects it.*2.8')
    c.refused(create('born_broken', {'message.format.version': '2.8'}), 'EINVAL', 'rejects it.*2.8')
    c.servers.stop(1)
    c.servers.start(1)
    c.attach()
    c.shows('leaders format', '1')


def a_key_that_the_broker_ignores_gets_a_warning(c):
    c.topic('newer', '1')
    find('WARN .*Unknown topic config name', c.warning('echo max.compaction.lag.ms=9000000 >> config/topics/newer'))
    equal(c.warning('echo message.format.version=2.0 >> config/topics/newer'), '')


def a_throttled_move_counts_as_running(c):
    c.topic('moving', '1')
    for _ in range(3):
        c.produce('moving', 100, 10000, 0)
    c.sh(f'echo 1024 > .state/admin/throttle; {write_plan("moving", [2])}')
    eventually(lambda: equal(sorted(c.ask('replicas moving').split(',')), ['1', '2']))
    equal(c.read('.state/partitions/reassigning'), 'moving-0\n')
    find('^moving 0 ', c.read('.state/tables/moves'))
    find('reassigningpartitionscount 1$', c.read('.state/metrics'))
    report = c.attempt(f'"$KAFKAFS" --check {c.source}')[1]
    assert 'throttle-left' not in report and ' in 2 brokers' in report, report
    c.sh('echo 100M > .state/admin/throttle')
    c.shows('replicas moving', '2')
    c.settle()
    equal((c.exists(PLAN), c.read('.state/partitions/reassigning'), c.ask('count moving')), (False, '', '300'))
    c.shows('config topics/moving', 'none')


def groups_are_read_and_reset(c):
    c.topic('read', '2')
    c.produce('read', 100, 10, 0)
    c.given('commit readers read 40')
    equal(c.read('.state/groups/readers/lag'), '60\n')
    c.sh('echo "read * earliest" >> .state/groups/readers/offsets')
    equal(c.ask('resume readers read'), '100')


def kafka_url_reads_and_says_what_needs_zk(c):
    c.topic('seen', '1', 'segment.ms=900000')
    with c.second_mount('polled', f'kafka://{c.servers.bootstrap()}', 'write') as polled:
        find('900000', polled.read('config/topics/seen'))
        polled.refused('echo producer_byte_rate=5 > config/clients/app', 'EOPNOTSUPP', 'only zk:// can change quotas')
        if c.is_before('2.3'):
            polled.refused('echo flush.ms=7 >> config/topics/seen', 'EOPNOTSUPP', 'only zk:// can change configs')
            polled.refused(write_plan('seen', [2]), 'EOPNOTSUPP', 'only zk:// can show and start moves')
        polled.attempt('cd .state; cat status check tables/* partitions/* plans/* brokers/1/safe_to_stop topics/seen/status')
        errors = polled.read('.state/errors')
        assert 'this user' not in errors and 'EACCES' not in errors, errors


def a_topic_is_deleted(c):
    c.topic('doomed', '1,2')
    c.sh('mkdir admin/delete_topics/doomed; cat .state/settled')
    c.shows('topics doomed', 'none')


TESTS = (a_topic_is_created_with_its_config, a_value_that_would_stop_the_broker_is_refused, a_throttled_move_counts_as_running,
         groups_are_read_and_reset, kafka_url_reads_and_says_what_needs_zk, a_topic_is_deleted)


def run_on(run, version, *more_tests):
    cluster = run.cluster(Old, run.judge(), f'kafka-{version}')
    cluster.start(version)
    for test in *TESTS, *more_tests:
        run.test(f'{cluster.name}: {test.__name__.replace("_", " ")}', test, cluster)


@suite('kafka-2.2')
def kafka_2_2(run):
    run_on(run, '2.2.2', a_key_that_the_broker_ignores_gets_a_warning)


@suite('kafka-2.4', stage='release')
def kafka_2_4(run):
    run_on(run, '2.4.1')
