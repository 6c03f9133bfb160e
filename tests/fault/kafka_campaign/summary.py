"""The campaign's output."""
import re
from collections import Counter, defaultdict

from checks import CHECKS
from history import CALM, HARMFUL, HARMLESS, READ


def reason(call):
    """Ids, addresses and counts are left out, so that equal causes are counted together."""
    text = re.sub(r'(?<=held) as \w+|\. To apply it.*|127\.0\.0\.1:\d+: ', '', call.reason)
    text = re.sub(r'(?<!error )(?<!\d)\d+', 'N', re.sub(r'(?<=held: ).*; (?=not every)', '', text))
    return f'{call.errno} {text[:150]}'


def print_counts(history, faults):
    """A row for each kind of call and a column for each fault, and then the commonest reasons for the failures."""
    for role in READ, HARMLESS, HARMFUL:
        counts, reasons = Counter(), defaultdict(lambda: defaultdict(Counter))
        for call in history.calls:
            if call.operation.role == role:
                fault = history.fault_of(call)
                counts[call.operation.kind, fault, bool(call.errno)] += 1
                if call.errno:
                    reasons[call.operation.kind][reason(call)][fault] += 1
        print(f'# {role + "s: passed/failed":30}', *(f'{fault:>8}' for fault in faults))
        for kind in sorted({kind for kind, _, _ in counts}):
            print(f'#   {kind:28}', *(f'{counts[kind, fault, False]}/{counts[kind, fault, True]}'.rjust(max(8, len(fault)))
                                     for fault in faults))
        for kind, causes in sorted(reasons.items()):
            for text, under in sorted(causes.items(), key=lambda cause: -cause[1].total())[:3]:
                print(f'#   {kind}: {under.total()} x {text} [{tally(under)}]')


def print_kills(history):
    for point in sorted({kill.point for kill in history.kills}):
        left = [kill.left for kill in history.kills if kill.point == point]
        print(f'# mounts killed at "{point}": {len(left)}, of which {sum(left)} left a throttle')


def tally(counter):
    return ', '.join(f'{name} {count}' for name, count in counter.most_common())


def totals(history):
    parts = [f'{len(history.faults)} faults', f'{len(history.kills)} mounts killed']
    for role in READ, HARMLESS, HARMFUL:
        failed = [bool(call.errno) for call in history.calls if call.operation.role == role and history.fault_of(call) != CALM]
        parts.append(f'{sum(failed)} of {len(failed)} {role}s failed')
    if slowest := max(history.calls, key=lambda call: call.end - call.start, default=None):
        parts.append(f'slowest call {slowest.end - slowest.start:.1f} s ({slowest.operation.kind}, {history.fault_of(slowest)})')
    return ', '.join(parts)


def violations(evidence):
    """One text for each check and kind of call. It counts the cases, and describes the first."""
    found, history = [], evidence.history
    for check in CHECKS:
        name, by_kind = check.__name__.replace('_', ' '), defaultdict(list)
        for text, call in check(evidence):
            by_kind[call and call.operation.kind].append((text, call))
        for kind, cases in by_kind.items():
            if kind:
                faults = tally(Counter(history.fault_of(call) for _, call in cases))
                found.append(f'"{name}" is violated by {kind} [{faults}]: {cases[0][0]}\n  {history.describe(cases[0][1])}')
            else:
                found.append('\n  '.join([f'"{name}" is violated:', *(text for text, _ in cases)]))
    return found
