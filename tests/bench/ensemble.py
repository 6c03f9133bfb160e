"""The benchmark of a running ensemble; tests/bench/run has its line in the table, and lends its tools."""
import base64
import json
import os
import re
import shutil
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../lib'))
import jvm  # noqa: E402
import zookeeper  # noqa: E402
from ports import reserve_ports  # noqa: E402

PARTITIONS = 10


def nodes(n):
    """A cluster of n topics as batches of (path, data), each a transaction."""
    yield [(p, None) for p in ('/admin', '/admin/delete_topics', '/brokers', '/brokers/ids', '/brokers/topics', '/config', '/config/changes',
                               '/config/topics')] + [('/controller_epoch', b'1')]
    for b in (1, 2, 3):
        yield [(f'/brokers/ids/{b}', json.dumps({'version': 5, 'host': 'h', 'port': 9092, 'endpoints': [f'PLAINTEXT://h:{9090 + b}'],
                                                 'listener_security_protocol_map': {'PLAINTEXT': 'PLAINTEXT'}, 'features': {},
                                                 'jmx_port': -1, 'timestamp': '1700000000000'}).encode())]
    for i in range(n):
        replicas = [[1 + (i + p + k) % 3 for k in range(3)] for p in range(PARTITIONS)]
        t = f'/brokers/topics/t{i:07d}'
        topic_id = base64.urlsafe_b64encode(struct.pack('>qq', 1, i))[:22].decode()
        batch = [(t, json.dumps({'version': 3, 'topic_id': topic_id, 'partitions': dict(enumerate(replicas)),
                                 'adding_replicas': {}, 'removing_replicas': {}}).encode()), (t + '/partitions', None),
                 (f'/config/topics/f{i:07d}', b'{"version":1,"config":{}}')]
        for p, r in enumerate(replicas):
            state = {'controller_epoch': 1, 'leader': r[0], 'version': 1, 'leader_epoch': 0, 'isr': r}
            batch += [(f'{t}/partitions/{p}', None), (f'{t}/partitions/{p}/state', json.dumps(state).encode())]
        yield batch


class Mount:
    def __init__(self, run, port):
        self.run, self.m = run, tempfile.mkdtemp(prefix='m.', dir=run.SHM)
        start = time.monotonic()
        self.p = run.mounts.mount(f'zk://127.0.0.1:{port}', self.m)
        os.listdir(self.m)
        self.took = time.monotonic() - start

    def close(self):
        self.p.unmount()


def received(port):
    """Requests and pings that the server has had from all its sessions."""
    with socket.create_connection(('127.0.0.1', port)) as s:
        s.sendall(b'cons')
        text = b''
        while more := s.recv(65536):
            text += more
    return sum(int(n) for n in re.findall(rb'recved=(\d+),sent=\d+,sid=', text))


def until_shown(z, m, rounds):
    """Milliseconds from another client's acknowledgement until cat shows its change, and until .state/events tells it."""
    shown, told = [], []
    path = f'/brokers/topics/t{0:07d}/partitions/0/state'
    with open(m + '/.state/events', encoding='utf-8') as events:
        events.read()
        for i in range(rounds):
            leader = 2 + i % 2
            z.set(path, json.dumps({'controller_epoch': 1, 'leader': leader, 'version': 1, 'leader_epoch': i + 1, 'isr': [1, 2, 3]}).encode())
            start = time.monotonic()
            while f'"leader":{leader}' not in open(m + path, encoding='utf-8').read().replace(' ', ''):
                pass
            shown.append((time.monotonic() - start) * 1000)
            while f'-> {leader}' not in events.read():
                pass
            told.append((time.monotonic() - start) * 1000)
    return shown, told


def take_over(z, port, w):
    """Seconds from the election of a real Kafka's controller until a topic that is made right after it has a leader."""
    os.mkdir(f'{w}/kafka')
    with open(f'{w}/kafka.properties', 'w') as f:
        f.write(f'broker.id=4\nlog.dirs={w}/kafka\nlisteners=PLAINTEXT://127.0.0.1:0\nzookeeper.connect=127.0.0.1:{port}\n'
                'auto.leader.rebalance.enable=false\nlog.cleaner.enable=false\n')
    log, state = f'{w}/kafka.log', '/brokers/topics/new/partitions/0/state'
    p = jvm.start(log, 'kafka.Kafka', f.name)
    try:
        jvm.wait(p, log, lambda: z.read('/controller'))
        start = time.monotonic()
        z.create('/brokers/topics/new', b'{"version":1,"partitions":{"0":[4]}}')
        jvm.wait(p, log, lambda: z.read(state))
        return time.monotonic() - start
    finally:
        p.kill()
        p.wait()


def bench(run):
    n, w = 20000 // run.SCALE, tempfile.mkdtemp(prefix='z.', dir=run.SHM)
    os.environ['JVM_OPTIONS'] = '-Xmx2g'
    jvm.START_FAST = []
    servers = jvm.Ensemble(w, reserve_ports(1))
    try:
        servers.start_all()
        measure(run, n, servers.ports[0], w)
    finally:
        servers.close()
        shutil.rmtree(w)


def measure(run, n, port, w):
    z = zookeeper.Session(port)
    z.create('/brokers', None)
    few = Mount(run, port)
    base = run.anonymous(few.p.pid)
    few.close()
    z.delete('/brokers')
    count = size = 0

    def counted():
        nonlocal count, size
        for batch in nodes(n):
            count += len(batch)
            size += sum(len(data or b'') + len(os.path.basename(path)) for path, data in batch)
            yield batch
    z.fill(counted())
    z.close()

    took = []
    for _ in run.rounds(5):
        m = Mount(run, port)
        took.append(m.took)
        memory, cpu = run.anonymous(m.p.pid), run.processor(m.p.pid)
        m.close()
    # ZooKeeper has no request for a subtree, so each znode is asked for and decoded: about 5 µs of kafkafs's CPU time.
    run.row(f'ensemble: mount of {count} znodes, until the first ls', took, 's', 3.5, 'lower', f'processor {cpu:.2f} s')
    run.row('ensemble: memory a znode beside its data and name', [(memory - base - size) / count], 'bytes', 200, 'lower')

    m = Mount(run, port)
    floor = run.Floor(n, m.m, 1)
    for op, d, name, theirs in (('stat', 'brokers/topics', 't', 'd'), ('read', 'config/topics', 'f', 'f')):
        s, files = run.seconds(0.3), min(n, 1000)
        r = [run.work(op, 1, s, f'{m.m}/{d}', name, files) / run.work(op, 1, s, f'{floor.m}/{theirs}', theirs, files) for _ in run.rounds(13)]
        run.row(f'ensemble: {op}, warm, 1 client, to such a floor', r, '×', run.WARM_SPEED[op])
    r = [run.timed(lambda: run.sh('ls', '-l', m.m + '/brokers/topics')) / run.timed(lambda: run.sh('ls', '-l', floor.m + '/d')) for _ in run.rounds(7)]
    run.row(f'ensemble: ls -l, {n} topics, to such a floor', r, '×', 1.2, 'lower')
    floor.close()

    z = zookeeper.Session(port)
    shown, told = until_shown(z, m.m, 200)
    run.row("ensemble: another client's change, until cat shows it", shown, 'ms', 5, 'lower', run.p95(shown))
    run.row('ensemble: until its line in .state/events', told, 'ms', 5, 'lower', run.p95(told))
    z.close()
    before = received(port)
    time.sleep(run.seconds(10))
    run.row(f'ensemble: what it is sent in the {run.seconds(10)} s after those changes', [received(port) - before], 'requests')
    run.sh('cat', m.m + '/.state/settled')  # ends the search for changed ACLs
    before = received(port)
    time.sleep(run.seconds(10))
    run.row(f'ensemble: what it is sent in {run.seconds(10)} s in which nothing changes', [received(port) - before], 'pings', 4, 'lower')
    z, took = zookeeper.Session(port), []
    for _ in run.rounds(3):
        z.set('/controller_epoch', b'1')
        took.append(run.timed(lambda: run.sh('cat', m.m + '/.state/settled')))
    run.row("ensemble: .state/settled after another client's change", took, 's')
    z.close()
    m.close()

    took = []
    for i in run.rounds(3):
        took.append(run.timed(lambda: run.sh(run.A.kafkafs, '--clone', f'zk://127.0.0.1:{port}', f'{w}/clone{i}')))
        shutil.rmtree(f'{w}/clone{i}')
    run.row(f'ensemble: clone of {n} topics × {PARTITIONS}', took, 's', 10, 'lower', f'median {statistics.median(took):.1f}')

    z = zookeeper.Session(port)
    run.row("ensemble: a real Kafka's controller there, until its first decision", [take_over(z, port, w)], 's')
    z.close()
