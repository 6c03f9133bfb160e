#!/usr/bin/env python3
"""ZooKeeper's and Kafka's own programs, for the tests that need the real ones: a JVM each, on loopback.

  tests/lib/jvm.py zookeeper DIR SERVERS [KEY=VALUE...]   an ensemble of so many, with these lines in each zoo.cfg
  tests/lib/jvm.py kafka FILE                             a broker, or a node of a KRaft cluster, with this server.properties
  tests/lib/jvm.py run CLASS [ARGUMENT...]                one of their command line tools
  tests/lib/jvm.py classpath [SECTION]                    prints the class path of their jars

The first two return when the servers answer, and print their process ids; whoever starts them ends them. Before those of an
ensemble stand its addresses, as a client takes them. All that they write lies in DIR, or beside FILE. Settings: ZOOKEEPER, the version of the servers (3.8.4, 3.5.10, 3.9.4); JVM_OPTIONS;
KAFKA_TOOLS, the version of Kafka for `run` (3.9.1, 4.4.0);
JARS, where the jars are kept: what is missing there is fetched with Maven (its settings hold: mirrors, proxies), and
each is checked. Where Java, Maven or a jar cannot be had: `skipped: <why>`, and status 77.
"""
import configparser
import functools
import hashlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time

import zookeeper
from ports import hold_until_end_of, reserve_ports

LIMIT = 120  # seconds for a server to answer
KAFKA = '3.9.1'  # the default; the file `jars` has the other versions
ZOOKEEPER = '3.8.4'  # what Kafka 3.9 brings
# Not for measuring. Verifying the classes takes a quarter of a start, and the jars have been checked.
START_FAST = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:+UnlockDiagnosticVMOptions', '-XX:-BytecodeVerificationRemote']
KAFKA_STARTED = ' started (kafka.server.Kafka'  # in a broker's log


class Skip(Exception):
    """It cannot be run here."""


@functools.cache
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
    """Has Maven bring these (group, artifact, version, classifier) into the directory."""
    print(f'# {len(missing)} jars are fetched into {where}', file=sys.stderr, flush=True)
    one = ('<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version><classifier>{}</classifier>'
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
        for jar in missing:
            os.replace(f'{d}/jars/{file_name(*jar)}', f'{where}/{file_name(*jar)}')


def file_name(group, artifact, version, classifier):
    return f'{artifact}-{version}{"-" if classifier else ""}{classifier}.jar'


@functools.cache
def sha256(name):
    with open(name, 'rb') as f:
        return hashlib.sha256(f.read()).hexdigest()


def class_path(kafka=KAFKA):
    """All jars are there and are the right ones; of ZooKeeper those of one version. `A+B` joins two sections of `jars`."""
    where = os.environ.get('JARS') or os.path.expanduser('~/.cache/kafkafs-jars')
    version = os.environ.get('ZOOKEEPER', ZOOKEEPER)
    jars = configparser.ConfigParser(delimiters=' ')
    jars.optionxform = str
    jars.read(os.path.join(os.path.dirname(__file__), 'jars'))
    table = [(f'{name}:'.split(':')[:4], sha) for section in kafka.split('+') for name, sha in jars.items(section)]
    files = {f'{where}/{file_name(g, a, v, c)}': (g, a, v, c, sha) for (g, a, v, c), sha in table
             if g != 'org.apache.zookeeper' or v == version or kafka != KAFKA}
    if kafka == KAFKA and not any(g == 'org.apache.zookeeper' for g, *_ in files.values()):
        raise Skip(f'no jars of ZooKeeper {version} are known')
    os.makedirs(where, exist_ok=True)
    missing = [files[f][:4] for f in files if not os.path.exists(f)]
    if missing:
        fetch(missing, where)
    for name, (*_, sha) in files.items():
        if sha256(name) != sha:
            raise RuntimeError(f'{name} is not the jar that it should be: remove it')
    return ':'.join(files)


def archive_name(kafka):
    """An archive of classes fits only the class path that it was made for."""
    return hashlib.sha256(class_path(kafka).encode()).hexdigest() + '.jsa'


def archive_options(kafka):
    """A JVM starts faster with an archive of tests/live/archive-classes. It ignores one that it cannot use."""
    directory = os.environ.get('CLASS_ARCHIVES')
    if not directory:
        return []
    archive = os.path.join(directory, archive_name(kafka))
    if not os.path.exists(archive):
        return []
    return [f'-XX:SharedArchiveFile={archive}', '-Xlog:cds*=off']


def command(log, *words, kafka=KAFKA):
    """The words that run a class; what it logs goes to its stdout."""
    with open(log + '.log4j', 'w') as f:
        f.write('log4j.rootLogger=WARN, A\nlog4j.appender.A=org.apache.log4j.ConsoleAppender\n')
        f.writelines(f'log4j.logger.kafka.server.{name}=INFO\n'  # they say in words what tests wait for
                     for name in ('KafkaServer', 'KafkaRaftServer', 'ZkConfigManager'))
        f.write('log4j.appender.A.layout=org.apache.log4j.PatternLayout\n'
                'log4j.appender.A.layout.ConversionPattern=%d %p %m (%c)%n\n')
    return [java(), '-Xmx512m', *START_FAST, *archive_options(kafka), *os.environ.get('JVM_OPTIONS', '').split(),
            f'-Dlog4j.configuration=file:{log}.log4j', '-cp', class_path(kafka), *words]


def start(log, *words, kafka=KAFKA):
    """A process in a group of its own, so that a signal for the test does not reach it. It stays in the session, because
    Linux shares the CPU equally among sessions, and the builds in the background would not give way to it."""
    with open(log, 'a') as f:
        return subprocess.Popen(command(log, *words, kafka=kafka), stdin=subprocess.DEVNULL, stdout=f, stderr=f,
                                process_group=0)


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
        peers = reserve_ports(2 * len(ports))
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
        e = Ensemble(os.path.abspath(args[0]), reserve_ports(int(args[1])), args[2:])
        try:
            e.start_all()
        except BaseException:
            e.close()
            raise
        hold_until_end_of(e.processes[0].pid)  # a follower does not bind its quorum port yet
        print(','.join(f'127.0.0.1:{p}' for p in e.ports), *[p.pid for p in e.processes])
    elif what == 'kafka':
        log, word = args[0] + '.log', KAFKA_STARTED
        before = said(log).count(word)
        p = start(log, 'kafka.Kafka', args[0])
        wait(p, log, lambda: said(log).count(word) > before)
        print(p.pid)
    elif what == 'classpath':
        print(class_path(*args))
    else:
        with tempfile.TemporaryDirectory() as d:
            return subprocess.run(command(d + '/tool', *args, kafka=os.environ.get('KAFKA_TOOLS', KAFKA)), check=False).returncode
    return 0


if __name__ == '__main__':
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        sys.exit(main())
    except Skip as skip:
        print(f'skipped: {skip}')
        sys.exit(77)
