"""The invariants. Each check takes the evidence, and yields a text and the offending call, if there is one."""
import math
import re
from dataclasses import dataclass, field

import world
from history import CALM, HANG, HARMFUL, HARMLESS, READ, History


@dataclass
class Evidence:
    history: History
    calm_since: float = math.inf  # From then on, the cluster was healthy.
    records: dict = field(default_factory=dict)  # Each mount has a list of lines.
    before: dict = field(default_factory=dict)  # This is Cluster.protected() before the faults, and after them.
    after: dict = field(default_factory=dict)
    effects: list = field(default_factory=list)  # Each harmless call is paired with whether the judge finds it applied.

    def calls(self, *roles):
        return [call for call in self.history.calls if call.operation.role in roles]

    def records_of(self, operation):
        return list(filter(re.compile(operation.record).search, self.records.get(operation.mount, [])))


def nothing_is_omitted(evidence):
    for call in evidence.calls(READ):
        if call.errno == 'ENOENT' and not call.operation.broker:  # Kafka forgets a broker that is down.
            yield 'something that exists is reported as absent', call
        elif not call.errno and (missing := call.operation.wrong(call.text)):
            yield f'the result lacks {missing}', call
    for call in evidence.calls(HARMFUL):
        if call.operation.has_group and 'read by no group' in call.reason:
            yield 'the held line denies a group', call


def nothing_used_is_lost(evidence):
    operations = {}
    for call in evidence.calls(HARMFUL):
        operations[str(call.operation)] = call.operation
        if not call.errno:
            yield 'a harmful write passed', call
    for operation in operations.values():
        for record in evidence.records_of(operation)[:1]:
            yield f'a harmful write was sent: {record[:200]}', None
    for request, response in evidence.after.items():
        if response != evidence.before[request]:
            yield f'the judge\'s `{request}` changed from {evidence.before[request]!r} to {response!r}', None


def outcomes_are_true(evidence):
    for call, applied in evidence.effects:
        records = evidence.records_of(call.operation)
        # After ETIMEDOUT, a zk:// mount records the true outcome once it has reconnected.
        doubtful = [line for line in records if call.errno == 'ETIMEDOUT' or re.search('outcome is unknown| in part', line)]
        if call.errno and applied and not doubtful:
            yield f'a write that was reported as refused took effect; its records: {records}', call
        elif not call.errno and not records:
            yield 'a change has no record', call
        elif not call.errno and applied is False:
            yield 'a write that succeeded took no effect', call


def safe_to_stop_is_safe(evidence):
    for call in evidence.calls(READ):
        if call.operation.broker and call.text.startswith('yes'):
            down = evidence.history.down_throughout(call)
            if lost := world.lost_without(call.operation.broker, down):
                yield f'yes for the last running replica of {", ".join(lost)}; down: {sorted(down)}', call


def nothing_hangs(evidence):
    for call in evidence.history.calls:
        if call.errno == HANG:
            yield 'a call hangs', call


def without_any(calls, key, good):
    """The last call of each key that has no good call."""
    satisfied = {key(call.operation) for call in calls if good(call)}
    return {key(call.operation): call for call in calls if key(call.operation) not in satisfied}.values()


def unhealthy(calls, since):
    return without_any(calls, lambda operation: operation.kind if operation.role == HARMLESS else str(operation),
                       lambda call: call.start >= since and call.healthy)


def everything_recovers(evidence):
    if evidence.calm_since < math.inf:  # Otherwise the campaign broke off, and has said why.
        for call in unhealthy(evidence.calls(READ, HARMLESS), evidence.calm_since):
            yield 'no complete success after the faults', call


def answers_are_given(evidence):
    for call in without_any(evidence.calls(READ, HARMLESS), lambda operation: operation.kind,
                            lambda call: not call.errno and evidence.history.fault_of(call) != CALM):
        yield 'no success under any fault', call


def killed_plans_are_finished(evidence):
    kills = evidence.history.kills
    for kill in kills:
        if kill.wrong:
            yield '\n  '.join([f'after a kill at "{kill.point}" ({kill.setting}):',
                               *(f'the judge\'s `{request}`: {text}' for request, text in kill.wrong.items()),
                               *(f'.state/errors: {line}' for line in kill.errors.splitlines()[-8:])]), None
    if kills and not any(kill.left or kill.wrong for kill in kills):
        yield 'no kill left a throttle, so nothing was taken over', None


CHECKS = (nothing_is_omitted, nothing_used_is_lost, outcomes_are_true, safe_to_stop_is_safe, nothing_hangs,
          everything_recovers, answers_are_given, killed_plans_are_finished)
