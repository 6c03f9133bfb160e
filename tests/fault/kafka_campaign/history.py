"""What happened during a campaign. Times are seconds since its start."""
import contextlib
import math
import time
from dataclasses import dataclass, field
from typing import Callable

READ, HARMLESS, HARMFUL = 'read', 'harmless write', 'harmful write'
HANG, HANG_LIMIT = 'HANG', 90  # The manual promises 30 seconds, but a call can queue behind another.
CALM = 'none'


@dataclass
class Operation:
    role: str
    kind: str  # The report has a row for each kind.
    mount: str
    steps: list  # They are [VERB, PATH, ARGUMENT...], as caller.py takes them.
    # For a read, these take its text. They tell what is false in it, and whether it suits a healthy cluster.
    wrong: Callable = lambda text: None
    complete: Callable = lambda text: True
    broker: int = 0  # A read of safe_to_stop asks about this broker.
    record: str = ''  # This pattern finds the write, and no harmless other one, in the mount's records.
    applied: Callable = None  # It asks the cluster about a harmless write. None means that a later write hides it.
    has_group: bool = False  # A group uses the topic that a harmful write would delete.
    refusal: str = ''  # A harmful write fails with this errno on a healthy cluster.

    def __str__(self):
        return f'{" ".join(self.steps[-1])} (-o {self.mount})'


@dataclass
class Call:
    operation: Operation
    start: float
    end: float
    errno: str = ''
    text: str = ''
    reason: str = ''
    errors: str = ''  # The last lines of .state/errors after the call.

    @property
    def healthy(self):
        """Whether it ended as it must without faults."""
        return self.errno == self.operation.refusal and self.operation.complete(self.text)


@dataclass
class Span:
    what: object
    start: float
    end: float = math.inf


@dataclass
class Kill:
    """A mount was killed during a plan, and a second one wrote the plan again."""
    point: str
    setting: str
    left: bool = False  # The cluster had a throttle just after the kill.
    wrong: dict = field(default_factory=dict)  # These are the judge's requests with a wrong response at the end.
    errors: str = ''  # This is .state/errors of the second mount.


class History:
    def __init__(self):
        self.zero = time.monotonic()
        self.calls, self.faults, self.outages, self.notes, self.kills = [], [], [], [], []

    def now(self):
        return time.monotonic() - self.zero

    def note(self, text):
        self.notes.append((self.now(), text))
        print(f'# {time.strftime("%T", time.gmtime())} {self.now():6.1f} s: {text}', flush=True)

    @contextlib.contextmanager
    def span(self, spans, what):
        span = Span(what, self.now())
        spans.append(span)
        try:
            yield span
        finally:
            span.end = self.now()

    def fault_of(self, call):
        """The fault that was under way in the middle of the call."""
        return next((fault.what for fault in self.faults if fault.start <= (call.start + call.end) / 2 < fault.end), CALM)

    def down_throughout(self, call):
        return {node for outage in self.outages if outage.start <= call.start and call.end <= outage.end for node in outage.what}

    def describe(self, call):
        """What is needed to diagnose the call."""
        notes = [f'{at:.1f} s: {text}' for at, text in self.notes if at <= call.end][-2:]
        return '\n  '.join([f'{call.operation}, from {call.start:.2f} to {call.end:.2f} s, fault: {self.fault_of(call)}',
                            f'result: {call.errno or "success"} {call.reason or repr(call.text[:300])}',
                            f'schedule: {"; ".join(notes)}', *(f'.state/errors: {line}' for line in call.errors.splitlines())])
