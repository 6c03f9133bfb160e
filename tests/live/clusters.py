"""The kinds of mounted cluster. A story names the traits that it needs:

real      real brokers: zk or kafka
zk        a zk:// mount
clone     a clone of that cluster, mounted with -o guard
znodes    zk or clone
kafka     a kafka:// mount
kraft     a kafka:// mount of a cluster in KRaft mode
kafka4    the same with Kafka 4
recent    any but Kafka 2
broker9   replicas can be assigned to broker 9, which does not run
primary   zk, clone or kafka4; in the release stage, any. For stories that older Kafka versions would only repeat
"""
import itertools
import json
import re

from mounted import Mounted
from servers import Kraft, ZooKeeperMode
from story import EXTENDED, PATIENCE, equal, eventually

LISTENERS = 'PLAINTEXT', 'SASL_PLAINTEXT'
SETTINGS = '''\
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
super.users=User:ANONYMOUS
auto.leader.rebalance.enable=false
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
# old messages expire, and replicas catch up, at once
log.initial.task.delay.ms=0
log.retention.check.interval.ms=50
replica.fetch.backoff.ms=20
replica.fetch.wait.max.ms=100
# by default, the KRaft controller waits 25 ms for more changes before it writes one
controller.quorum.append.linger.ms=0
# a throttle applies between fetches, so one fetch must not copy a whole partition
replica.fetch.max.bytes=16384
'''


def on_broker_1(assignment):
    """A topic's znode with all partitions on broker 1. The next controller can delete such a topic."""
    document = json.loads(assignment)
    return json.dumps({**document, 'partitions': dict.fromkeys(document['partitions'], [1])})


class Real(Mounted):
    """Brokers 1 and 2 of a real Kafka, with an authorizer and a SCRAM listener."""
    options, servers = 'write', None

    @property
    def brokers(self):
        return self.servers.brokers

    def attach(self):
        self.connect(self.brokers)
        self.shows('brokers', ' '.join(map(str, self.brokers)))
        self.mount()

    def populate(self):
        """names.py declares these names."""
        for broker in self.brokers:
            self.topic(f'expiring{broker}', str(broker))
        self.full_topic('cloned')
        self.given('commit readers cloned 42', 'set-quota client-id=cloned consumer_byte_rate=7000',
                   'add-acl cloned LITERAL owner ALLOW')

    def run(self, story):
        if isinstance(self.servers, ZooKeeperMode) and len(self.brokers) == 2:
            self.drop_notifications()
        super().run(story)

    def await_brokers(self, requests=()):
        """In ZooKeeper mode, a topic or an ACL is acknowledged when one broker has it, and a broker's config before any has it.
        A kafka:// mount may poll a broker that is still behind."""
        if not isinstance(self.servers, ZooKeeperMode) or not self.source.startswith('kafka://'):
            return
        if any(request.startswith('set-config brokers/') for request in requests):
            self.catch_up()

        def brokers_agree():
            known = [self.servers.topics_and_acls(broker) for broker in self.brokers]
            for first, second in itertools.pairwise(known):
                assert first == second, f'only some brokers know {first ^ second}'
        eventually(brokers_agree)

    def drop_notifications(self):
        """At each notification a broker reads all older ones, to see whether they have expired. That can take seconds."""
        with self.servers.session() as session:
            old = session.children('/config/changes')
        if len(old) > 25:
            self.catch_up()
            with self.servers.session() as session:
                for notification in old:
                    session.delete(f'/config/changes/{notification}')
            self.settle()

    def close(self):
        try:
            self.unmount()
        finally:
            if self.servers:
                self.servers.close()

    def address(self, broker, listener='PLAINTEXT'):
        return self.servers.address(broker, listener)

    def log_dir(self, broker):
        return self.servers.log_dir(broker)

    def kill_broker(self, broker):
        self.servers.kill(broker)
        self.connect(self.brokers)

    def revive(self):
        self.servers.start(*{1, 2} - set(self.brokers))
        self.connect(self.brokers)
        self.shows('brokers', ' '.join(map(str, self.brokers)))

        def has_leader(topic):
            leader = self.ask(f'leaders {topic}')
            assert leader.isdigit(), leader  # a broker that has just started may know no topic yet
            equal(leader, self.ask(f'replicas {topic}'))
        for broker in self.brokers:
            eventually(lambda: has_leader(f'expiring{broker}'))

    def running_nodes(self):
        return {node for node, process in self.servers.processes.items() if process.poll() is None}

    def run_only(self, nodes):
        for node in set(self.servers.processes) - (nodes & self.running_nodes()):
            self.servers.kill(node)
        self.revive()

    def pending_requests(self):
        paths = set(super().pending_requests())
        if 'kafka' in self.traits and 'kraft' not in self.traits:  # kafka:// does not show these znodes.
            with self.servers.session() as session:
                paths |= {f'admin/{name}' for name in session.children('/admin') if name != 'delete_topics'}
                paths |= {f'admin/delete_topics/{name}' for name in session.children('/admin/delete_topics')}
        return sorted(paths)

    def finish_deletions(self):
        """Ends the deletions that wait for a broker which never returns. KRaft has none."""
        if 'kraft' in self.traits:
            return
        with self.servers.session() as session:
            topics = session.children('/admin/delete_topics')
            for topic in topics:
                if assignment := session.read(f'/brokers/topics/{topic}'):
                    session.set(f'/brokers/topics/{topic}', on_broker_1(assignment).encode())
            if topics:
                session.delete('/controller')
                eventually(lambda: equal(session.children('/admin/delete_topics'), []))
        self.settle()

    def produce(self, topic, count=100, size=10, days=30):
        equal(self.ask(f'produce {topic} {count} {size} {days}'), 'none')

    def await_retention(self, topic):
        """Returns when the topic's leader has deleted what has expired."""
        sentinel = f'expiring{self.ask(f"leaders {topic}")[0]}'
        for _ in range(2):  # a retention check has been completed when the next one deletes a message
            self.produce(sentinel, 1)
            self.shows(f'count {sentinel}', '0', 30 + PATIENCE)  # Kafka 2.8 makes its first check after 30 seconds

    def has_messages(self, topic, count):
        self.await_retention(topic)
        self.shows(f'count {topic}', str(count))

    def login(self, user, expected):
        for broker in self.brokers:
            self.shows(f'login {user} secret {self.address(broker, "SASL_PLAINTEXT")}', expected)

    def reads(self, user, topic, expected):
        """`expected` is the number of messages, or an error."""
        self.shows(f'count-as {topic} {user} secret {self.address(1, "SASL_PLAINTEXT")}', expected)


class Bootstrap(Real):
    kind = 'kafka'

    def start(self, version, settings=''):
        """Kafka 2 runs in ZooKeeper mode, later versions in KRaft mode. Brokers create unknown topics on request."""
        major = int(version.split('.')[0])
        traits = {'real': True, 'kafka': True, 'kraft': major > 2, 'broker9': major > 2, 'kafka4': major > 3,
                  'recent': major > 2, 'primary': major > 3 or EXTENDED}
        self.traits = {trait for trait, present in traits.items() if present}
        mode = Kraft if major > 2 else ZooKeeperMode
        self.servers = mode(self.dir, version, f'{SETTINGS}{mode.AUTHORIZER}{settings}', LISTENERS)
        if mode is Kraft:  # it assigns replicas only to brokers that have registered once
            self.servers.start(1, 2, 9)
            self.servers.stop(9)
        else:
            self.servers.start(1, 2)
        self.source = self.env['SOURCE'] = f'kafka://{self.servers.bootstrap()}'
        self.attach()
        self.populate()

    def mount(self, extra=None):
        self.await_brokers()  # The new mount may poll another broker than the one that has shown the last write.
        super().mount(extra)

    def recover(self):
        self.revive()
        self.mount()  # This drops the queued moves, which would otherwise start after the cancel.
        self.ask('cancel-moves')


class Zk(Real):
    kind, traits = 'zk', {'real', 'zk', 'znodes', 'broker9', 'recent', 'primary'}

    def start(self, settings=''):
        settings = f'{SETTINGS}{ZooKeeperMode.AUTHORIZER}auto.create.topics.enable=false\n{settings}'
        self.servers = ZooKeeperMode(self.dir, '3.9.1', settings, LISTENERS)
        self.source = self.env['SOURCE'] = f'zk://{self.servers.zookeeper}'
        self.servers.start(1, 2)
        self.attach()
        self.populate()

    def znode(self, path):
        with self.servers.session() as session:
            data = session.read(f'/{path}')
        return None if data is None else data.decode().strip()

    def restart_with(self, setting):
        for broker in list(self.brokers):
            self.kill_broker(broker)
        self.servers.settings += setting
        self.servers.start(3)  # a new broker has no logs to recover
        self.attach()


class Clone(Mounted):
    kind, options, traits = 'clone', 'guard', {'clone', 'znodes', 'broker9', 'recent', 'primary'}
    ready_file = '.state/controller/epoch'  # waits for the hosted brokers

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

    def running_nodes(self):
        return {int(file.name) for file in (self.root / 'brokers/ids').iterdir()}

    def run_only(self, nodes):
        """The mount of recover() starts both brokers."""

    def finish_deletions(self):
        """Ends the deletions that wait for a broker which never returns. Each mount has a new controller."""
        markers = self.root / 'admin/delete_topics'
        if not any(markers.iterdir()):
            return
        with self.mounted_with('raw'):
            for marker in markers.iterdir():
                file = self.root / f'brokers/topics/{marker.name}/.data'
                file.write_text(on_broker_1(file.read_text()))
        eventually(lambda: equal(list(markers.iterdir()), []))

    def restart_with(self, setting):
        for file in self.source.glob('*.properties'):
            file.write_text(f'{file.read_text()}{setting}\n')
        self.mount()

    def produce(self, topic, count=100, size=10, days=30):
        """Hosted brokers do not answer Produce."""

    def has_messages(self, topic, count):
        """Hosted brokers do not answer Fetch."""

    def login(self, user, expected):
        """Hosted brokers have no SASL listener."""

    def reads(self, user, topic, expected):
        """Nor do they answer Fetch."""
