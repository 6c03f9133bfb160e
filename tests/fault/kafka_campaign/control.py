#!/usr/bin/env python3
"""Shows without a cluster that each check can fail: a correct history passes, and each forgery trips only its own check."""
import contextlib
import os
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace

sys.path += [str(Path(__file__).resolve().parents[2] / name) for name in ('fault', 'live')]
import checks
import lib
import reads
import summary
import writes
from caller import Caller
from history import Call, History, Kill, Span
from mount_kills import MountKills

DURING, AFTER = 12, 30
DONE = 'user 0 changed /config/clients/{}'
UNKNOWN = 'user 0 may have changed /config/clients/{} (the outcome is unknown)'
READS = {operation.kind: operation for operation in
         reads.lists('write', {1: '/one', 2: '/two'}, dict.fromkeys(['ledger0', 'ledger1', 'ledger2'], 100), True)}
TRUE = {'topics/T/groups': 'reader2', 'ls kafka-acl/Topic': 'ledger0\nledger1\nledger2',
        'ls brokers/topics': '__consumer_offsets\nconsumed\nledger0\nledger1\nledger2\npair12\npair23\npair41',
        'tables/disks': '1 5 5 10 /one\n2 5 5 10 /two'}


class Forged(checks.Evidence):
    """It starts as a correct history, in which broker 4 is down from second 10 to 20."""

    def __init__(self):
        super().__init__(History(), 25, {'write': []}, {'offsets': '0 100'}, {'offsets': '0 100'})
        self.history.faults.append(Span('kill_broker', 10, 20))
        self.history.outages.append(Span([4], 10, 20))
        for at in DURING, AFTER:
            for kind, text in TRUE.items():
                self.add(READS[kind], at, text=text)
            self.write('', True, DONE, at)
            self.add(reads.safe_to_stop(2), at, text='yes')
        self.add(READS['tables/disks'], text='1 5 5 10 /one\n2 - - - -')
        self.add(READS['topics/T/groups'], errno='EIO')
        self.add(reads.safe_to_stop(1), text='no: pair41-0')
        for at in 9.5, 19.5, AFTER:  # Broker 4 runs during a part of each of these calls.
            self.add(reads.safe_to_stop(1), at, text='yes')
        self.add(writes.guarded()[0], errno='EBUSY')
        self.write('EBUSY', False, '')
        self.write('ENOENT', True, UNKNOWN)
        self.history.kills += [Kill('write', ''), Kill('end', '', left=True)]

    def add(self, operation, at=DURING, **result):
        self.history.calls.append(Call(operation, at, at + 1, **result))
        return self

    def write(self, errno, applied, record, at=DURING, kind='quota'):
        name = f'client{len(self.effects)}'
        self.add(writes.harmless(kind, 'write', name, None, ['append', name]), at, errno=errno)
        self.effects.append((self.history.calls[-1], applied))
        self.records['write'].append(record.format(name))
        return self

    def kill(self, forged):
        """The real comparison gets the responses of a finished plan, except for the forged ones."""
        responses = {}
        kills = MountKills(SimpleNamespace(ask=lambda request: responses.get(request, 'none')), self.history, 0)
        kills.counts = {f'count {topic}:{n}': '20' for topic, n in kills.replicas}
        responses.update({f'replicas {topic}': kills.assignment(topic) for topic, _ in kills.replicas}, **kills.counts)
        assert not kills.differences()
        responses.update(forged)
        self.history.kills.append(Kill('moves', '', True, kills.differences()))


def hang():
    """Opening a FIFO without a writer really blocks."""
    with tempfile.TemporaryDirectory() as root, contextlib.closing(Caller()) as caller:
        os.mkfifo(f'{root}/fifo')
        return caller.call(root, [['cat', 'fifo']], limit=0.2)


FORGERIES = {
    checks.nothing_is_omitted: {
        'a missing group': lambda e: e.add(READS['topics/T/groups'], text=''),
        'a missing topic': lambda e: e.add(READS['ls brokers/topics'], text=TRUE['ls brokers/topics'].replace('pair23\n', '')),
        'a missing ACL': lambda e: e.add(READS['ls kafka-acl/Topic'], text='ledger0\nledger2'),
        'the disk of another broker': lambda e: e.add(READS['tables/disks'], text='1 5 5 10 /one\n2 5 5 10 /one'),
        'a false held line': lambda e: e.add(writes.held()[0], errno='EPERM', reason='deletes idle0, read by no group'),
        'a false ENOENT': lambda e: e.add(READS['topics/T/groups'], errno='ENOENT')},
    checks.nothing_used_is_lost: {
        'a guard that passes': lambda e: e.add(writes.guarded()[0]),
        'a deletion that is not held': lambda e: e.add(writes.held()[0]),
        'a deletion that was sent': lambda e: e.records['write'].append('user 0 changed /.state/admin/delete_records (ledger0-0)'),
        'lost messages': lambda e: e.after.update(offsets='50 100')},
    checks.outcomes_are_true: {
        'a refusal with an effect': lambda e: e.write('ENOENT', True, ''),
        'a refusal that is recorded as done': lambda e: e.write('EPERM', True, DONE),
        'an applied timeout without a record': lambda e: e.write('ETIMEDOUT', True, ''),
        'a success without a record': lambda e: e.write('', True, ''),
        'a success without an effect': lambda e: e.write('', False, DONE)},
    checks.safe_to_stop_is_safe: {'yes for the last replica': lambda e: e.add(reads.safe_to_stop(1), text='yes')},
    checks.nothing_hangs: {'a call that blocks': lambda e: e.add(READS['tables/disks'], **hang())},
    checks.everything_recovers: {
        'a lasting error': lambda e: e.add(READS['settled']).add(READS['settled'], AFTER, errno='EIO'),
        'a lasting unknown': lambda e: [e.add(READS['topics/T/offsets'], at, text='ledger2 0 - - -') for at in (DURING, AFTER)],
        'a lasting no': lambda e: e.add(reads.safe_to_stop(3), AFTER, text='no: unknown')},
    checks.answers_are_given: {
        'a read that any fault stops': lambda e: e.add(READS['settled'], errno='EIO').add(READS['settled'], AFTER),
        'a write that any fault stops': lambda e: e.write('EBUSY', False, '', kind='other').write('', True, DONE, AFTER, 'other')},
    checks.killed_plans_are_finished: {
        'a move that never started': lambda e: e.kill({'replicas paced0': '1,2/1,2/1,2'}),
        'a move that still runs': lambda e: e.kill({'moves': 'paced0-0'}),
        'a rate that stays': lambda e: e.kill({'config brokers/2': 'leader.replication.throttled.rate=1000000'}),
        'a list that stays': lambda e: e.kill({'config topics/own': 'follower.replication.throttled.replicas=0:2'}),
        'a lost message': lambda e: e.kill({'count paced1:2': '19'}),
        'kills that meet no throttle': lambda e: e.history.kills.pop()},
}


def main():
    problems = summary.violations(Forged())
    problems += [f'{check.__name__} has no forgery' for check in checks.CHECKS if check not in FORGERIES]
    for check, forgeries in FORGERIES.items():
        for name, forge in forgeries.items():
            evidence = Forged()
            forge(evidence)
            found = summary.violations(evidence)
            if len(found) != 1 or not list(check(evidence)):
                problems.append(f'{name}: expected one violation of {check.__name__}, got {found}')
    return lib.report('kafka-control', f'{sum(map(len, FORGERIES.values()))} forgeries for {len(FORGERIES)} checks', problems)


if __name__ == '__main__':
    sys.exit(main())
