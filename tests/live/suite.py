"""A suite is a function that starts its own clusters and runs tests on them. It gets a Run.

The modules of this directory are searched for suites and stories, so a new file needs no registration.
"""
import contextlib
import importlib
import re
import shutil
import tempfile
import threading
import time
import traceback
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Callable

import jvm
from isolation import Isolation
from judge import Judge
from story import Skipped, Story

# Story modules run in the order of their ORDER (default: 0). From this value on, they may stop brokers or make a
# cluster differ from its clone.
OUTAGES = 100
# From this value on, they need not restore the cluster.
WRECKING = OUTAGES + 1
# These suites start first, so that none of them runs alone at the end of its stage.
LONGEST = 'kafka-4.4', 'zk', 'state-combined', 'state-dedicated', 'kafka-2.8', 'recipes'


@dataclass
class Suite:
    name: str
    run: Callable
    stage: str  # of tests/run


def suite(name, stage='live'):
    return lambda function: Suite(name, function, stage)


def modules():
    return [importlib.import_module(file.stem) for file in sorted(Path(__file__).parent.glob('*.py'))]


def all_suites():
    found = {value.name: value for module in modules() for value in vars(module).values() if isinstance(value, Suite)}
    return {name: found[name] for name in (*LONGEST, *found)}


def all_stories(outages=False):
    """A module's NEEDS are traits that all its stories need."""
    def order(module):
        return getattr(module, 'ORDER', 0)
    return [replace(value, needs=(*value.needs, *getattr(module, 'NEEDS', ())), wrecks=order(module) >= WRECKING)
            for module in sorted(modules(), key=order) if (order(module) >= OUTAGES) == outages
            for value in getattr(module, 'STORIES', vars(module).values()) if isinstance(value, Story)]


class Report:
    def __init__(self):
        self.count, self.failed, self.lock = 0, False, threading.Lock()

    def test(self, name, function, *args):
        started, details, skip = time.monotonic(), [], ''
        try:
            function(*args)
        except Skipped as reason:
            skip = f' # skip {reason}'
        except Exception as error:
            frames = traceback.extract_tb(error.__traceback__)[1:]
            details = [' > '.join(f'{Path(frame.filename).name}:{frame.lineno}' for frame in frames),
                       *(str(error) or frames[-1].line).splitlines()]
        with self.lock:
            self.count += 1
            self.failed |= bool(details)
            print(f'{"not ok" if details else "ok"} {self.count} {name} in {(time.monotonic() - started) * 1000:.0f}ms{skip}',
                  *details, sep='\n# ', flush=True)
        return not details


class Run(contextlib.ExitStack):
    """One run of a suite. What is passed to enter_context() or callback() is cleaned up at its end."""

    def __init__(self, report, kafkafs, pattern, logs):
        super().__init__()
        self.report, self.kafkafs, self.pattern = report, kafkafs, pattern
        self.isolations = {}
        self.scratch = Path(self.enter_context(tempfile.TemporaryDirectory(prefix='live.')))
        if logs:
            self.callback(self.keep_logs, logs)

    def keep_logs(self, target):
        target.mkdir(parents=True, exist_ok=True)
        for log in *self.scratch.glob('*.log'), *self.scratch.glob('*/*.log'):
            shutil.copy(log, target / '-'.join(log.relative_to(self.scratch).parts))

    def judge(self, version=jvm.KAFKA):
        """Starts the clients of this Kafka version, 3.9.1 or later."""
        return self.enter_context(contextlib.closing(Judge(self.scratch, version)))

    def cluster(self, kind, judge, name=None):
        """A cluster of a class of clusters.py. The caller starts it."""
        cluster = kind(self.kafkafs, self.scratch, judge, name)
        self.callback(self.report.test, f'{cluster.name}: kafkafs ends cleanly', cluster.close)
        return cluster

    def test(self, name, function, *args):
        """Runs the test if the pattern selects it. Returns False if it failed."""
        return not re.search(self.pattern, name) or self.report.test(name, function, *args)

    def isolation(self, cluster):
        if cluster not in self.isolations:
            self.isolations[cluster] = Isolation(cluster)
        return self.isolations[cluster]

    def stories(self, clusters, stories):
        """In order on each cluster, and on all clusters at once."""
        def run_on(cluster, isolation):
            for story in stories:
                if cluster.traits.issuperset(story.needs) and not self.test(f'{cluster.name}: {story.name}', isolation.run, story):
                    if not self.report.test(f'{cluster.name}: recovery from that failure', isolation.recover, story):
                        return
        threads = [threading.Thread(target=run_on, args=[cluster, self.isolation(cluster)], daemon=True) for cluster in clusters]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
