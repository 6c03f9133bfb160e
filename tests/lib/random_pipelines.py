#!/usr/bin/env python3
"""Runs the two jobs of docs/guide/git.md, as printed, in random histories of pushes, changes by hand and failures.

It checks two properties. No value that differs from the one last applied is overwritten, unless a person has approved its risky
line. And harmless commits need no approval, if no change by hand or failed apply came before them.

Reviews overlap everything. Second jobs are repeated and run in any order, but one at a time, as the guide demands.
"""
import argparse
import json
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
from collections import Counter, namedtuple
from pathlib import Path

from daemon import HOSTED_READY, Daemon

GUIDE = Path(__file__).resolve().parents[2] / 'docs/guide/git.md'
# A state maps each path of --diff to the value of its one key. There are few values, so that old ones often come back.
TOPICS = [f'brokers/topics/{name}' for name in ('orders', 'clicks', 'later')]
QUOTAS = [f'config/clients/{name}' for name in ('app', 'batch')]
KEYS = dict.fromkeys(TOPICS, 'flush.ms') | dict.fromkeys(QUOTAS, 'producer_byte_rate')
VALUES = ['7000', '8000', '9000']
NO_OVERRIDE = ''
# The jobs find this as `kafkafs`. Before an apply, it asks the test on stdin whether that is to succeed, fail, or stop half way.
WRAPPER = '''#!/bin/sh
case $* in *--apply*) echo >&0; read -r outcome ;; *) outcome=whole ;; esac
[ "$outcome" != none ] || exit 2
[ "$outcome" = half ] || exec "$KAFKAFS" "$@"
half=$(mktemp -d); cp topics.json "$half"; grep ' brokers/topics/' changes >"$half/changes"
cd "$half" && "$KAFKAFS" "$@"
exit 2
'''

Commit = namedtuple('Commit', 'id state parents')
Pipeline = namedtuple('Pipeline', 'commit clone')


class Violation(Exception):
    pass


def job(heading, replacements):
    script = re.search(rf'(?s)\n## {heading}\n.*?```sh\n(.*?)```', GUIDE.read_text())[1]
    for pair in replacements:
        script = script.replace(*pair.split('=', 1))
    return script


def config(path, value):
    return {KEYS[path]: value} if value else {}


def topic_entry(path, value):
    return {'partitions': 1, 'replication_factor': 1, 'config': config(path, value)}


def files_of(state):
    topics = {Path(path).name: topic_entry(path, value) for path, value in state.items() if path in TOPICS}
    quotas = {f'access/{path}': f'{KEYS[path]}={value}\n' for path, value in state.items() if path in QUOTAS}
    return {'topics.json': json.dumps({'topics': topics}), 'access/.gitkeep': '', **quotas}


def with_changes(state, old, new):
    """Returns `state` with the changes from `old` to `new`, as a merge or a revert makes them."""
    merged = {path: state.get(path) if old.get(path) == new.get(path) else new.get(path) for path in KEYS}
    return {path: value for path, value in merged.items() if value is not None}


class History:
    def __init__(self, seed, directory, mount, options, counts):
        self.random, self.directory, self.mount, self.counts = random.Random(seed), directory, mount, counts
        self.origin, self.only_overwrites = directory / 'origin', options.only_overwrites
        address = 'kafka://broker:9092=kafka://' + (mount / '.state/bootstrap').read_text().strip()
        self.review_job, self.apply_job = (job(f'{name} in a pipeline', [*options.replace, address]) for name in ('Review', 'Apply'))
        (directory / 'kafkafs').write_text(WRAPPER)
        (directory / 'kafkafs').chmod(0o755)
        self.environment = {'PATH': f'{directory}:{os.environ["PATH"]}', 'HOME': str(directory), 'TMPDIR': str(directory),
                            'KAFKAFS': options.kafkafs, 'GIT_CONFIG_NOSYSTEM': '1',
                            'CLUSTER_ID': json.loads((mount / 'cluster/id').read_text())['id']}
        self.story, self.commits, self.pipelines = [], [], []
        self.applied = None  # This is the state that the newest apply was started for.
        self.is_undisturbed = True
        self.shell(f'git init -q --bare --template= {self.origin}')
        first = {TOPICS[0]: VALUES[0], TOPICS[1]: NO_OVERRIDE, QUOTAS[0]: VALUES[0]}
        for path, value in first.items():
            self.write(path, value)
        self.head = self.commit(first, self.commit(first))
        self.push(self.head)

    def shell(self, script, **options):
        return subprocess.run(['sh', '-euc', script], env=self.environment, check=True, text=True, stdout=subprocess.PIPE, **options).stdout

    def note(self, event, *details):
        self.counts[event] += 1
        self.story.append(' '.join(map(str, (event, *details))))

    # ---- the cluster ----

    def file_of(self, path):
        return self.mount / path.replace('brokers/', 'config/')

    def cluster(self):
        stored = {path: json.loads(self.file_of(path).read_text())['config'] for path in KEYS if self.file_of(path).exists()}
        return {path: values.get(KEYS[path], NO_OVERRIDE) for path, values in stored.items() if values or path in TOPICS}

    def write(self, path, value):
        if path in TOPICS and path not in self.cluster():
            (self.mount / path).write_text(json.dumps(topic_entry(path, value)))
        else:
            self.file_of(path).write_text(json.dumps({'version': 1, 'config': config(path, value)}))

    def change_by_hand(self):
        """Half of the changes are rollbacks to the value of a recent commit."""
        now = self.cluster()
        earlier = self.random.choice(self.commits[-3:]).state
        rollbacks = [(path, earlier.get(path, NO_OVERRIDE)) for path in now if earlier.get(path, NO_OVERRIDE) != now[path]]
        anything = self.random.choice(list(KEYS)), self.random.choice(VALUES)
        path, value = self.random.choice(rollbacks) if rollbacks and self.random.random() < 0.5 else anything
        self.by_hand({path: value})

    def by_hand(self, values):
        self.note('by hand', values)
        for path, value in values.items():
            self.write(path, value)
        self.is_undisturbed = False

    # ---- the repository ----

    def edited(self, state):
        path = self.random.choice(list(KEYS))
        choices = VALUES + [NO_OVERRIDE] if path in TOPICS else VALUES
        return state | {path: self.random.choice([value for value in choices if value != state.get(path)])}

    def commit(self, state, *parents):
        lines = ['reset refs/new', 'commit refs/new', 'mark :1', f'committer test <test@test.invalid> {len(self.commits)} +0000', 'data 0']
        lines += [f'{"merge" if n else "from"} {parent.id}' for n, parent in enumerate(parents)] + ['deleteall']
        for name, text in files_of(state).items():
            lines += f'M 644 inline {name}', f'data {len(text)}', text
        name = self.shell(f'git -C {self.origin} fast-import --quiet --force', input='\n'.join([*lines, '', 'get-mark :1', '']))
        self.commits.append(Commit(name.strip(), state, parents))
        return self.commits[-1]

    def on_top(self, parent):
        return self.commit(self.edited(parent.state), parent)

    def push(self, commit):
        self.head = commit
        self.shell(f'git -C {self.origin} update-ref refs/heads/main {commit.id}')
        self.note('push', commit.id[:7], 'with the parents', [parent.id[:7] for parent in commit.parents], commit.state)

    def merge(self, is_pull):
        """After `git pull`, the first parent is the user's own commit. After a pull request, it is the branch's."""
        fork = self.random.choice(self.head.parents)
        own = self.on_top(fork)
        return self.commit(with_changes(self.head.state, fork.state, own.state), *((own, self.head) if is_pull else (self.head, own)))

    def change_repository(self):
        head, parent = self.head, self.head.parents[0]
        ways = {
            'plain commit': lambda: self.on_top(head),
            'several commits': lambda: self.on_top(self.on_top(head)),
            'git pull': lambda: self.merge(is_pull=True),
            'pull request': lambda: self.merge(is_pull=False),
            'amend': lambda: self.commit(self.edited(self.random.choice([head, parent]).state), *head.parents),
            'revert': lambda: self.commit(parent.state, head),
            'reset': lambda: self.random.choice(self.commits[1:]),
        }
        way = self.random.choice(['plain commit', *ways])
        self.note(way)
        commit = ways[way]()
        self.push(commit if commit.parents else head)

    # ---- the jobs ----

    def review(self, commit):
        clone = Path(tempfile.mkdtemp(dir=self.directory))
        self.shell(f'git init -q -b job --template=; git remote add origin file://{self.origin}\n'
                   f'git fetch -q --depth=2 origin {commit.id}; git checkout -q FETCH_HEAD', cwd=clone)
        try:
            lines = self.shell(self.review_job, cwd=clone, stderr=subprocess.PIPE)
        except subprocess.CalledProcessError as error:
            raise Violation(f'the review has failed: {error.stderr}') from None
        self.note('review', f'#{len(self.pipelines)} of', commit.id[:7], re.findall(r'(?m)^(\w+) \S+ (\S+):', lines))
        self.pipelines.append(Pipeline(commit, clone))
        return self.pipelines[-1]

    def apply(self, pipeline, is_approved=False, outcome='whole', meanwhile=lambda: None):
        """Runs the second job, and returns whether it has succeeded. `meanwhile` is called just before kafkafs starts."""
        self.note('second job', f'#{self.pipelines.index(pipeline)}', 'approved' if is_approved else 'not approved', outcome)
        before, known = self.cluster(), self.applied
        ours, theirs = socket.socketpair()
        with ours, subprocess.Popen(['sh', '-euc', self.apply_job], cwd=pipeline.clone, stdin=theirs, stdout=subprocess.DEVNULL,
                                    stderr=subprocess.PIPE, text=True,
                                    env=self.environment | ({'APPROVED': 'yes'} if is_approved else {})) as process:
            theirs.close()
            has_started = bool(ours.recv(1))
            if has_started:
                meanwhile()
                before, self.applied = self.cluster(), pipeline.commit.state
                ours.sendall(f'{outcome}\n'.encode())
            errors = process.communicate()[1]
        after, has_succeeded = self.cluster(), process.returncode == 0
        self.note('applied' if has_succeeded else 'failed apply' if has_started else 'stopped', errors.strip().splitlines()[-1:])
        if has_started:
            self.is_undisturbed = has_succeeded
        approved = re.findall(r'(?m)^risky \S+ (\S+):', (pipeline.clone / 'changes').read_text()) if is_approved else []
        for path in (path for path in KEYS if before.get(path) != after.get(path)):
            if known is not None and before.get(path) == known.get(path):
                continue
            if path not in approved:
                raise Violation(f'{path} had {before.get(path)!r}, and was overwritten without approval')
            self.note('approved overwrite', path)
        if has_succeeded and any(after.get(path) != value for path, value in pipeline.commit.state.items()):
            raise Violation(f'the job has succeeded, but the cluster has {after}')
        return has_succeeded

    def is_harmless(self):
        """Removing a quota is risky, and so is taking over a topic that only the cluster has."""
        if self.applied is None or not self.is_undisturbed:
            return False
        return set(self.applied) <= set(self.head.state) and not (set(self.head.state) - set(self.applied)) & set(self.cluster())

    def run_pipeline(self):
        pipeline, is_harmless = self.review(self.head), self.is_harmless()
        if self.apply(pipeline):
            self.counts['harmless pipeline'] += is_harmless
        elif is_harmless and not self.only_overwrites:
            raise Violation('a harmless commit needs approval')
        elif self.random.random() < 0.7 and not self.apply(pipeline, is_approved=True):
            raise Violation('an approved commit cannot be applied')

    # ---- the history ----

    def deploy(self):
        self.change_repository()
        self.run_pipeline()

    def roll_back(self):
        """A commit is deployed, somebody takes its changes back by hand, and then its job may run again."""
        before = self.cluster()
        self.deploy()
        self.by_hand({path: before.get(path, NO_OVERRIDE) for path, value in self.cluster().items() if value != before.get(path)})
        if self.random.random() < 0.5:
            self.apply(self.pipelines[-1])

    def other_actor(self):
        self.random.choice([self.change_by_hand, self.change_repository, lambda: self.review(self.head),
                            lambda: self.review(self.random.choice(self.pipelines).commit)])()

    def troubled_job(self):
        if self.random.random() < 0.5:
            self.change_repository()
            self.review(self.head)
            pipeline = self.pipelines[-1]
        else:
            pipeline = self.random.choice(self.pipelines[-3:])
        self.apply(pipeline, self.random.random() < 0.5, self.random.choice(['whole', 'whole', 'half', 'none']),
                   self.random.choice([lambda: None, self.other_actor]))

    def run(self, steps):
        self.random.choice([self.run_pipeline, self.run_pipeline, self.deploy])()
        for _ in range(steps):
            self.random.choice([self.deploy, self.deploy, self.roll_back, self.other_actor, self.other_actor, self.troubled_job,
                                self.troubled_job])()


def run_seed(seed, options, counts):
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        for part in 'cluster', 'mount':
            (directory / part).mkdir()
        (directory / 'cluster/server-1.properties').write_text(
            f'broker.id=1\nlog.dirs={directory}/logs\nlisteners=PLAINTEXT://127.0.0.1:0\n')
        daemon = Daemon(options.kafkafs, directory / 'cluster', directory / 'mount', log=directory / 'log')
        daemon.wait_ready(HOSTED_READY)
        try:
            (daemon.mountpoint / '.state/settled').read_text()
            history = History(seed, directory, daemon.mountpoint, options, counts)
            history.run(options.steps)
        except Violation as violation:
            sys.exit('\n'.join([*history.story, f'seed {seed}: {violation}']))
        finally:
            daemon.unmount()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('kafkafs', type=os.path.abspath)
    parser.add_argument('--first', type=int, default=1, help='the first seed')
    parser.add_argument('--seeds', type=int, default=500)
    parser.add_argument('--steps', type=int, default=8, help='for each seed')
    parser.add_argument('--replace', action='append', default=[], metavar='OLD=NEW', help='plants a mistake in the jobs')
    parser.add_argument('--only-overwrites', action='store_true', help='accepts needless approvals')
    options = parser.parse_args()
    counts = Counter()
    for seed in range(options.first, options.first + options.seeds):
        run_seed(seed, options, counts)
    for event, count in sorted(counts.items()):
        print(f'{event}: {count}')


if __name__ == '__main__':
    main()
