"""Performs steps on a real Kafka with three brokers, and reads its state."""
import contextlib
import json
import re
import sys
import tempfile
import time
from pathlib import Path

from cluster import BROKERS, COMMON_SETTINGS, ClusterError
from compare import as_recorded
from steps import edited, encode

sys.path.append(str(Path(__file__).resolve().parents[1] / "live"))
import jvm
from servers import ZooKeeperMode

# These only make Kafka react sooner. A leader removes a silent follower after 1.5 times the lag time at the latest.
FAST_SETTINGS = {
    "log.segment.delete.delay.ms": 100,
    "log.initial.task.delay.ms": 100,
    "replica.fetch.backoff.ms": 100,
    "replica.lag.time.max.ms": 800,
}
QUIET_SECONDS = 1.6
LIMIT_SECONDS = 60


class Kafka:
    def __init__(self, servers, session):
        self.servers = servers
        self.session = session

    @contextlib.contextmanager
    def electing(self):
        """Picks the winner of an election as a hosted cluster does. In Kafka it is a race.

        The next broker by id follows a controller that still runs. Otherwise the one that has run longest wins.
        """
        brokers, former = list(self.servers.processes), self.servers.controller
        if former in brokers:
            brokers.sort(key=lambda broker: (broker <= former, broker))
        with contextlib.ExitStack() as frozen:
            for broker in brokers[1:]:
                frozen.enter_context(self.servers.frozen(broker))
            yield
            deadline = time.monotonic() + LIMIT_SECONDS
            while self.session.version("/controller") is None:
                if time.monotonic() > deadline:
                    raise ClusterError("no controller was elected")
                time.sleep(0.01)

    def create(self, path, data=""):
        self.session.create(path, encode(data))

    def seq(self, prefix, data):
        self.session.create_sequential(prefix, encode(data))

    def put(self, path, data):
        if self.session.version(path) is None:
            self.create(path, data)
        else:
            self.session.set(path, encode(data))

    def edit(self, path, fields):
        self.session.set(path, encode(edited(json.loads(self.session.read(path)), fields)))

    def delete(self, path):
        for child in self.session.children(path):
            self.delete(f"{path}/{child}")
        with self.electing() if path == "/controller" else contextlib.nullcontext():
            self.session.delete(path)

    def kill(self, broker):
        process = self.servers.processes.pop(broker)
        process.kill()
        process.wait()
        was_controller = self.servers.controller == broker
        # ZooKeeper would remove these nodes when the session expires.
        self.session.delete(f"/brokers/ids/{broker}")
        if was_controller:
            self.delete("/controller")

    def stop(self, broker):
        self.servers.stop(broker)

    def start(self, broker):
        self.servers.start(broker)

    def nodes(self, parent=""):
        for name in self.session.children(parent or "/"):
            path = f"{parent}/{name}"
            found = self.session.node(path)
            if found and path != "/zookeeper":
                data, version, ephemeral = found
                node = {"data": None if data is None else as_recorded(path, data), "version": version}
                yield path, node | ({"ephemeral": True} if ephemeral else {})
                yield from self.nodes(path)

    def dirs(self, broker):
        names = [entry.name for entry in self.servers.log_dir(broker).iterdir() if entry.is_dir()]
        return sorted(name for name in names if not re.search(r"\.[0-9a-f]{32}-delete$", name))

    def state(self):
        return dict(self.nodes()), {str(broker): self.dirs(broker) for broker in BROKERS}

    def settled_state(self):
        """Kafka has no barrier, so this waits until its znodes and directories have stopped changing."""
        start = changed = time.monotonic()
        state = self.state()
        while time.monotonic() - changed < QUIET_SECONDS:
            if time.monotonic() - start > LIMIT_SECONDS:
                raise ClusterError("Kafka does not settle")
            time.sleep(0.1)
            previous, state = state, self.state()
            if state != previous:
                changed = time.monotonic()
        return state


@contextlib.contextmanager
def running_kafka(conf):
    settings = "".join(f"{key}={value}\n" for key, value in (COMMON_SETTINGS | FAST_SETTINGS | conf).items())
    with tempfile.TemporaryDirectory(prefix="kafkafs-golden.") as scratch, ZooKeeperMode(scratch, jvm.KAFKA, settings) as servers:
        servers.start(BROKERS[0])
        servers.start(*BROKERS[1:])
        with servers.session() as session:
            yield Kafka(servers, session)
