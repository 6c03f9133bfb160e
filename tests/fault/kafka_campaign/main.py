#!/usr/bin/env python3
"""Injects faults into a real Kafka cluster while clients use two mounts of it. docs/reference/reliability.md has the invariants."""
import argparse
import contextlib
import os
import shutil
import signal
import sys
import tempfile
import traceback
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / name) for name in ('fault', 'live', 'lib')]
os.environ.setdefault('PATIENCE', '120')  # story.py reads it, and four brokers on a busy machine need more than its default.
import checks
import jvm
import lib
import mount_kills
import summary
from clients import Clients
from cluster import KINDS, Cluster
from faults import Faults
from history import CALM, HARMLESS, History
from story import PATIENCE, eventually

ALL_FAULTS = *Faults.KINDS, mount_kills.NAME


@contextlib.contextmanager
def scratch_directory(logs):
    """A tmpfs keeps a slow disk from adding faults."""
    lib.mounts_of_its_own()
    with tempfile.TemporaryDirectory(prefix='kafkafs-fault.') as name:
        scratch = Path(name).resolve()
        lib.command('mount', '-t', 'tmpfs', 'none', name)
        try:
            yield scratch
        finally:
            if logs:
                for log in *scratch.glob('*.log'), *scratch.glob('*/kafkafs.log'):
                    shutil.copy(log, logs / '-'.join(log.relative_to(scratch).parts))
            lib.command('umount', '-l', name)


def persist(clients, unfinished, action=lambda: None):
    """Gives a slow machine more time. The checks report what is still unfinished then."""
    end = clients.history.now() + PATIENCE
    while not clients.stopped.wait(0.5) and list(unfinished()) and clients.history.now() < end:
        action()


def warm_up(clients, history):
    """Each repeated call must first behave as expected, so that a mistyped write cannot count as stopped by a guard."""
    def unfinished():
        calls = [call for call in history.calls if call.operation.role != HARMLESS]
        untried = set(map(str, clients.repeated)) - {str(call.operation) for call in calls}
        return [*clients.crashes, *map(history.describe, checks.unhealthy(calls, 0)), *(f'not tried: {name}' for name in untried)]
    persist(clients, unfinished)
    problems = unfinished()
    assert not problems, '\n'.join(['unexpected results before the first fault:', *problems])


def consult_judge(cluster, evidence):
    def effects():
        evidence.effects = [(call, call.operation.applied(cluster.ask)) for call in evidence.calls(HARMLESS)]
        assert not any(applied is False and not call.errno for call, applied in evidence.effects)
    cluster.catch_up(2000000)
    with contextlib.suppress(AssertionError):  # In ZooKeeper mode, a change can reach the brokers after the sentinel.
        eventually(effects)
    assert evidence.effects, 'no harmless write was judged'
    evidence.after, evidence.records = cluster.protected(), cluster.records()


def faults_under_clients(cluster, evidence, seconds, seed, kinds):
    history = evidence.history
    evidence.before = cluster.protected()
    with Clients(cluster, history, seed) as clients:
        history.note('the clients start')
        clients.start()
        warm_up(clients, history)
        faults = Faults(cluster, history, clients, seed)
        faults.run(seconds, kinds)
        persist(clients, lambda: checks.answers_are_given(evidence), lambda: faults.inject('leaders'))
        if not clients.stopped.is_set():
            history.note('the faults have ended')
            evidence.calm_since = history.now()
            persist(clients, lambda: checks.everything_recovers(evidence))
        clients.finish()
        assert not clients.crashes, clients.crashes[0]
    history.note('the clients have ended')
    consult_judge(cluster, evidence)


def campaign(cluster, evidence, seconds, seed, kinds):
    """Mounts are killed last, because their moves would change what the clients expect."""
    cluster.start()
    if of_cluster := [kind for kind in kinds if kind != mount_kills.NAME]:
        faults_under_clients(cluster, evidence, seconds, seed, of_cluster)
    if mount_kills.NAME in kinds:
        mount_kills.MountKills(cluster, evidence.history, seed).run(seconds / 3 if of_cluster else seconds)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('kafkafs', type=Path)
    parser.add_argument('seconds', type=float, help='duration of the faults, and a third more for killing mounts; each kind occurs at least once')
    parser.add_argument('seed', type=int)
    parser.add_argument('kind', choices=KINDS, help='zk-3.9 is mounted through zk://, and the others through kafka://')
    parser.add_argument('--fault', action='append', choices=ALL_FAULTS, help='inject only this kind; can be repeated')
    parser.add_argument('--logs', type=Path, help='directory for the logs of the brokers, the judge and kafkafs')
    args, evidence, problems = parser.parse_args(), checks.Evidence(History()), []
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit(1))
    if args.logs:
        args.logs.mkdir(parents=True, exist_ok=True)
    try:
        with scratch_directory(args.logs) as scratch, Cluster(str(args.kafkafs.resolve()), scratch, args.kind) as cluster:
            campaign(cluster, evidence, args.seconds, args.seed, args.fault or ALL_FAULTS)
    except jvm.Skip as skip:
        print(f'skipped: {skip}')
        return 77
    except Exception:  # The calls so far are still worth checking.
        problems.append(f'the campaign broke off: {traceback.format_exc()}')
    if evidence.history.faults:
        summary.print_counts(evidence.history, [CALM, *Faults.KINDS])
    summary.print_kills(evidence.history)
    if evidence.history.faults or evidence.history.kills:
        problems += summary.violations(evidence)
    return lib.report(f'kafka {args.kind}', f'seed {args.seed}, {summary.totals(evidence.history)}', problems)


if __name__ == '__main__':
    sys.exit(main())
