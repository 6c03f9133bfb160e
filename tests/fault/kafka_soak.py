#!/usr/bin/env python3
"""Two kafka:// mounts under mixed work for a long time: their memory, descriptors and threads must level off.

One mount has -o write, and the other -o confirm. In each round, both create topics and groups under new names, change
configs and offsets, read lags and tables, carry out a paced and throttled plan, and delete what they made. At times a
broker restarts. soak.py has the rule that judges the samples.

The control has one mount that leaks, which must be seen. Its brokers are hosted, so it needs no Java.
"""
import argparse
import contextlib
import errno
import json
import os
import signal
import sys
import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest import mock

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ('fault/kafka_campaign', 'live', 'lib')]
os.environ.setdefault('PATIENCE', '120')  # story.py reads it, and a restart on a busy machine needs more than its default.
import jvm
import lib
import soak
from held import held_ids
from judge import Judge
from kafka_wire import Broker
from main import scratch_directory
from mounted import Mounted
from ports import reserve_ports
from servers import Kraft
from story import PLAN, equal, eventually

BROKERS = 1, 2
MODES = 'write', 'confirm'
TOPICS, GROUPS = 3, 4  # of one mount in one round
PARTITIONS, MESSAGES = 3, 100  # of the topic `ledger`, which stays
UNDO_BYTES, FILLER_BYTES = 16 * soak.MIB, 30000
MEASURES = 'memory', 'descriptors', 'threads'
SETTLE = 'cat .state/settled'
SETTINGS = '''\
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
log.retention.ms=-1
offsets.topic.replication.factor=2
log.segment.delete.delay.ms=1000
file.delete.delay.ms=1000
log.index.size.max.bytes=65536
replica.fetch.backoff.ms=100
initial.broker.registration.timeout.ms=120000
'''
Samples = list[tuple[float, dict[str, int]]]


# ---- the clusters ----------------------------------------------------------------------------------------------------

class Real(contextlib.ExitStack):
    """Kafka 4.4 in two JVMs. Node 1 is also the only controller, so its restart stops the whole cluster."""

    def start(self, kafkafs: str, scratch: Path) -> str:
        self.scratch = scratch
        self.servers = self.enter_context(Kraft(scratch, '4.4.0', SETTINGS, controller=1))
        self.servers.start(*BROKERS)
        return self.servers.bootstrap()

    def fill(self) -> None:
        with contextlib.closing(Judge(self.scratch, '4.4.0')) as judge:
            for request in f'connect {self.servers.bootstrap()}', *(f'produce ledger:{n} {MESSAGES} 100' for n in range(PARTITIONS)):
                equal(judge.ask(f'soak {request}'), 'none')

    @contextlib.contextmanager
    def stopped(self, broker: int, kill: bool) -> Iterator[None]:
        (self.servers.kill if kill else self.servers.stop)(broker)
        yield
        self.servers.start(broker)

    def commit(self) -> None:
        """A new coordinator can hide its groups until the next commit, which a running consumer would soon make."""
        for broker in BROKERS:  # The one that is not the coordinator refuses it.
            client = Broker(self.servers.port(broker, 'PLAINTEXT'))
            with client.socket:
                client.ask('OffsetCommit', 7, GroupId='consumer', Topics=[{'Name': 'ledger', 'Partitions': [{'PartitionIndex': 0}]}])


class Hosted(contextlib.ExitStack):
    def start(self, kafkafs: str, scratch: Path) -> str:
        self.cluster = lib.Cluster(kafkafs, len(BROKERS), in_memory=True)
        self.callback(self.cluster.remove)
        for broker, port in zip(BROKERS, reserve_ports(len(BROKERS))):
            self.cluster.configure(broker, self.cluster.log_dirs[broker], listeners=f'PLAINTEXT://127.0.0.1:{port}')
        self.cluster.start()
        self.cluster.settle()
        return Path(self.cluster.path('.state/bootstrap')).read_text().strip()

    def write(self, path: str, line: str) -> None:
        lib.write_once(self.cluster.path('.state', path), f'{line}\n'.encode(), 0)
        self.cluster.settle()

    def fill(self) -> None:
        self.write('topics/ledger/offsets', f'ledger * 0 {MESSAGES} 2020-12-01T00:00:00Z')

    @contextlib.contextmanager
    def stopped(self, broker: int, kill: bool) -> Iterator[None]:
        if kill:
            os.unlink(self.cluster.path('brokers/ids', str(broker)))
            self.cluster.settle()
        else:
            self.write(f'brokers/{broker}/state', 'stopped')
        yield
        self.write(f'brokers/{broker}/state', 'running')

    def commit(self) -> None:
        pass


# ---- the work --------------------------------------------------------------------------------------------------------

class Work:
    """What one mount does. Names never return, so whatever is kept for each name shows as growth."""

    def __init__(self, mount: Mounted, counts: Counter[str]) -> None:
        self.mount, self.counts = mount, counts

    def run(self, command: str) -> str:
        """A busy machine adds failovers of its own, and a user would then repeat the command."""
        return str(eventually(lambda: self.mount.sh(command)))

    def change(self, action: Callable[[Path], object], path: str, done: int = 0) -> None:
        """Confirms the change if it is held. A repeated change fails with the errno `done` if the first took effect."""
        def changed() -> None:
            try:
                try:
                    action(self.mount.root / path)
                except PermissionError:
                    if self.mount.name != 'confirm' or not (ids := held_ids(self.mount)):
                        raise
                    self.mount.read(f'.state/held/{ids[0]}')
                    (self.mount.root / '.state/confirm').write_text(f'{ids[0]}\n')
                    self.counts['held writes'] += 1
            except OSError as error:
                self.counts['failed writes'] += 1
                assert error.errno == done, f'{path}: {error}\n{self.mount.read(".state/errors")[-400:]}'
        eventually(changed)

    def write(self, path: str, line: str, flags: int = os.O_APPEND, done: int = 0) -> None:
        self.change(lambda file: lib.write_once(file, f'{line}\n'.encode(), flags), path, done)

    def create_topic(self, topic: str, *replicas: list[int]) -> None:
        document = {'version': 1, 'partitions': dict(enumerate(replicas))}
        self.write(f'brokers/topics/{topic}', json.dumps(document), os.O_CREAT | os.O_EXCL, errno.EEXIST)
        self.counts['topics'] += 1

    def create(self, topics: list[str], groups: list[str]) -> None:
        for topic in topics:
            self.create_topic(topic, [1], [1])
        self.run(SETTLE)
        for topic in topics:
            self.write(f'config/topics/{topic}', 'retention.ms=86400000')
        for group in groups:
            self.change(os.mkdir, f'.state/groups/{group}', errno.EEXIST)
            for line in 'ledger * 10', f'{topics[0]} * earliest', 'ledger 0 20', 'ledger 1 none':
                self.write(f'.state/groups/{group}/offsets', line)
        self.counts['groups'] += len(groups)

    def move(self, topic: str) -> None:
        """With max_moves at 1, the second move waits for the first."""
        moves = [{'topic': topic, 'partition': n, 'replicas': [2]} for n in (0, 1)]
        self.write(PLAN, json.dumps({'version': 1, 'partitions': moves}), os.O_CREAT | os.O_TRUNC)
        self.run(f'{SETTLE}; test ! -e {PLAN}; test "$(cat .state/topics/{topic}/*/assignment | xargs)" = "2 2"')
        self.counts['paced plans'] += 1

    def read(self, groups: int) -> None:
        """In a shell of its own, because a guard refuses rmdir to a process that has listed the directory."""
        lags = self.run('cd .state; cat groups/*/{state,members,offsets} topics/*/{size,offsets,groups} brokers/*/safe_to_stop '
                        'tables/{topics,partitions,replicas,disks,moves,groups,offsets} metrics events errors '
                        '../brokers/topics/*/.data ../config/topics/* >/dev/null; cat groups/*-group-*/lag')
        equal(lags.split(), [str(2 * MESSAGES - 30)] * groups)
        self.counts['lag reads'] += groups

    def delete(self, topics: list[str], groups: list[str]) -> None:
        """The first topic goes while groups have offsets in it, so -o confirm holds that."""
        for topic in topics:
            self.change(os.mkdir, f'admin/delete_topics/{topic}', errno.ENOENT)
        for group in groups:
            self.change(os.rmdir, f'.state/groups/{group}', errno.ENOENT)
        self.run(f'{SETTLE}; for topic in {" ".join(topics)}; do test ! -e brokers/topics/$topic; done')

    def fill_buffers(self) -> None:
        """The undo script and the journals have limits that ordinary rounds would take hours to reach."""
        topic = f'{self.mount.name}-filler'
        self.create_topic(topic, [1])
        self.run(SETTLE)
        for number in range(UNDO_BYTES // (2 * FILLER_BYTES) + 1):  # A step has the old value and the new one.
            self.write(f'config/topics/{topic}', f'leader.replication.throttled.replicas={number:0{FILLER_BYTES}}:1')
        self.delete([topic], [])
        self.run('grep -q "^echo .not undone: .* older changes" .state/undo')

    def read_during_outage(self) -> None:
        """Any of these reads may fail."""
        self.mount.attempt('cd .state; cat tables/{groups,topics} brokers/*/safe_to_stop partitions/under_replicated')

    def check_health(self) -> None:
        equal(self.mount.sh(f'{SETTLE} >/dev/null; cd .state; cat partitions/{{unavailable,under_replicated}}; ls groups >/dev/null'), '')


# ---- the campaign ----------------------------------------------------------------------------------------------------

def add_mount(cluster: Real | Hosted, mount: Mounted, source: str, leaks: bool) -> None:
    mount.source, mount.options = source, mount.name
    cluster.callback(mount.unmount)
    with mock.patch.dict(os.environ, {'KAFKAFS_LEAK': '500', 'LD_PRELOAD': os.environ['LEAK_LIBRARY']} if leaks else {}):
        mount.mount()


def run_round(works: list[Work], number: int) -> None:
    """Each mount also reads what the other has made, so it meets names that another client deletes."""
    names = {work: [[f'{work.mount.name}-{kind}-{number}-{n}' for n in range(count)]
                    for kind, count in (('topic', TOPICS), ('group', GROUPS))] for work in works}
    for work, (topics, groups) in names.items():
        work.create(topics, groups)
        work.move(topics[0])
    for work in works:
        work.read(GROUPS * len(works))
    for work, (topics, groups) in names.items():
        work.delete(topics, groups)


def restart(cluster: Real | Hosted, works: list[Work], number: int) -> None:
    """The brokers take turns, and so do shutdowns and kills."""
    with cluster.stopped(BROKERS[number % 2], kill=number % 4 >= 2):
        for work in works:
            work.read_during_outage()

    def healthy() -> None:
        cluster.commit()
        for work in works:
            work.check_health()
    eventually(healthy)


def campaign(args: argparse.Namespace, samples: Samples, counts: Counter[str]) -> None:
    kafkafs = str(args.kafkafs.resolve())
    cluster = Hosted() if args.control else Real()
    with scratch_directory(args.logs) as scratch, cluster:
        source = f'kafka://{cluster.start(kafkafs, scratch)}'
        works = [Work(Mounted(kafkafs, scratch, None, mode), counts) for mode in (MODES[1:] if args.control else MODES)]
        for work in works:
            add_mount(cluster, work.mount, source, leaks=args.control)
            work.write('.state/admin/throttle', '1M')
            work.write('.state/admin/max_moves', '1')
            if not args.control:
                work.fill_buffers()
        works[0].create_topic('ledger', *[list(BROKERS)] * PARTITIONS)
        works[0].run(SETTLE)
        cluster.fill()
        cluster.commit()
        begun = time.monotonic()
        for number in lib.rounds(sys.maxsize):
            due = time.monotonic() + args.pace
            run_round(works, number)
            if (number + 1) % args.restart_every == 0:
                restart(cluster, works, counts['restarts'])
                counts['restarts'] += 1
            sample = {f'{work.mount.name} {name}': value
                      for work in works for name, value in soak.measure_process(work.mount.daemon.pid).items()}
            samples.append((time.monotonic() - begun, sample))
            if args.logs:
                with open(args.logs / 'samples', 'a') as file:
                    print(f'{samples[-1][0]:.0f}', *sample.values(), file=file)
            if time.monotonic() > begun + args.seconds and len(samples) >= soak.ROUNDS:
                break
            time.sleep(max(0, due - time.monotonic()))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('kafkafs', type=Path)
    parser.add_argument('seconds', type=float, help=f'it goes on until there are {soak.ROUNDS} rounds')
    parser.add_argument('--control', action='store_true')
    parser.add_argument('--pace', type=float, default=0, metavar='SECONDS', help='the least time for a round')
    parser.add_argument('--restart-every', type=int, default=5, metavar='ROUNDS')
    parser.add_argument('--logs', type=Path, help='directory for the samples, and the logs of the brokers and kafkafs')
    args, faults = parser.parse_args(), []
    samples: Samples = []
    counts: Counter[str] = Counter()
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit(1))
    if args.logs:
        args.logs.mkdir(parents=True, exist_ok=True)
    try:
        campaign(args, samples, counts)
    except jvm.Skip as skip:
        print(f'skipped: {skip}')
        return 77
    except Exception:  # The samples so far are still worth judging.
        faults.append(f'the campaign broke off: {traceback.format_exc()}')
    grown = soak.print_growth(samples, faults)
    planted = [f'{MODES[1]} {name}' for name in MEASURES if args.control]
    faults += [f'{name} grows' for name in grown if name not in planted]
    faults += [f'{name} grows and is not seen' for name in planted if name not in grown]
    text = f'{samples[-1][0] if samples else 0:.0f} s, {len(samples)} rounds: ' + ', '.join(f'{n} {what}' for what, n in counts.items())
    return int(lib.report('kafka-soak-control' if args.control else 'kafka-soak', text, faults))


if __name__ == '__main__':
    sys.exit(main())
