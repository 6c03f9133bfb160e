"""The processes of a real Kafka cluster on loopback. tests/lib/jars lists the versions.

    with Kraft(directory, '4.4.0', 'num.partitions=3', listeners=['PLAINTEXT', 'SSL'], controller=1) as kafka:
        kafka.start(1)
        kafka.address(1, 'SSL')
"""
import contextlib
import json
import secrets
import signal
import string
import subprocess
from pathlib import Path

import jvm
import zookeeper
from kafka_wire import Broker
from ports import reserve_ports

START_FASTER = ['-Xmn128m']
SMALL = '''\
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
group.initial.rebalance.delay.ms=0
num.network.threads=1
log.cleaner.dedupe.buffer.size=2097152
'''


class Servers(contextlib.AbstractContextManager):
    def __init__(self, directory, version, settings='', listeners=('PLAINTEXT',), java_options=()):
        """`settings` are lines of server.properties. They override the generated ones and are read at each start.
        In them, $id is the node's id and $NAME the port of its listener NAME.
        A listener is PROTOCOL or NAME:PROTOCOL. Brokers use the first one among themselves."""
        self.dir, self.version, self.settings, self.java_options = Path(directory), version, settings, java_options
        self.protocols = {listener.split(':')[0]: listener.split(':')[-1] for listener in listeners}
        self.processes, self.ports = {}, {}
        self.dir.mkdir(parents=True, exist_ok=True)

    @property
    def brokers(self):
        """The running ones."""
        return sorted(self.processes)

    def port(self, node, listener):
        """A node keeps its ports when it restarts."""
        if (node, listener) not in self.ports:
            self.ports[node, listener], = reserve_ports(1)
        return self.ports[node, listener]

    def address(self, node, listener='PLAINTEXT'):
        return f'127.0.0.1:{self.port(node, listener)}'

    def bootstrap(self, listener='PLAINTEXT'):
        return ','.join(self.address(broker, listener) for broker in self.brokers)

    def log_dir(self, node):
        return self.dir / f'node-{node}'

    def log(self, node):
        return f'{self.log_dir(node)}.log'

    def listeners(self, node, names):
        return ','.join(f'{name}://{self.address(node, name)}' for name in names)

    def properties(self, node):
        return {'log.dirs': self.log_dir(node), 'listeners': self.listeners(node, self.protocols),
                'inter.broker.listener.name': next(iter(self.protocols)),
                'listener.security.protocol.map': ','.join(map(':'.join, self.protocols.items()))}

    def prepare(self, node):
        """Writes the node's properties and returns their path."""
        file = self.dir / f'node-{node}.properties'
        ports = {name: self.port(node, name) for name in self.protocols}
        file.write_text(''.join(f'{key}={value}\n' for key, value in self.properties(node).items()) + SMALL
                        + string.Template(self.settings).safe_substitute(ports, id=node))
        return str(file)

    def start(self, *nodes):
        """Starts or restarts the nodes together. Returns when they serve."""
        def starts(node):
            return jvm.said(self.log(node)).count(jvm.KAFKA_STARTED)
        before = {node: starts(node) for node in nodes}
        for node in nodes:
            assert node not in self.processes, f'node {node} is running'
            self.processes[node] = jvm.start(self.log(node), *START_FASTER, *self.java_options, 'kafka.Kafka',
                                             self.prepare(node), kafka=self.version)
        for node in nodes:
            jvm.wait(self.processes[node], self.log(node), lambda: starts(node) > before[node])

    def stop(self, node):
        """A controlled shutdown."""
        self.processes[node].terminate()
        self.processes[node].wait(jvm.LIMIT)
        del self.processes[node]

    def kill(self, node):
        self.processes[node].kill()
        self.processes.pop(node).wait()

    @contextlib.contextmanager
    def frozen(self, node):
        """The node keeps its connections and does not respond."""
        self.processes[node].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.processes[node].send_signal(signal.SIGCONT)

    def close(self):
        for node in list(self.processes):
            Servers.kill(self, node)

    def __exit__(self, *_):
        self.close()


class Kraft(Servers):
    AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n'
    DEDICATED = 100

    def __init__(self, *args, controller=DEDICATED, standbys=(), format_options=(), **kwargs):
        """The voters are `controller` and `standbys`. One with an id below DEDICATED is also a broker.
        `format_options` go to `kafka-storage.sh format`, for example --add-scram."""
        super().__init__(*args, **kwargs)
        self.controller, self.format_options, self.cluster_id = controller, format_options, f'{secrets.token_hex(10)}AA'
        self.voters = controller, *standbys

    @property
    def brokers(self):
        return [node for node in super().brokers if node < self.DEDICATED]

    def properties(self, node):
        roles = {}
        if node < self.DEDICATED:
            roles['broker'] = self.listeners(node, self.protocols)
        if node in self.voters:
            roles['controller'] = self.listeners(node, ['CONTROLLER'])
        properties = super().properties(node)
        properties['listener.security.protocol.map'] += ',CONTROLLER:PLAINTEXT'
        return {**properties, 'node.id': node, 'process.roles': ','.join(roles), 'listeners': ','.join(roles.values()),
                'controller.listener.names': 'CONTROLLER',
                'controller.quorum.voters': ','.join(f'{voter}@{self.address(voter, "CONTROLLER")}' for voter in self.voters),
                'broker.heartbeat.interval.ms': 500, 'broker.session.timeout.ms': 6000,
                'group.consumer.heartbeat.interval.ms': 100, 'group.consumer.min.heartbeat.interval.ms': 100}

    def prepare(self, node):
        file = super().prepare(node)
        if not self.log_dir(node).exists():
            self.format(node, file)
        return file

    def format(self, node, file):
        if node in self.voters:
            command = jvm.command(self.log(node), *START_FASTER, *self.java_options, 'kafka.tools.StorageTool', 'format',
                                  '-t', self.cluster_id, '-c', file, *self.format_options, kafka=self.version)
            done = subprocess.run(command, capture_output=True, text=True)
            assert done.returncode == 0, f'cannot format node {node}: {done.stdout}{done.stderr}'
        else:  # a broker needs only this file, which saves starting a JVM
            self.log_dir(node).mkdir()
            (self.log_dir(node) / 'meta.properties').write_text(f'version=1\ncluster.id={self.cluster_id}\nnode.id={node}\n')

    def start(self, *nodes):
        """Also starts the controller if it is not running."""
        missing = [] if self.controller in (*self.processes, *nodes) else [self.controller]
        super().start(*missing, *nodes)


class ZooKeeperMode(Servers):
    AUTHORIZER = 'authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n'
    # Before 2.8, Kafka unmaps its indexes through classes that Java 17 hides.
    OLD_JAVA = '--add-opens=java.base/java.nio=ALL-UNNAMED', '--add-opens=java.base/sun.nio.ch=ALL-UNNAMED'

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.ensemble = jvm.Ensemble(str(self.dir / 'zookeeper'), reserve_ports(1),
                                     ['forceSync=no', 'preAllocSize=1024', 'maxSessionTimeout=60000'])
        self.zookeeper = f'127.0.0.1:{self.ensemble.ports[0]}'

    def session(self):
        return contextlib.closing(zookeeper.Session(self.ensemble.ports[0]))

    @property
    def controller(self):
        with self.session() as session:
            return json.loads(session.read('/controller') or '{}').get('brokerid')

    def topics_and_acls(self, node):
        """What this broker has in its caches. Java's client cannot direct these requests to a given broker."""
        match_any = 1
        broker = Broker(self.port(node, 'PLAINTEXT'))
        with broker.socket:
            topics = broker.ask('Metadata', 1, Topics=None)['Topics']
            resources = broker.ask('DescribeAcls', 1, ResourceTypeFilter=match_any, ResourceNameFilter=None,
                                   PatternTypeFilter=match_any, PrincipalFilter=None, HostFilter=None, Operation=match_any,
                                   PermissionType=match_any)['Resources']
        acls = {(resource['ResourceType'], resource['PatternType'], resource['ResourceName'], *acl.values())
                for resource in resources for acl in resource['Acls']}
        return {topic['Name'] for topic in topics} | acls

    def properties(self, node):
        return {**super().properties(node), 'broker.id': node, 'zookeeper.connect': self.zookeeper,
                'zookeeper.session.timeout.ms': 60000}

    def start(self, *nodes):
        if not any(self.ensemble.processes):
            self.ensemble.start_all()
        super().start(*nodes)

    def kill(self, node):
        super().kill(node)
        with self.session() as session:  # what the session timeout would do much later
            session.delete(f'/brokers/ids/{node}')
            if self.controller == node:
                session.delete('/controller')

    def close(self):
        super().close()
        self.ensemble.close()
