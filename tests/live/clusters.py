"""The two kinds of cluster: a real Kafka in ZooKeeper mode, and a clone of it."""
import contextlib
import json
import re

import jvm
import zookeeper
from mounted import Mounted
from story import equal

START_FASTER = ['-Xmn128m', '-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote']
BROKER_SETTINGS = '''\
listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
super.users=User:ANONYMOUS
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
zookeeper.session.timeout.ms=60000
num.network.threads=1
log.cleaner.dedupe.buffer.size=2097152
# old messages expire, and replicas catch up, at once
log.initial.task.delay.ms=0
log.retention.check.interval.ms=50
replica.fetch.backoff.ms=20
replica.fetch.wait.max.ms=100
# a throttle applies between fetches, so one fetch must not copy a whole partition
replica.fetch.max.bytes=16384
'''


class Real(Mounted):
    kind, options = 'real', 'write'

    def __init__(self, *args):
        super().__init__(*args)
        self.brokers = {}
        self.ensemble = jvm.Ensemble(str(self.dir / 'zookeeper'), zookeeper.free_ports(1),
                                     ['forceSync=no', 'preAllocSize=1024', 'maxSessionTimeout=60000'])
        self.source = f'zk://127.0.0.1:{self.ensemble.ports[0]}'

    def start(self):
        self.ensemble.start_all()
        self.start_brokers([1, 2])
        for broker in self.brokers:
            self.topic(f'expiring{broker}', str(broker))
        self.full_topic('cloned')
        self.given('commit readers cloned 42', 'set-quota client-id=cloned consumer_byte_rate=7000',
                   'add-acl cloned LITERAL owner ALLOW')

    def start_brokers(self, ids, settings=''):
        for broker in ids:
            file = self.dir / f'server-{broker}.properties'
            file.write_text(f'broker.id={broker}\nlog.dirs={self.log_dir(broker)}\n'
                            f'zookeeper.connect={self.source.removeprefix("zk://")}\n{BROKER_SETTINGS}{settings}')
            self.brokers[broker] = jvm.start(f'{self.dir}/broker-{broker}.log', *START_FASTER, 'kafka.Kafka', str(file))
        for broker in ids:
            log = f'{self.dir}/broker-{broker}.log'
            jvm.wait(self.brokers[broker], log, lambda: jvm.KAFKA_STARTED in jvm.said(log))
        self.mount()
        self.connect(ids)
        self.shows('brokers', ' '.join(map(str, ids)))

    def close(self):
        try:
            self.unmount()
        finally:
            for process in self.brokers.values():
                process.kill()
                process.wait()
            self.ensemble.close()

    def log_dir(self, broker):
        return self.dir / f'broker-{broker}'

    def session(self):
        return contextlib.closing(zookeeper.Session(self.ensemble.ports[0]))

    def run(self, story):
        # At each notification a broker reads all older ones, to see whether they have expired.
        old = sorted((self.root / 'config/changes').iterdir())
        if len(old) > 25 and len(self.brokers) == 2:
            self.catch_up()
            with self.session() as session:
                for notification in old:
                    session.delete(f'/config/changes/{notification.name}')
            self.settle()
        super().run(story)

    def znode(self, path):
        with self.session() as session:
            data = session.read(f'/{path}')
        return None if data is None else data.decode().strip()

    def kill_broker(self, broker):
        process = self.brokers.pop(broker)
        process.kill()
        process.wait()
        with self.session() as session:  # what the session timeout would do much later
            session.delete(f'/brokers/ids/{broker}')
            if json.loads(session.read('/controller') or '{}').get('brokerid') == broker:
                session.delete('/controller')
        self.connect(self.brokers)

    def restart_with(self, setting):
        for broker in list(self.brokers):
            self.kill_broker(broker)
        self.start_brokers([3], setting)  # a new broker has no logs to recover

    def produce(self, topic, count=100, size=10):
        equal(self.ask(f'produce {topic} {count} {size}'), 'none')

    def has_messages(self, topic, count):
        sentinel = f'expiring{self.ask(f"leaders {topic}")[0]}'
        for _ in range(2):  # a retention check has been completed when the next one deletes a message
            self.produce(sentinel, 1)
            self.shows(f'count {sentinel}', '0')
        self.shows(f'count {topic}', str(count))

    def login(self, user, expected):
        for broker in self.brokers:
            self.shows(f'login {user} secret {self.address(broker, "SASL_PLAINTEXT")}', expected)


class Clone(Mounted):
    kind, options = 'clone', 'guard'

    def start(self, real):
        self.source, self.brokers = self.dir / 'cluster', [1, 2]
        self.instructions = real.sh(f'"$KAFKAFS" --clone {real.source} "{self.source}"')
        for file in self.source.glob('*.properties'):  # the clones of other tests get the same fixed ports
            file.write_text(re.sub(r'(listeners=.*:)\d+', r'\g<1>0', file.read_text()))
        self.mount()

    def mount(self, extra=None):
        self.connect([])
        super().mount(extra)
        self.brokers = [1, 2]
        self.connect(self.brokers)

    def close(self):
        self.unmount()

    def log_dir(self, broker):
        return (self.root / f'.state/brokers/{broker}/log_dirs/0').resolve()

    def znode(self, path):
        if (self.root / path).is_dir():
            return self.znode(f'{path}/.data') or ''
        return self.read(path).strip() if self.exists(path) else None

    def kill_broker(self, broker):
        self.sh(f'rm brokers/ids/{broker}')
        self.brokers.remove(broker)
        self.connect(self.brokers)

    def restart_with(self, setting):
        for file in self.source.glob('*.properties'):
            file.write_text(f'{file.read_text()}{setting}\n')
        self.mount()

    def produce(self, topic):
        """Hosted brokers do not answer Produce."""

    def has_messages(self, topic, count):
        """Hosted brokers do not answer Fetch."""

    def login(self, user, expected):
        """Hosted brokers have no SASL listener."""
