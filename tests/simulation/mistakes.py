#!/usr/bin/env python3
"""Do the tests see deliberate mistakes? For each mistake, recompiles one file, relinks a test program and runs it.

The mistakes of tests/simulation/mistakes.txt must fail the simulation, and those of tests/unit/mistakes.txt a unit test.
Each gets one line that says what failed. A mistake that no test sees, or whose text is no longer in its file, is a
failure. A mutant that crashes or hangs counts as seen, and its line says so.
"""
import argparse
import fnmatch
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SIM = 'tests/simulation/sim'
TIMEOUT_S = 240


def read_mistakes(path):
    mistakes = []
    with open(path, encoding='utf-8') as lines:
        for line in lines:
            line = line.rstrip('\n')
            if line.startswith('== '):
                mistakes.append({'name': line[3:], 'old': '', 'new': ''})
            elif line.startswith('file '):
                mistakes[-1]['file'] = line[5:]
            elif line.startswith('seed '):
                mistakes[-1]['seed'] = line[5:]
            elif line.startswith('test '):
                mistakes[-1]['test'] = line[5:]
            elif line.startswith('- ') or line == '-':
                mistakes[-1]['old'] += line[2:] + '\n'
            elif line.startswith('+ ') or line == '+':
                mistakes[-1]['new'] += line[2:] + '\n'
    return mistakes


def mutate(mistake):
    with open(os.path.join(ROOT, mistake['file']), encoding='utf-8') as source:
        text = source.read()
    if text.count(mistake['old']) != 1:
        raise RuntimeError('its text is not there exactly once')
    return text.replace(mistake['old'], mistake['new'])


class Build:
    """How meson compiles a file and links a program."""

    def __init__(self, directory):
        self.directory = directory
        self.compile = {os.path.realpath(os.path.join(c['directory'], c['file'])): c
                        for c in self.read_json('compile_commands.json')}

    def read_json(self, name):
        with open(os.path.join(self.directory, name), encoding='utf-8') as text:
            return json.load(text)

    def link_command(self, program):
        return shlex.split(self.run(['ninja', '-t', 'commands', '-s', program]))

    def library_of(self, mistake):
        output = self.compile[os.path.join(ROOT, mistake['file'])]['output']
        return os.path.dirname(output).removesuffix('.p')

    def compile_mutant(self, mistake, scratch):
        source = os.path.join(scratch, 'mutant.c')
        with open(source, 'w', encoding='utf-8') as out:
            out.write(mutate(mistake))
        command = self.compile[os.path.join(ROOT, mistake['file'])]
        args = []
        for arg in shlex.split(command['command']):
            args.append(source if arg == command['file'] else arg)
        args = [re.sub(r'^-Werror$', '-w', arg) for arg in args]
        args[args.index('-o') + 1] = os.path.join(scratch, 'mutant.o')
        self.run(args + ['-O0', '-g0'])  # most mutants take longer to build than to catch

    def link_mutant(self, command, scratch):
        """The mutant's object stands before the archives on the link line, so theirs is not taken."""
        args = list(command)
        args[args.index('-o') + 1] = os.path.join(scratch, 'mutant')
        args.insert(args.index('-o') + 2, os.path.join(scratch, 'mutant.o'))
        self.run(args + ['-s'])
        return os.path.join(scratch, 'mutant')

    def run(self, args):
        done = subprocess.run(args, cwd=self.directory, capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError('does not build: ' + done.stderr[-400:])
        return done.stdout


def failure_of(command, pattern, directory=None):
    """Runs a test program. If it fails, returns the first match of `pattern` in its output, or how it ended."""
    try:
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, errors='replace',
                              timeout=TIMEOUT_S, env={**os.environ, 'CMOCKA_MESSAGE_OUTPUT': 'TAP'})
    except subprocess.TimeoutExpired:
        return f'hangs ({TIMEOUT_S} s)'
    if done.returncode == 0:
        return None
    if done.returncode < 0:
        return f'crashes (signal {-done.returncode})'
    found = re.search(pattern, done.stdout)
    return found.group() if found else f'exit status {done.returncode}'


class Simulation:
    def __init__(self, build, seeds):
        self.build = build
        self.seeds = seeds
        self.link = build.link_command(SIM)

    def judge(self, mistake, scratch):
        sim = self.build.link_mutant(self.link, scratch)
        for args in ['--first', mistake.get('seed', '1'), '--seeds', '1'], ['--seeds', str(self.seeds)]:
            failure = failure_of([sim, *args], '.+')
            if failure:
                return True, failure
        return False, f'not seen by {self.seeds} seeds'


class UnitTests:
    def __init__(self, build, mistakes, globs):
        self.build = build
        self.globs = globs
        self.commands = {os.path.basename(test['cmd'][0]): test['cmd']
                         for test in build.read_json('meson-info/intro-tests.json')}
        self.links = {}
        for name in sorted({name for mistake in mistakes for name in self.programs(mistake)}):
            # A program that fails anyway would seem to see every mistake.
            failure = self.run(name, self.commands[name][0])
            if failure:
                sys.exit(f'{name} fails without a mistake: {failure}')
            self.links[name] = build.link_command(f'tests/unit/{name}')

    def programs(self, mistake):
        return [name for glob in self.globs or [mistake['test']] for name in fnmatch.filter(self.commands, glob)]

    def run(self, name, program):
        return failure_of([program, *self.commands[name][1:]], 'not ok .*', self.build.directory)

    def judge(self, mistake, scratch):
        names = [name for name in self.programs(mistake) if self.build.library_of(mistake) in self.links[name]]
        for name in names:
            failure = self.run(name, self.build.link_mutant(self.links[name], scratch))
            if failure:
                return True, f'{name}: {failure}'
        return False, f'not seen by {len(names)} test programs'


def verdict(tests, mistake):
    """(seen, text)"""
    with tempfile.TemporaryDirectory() as scratch:
        try:
            tests.build.compile_mutant(mistake, scratch)
            return tests.judge(mistake, scratch)
        except (RuntimeError, FileNotFoundError) as error:
            return False, str(error)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('build', help='a meson build directory in which the test programs have been built')
    parser.add_argument('names', nargs='*', default=[], help='the mistakes to make (default: all)')
    parser.add_argument('--seeds', type=int, default=3000, help='seeds of the simulation (default: %(default)s)')
    parser.add_argument('--unit', action='store_true', help='check the unit tests instead of the simulation')
    parser.add_argument('--test', action='append', metavar='GLOB',
                        help='with --unit: the programs to run (default: the one that each mistake names)')
    return parser.parse_intermixed_args()


def main():
    args = parse_arguments()
    build = Build(os.path.abspath(args.build))
    path = os.path.join(ROOT, 'tests', 'unit' if args.unit else 'simulation', 'mistakes.txt')
    mistakes = [m for m in read_mistakes(path) if not args.names or m['name'] in args.names]
    tests = UnitTests(build, mistakes, args.test) if args.unit else Simulation(build, args.seeds)
    missed = []
    with ThreadPoolExecutor(int(os.environ.get('JOBS', '2'))) as pool:
        results = pool.map(lambda m: verdict(tests, m), mistakes)
        for mistake, (seen, text) in zip(mistakes, results):
            line = f'{"seen  " if seen else "MISSED"}  {mistake["name"]}: {text}'
            missed += [] if seen else [line]
            print(line, flush=True)
    print('\n'.join([f'{len(mistakes) - len(missed)} of {len(mistakes)} mistakes seen'] + missed))
    return 1 if missed or not mistakes else 0


if __name__ == '__main__':
    sys.exit(main())
