#!/usr/bin/env python3
"""A running ensemble whose servers are killed in turn while clients write through the mount; then: is every acknowledged
change there, none done twice, and did no call take longer than the session's timeout?

    ensemble.py KAFKAFS ROUNDS [SEED]
    ensemble.py KAFKAFS 1 SEED --control=forged      the judge gets an acknowledgement that never came: must fail
    ensemble.py KAFKAFS 1 SEED --control=twice       somebody makes a change a second time: must fail

Three real ZooKeeper servers, so it needs Java (status 77 without). A round is one of
  one       kill -9 of the server that kafkafs is connected to
  quorum    kill -9 of two, which come back within the session's timeout
  all       kill -9 of all until calls end with ETIMEDOUT; .state/errors has to tell what became of each that it calls unknown
  stopped   SIGSTOP of kafkafs until its session is over: it has to come back by itself
Each client owns its names, so what it expects is exact: the value, how often it was set, and how many notifications tell of it.
"""
import collections
import errno
import json
import multiprocessing
import os
import random
import signal
import sys
import time

import lib

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '../lib'))
import jvm  # noqa: E402
import zookeeper  # noqa: E402
from ports import reserve_ports  # noqa: E402

CLIENTS, TIMEOUT = 4, 6  # TIMEOUT: seconds, of a session
SLACK = 20  # seconds that a busy machine may add to a call; test_out_of_reach checks the exact bound
KINDS = ('one', 'quorum', 'all', 'stopped')


class Mount(lib.Cluster):
    """An ensemble, and kafkafs on it."""

    def __init__(self, kafkafs):
        super().__init__(kafkafs, brokers=0)
        self.ports = reserve_ports(3)
        self.servers = jvm.Ensemble(self.w + '/zk', self.ports, [f'maxSessionTimeout={TIMEOUT * 1000}'])
        self.c = 'zk://' + ','.join(f'127.0.0.1:{p}' for p in self.ports)
        self.options = ['-o', 'write']

    def begin(self):
        self.servers.start_all()
        z = self.session()
        for path in ('admin', 'admin/delete_topics', 'brokers', 'brokers/ids', 'brokers/topics', 'config', 'config/changes',
                     'config/topics', 'consumers'):
            z.create('/' + path, None)
        z.close()
        self.start()

    def session(self):
        """With one that serves."""
        return zookeeper.Session(next(p for p in self.ports if zookeeper.answers(p)))

    def connected(self):
        """Index of the server that kafkafs is connected to; None: it is not."""
        with open(f'{self.m}/.state/source') as f:
            words = f.read().split()
        return self.ports.index(int(words[1].rpartition(':')[2])) if words[0] == 'connected' else None

    def wait(self, what, ready, seconds=90):
        limit = time.monotonic() + seconds
        while not ready():
            if time.monotonic() > limit:
                raise lib.Stuck(f'{what}: not within {seconds} s; {self.last_words()}')
            time.sleep(0.02)

    def end(self):
        self.servers.close()
        self.remove()


class Client:
    """One process of the load. Of each name it knows the value (None: absent), how often that node was set, and how often it
    was changed in all."""

    def __init__(self, mount, number, seed):
        self.m, self.n, self.rng, self.serial = mount.m, number, random.Random(f'{seed} {number}'), 0
        self.stopped = None  # a shared number, odd while kafkafs is
        self.values, self.versions, self.changes = {}, collections.Counter(), collections.Counter()
        self.heard = collections.Counter()  # words of .state/errors about each name
        self.faults, self.slowest, self.unknown = [], (0.0, None), 0

    def call(self, f, *args):
        """A system call, timed unless kafkafs is stopped meanwhile."""
        stops, started = self.stopped.value, time.monotonic()
        try:
            return f(*args)
        finally:
            if stops == self.stopped.value and not stops % 2:
                self.slowest = max(self.slowest, (time.monotonic() - started, f'{f.__name__} {args}'))

    def change(self, name, after):
        """One system call that changes something, or the three that write a value."""
        path = f'{self.m}/{name}'
        if after is None:
            self.call(os.unlink if self.values[name] else os.rmdir, path)
        elif after == '':
            self.call(os.mkdir, path)
        else:
            fd = self.call(os.open, path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644)
            try:
                self.call(os.write, fd, after.encode())
            finally:
                self.call(os.close, fd)

    def step(self, done):
        self.serial += 1
        kind, k = self.rng.choice(('topics', 'topics', 'offset', 'directory')), self.rng.randrange(4)
        if kind == 'topics':
            name = f'config/topics/c{self.n}.{k}'
            after = json.dumps({'version': 1, 'config': {'retention.ms': str(self.serial)}}, separators=(',', ':')) + '\n'
        elif kind == 'offset':
            name = f'consumers/g{self.n}/offsets/t/{k}'
            after = None if self.values.get(name) and self.rng.random() < 0.3 else f'{self.serial}\n'
        else:
            name = f'consumers/g{self.n}/d{k}'
            after = '' if self.values.get(name) is None else None
        before, outcome = self.values.get(name), True
        try:
            self.change(name, after)
        except OSError as e:
            if e.errno != errno.ETIMEDOUT:
                self.faults.append(f'{name}: {e}; it was {before!r}')
            outcome = None
        if outcome is None:
            outcome = self.find_out(name, before, after)
        if outcome:
            self.values[name] = after
            self.versions[name] = 0 if before is None else self.versions[name] + 1
            self.changes[name] += 1
            done[self.n] += 1

    def read(self, name):
        """Waits for the ensemble."""
        while True:
            try:
                with open(f'{self.m}/{name}') as f:
                    return f.read()
            except FileNotFoundError:
                return None
            except IsADirectoryError:
                return ''
            except OSError as e:
                if e.errno != errno.ETIMEDOUT:
                    raise
                time.sleep(0.05)

    def said(self, name):
        """The last new word of .state/errors about a change that the connection broke; None: there is none."""
        with open(f'{self.m}/.state/errors') as f:
            words = [line.rpartition(': ')[2].strip() for line in f if f' /{name}: the connection was lost' in line]
        new = words[self.heard[name]:]
        if new and new[-1] != 'unknown':
            self.heard[name] = len(words)
        return new[-1] if new else None

    def find_out(self, name, before, after):
        """Whether a change that nobody could tell in time was made; what .state/errors says must be so."""
        word = self.said(name)
        unknown = word is not None
        while word == 'unknown':
            time.sleep(0.05)
            word = self.said(name)
        have = self.read(name)
        made = have == after
        self.unknown += unknown
        if have not in (before, after):
            self.faults.append(f'{name}: neither {before!r} nor {after!r}, but {have!r}')
        if made if not unknown else word not in ('cannot be told', 'done' if made else 'not done'):
            self.faults.append(f'{name}: said to be {word if unknown else "refused"}, and it is {"" if made else "not "}done')
        return made

    def run(self, done, stopped, end, results):
        lib.die_with_parent()
        self.stopped = stopped
        try:
            while not end.value:
                self.step(done)
        except Exception as e:  # pylint: disable=broad-except; the judge has to hear of it
            self.faults.append(f'client {self.n}: {type(e).__name__}: {e}')
        self.stopped = None  # it cannot be sent
        results.put(self)


class Load:
    """The clients, as processes."""

    def __init__(self, clients):
        self.done, self.stopped = multiprocessing.Array('q', len(clients), lock=False), multiprocessing.Value('q', 0, lock=False)
        self.stop, self.results = multiprocessing.Value('b', 0, lock=False), multiprocessing.Queue()
        self.workers = [multiprocessing.Process(target=c.run, args=(self.done, self.stopped, self.stop, self.results)) for c in clients]
        for w in self.workers:
            w.start()

    def more(self, acks):
        """A condition: so many acknowledgements from now on, of each client."""
        want = [n + acks for n in self.done]
        return lambda: all(a >= b for a, b in zip(self.done, want)) or not all(w.is_alive() for w in self.workers)

    def end(self):
        self.stop.value = 1
        clients = [self.results.get(timeout=120) for _ in self.workers]
        for w in self.workers:
            w.join(30)
        return clients


def one_round(mount, load, kind, rng):
    servers = mount.servers
    if kind == 'stopped':
        load.stopped.value += 1
        os.kill(mount.daemon.pid, signal.SIGSTOP)
        time.sleep(TIMEOUT + 1)  # nothing tells that a session is over
        os.kill(mount.daemon.pid, signal.SIGCONT)
    else:
        mount.wait('a connection', lambda: mount.connected() is not None)
        first = mount.connected()
        victims = {'one': [first], 'quorum': [first, (first + rng.choice((1, 2))) % 3], 'all': [0, 1, 2]}[kind]
        for i in victims:
            servers.kill(i)
        if kind == 'all':
            mount.wait('the end of the session', lambda: not in_reach(mount))
        for i in victims:
            servers.start(i)
        for i in victims:
            servers.wait(i)
    mount.wait('writing again', load.more(20))
    if kind == 'stopped':
        load.stopped.value += 1


def in_reach(mount):
    try:
        os.listdir(mount.m + '/config')
        return True
    except OSError:
        return False


def judge(mount, clients):
    """What the ensemble itself says, against what the clients were told."""
    z = mount.session()
    faults, told = [], collections.Counter()
    for name in z.children('/config/changes'):
        told[json.loads(z.read('/config/changes/' + name))['entity_path']] += 1
    for c in clients:
        faults += c.faults
        if c.slowest[0] > TIMEOUT + SLACK:
            faults.append(f'client {c.n}: {c.slowest[1]} took {c.slowest[0]:.1f} s, and the session lasts {TIMEOUT}')
        for name, value in c.values.items():
            have, version = z.read('/' + name), z.version('/' + name)
            have = None if version is None else (have or b'').decode()
            if have != (value and value.strip()):
                faults.append(f'{name}: acknowledged {value!r}, found {have!r}')
            elif value is not None and version != c.versions[name]:
                faults.append(f'{name}: set {c.versions[name]} times, and its version is {version}')
            if name.startswith('config/') and told['topics/' + os.path.basename(name)] != c.changes[name]:
                faults.append(f'{name}: {c.changes[name]} changes, {told["topics/" + os.path.basename(name)]} notifications')
    z.close()
    return faults


def forge(mount, clients, control):
    name, value = next((n, v) for n, v in clients[0].values.items() if n.startswith('config/'))
    if control == 'forged':
        clients[0].values[name] = value.replace('retention', 'segment')
    elif control == 'twice':
        z = mount.session()
        z.set('/' + name, value.strip().encode())
        z.close()


def campaign(kafkafs, rounds, seed, control):
    rng, faults, clients, done = random.Random(seed), [], [], 0
    mount = Mount(kafkafs)
    try:
        mount.begin()
        for n in range(CLIENTS):
            os.makedirs(f'{mount.m}/consumers/g{n}/offsets/t')
        load = Load([Client(mount, n, seed) for n in range(CLIENTS)])
        for i in lib.rounds(rounds):
            one_round(mount, load, KINDS[i % len(KINDS)], rng)
            done = i + 1
        clients = load.end()
        mount.settle()
        forge(mount, clients, control)
        faults += judge(mount, clients)
        status = mount.stop()
        faults += [f'exit status {status} at the end'] if status else []
    except (lib.NotReady, lib.Stuck) as e:
        faults.append(str(e))
    finally:
        mount.end()
    return faults, (f'{done} rounds, {sum(sum(c.changes.values()) for c in clients)} changes, {sum(c.unknown for c in clients)} unknown '
                    f'at first, slowest call {max([c.slowest[0] for c in clients], default=0):.1f} s, seed {seed}')


def main():
    args = [a for a in sys.argv[1:] if not a.startswith('--')]
    control = ([a.partition('=')[2] for a in sys.argv[1:] if a.startswith('--control=')] or [None])[0]
    kafkafs, rounds, seed = args[0], int(args[1]), int(args[2]) if len(args) > 2 else int(time.time())
    faults, text = campaign(kafkafs, rounds, seed, control)
    if control:
        seen = 'acknowledged' if control == 'forged' else 'and its version is'
        missed = [] if any(seen in f for f in faults) else ['the judge found nothing']
        return lib.report(f'ensemble-control-{control}', f'{text}; {len(faults)} faults found', missed)
    return lib.report('ensemble', f'{text}; {len(faults)} faults', faults)


if __name__ == '__main__':
    try:
        sys.exit(main())
    except jvm.Skip as skip:
        print(f'skipped: {skip}')
        sys.exit(77)
