"""Runs kafkafs with three brokers in a scratch directory, and reads its state."""
import contextlib
import os
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
from daemon import HOSTED_READY, Daemon, NotReady

BROKERS = (1, 2, 3)
LISTENER = "PLAINTEXT://127.0.0.1:0"
WAIT_SECONDS = 50
WATCHDOG_SECONDS = 180

# The settings of the recorded brokers. The expected configs depend on them.
COMMON_SETTINGS = {
    "auto.create.topics.enable": "false",
    "auto.leader.rebalance.enable": "false",
    "background.threads": 2,
    "controlled.shutdown.enable": "true",
    "group.initial.rebalance.delay.ms": 0,
    "log.cleaner.enable": "false",
    "num.io.threads": 2,
    "num.network.threads": 2,
    "offsets.topic.num.partitions": 1,
    "offsets.topic.replication.factor": 1,
    "replica.fetch.wait.max.ms": 200,
    "replica.lag.time.max.ms": 3000,
    "unclean.leader.election.enable": "false",
}


class ClusterError(Exception):
    """The scenario cannot continue."""


def read_properties(path):
    return dict(line.split("=", 1) for line in path.read_text().splitlines() if "=" in line)


def data_file(node):
    return node / ".data" if node.is_dir() else node


class Cluster:
    def __init__(self, program, scratch, conf):
        self.program = program
        self.options = "raw"
        self.mountpoint = scratch / "mnt"
        self.state = self.mountpoint / ".state"
        self.directory = scratch / "cluster"
        self.logs = scratch / "logs"
        self.daemon_log = scratch / "daemon.log"
        self.settings = COMMON_SETTINGS | conf
        self.log_dir_count = self.settings.pop("_dirs", 1)
        self.tmpfs_mounts = []
        self.daemon = None
        self.watchdog = None

    def node(self, path):
        return self.mountpoint / path.lstrip("/")

    def properties_file(self, broker):
        return self.directory / f"server-{broker}.properties"

    def log_dirs(self, broker):
        parent = self.logs / str(broker)
        if self.log_dir_count == 1:
            return [parent]
        return [parent / str(index) for index in range(self.log_dir_count)]

    def configure(self, broker):
        for log_dir in self.log_dirs(broker):
            log_dir.mkdir(parents=True, exist_ok=True)
        settings = {
            "broker.id": broker,
            "log.dirs": ",".join(map(str, self.log_dirs(broker))),
            "listeners": LISTENER,
            **self.settings,
        }
        self.properties_file(broker).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def mount(self):
        self.daemon = Daemon(self.program, self.directory, self.mountpoint, ["-o", self.options], self.daemon_log)
        # Killing a hung daemon turns a blocked file operation into an error.
        self.watchdog = threading.Timer(WATCHDOG_SECONDS, self.daemon.kill)
        self.watchdog.daemon = True
        self.watchdog.start()
        try:
            self.daemon.wait_ready(HOSTED_READY, WAIT_SECONDS)
        except NotReady as error:
            raise ClusterError(f"kafkafs {error}") from None

    def unmount(self):
        if self.daemon.unmount(WAIT_SECONDS) != 0:
            raise self.exit_error()

    def kill(self):
        """Also safe if the daemon has exited or never started."""
        if self.watchdog:
            self.watchdog.cancel()
        if self.daemon:
            self.daemon.kill()
            self.daemon.wait()
        subprocess.run(["fusermount3", "-uzq", self.mountpoint], stderr=subprocess.DEVNULL, check=False)

    def exit_error(self):
        return ClusterError(f"kafkafs exited with status {self.daemon.returncode}")

    def wait_until(self, condition, what):
        deadline = time.monotonic() + WAIT_SECONDS
        while not condition():
            if self.daemon.poll() is not None:
                raise self.exit_error()
            if time.monotonic() > deadline:
                raise ClusterError(f"timed out waiting for {what}")
            time.sleep(0.01)

    def settle(self):
        (self.state / "settled").read_bytes()

    def nodes(self, parent=""):
        """Yields (path, data, ephemeral) for each znode."""
        for child in self.node(parent).iterdir():
            if child.name == ".data":
                continue
            path = f"{parent}/{child.name}"
            file = data_file(child)
            data = file.read_bytes() if file.exists() else b""
            yield path, data, int(os.getxattr(child, "user.zk.ephemeralOwner"), 0) != 0
            if child.is_dir():
                yield from self.nodes(path)

    def replica_dirs(self, broker):
        entries = [entry for log_dir in self.log_dirs(broker) for entry in log_dir.iterdir()]
        return {str(entry.relative_to(self.logs / str(broker))) for entry in entries if entry.is_dir()}

    def config(self, entity):
        """Returns {key: (value, source)}. Broker 1 describes topics, as it did in the recordings."""
        kind, name = entity.split("/")
        broker = self.state / "brokers" / (name if kind == "broker" else "1")
        values = read_properties(broker / f"config/{kind}s/{name}")
        sources = read_properties(broker / f"config_source/{kind}s/{name}")
        return {key: (values.get(key), sources.get(key)) for key in values | sources}


@contextlib.contextmanager
def scratch_cluster(program, conf):
    """Yields a cluster that is ready to mount. Removes its process, mounts and files afterwards."""
    with tempfile.TemporaryDirectory(prefix="kafkafs-golden.") as scratch:
        cluster = Cluster(program, Path(scratch).resolve(), conf)
        cluster.mountpoint.mkdir()
        cluster.directory.mkdir()
        for broker in BROKERS:
            cluster.configure(broker)
        try:
            yield cluster
        finally:
            cluster.kill()
            for path in cluster.tmpfs_mounts:
                subprocess.run(["umount", "-l", path], check=False)
