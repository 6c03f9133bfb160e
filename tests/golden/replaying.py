"""Replays one recording on a fresh mount."""
import signal
import subprocess
import sys

import compare
import steps
from cluster import ClusterError, scratch_cluster

LOG_LINES = 60


def replay(program, scenario):
    """Returns a line for each problem."""
    problems = []
    with scratch_cluster(program, scenario.conf) as cluster:
        try:
            cluster.mount()
            for number, stage in enumerate(scenario.stages):
                lines = list(steps.perform(cluster, stage))
                cluster.settle()
                lines.extend(compare.differences(cluster, scenario, stage))
                problems.extend(f"stage {number}: {line}" for line in lines)
            cluster.unmount()
        except (ClusterError, OSError, subprocess.SubprocessError) as error:
            problems.append(str(error))
            problems.extend(cluster.daemon_log.read_text(errors="replace").splitlines()[-LOG_LINES:])
    return problems


def exit_on_signal(number, _frame):
    """Exits through the cleanup code. timeout(1) sends its signal twice, so repeats are ignored."""
    signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + number)


def exit_on_signals():
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, exit_on_signal)
