"""Real ZooKeeper servers that have no quorum, or require a login."""
import subprocess

import jvm
import zookeeper
from mounted import Mounted
from ports import reserve_ports
from story import PATIENCE, equal, eventually, find, needs_root
from suite import suite

STALE = 'read-only mode, so its data may be stale'
READ_ONLY = '-Dreadonlymode.enabled=true'
DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required'


class Ensemble(jvm.Ensemble):
    def __init__(self, run, name, ports, settings=(), java_options=()):
        super().__init__(str(run.scratch / name), ports, settings)
        self.java_options = java_options
        self.source = 'zk://' + ','.join(f'127.0.0.1:{port}' for port in ports)
        run.callback(self.close)

    def start(self, i):
        d = f'{self.dir}/{i + 1}'
        self.processes[i] = jvm.start(d + '/log', *self.java_options, 'org.apache.zookeeper.server.quorum.QuorumPeerMain',
                                      d + '/zoo.cfg')

    def start_cluster(self):
        self.start_all()
        session = zookeeper.Session(self.ports[0])
        session.create('/brokers', None)
        session.create('/controller_epoch', b'7')
        session.close()


def says(status, pattern, *command):
    done = subprocess.run(command, text=True, timeout=2 * PATIENCE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    find(pattern, done.stdout)
    equal(done.returncode, status)


def read_only_mode(run):
    servers = Ensemble(run, 'read-only', reserve_ports(2), ['localSessionsEnabled=true'], [READ_ONLY])
    servers.start_cluster()
    early, late = (Mounted(run.kafkafs, run.scratch, None, name) for name in ('early', 'late'))
    for mount in early, late:
        mount.source, mount.options = servers.source, 'ro'
        run.callback(mount.unmount)
    early.mount()
    servers.kill(1)
    eventually(lambda: find(f'^connected .*{STALE}', early.read('.state/source')), 2 * PATIENCE)
    says(1, 'mount it without -o write', run.kafkafs, '-o', 'write', servers.source, late.root)
    says(2, STALE, run.kafkafs, '--check', servers.source)
    late.mount()
    for mount in early, late:
        mount.settle()
        equal(mount.sh('cat controller_epoch'), '7')
        find(STALE, mount.read('.state/errors'))
    servers.start(1)
    for mount in early, late:
        eventually(lambda: find(r'^connected \S+ since \S+Z$', mount.read('.state/source')))
    servers.close()


def read_only_mode_without_sessions(run):
    servers = Ensemble(run, 'no-sessions', reserve_ports(2), java_options=[READ_ONLY])
    servers.start(0)
    eventually(lambda: says(1, 'no quorum.*localSessionsEnabled=true', run.kafkafs, '--dump', servers.source))


def several_addresses(run):
    """The name is in a copy of /etc/hosts, which only this command sees."""
    needs_root('create a mount namespace')
    port, other = reserve_ports(2)
    Ensemble(run, 'alone', [port, other]).start(0)
    Ensemble(run, 'serving', [port], ['clientPortAddress=127.0.0.2']).start(0)
    hosts = run.scratch / 'hosts'
    hosts.write_text('127.0.0.1 several.test\n127.0.0.2 several.test\n')
    eventually(lambda: says(1, 'no quorum', run.kafkafs, '--dump', f'zk://127.0.0.1:{port}'))
    eventually(lambda: says(1, 'found no cluster', run.kafkafs, '--dump', f'zk://127.0.0.2:{port}'))
    says(1, 'found no cluster', 'unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', hosts,
         run.kafkafs, '--dump', f'zk://several.test:{port}')


def required_login(run):
    server, client = run.scratch / 'server.jaas', run.scratch / 'client.jaas'
    server.write_text(f'Server {{ {DIGEST} user_anna="a}}b;//c"; }};')
    servers = Ensemble(run, 'sasl', reserve_ports(1), ['authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'],
                       [f'-Djava.security.auth.login.config={server}', '-Dzookeeper.sessionRequireClientSASLAuth=true'])
    servers.start_all()
    for _ in range(20):  # the server closes the connection right after its answer
        says(1, 'requires a SASL login: pass --zk-auth-file', run.kafkafs, '--dump', servers.source)
    for text, message in (('digest anna:secret', 'requires a SASL login'),
                          (f'Client {{ {DIGEST} username=anna password=wrong; }};', 'authentication failed'),
                          (f'Client {{ {DIGEST} username=anna\n// password="old"\npassword="a}}b;//c"; }};', 'found no cluster')):
        client.write_text(text)
        says(1, message, run.kafkafs, '--dump', f'--zk-auth-file={client}', servers.source)


@suite('ensembles')
def ensembles(run):
    run.test('ensembles: a server in read-only mode', read_only_mode, run)
    run.test('ensembles: read-only mode without local sessions', read_only_mode_without_sessions, run)
    run.test('ensembles: the first address of a name has no quorum', several_addresses, run)
    run.test('ensembles: a server that requires a login', required_login, run)
