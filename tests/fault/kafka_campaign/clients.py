"""The clients, which use the mounts at the same time and add each call to the history."""
import contextlib
import dataclasses
import random
import threading
import traceback

import reads
import world
import writes
from caller import Caller
from history import HANG, HARMFUL, READ, Call


class Stopped(Exception):
    pass


class Clients(contextlib.AbstractContextManager):
    def __init__(self, cluster, history, seed):
        self.cluster, self.history, self.random = cluster, history, random.Random(seed)
        self.stopped, self.no_race = threading.Event(), threading.Event()
        self.no_race.set()
        self.threads, self.callers, self.crashes, self.repeated = [], [], [], []

    def start(self):
        log_dirs = {broker: self.cluster.servers.log_dir(broker) for broker in world.BROKERS}
        # The producer may have repeated a batch, so the judge says how many messages there are.
        ends = {topic: int(self.cluster.ask(f'offset-rows {topic}').split()[3]) for topic in world.GROUPS.values()}
        lists = [read for mount in self.cluster.mounts for read in reads.lists(mount, log_dirs, ends, self.cluster.kraft)]
        # Each kind has its own client, so that a read that waits for a frozen node does not spare the others the fault.
        for kind in sorted({read.kind for read in lists}):
            self.repeat([read for read in lists if read.kind == kind], 1 if kind == 'settled' else 0.4)
        for mount in self.cluster.mounts:
            self.repeat(reads.groups_of_topics(mount), 0.4, races=True)
        self.repeat([reads.newcomers([])], 1)
        self.repeat([reads.safe_to_stop(broker) for broker in world.BROKERS], 0.2)
        self.repeat(writes.guarded(), 0.2, races=True)
        self.repeat(writes.held(), 0.1, races=True)
        self.add(writes.change_settings, 0.4)
        self.add(writes.delete_what_is_unused, 0.4)

    def repeat(self, operations, pause, races=False):
        order = random.Random(self.random.random())
        self.repeated += operations

        def one_round(call):
            for operation in order.sample(operations, len(operations)):
                if not call(operation).errno and operation.role == HARMFUL:
                    operations.remove(operation)  # The harm is done, so repeating it would blame later faults.
            if not operations:
                raise Stopped
        self.add(one_round, pause, races)

    def add(self, one_round, pause, races=False):
        """Starts a client that repeats one_round(call). The pause before each call leaves CPU time to the brokers."""
        caller = Caller()

        def call(operation):
            if not races:
                self.no_race.wait()
            if self.stopped.wait(pause if self.no_race.is_set() else 0.002):
                raise Stopped
            return self.call(caller, operation)

        def run():
            try:
                while True:
                    one_round(call)
            except Stopped:
                pass
            except Exception:
                self.crashes.append(f'a client broke off: {traceback.format_exc()}')
                self.stopped.set()
        self.callers.append(caller)
        self.threads.append(threading.Thread(target=run, daemon=True))
        self.threads[-1].start()

    def call(self, caller, operation):
        mount, start = self.cluster.mounts[operation.mount], self.history.now()
        result = caller.call(mount.root, operation.steps)
        call = Call(operation, start, self.history.now(), **result)
        if not call.errno and (operation.role != READ or operation.broker or operation.wrong(call.text)):
            call = dataclasses.replace(call, **caller.call(mount.root, []))
        self.history.calls.append(call)
        if call.errno == HANG or mount.daemon.poll() is not None:
            self.stopped.set()
        return call

    def probe(self, *operations):
        """Makes the calls now, and waits for them."""
        for operation in operations:
            with contextlib.closing(Caller()) as caller:
                self.call(caller, operation)

    @contextlib.contextmanager
    def racing(self):
        """A new coordinator lists no groups for only milliseconds, so the clients that race it hurry and the others wait."""
        self.no_race.clear()
        try:
            yield
        finally:
            self.no_race.set()

    def finish(self):
        """Lets the calls end that are under way."""
        self.stopped.set()
        for thread in self.threads:
            thread.join()

    def __exit__(self, *_):
        self.stopped.set()
        for caller in self.callers:
            caller.close()
