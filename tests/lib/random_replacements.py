#!/usr/bin/env python3
"""Several processes make random calls on the same configs. After each call, the files must be as the manual promises.

Run it in a mount with -o confirm, whose topics have messages. The same seed gives the same calls.
"""
import argparse
import collections
import errno
import itertools
import json
import multiprocessing
import os
import random
import subprocess
import sys
import tempfile
import time

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument('files', nargs='+')
parser.add_argument('--seed', type=int, default=1)
parser.add_argument('--rounds', type=int, default=60)
parser.add_argument('--unidentified', action='store_true', help='the daemon runs in a PID namespace of its own')
parser.add_argument('--control', action='store_true', help='a child makes each removal, which the checks must notice')
# A busy machine can outlast the shortest time that the manual promises.
parser.add_argument('--limit', type=float, default=1, help='seconds after which a wrong result only discards its round')
args = parser.parse_args()
numbers = itertools.count(1)
seen = collections.Counter()


def document(kind):
    config = {'valid': {'flush.ms': str(next(numbers))}, 'invalid': {'flush.ms': 'soon'}, 'held': {'retention.ms': '7'}}
    return json.dumps({'version': 1, 'config': config[kind]})


class Calls:
    def unlink(self, file, text):
        if args.control and os.path.exists(file):
            subprocess.run(['rm', file], check=True)
        else:
            os.unlink(file)

    def create(self, file, text):
        self.fd = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_EXCL)

    def truncate(self, file, text):
        self.fd = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)

    def write(self, file, text):
        os.write(self.fd, text.encode())

    def close(self, file, text):
        os.close(self.fd)

    def symlink(self, file, text):
        os.symlink('elsewhere', file)

    def link(self, file, text):
        os.link('cluster/id', file)

    def mkfifo(self, file, text):
        os.mkfifo(file)

    def rename(self, file, text):
        fd, temporary = tempfile.mkstemp(dir=os.path.dirname(file))
        os.write(fd, text.encode())
        os.close(fd)
        try:
            os.rename(temporary, file)
        except OSError:
            os.unlink(temporary)
            raise


def serve(pipe):
    calls = Calls()
    for name, file, text in iter(pipe.recv, None):
        try:
            getattr(calls, name)(file, text)
            pipe.send(None)
        except OSError as error:
            pipe.send(errno.errorcode[error.errno])


class Process:
    def __init__(self):
        self.pipe, other_end = multiprocessing.Pipe()
        self.child = multiprocessing.get_context('fork').Process(target=serve, args=[other_end], daemon=True)
        self.child.start()
        self.open_file, self.has_written = None, False
        self.has_failed, self.restored = False, set()  # since its last change

    def call(self, *call):
        self.pipe.send(call)
        return self.pipe.recv()

    def end(self):
        self.pipe.send(None)
        self.child.join()


def read(file):
    try:
        with open(file) as f:
            return f.read().strip()
    except FileNotFoundError:
        return None


def choose(rng, process):
    if process.open_file and rng.random() < 0.7:
        return 'close' if process.has_written or rng.random() < 0.2 else 'write', process.open_file
    names = ['unlink'] * 5 + ['rename'] * 2 + ['symlink', 'link', 'mkfifo']
    return rng.choice(names if process.open_file else names + ['create', 'truncate'] * 2), rng.choice(args.files)


class Round:
    def __init__(self):
        read('.state/settled')
        for file in args.files:
            with open(file, 'w') as f:
                f.write(document('valid'))
        self.values = {file: read(file) for file in args.files}
        self.removals = {}  # file -> (process, old value), until the file is written or restored
        self.log = []

    def after_removal(self, process, file):
        """Returns the values that the file may have."""
        if args.unidentified or not process.has_failed:
            seen['plain removal'] += 1
            return {None}
        if file in process.restored:
            seen['cleanup'] += 1
            return {self.values[file]}
        return {None, self.values[file]}

    def after_failure(self, process, file, kind):
        """Returns the values that removed files may have. Those of other processes stay removed."""
        remover, old = self.removals.get(file, (None, None))
        if remover is process:
            seen[f'restoration after {kind}'] += 1
        if any(other is not process for other, _ in self.removals.values()):
            seen["failure beside another's removal"] += 1
        if args.unidentified:  # Two such callers look like one if they use the same file.
            return {file: {old} if remover is process else {old, None}} if remover else {}
        return {name: {value} if remover is process else {value, None}
                for name, (by, value) in self.removals.items() if by is process}

    def step(self, process, name, file, kind):
        text, has_value = document(kind), name in ('write', 'rename')
        error = process.call(name, file, text)
        self.log.append(f'{process.child.name}: {name} {file} {kind if has_value else ""} -> {error}')
        leaves_empty = name == 'close' and not process.has_written
        if leaves_empty:  # The kernel does not wait for the last close.
            read('.state/settled')
        allowed = {other: {value} for other, value in self.values.items()}
        if name == 'unlink':
            allowed[file] = self.after_removal(process, file)
            assert error == ('ENOENT' if not self.values[file] else 'EPERM' if read(file) else None)
        elif has_value and not error:
            assert kind == 'valid'
            allowed[file] = {text}
        elif error or leaves_empty:
            assert not has_value or kind != 'valid' or error == 'EEXIST'
            allowed |= self.after_failure(process, file, kind if has_value else name)
            process.has_failed = True
        for other, old in self.values.items():
            value = self.values[other] = read(other)
            assert value in allowed[other], f'{other} has {value}, want one of {allowed[other]}'
            if value != old:
                self.note_change(process, other, old, is_restoration=bool(error or leaves_empty))
        if name in ('create', 'truncate') and not error:
            process.open_file, process.has_written = file, False
            process.restored.discard(file)
        process.has_written |= name == 'write'
        if name == 'close':
            process.open_file = None

    def note_change(self, process, file, old, is_restoration):
        self.removals.pop(file, None)
        if self.values[file] is None:
            self.removals[file] = process, old
        if is_restoration:
            process.restored.add(file)
        else:
            process.has_failed, process.restored = False, set()


def play(seed):
    """Returns the log of a round that had a wrong result but was too slow to be judged, and otherwise None."""
    rng, state = random.Random(seed), Round()
    processes = [Process() for _ in range(3)]
    process, began = processes[0], time.monotonic()
    try:
        for _ in range(30):
            if rng.random() < 0.3:
                process = rng.choice(processes)
            state.step(process, *choose(rng, process), rng.choice(['valid', 'invalid', 'held']))
    except AssertionError as error:
        log = '\n'.join([*state.log, f'seed {seed}: wrong result of the last call: {error}'])
        if time.monotonic() - began < args.limit:
            sys.exit(log)
        return log
    finally:
        for process in processes:
            process.end()
    return None


discarded = []
for number in range(args.rounds):
    if slow_failure := play(args.seed + number):
        discarded.append(slow_failure)
    if len(discarded) > max(3, args.rounds // 20):
        sys.exit('\n'.join([*discarded, f'{len(discarded)} of {number + 1} rounds were discarded as too slow']))
print(f'{len(discarded)} of {args.rounds} rounds were discarded')
wanted = {f'restoration after {kind}' for kind in ('invalid', 'held', 'symlink', 'link', 'mkfifo', 'close')}
wanted |= {'plain removal', "failure beside another's removal"} | (set() if args.unidentified else {'cleanup'})
print(dict(seen))
assert wanted <= set(seen), f'never tried: {wanted - set(seen)}'
