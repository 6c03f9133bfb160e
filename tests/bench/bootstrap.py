"""The benchmarks of a kafka:// mount: one broker, and topics of three partitions. tests/bench/run lends its tools."""
import contextlib
import itertools
import json
import os
import select
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time

import mounts

sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', name) for name in ('lib', 'live')]
import jvm  # noqa: E402
import kafka_wire  # noqa: E402
import servers  # noqa: E402
from ports import reserve_ports  # noqa: E402

PARTITIONS = 3
GROUPS = [f'g{i:02d}' for i in range(50)]
KAFKA = '4.4.0'
FULL_SPEED = ['-XX:TieredStopAtLevel=4']


class Bare(kafka_wire.Broker):
    """Adds up the time between a request and the end of its response, without Python's encoding and decoding."""
    seconds = 0.0
    last = b''

    def exchange(self, request):
        self.last, start = request, time.monotonic()
        self.socket.sendall(struct.pack('>i', len(request)) + request)
        with self.socket.makefile('rb') as stream:
            response = stream.read(int.from_bytes(stream.read(4), 'big'))
        self.seconds += time.monotonic() - start
        return response

    def time(self, work):
        self.seconds = 0.0
        work()
        return self.seconds


class Relay:
    """Puts its own address into the broker's responses. Adds up the time in which a request is in flight."""

    def __init__(self, target):
        self.server, self.busy, self.target = socket.create_server(('127.0.0.1', 0)), 0.0, target
        self.port = self.server.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            threading.Thread(target=self.relay, args=[self.server.accept()[0]], daemon=True).start()

    def relay(self, client):
        with client, socket.create_connection(('127.0.0.1', self.target)) as broker, contextlib.suppress(OSError):
            for side in client, broker:
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            last, addresses = 0.0, [b'127.0.0.1' + struct.pack('>i', port) for port in (self.target, self.port)]
            while data := (source := select.select([client, broker], [], [])[0][0]).recv(1 << 20):
                now = time.monotonic()
                self.busy += now - last if source is broker else 0
                last = now
                (client if source is broker else broker).sendall(data.replace(*addresses))


@contextlib.contextmanager
def mounted(port, *options):
    root = tempfile.mkdtemp(prefix='m.', dir=mounts.where)
    process = mounts.mount(f'kafka://127.0.0.1:{port}', root, options, ready='config')
    try:
        yield root, process.pid
    finally:
        process.unmount()


def topic_names(tools, count):
    return [f't{i:06d}' for i in range(count // tools.SCALE)]


def create_topics(bare, names, brokers=(), partitions=PARTITIONS):
    """Those that are missing. `brokers` has a Bare for each, if there are several."""
    missing = sorted(set(names) - {t['Name'] for t in bare.ask('Metadata', 12, Topics=None)['Topics']})
    for at in range(0, len(missing), 500):
        topics = [{'Name': name, 'NumPartitions': partitions, 'ReplicationFactor': 1,
                   'Configs': [{'Name': 'segment.ms', 'Value': '900000'}]} for name in missing[at:at + 500]]
        assert not any(t['ErrorCode'] for t in bare.ask('CreateTopics', 7, Topics=topics)['Topics'])
    wanted = set(names)
    while sum(len(t['Partitions']) for b in brokers or [bare] for d in b.ask('DescribeLogDirs', 2, Topics=None)['Results']
              for t in d['Topics'] if t['Name'] in wanted) < len(names) * partitions:
        time.sleep(0.2)


def create_groups(bare, names, groups=GROUPS, brokers=()):
    """Each group commits an offset for every partition of one topic."""
    def text(s):
        return struct.pack('>h', len(s)) + s.encode()

    offsets = struct.pack('>i', PARTITIONS) + b''.join(struct.pack('>iq', p, 0) + text('') for p in range(PARTITIONS))
    deadline = time.monotonic() + jvm.LIMIT
    bare.ask('FindCoordinator', 3, Key=groups[0])  # creates __consumer_offsets
    for group, topic in zip(groups, itertools.cycle(names)):
        # OffsetCommit v2, which kafka_wire lacks. The response ends with an error code.
        commit = (struct.pack('>hhih', 8, 2, 7, -1) + text(group) + struct.pack('>i', -1) + text('') + struct.pack('>qi', -1, 1)
                  + text(topic) + offsets)
        while code := min(int.from_bytes(b.exchange(commit)[-2:], 'big') for b in brokers or [bare]):  # one coordinates it
            assert time.monotonic() < deadline, f'OffsetCommit fails with error {code}'
            time.sleep(0.1)


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def produce(bare, names):
    """One message for each partition, with Produce v3, which kafka_wire lacks."""
    now = int(time.time() * 1000)
    body = struct.pack('>hiqqqhii', 0, 0, now, now, -1, -1, -1, 1) + b'\x0e\0\0\0\x01\x02m\0'
    batch = struct.pack('>qiibI', 0, len(body) + 9, -1, 2, crc32c(body)) + body
    partitions = struct.pack('>i', PARTITIONS) + b''.join(struct.pack('>ii', p, len(batch)) + batch for p in range(PARTITIONS))
    bare.exchange(struct.pack('>hhihhhii', 0, 3, 7, -1, -1, -1, 60000, len(names))
                  + b''.join(struct.pack('>h', len(name)) + name.encode() + partitions for name in names))


def mounting(tools, label, port, bare, names, goal):
    """Returns the seconds and the bytes that a mount takes."""
    bare.ask('Metadata', 12, Topics=None)
    requests = [bare.last]
    bare.ask('DescribeConfigs', 4, Resources=[{'ResourceType': 2, 'ResourceName': n, 'ConfigurationKeys': None} for n in names])
    requests.append(bare.last)
    ours, theirs = [], []
    for _ in tools.rounds(15):
        theirs.append(bare.time(lambda: [bare.exchange(request) for request in requests]))
        start = time.monotonic()
        with mounted(port) as (root, pid), open(f'{root}/config/topics/{names[-1]}') as last:
            assert '900000' in last.read()
            ours.append(time.monotonic() - start)
            mounts.sh('cat', root + '/.state/settled', root + '/.state/metrics')
            memory = mounts.anonymous(pid)
    compare(tools, f'{label}: mount, to the bare requests', ours, theirs, goal, 'lower')
    tools.row(f'{label}: memory', [memory / len(names) / PARTITIONS], 'B a partition', 2000, 'lower')
    return statistics.median(ours), memory


def compare(tools, name, these, those, goal, better, column=''):
    tools.row(name, [a / b for a, b in zip(these, those)], '×', goal, better,
              f'{statistics.median(these) * 1000:.1f} ms to {statistics.median(those) * 1000:.1f} ms{column}')


def kafka_tool(port, main, *arguments):
    tool = jvm.command(mounts.where + '/tool', main, '--bootstrap-server', f'127.0.0.1:{port}', *arguments)
    tool[1] = '-Xmx2g'
    return tool


def shell_seconds(directory, command, lines):
    """A command that prints too few lines has not done the work."""
    start = time.monotonic()
    output = mounts.sh('sh', '-c', command, cwd=directory)
    seconds = time.monotonic() - start
    assert output.count('\n') >= lines, f'{command}: fewer than {lines} lines'
    return seconds


def fresh_seconds(root, command, lines):
    """After `settled`, the mount cannot reuse an earlier response."""
    mounts.sh('cat', root + '/.state/settled')
    return shell_seconds(root, command, lines)


def writing(tools, label, port, bare, names, goal):
    values = itertools.count(900001)

    def by_request():
        resource = {'ResourceType': 2, 'ResourceName': names[0], 'Configs': [{'Name': 'segment.ms', 'Value': str(next(values))}]}
        assert bare.ask('IncrementalAlterConfigs', 1, Resources=[resource])['Responses'][0]['ErrorCode'] == 0

    def by_file():
        with open(f'{root}/config/topics/{names[1]}', 'a') as f:
            f.write(f'segment.ms={next(values)}\n')

    with mounted(port, '-o', 'write') as (root, _):
        pairs = [(tools.timed(by_file), bare.time(by_request)) for _ in tools.rounds(101)]
    compare(tools, f'{label}: config write, to the bare request', *zip(*pairs), goal, 'lower')


def reading(tools, label, port, names):
    tool = kafka_tool(port, 'kafka.admin.ConfigCommand', '--entity-type', 'topics', '--describe')

    def seconds(*command):
        return tools.timed(lambda: mounts.sh(*command))

    with mounted(port) as (root, _), mounted(port, '-o', 'write') as (writable, _), mounted(port) as (pinned, pid):
        # each FUSE request wakes another process, which on another core of a virtual machine can cost most of the time
        core = str(min(os.sched_getaffinity(0)))
        mounts.sh('taskset', '-apc', core, str(pid))
        modes = {'': ([], root), ' with -o write': ([], writable), ' on one core': (['taskset', '-c', core], pinned)}
        # grep takes about 0.1 ms for each file, and the tool 0.6 ms for each topic. With few topics, the tool's start counts too.
        grep_goal = 10 if len(names) <= 2000 else 5
        for what, ours, path, options, goal in (('cat', ['cat'], names[2], ['--entity-name', names[2]], 200),
                                                ('grep -r', ['grep', '-r', 'segment'], '', [], grep_goal)):
            theirs, *times = zip(*[(seconds(*tool, *options),
                                    *(seconds(*prefix, *ours, f'{m}/config/topics/{path}') for prefix, m in modes.values()))
                                   for _ in tools.rounds(3)])
            for mode, these in zip(modes, times):
                compare(tools, f'{label}: kafka-configs to {what}{mode}', theirs, these, goal, 'higher')


def topics_table(tools, port, bare, names):
    """Returns the seconds of `cat .state/tables/topics` and those of its bare requests, for each round."""
    def send(name, version, **fields):
        response = bare.ask(name, version, **fields)
        requests.append(bare.last)
        return response

    requests = []
    topics = send('Metadata', 12, Topics=None)['Topics']
    send('DescribeLogDirs', 2, Topics=None)
    for timestamp in -2, -1, -3:  # the start, the end, the last write
        send('ListOffsets', 7, ReplicaId=-1, Topics=[
            {'Name': t['Name'], 'Partitions': [{'PartitionIndex': p['PartitionIndex'], 'Timestamp': timestamp} for p in t['Partitions']]}
            for t in topics])
    assert len(send('ListGroups', 4)['Groups']) == len(GROUPS)
    assert all(g['Topics'] for g in send('OffsetFetch', 8, Groups=[{'GroupId': g, 'Topics': None} for g in GROUPS])['Groups'])
    send('DescribeGroups', 5, Groups=GROUPS)
    for _, request in itertools.product(tools.rounds(20000 // len(names)), requests):  # until the JVM has compiled its code
        bare.exchange(request)
    with mounted(port) as (root, _):
        return list(zip(*[(fresh_seconds(root, 'cat .state/tables/topics', len(names)),
                           bare.time(lambda: [bare.exchange(request) for request in requests])) for _ in tools.rounds(15)]))


def whole_cluster(tools, label, port, names):
    grep = 'grep -r . config/topics'
    with mounted(port) as (root, _):
        with contextlib.closing(mounts.Floor(len(names), root)) as floor:
            pairs = [(fresh_seconds(root, grep, len(names)), shell_seconds(floor.m, 'grep -r . f', len(names)))
                     for _ in tools.rounds(15)]
        # As for mounts.WARM_SPEED, and grep reads a second time to find the end of each file.
        compare(tools, f'{label}: {grep}, to floor', *zip(*pairs), 3, 'lower')
        tools.row(f'{label}: ls -l .state', [fresh_seconds(root, 'ls -l .state', 1) for _ in tools.rounds(5)], 's', 1, 'lower')


def judging(tools, label, port, bare, names):
    """The whole time of a write that -o confirm holds, which is more than its judgement adds."""
    def hold(path, mode, text, shown):
        start = time.monotonic()
        with contextlib.suppress(PermissionError), open(f'{root}/{path}', mode, buffering=0) as f:
            f.write(text.encode())
        seconds = time.monotonic() - start
        line = mounts.sh('sh', '-c', 'cat .state/held/* && rm .state/held/*', cwd=root)
        assert shown in line and 'unknown' not in line, line
        return seconds

    produce(bare, names)
    some, messages = names[:100], PARTITIONS * len(names)
    # A default concerns every topic, so holding it takes the requests of tables/topics and the configs of all topics.
    writes = (('a retention', 0.2, f'config/topics/{names[0]}', 'ab', 'retention.ms=7\n', f'{PARTITIONS} of {PARTITIONS} messages'),
              ('a deletion', 0.2, f'admin/delete_topics/{names[0]}', 'wb', '', f'up to {PARTITIONS} messages'),
              ('the default retention', 0.4, 'config/brokers/<default>', 'ab', 'log.retention.ms=7\n', f'up to {messages} of'),
              (f'{len(some)} deletions', 0.5, 'admin/delete_topics/.data', 'wb', json.dumps({'version': 1, 'topics': some}),
               f'deletes {some[-1]} with up to'))
    with mounted(port, '-o', 'confirm') as (root, _):
        for what, goal, *write in writes:
            ours, table = zip(*[(hold(*write), fresh_seconds(root, 'cat .state/tables/topics', len(names)))
                                for _ in tools.rounds(15)])
            tools.row(f'{label}: holding {what}', ours, 's', goal, 'lower',
                      f'{statistics.median(ours) / statistics.median(table):.2f} × cat .state/tables/topics')


def idling(tools, label, port):
    period, relay = 60 / tools.SCALE, Relay(port)
    with mounted(relay.port) as (root, _), open(root + '/.state/source') as source:
        assert f':{relay.port} ' in source.read(), 'the mount does not poll through the relay'
        time.sleep(period / 4)  # The first three polls come early, because one slow poll must not delay the next.
        relay.busy = 0.0
        time.sleep(period)
        tools.row(f'{label}: idle, request in flight', [100 * relay.busy / period], '%', 2, 'lower')


def measure(tools, kind, port, topics, mount_goal=1.5, write_goal=2):
    names, bare = topic_names(tools, topics), Bare(port)
    label = f'{kind}, {len(names)} topics'
    create_topics(bare, names)
    cost = mounting(tools, label, port, bare, names, mount_goal)
    writing(tools, label, port, bare, names, write_goal)
    if not tools.A.smoke:
        reading(tools, label, port, names)
    idling(tools, label, port)
    return cost


def hosted(tools):
    costs = []
    for topics in 2000, 20000:
        port, = reserve_ports(1)
        disk = mounts.Disk()  # a write costs a broker one fsync
        cluster = mounts.Cluster(1, disk.m, f'listeners=PLAINTEXT://127.0.0.1:{port}\n')
        # A hosted broker responds so fast that the mount's own work shows. With 2,000 topics, starting the process and
        # building the tree add 55 ms to 77. A write adds 1.5 ms to 1.0, for FUSE and for reading the config before and after.
        costs.append(measure(tools, 'hosted', port, topics, mount_goal=2 if topics == 2000 else 1.5, write_goal=3))
        cluster.close()
        disk.close()
    for what, small, large in zip(('time', 'memory'), *costs):
        tools.row(f'hosted: {what} of a mount at ten times the topics', [large / small], '×', 12, 'lower')


def real(tools):
    with servers.Kraft(tools.W + '/kafka', KAFKA, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)
        port, names, tenth = kafka.port(1, 'PLAINTEXT'), topic_names(tools, 1000), topic_names(tools, 100)
        bare, label = Bare(port), f'Kafka {KAFKA}, {len(names)} topics'
        create_topics(bare, tenth)
        create_groups(bare, tenth)
        small, _ = topics_table(tools, port, bare, tenth)
        create_topics(bare, names)
        large, requests = topics_table(tools, port, bare, names)
        compare(tools, f'{label}: cat .state/tables/topics, to the bare requests', large, requests, 1.5, 'lower')
        compare(tools, f'{label}: cat .state/tables/topics, to a tenth of the topics', large, small, 12, 'lower')
        whole_cluster(tools, label, port, names)
        measure(tools, f'Kafka {KAFKA}', port, 1000)
        judging(tools, label, port, bare, names)


def creating(tools, port, bare):
    """Each round begins when the broker has made the logs of the one before."""
    count, serial = max(100 // tools.SCALE, 2), itertools.count()

    def batch():
        return [f'new{next(serial)}' for _ in range(count)]

    def by_request(names):
        topics = [{'Name': name, 'NumPartitions': 1, 'ReplicationFactor': 1} for name in names]
        assert not any(t['ErrorCode'] for t in bare.ask('CreateTopics', 7, Topics=topics)['Topics'])

    def by_file(names):
        with open(f'{root}/.state/admin/create_topics', 'w') as f:
            f.write(json.dumps({'topics': {name: {'partitions': 1, 'replication_factor': 1} for name in names}}))

    def seconds(clock, create):
        names = batch()
        result = clock(lambda: create(names))
        while not set(names) <= {t['Name'] for d in bare.ask('DescribeLogDirs', 2, Topics=None)['Results'] for t in d['Topics']}:
            time.sleep(0.05)
        return result

    with mounted(port, '-o', 'write') as (root, _):
        pairs = [(seconds(tools.timed, by_file), seconds(bare.time, by_request)) for _ in tools.rounds(9)]
    # Four requests to one: the topics are validated and created, and their Metadata and configs are read before the write returns.
    compare(tools, f'Kafka {KAFKA}: create_topics with {count} topics, to the bare request', *zip(*pairs), 4.5, 'lower')


def resetting(tools, port, bare):
    partitions = 1000 // tools.SCALE
    tool = kafka_tool(port, 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
                      '--group', 'wide', '--topic', 'wide', '--reset-offsets', '--to-earliest', '--execute')
    bare.ask('CreateTopics', 7, Topics=[{'Name': 'wide', 'NumPartitions': partitions, 'ReplicationFactor': 1}])
    with mounted(port, '-o', 'write') as (root, _):
        while subprocess.run(['grep', '-qx', f'wide {partitions - 1} 0 0 -', f'{root}/.state/topics/wide/offsets']).returncode:
            time.sleep(0.2)

        def reset(position):
            return shell_seconds(root, f"mkdir -p .state/groups/wide; echo 'wide * {position}' >> .state/groups/wide/offsets", 0)

        pairs = []
        for _ in tools.rounds(5):
            reset('none')  # an offset that stays is not sent
            ours = reset('earliest')
            assert mounts.sh('cat', f'{root}/.state/groups/wide/offsets').count(' 0 0 0\n') == partitions
            pairs.append((tools.timed(lambda: mounts.sh(*tool)), ours))
    compare(tools, f'Kafka {KAFKA}: kafka-consumer-groups to a reset of {partitions} offsets', *zip(*pairs), 20, 'higher')


def writes(tools):
    with servers.Kraft(tools.W + '/kafka-writes', KAFKA, java_options=FULL_SPEED, controller=1) as kafka:
        kafka.start(1)
        port = kafka.port(1, 'PLAINTEXT')
        creating(tools, port, Bare(port))
        resetting(tools, port, Bare(port))
