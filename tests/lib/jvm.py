#!/usr/bin/env python3
"""ZooKeeper's and Kafka's own programs, for the tests that need the real ones: a JVM each, on loopback.

  tests/lib/jvm.py zookeeper DIR SERVERS [KEY=VALUE...]   an ensemble of so many, with these lines in each zoo.cfg
  tests/lib/jvm.py kafka FILE                             a broker, or a node of a KRaft cluster, with this server.properties
  tests/lib/jvm.py run CLASS [ARGUMENT...]                one of their command line tools
  tests/lib/jvm.py classpath                              prints the class path of their jars

The first two return when the servers answer, and print their process ids; whoever starts them ends them. Before those of an
ensemble stand its addresses, as a client takes them. All that they write lies in DIR, or beside FILE. Settings: ZOOKEEPER, the version of the servers (3.8.4, 3.5.10, 3.9.4); JVM_OPTIONS;
JARS, where the jars are kept: what is missing there is fetched with Maven (its settings hold: mirrors, proxies), and
each is checked. Where Java, Maven or a jar cannot be had: `skipped: <why>`, and status 77.
"""
import hashlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time

import zookeeper

LIMIT = 120  # seconds for a server to answer
ZOOKEEPER = '3.8.4'  # what Kafka 3.9 brings
START_FAST = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']  # not for measuring
KAFKA_STARTED = ' started (kafka.server.Kafka'  # in a broker's log
# what they load: group:artifact:version SHA-256
JARS = '''\
ch.qos.reload4j:reload4j:1.2.19 fa07aa7adedf2a65eb09007443bb60b51c725b1b5b88e481e00c529ff2d3b5b5
com.fasterxml.jackson.core:jackson-annotations:2.16.2 d1cdd269ebaa753d1842933194e17d61958f058952d63e03dbfb3d1d78a6926e
com.fasterxml.jackson.core:jackson-core:2.16.2 4f43e2f1430b2d2413e8e5a3d79138e57e891d6a961b18c28ac90859639d8664
com.fasterxml.jackson.core:jackson-databind:2.16.2 53b6025d98c357068296e4b134242443a248c2c582800879f1c4ea93b54bafa6
com.typesafe.scala-logging:scala-logging_2.13:3.9.5 87a3017d3f43e6ace7566fe4c3d615134c6914ff871c8d64bb32ca1d996d0545
com.yammer.metrics:metrics-core:2.2.0 6b7a14a6f34c10f8683f7b5e2f39df0f07b58c7dff0e468ebbc713905c46979c
commons-cli:commons-cli:1.4 fd3c7c9545a9cdb2051d1f9155c4f76b1e4ac5a57304404a6eedb578ffba7328
commons-validator:commons-validator:1.7 4d74f4ce4fb68b2617edad086df6defdf9338467d2377d2c62e69038e1c4f02f
io.dropwizard.metrics:metrics-core:4.1.12.1 cec34936faa625039f4e46123eccaa10a9eb9d9a40c6075830cd81330e259cf9
io.netty:netty-buffer:4.1.105.Final cc1b0108a60b1eb69bd01a10922851a166c58972cc0683f2116a9e8e7ecdaf0b
io.netty:netty-codec:4.1.105.Final c4f62480b408fb835b454c74cf6394a4c7088ffdaec78742fcece816c46bb58e
io.netty:netty-common:4.1.105.Final 399a8045fb43861afb7fc1ef3371f95a0b176692fb268f4867cff4957e63fd25
io.netty:netty-handler:4.1.105.Final 5a6945cf1de374628b37ab1c35a4c47c2f5616db3a94b150720641477112be8e
io.netty:netty-resolver:4.1.105.Final 7202edd076a1edab50fdb0f3e54f56a02129b326296d9f35f4194f8cfb9b96ef
io.netty:netty-transport-classes-epoll:4.1.105.Final a43bf94f784eb759c14f0b0c7e1c5985a64879e8c7ab21ba7c0c80f7a9382b30
io.netty:netty-transport-native-epoll:4.1.105.Final 61f09ce16f0fd25e57a0a732f8fb79344f6b95051d88ac50a28874ad92e6d149
io.netty:netty-transport-native-unix-common:4.1.105.Final 7db91b72aae19e1cdca13c7fa76d57db20cbaf5b1e770563909a4437c63eb5cb
io.netty:netty-transport:4.1.105.Final be9b8a2f86685a876e469c904cb9fce53a1e826e178d44d2b1d92f6a99054737
net.sf.jopt-simple:jopt-simple:5.0.4 df26cc58f235f477db07f753ba5a3ab243ebe5789d9f89ecf68dd62ea9a66c28
org.apache.kafka:kafka-clients:3.9.1 7568b998572d256f0b7bc0afdc1b7a2588b8b08415c62ce314c864a6851ae9d9
org.apache.kafka:kafka-group-coordinator-api:3.9.1 cb267d841def1172d8db24a830936f1c6aaf29c3de5bdbc5bbc42b67d8cb82c0
org.apache.kafka:kafka-group-coordinator:3.9.1 fd30310533df51b17d14beb8eb8c9006a9ebb90b536c319776429e413f622a69
org.apache.kafka:kafka-metadata:3.9.1 35c35118d4abb0b747ad68d1e0be00d5bd02206b462ad76ebbcd85b33436f13a
org.apache.kafka:kafka-raft:3.9.1 0d4236cf868f8668c74c49bec4bed41e400bb13d6d381a0f8e9843585b2f159f
org.apache.kafka:kafka-server-common:3.9.1 99f1f5f81e9d39cfbe5c96ab8e3854be8deca465937192c9a6e2f231678d31f6
org.apache.kafka:kafka-server:3.9.1 02b5a92645865e3152e9d1d829f6d4c4b4272f637b7fe4a2b00cabcbcd8df6f4
org.apache.kafka:kafka-storage-api:3.9.1 f466777625641d4bca1314d80206eafa9e2494326496ad626489ba0a0ef479fc
org.apache.kafka:kafka-storage:3.9.1 a3041e6192a37e5508519d776f8af93b74d3fd23174b03e270c0394f1c77b59f
org.apache.kafka:kafka-transaction-coordinator:3.9.1 45b852f2e6e501d4dbdd43b97c4057e6cb6827b76e5aabcffcae8b8e2918554f
org.apache.kafka:kafka_2.13:3.9.1 5631c61356d55611c158291a69ad028f3c4fed5d0a610c62a0853c65c89d10f6
org.apache.zookeeper:zookeeper-jute:3.5.10 edc31093829ab70f082456d0baecf1eade3f3d6f4dc81c1d3a1e04ed2920086d
org.apache.zookeeper:zookeeper-jute:3.8.4 93e854b55d731e745bafec187e2e7bf3389fd2a88e2fc8d1a3c1b9110284b284
org.apache.zookeeper:zookeeper-jute:3.9.4 bd9750935add09b6cb920f7bcf0fa7b9a8165c45cdafd8ee1fc6808c46ec9094
org.apache.zookeeper:zookeeper:3.5.10 6e464f38311feafa64c1759ba70c99a8df7c5fa73015566106472dbeae9f91a2
org.apache.zookeeper:zookeeper:3.8.4 2d77b152039e7f85dc5438a9304febff86a2f3e55c88976a8be309af39028e97
org.apache.zookeeper:zookeeper:3.9.4 7bb3bb38bbddbc71424c59a7a0b170a1b2147313a84c972225ab0568dab513bf
org.pcollections:pcollections:4.0.1 1f82766d7c3221930854033bebff5073ea46b43f27326074bbe15d148c18bfb3
org.scala-lang.modules:scala-java8-compat_2.13:1.0.2 90d5b13656be93fb779b8d7c723efa2498a34af06273bb5204afb65f85a20c1b
org.scala-lang:scala-library:2.13.15 8e4dbc3becf70d59c787118f6ad06fab6790136a0699cd6412bc9da3d336944e
org.slf4j:slf4j-api:1.7.36 d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
org.slf4j:slf4j-reload4j:1.7.36 ae6fdd5c9547896114d5ec7fa7503733b7d2890573d3886fb548b3119c4d3f67
org.xerial.snappy:snappy-java:1.1.10.5 0f3f1857ed33116583f480b4df5c0218836c47bfbc9c6221c0d73f356decf37b
org.apache.kafka:kafka-tools:3.9.1 aae08609f1259e59db9746570c53d939820e9efa7a4c0fd7bf7d1b3508f34f11
org.apache.kafka:kafka-tools-api:3.9.1 c365c872ffc9a04886f248c5fd90067829ed4064fcd8fe5e12611b163cd053b4
net.sourceforge.argparse4j:argparse4j:0.7.0 65ceb669d88f63306c680f8088bbf765bbca72d288a61a03703000076c3d3f56
'''


class Skip(Exception):
    """It cannot be run here."""


def java():
    """The command, at least of version 11."""
    command = os.environ['JAVA_HOME'] + '/bin/java' if os.environ.get('JAVA_HOME') else 'java'
    try:
        said = subprocess.run([command, '-version'], stderr=subprocess.PIPE, text=True, check=False).stderr
    except OSError as e:
        raise Skip(f'no java: {e}') from None
    version = re.search(r'version "(\d+)', said)
    if not version or int(version[1]) < 11:
        raise Skip(f'java is older than 11: {said.splitlines()[:1]}')
    return command


def fetch(missing, where):
    """Has Maven bring these (group, artifact, version) into the directory."""
    print(f'# {len(missing)} jars are fetched into {where}', file=sys.stderr, flush=True)
    one = ('<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version>'
           '<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions></dependency>')
    with tempfile.TemporaryDirectory(dir=where) as d:
        with open(d + '/pom.xml', 'w') as f:
            f.write('<project><modelVersion>4.0.0</modelVersion><groupId>kafkafs</groupId><artifactId>jars</artifactId>'
                    f'<version>1</version><dependencies>{"".join(one.format(*m) for m in missing)}</dependencies></project>')
        words = ['mvn', '-B', '-q', '-f', d + '/pom.xml', 'dependency:copy-dependencies', f'-DoutputDirectory={d}/jars']
        try:
            r = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                               timeout=600, check=False)
            why = r.returncode and f'exit {r.returncode} {r.stdout[:300]}'.split('\n', maxsplit=1)[0].strip()
        except (OSError, subprocess.TimeoutExpired) as e:
            why = e
        if why:
            raise Skip(f'{len(missing)} jars of Kafka and ZooKeeper are missing, and mvn does not fetch them: {why}')
        for _, a, v in missing:
            os.replace(f'{d}/jars/{a}-{v}.jar', f'{where}/{a}-{v}.jar')


def class_path():
    """All jars are there and are the right ones; of ZooKeeper those of one version."""
    where = os.environ.get('JARS') or os.path.expanduser('~/.cache/kafkafs-jars')
    version = os.environ.get('ZOOKEEPER', ZOOKEEPER)
    table = [line.split() for line in JARS.splitlines()]
    files = {f'{where}/{a}-{v}.jar': (g, a, v, sha) for (g, a, v), sha in ((name.split(':'), sha) for name, sha in table)
             if g != 'org.apache.zookeeper' or v == version}
    if not any(g == 'org.apache.zookeeper' for g, *_ in files.values()):
        raise Skip(f'no jars of ZooKeeper {version} are known')
    os.makedirs(where, exist_ok=True)
    missing = [files[f][:3] for f in files if not os.path.exists(f)]
    if missing:
        fetch(missing, where)
    for name, (*_, sha) in files.items():
        with open(name, 'rb') as f:
            if hashlib.sha256(f.read()).hexdigest() != sha:
                raise RuntimeError(f'{name} is not the jar that it should be: remove it')
    return ':'.join(files)


def command(log, *words):
    """The words that run a class; what it logs goes to its stdout."""
    with open(log + '.log4j', 'w') as f:
        f.write('log4j.rootLogger=WARN, A\nlog4j.appender.A=org.apache.log4j.ConsoleAppender\n')
        f.writelines(f'log4j.logger.kafka.server.{name}=INFO\n'  # they say in words what tests wait for
                     for name in ('KafkaServer', 'KafkaRaftServer', 'ZkConfigManager'))
        f.write('log4j.appender.A.layout=org.apache.log4j.PatternLayout\n'
                'log4j.appender.A.layout.ConversionPattern=%d %p %m (%c)%n\n')
    return [java(), '-Xmx512m', *START_FAST, *os.environ.get('JVM_OPTIONS', '').split(),
            f'-Dlog4j.configuration=file:{log}.log4j', '-cp', class_path(), *words]


def start(log, *words):
    """A process in a session of its own, so that a signal for the test does not reach it."""
    with open(log, 'a') as f:
        return subprocess.Popen(command(log, *words), stdin=subprocess.DEVNULL, stdout=f, stderr=f, start_new_session=True)


def said(log):
    with open(log, 'a+') as f:
        f.seek(0)
        return f.read()


def wait(process, log, ready):
    """ready()'s answer, once it is one; the process has to live."""
    end = time.monotonic() + LIMIT
    while not (answer := ready()):
        if process.poll() is not None or time.monotonic() > end:
            process.kill()
            why = 'does not answer' if process.returncode is None else 'ended'
            raise RuntimeError(f'{log}: it {why}: {said(log)[-800:]}')
        time.sleep(0.05)
    return answer


class Ensemble:
    """ZooKeeper servers that can be killed and started one by one."""

    def __init__(self, where, ports, settings=()):
        self.dir, self.ports, self.processes = where, ports, [None] * len(ports)
        peers = zookeeper.free_ports(2 * len(ports))
        for i, port in enumerate(ports):
            os.makedirs(f'{where}/{i + 1}/data', exist_ok=True)
            with open(f'{where}/{i + 1}/data/myid', 'w') as f:
                f.write(str(i + 1))
            with open(f'{where}/{i + 1}/zoo.cfg', 'w') as f:
                f.write(f'dataDir={where}/{i + 1}/data\nclientPort={port}\nclientPortAddress=127.0.0.1\ntickTime=500\ninitLimit=20\n'
                        'syncLimit=10\nmaxClientCnxns=0\nadmin.enableServer=false\n4lw.commands.whitelist=*\n')
                f.writelines(f'server.{k + 1}=127.0.0.1:{peers[2 * k]}:{peers[2 * k + 1]}\n' for k in range(len(ports)) if len(ports) > 1)
                f.writelines(line + '\n' for line in settings)

    def start(self, i):
        d = f'{self.dir}/{i + 1}'
        self.processes[i] = start(d + '/log', 'org.apache.zookeeper.server.quorum.QuorumPeerMain', d + '/zoo.cfg')

    def wait(self, i):
        wait(self.processes[i], f'{self.dir}/{i + 1}/log', lambda: zookeeper.answers(self.ports[i]))

    def start_all(self):
        for i in range(len(self.ports)):
            self.start(i)
        for i in range(len(self.ports)):
            self.wait(i)

    def kill(self, i):
        self.processes[i].kill()
        self.processes[i].wait()

    def close(self):
        for p in self.processes:
            if p:
                p.kill()
                p.wait()


def main():
    what, args = sys.argv[1], sys.argv[2:]
    if what == 'zookeeper':
        e = Ensemble(os.path.abspath(args[0]), zookeeper.free_ports(int(args[1])), args[2:])
        try:
            e.start_all()
        except BaseException:
            e.close()
            raise
        print(','.join(f'127.0.0.1:{p}' for p in e.ports), *[p.pid for p in e.processes])
    elif what == 'kafka':
        log, word = args[0] + '.log', KAFKA_STARTED
        before = said(log).count(word)
        p = start(log, 'kafka.Kafka', args[0])
        wait(p, log, lambda: said(log).count(word) > before)
        print(p.pid)
    elif what == 'classpath':
        print(class_path())
    else:
        with tempfile.TemporaryDirectory() as d:
            return subprocess.run(command(d + '/tool', *args), check=False).returncode
    return 0


if __name__ == '__main__':
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        sys.exit(main())
    except Skip as skip:
        print(f'skipped: {skip}')
        sys.exit(77)
