#!/usr/bin/env python3
"""Does the simulation see mistakes? Builds it once for each of mistakes.txt and runs it until it fails.

mistakes.py BUILD [--seeds N] [NAME...]   BUILD is a meson build directory with tests/simulation/sim in it.

One line for each: the seed that failed and what it said. A mistake that no seed shows, or that cannot be made because its
text is not there any more, is a failure. A mutant that crashes or hangs is seen, too, but said to be so.
"""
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
    """How meson compiles a file and links the simulation."""

    def __init__(self, directory):
        self.directory = directory
        with open(os.path.join(directory, 'compile_commands.json'), encoding='utf-8') as commands:
            self.compile = {os.path.realpath(os.path.join(c['directory'], c['file'])): c for c in json.load(commands)}
        listed = subprocess.run(['ninja', '-C', directory, '-t', 'commands', SIM], check=True, capture_output=True,
                                text=True).stdout
        self.link = [line for line in listed.splitlines() if f'-o {SIM} ' in line][-1]

    def make(self, mistake, scratch):
        """The mutant's object stands before the archives on the link line, so theirs is not taken."""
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
        args = shlex.split(self.link)
        args[args.index('-o') + 1] = os.path.join(scratch, 'sim')
        args.insert(args.index('-o') + 2, os.path.join(scratch, 'mutant.o'))
        self.run(args + ['-s'])
        return os.path.join(scratch, 'sim')

    def run(self, args):
        done = subprocess.run(args, cwd=self.directory, capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError('does not build: ' + done.stderr[-400:])


def verdict(build, mistake, seeds):
    """(seen, text)"""
    with tempfile.TemporaryDirectory() as scratch:
        try:
            sim = build.make(mistake, scratch)
        except RuntimeError as error:
            return False, str(error)
        try:
            for args in ['--first', mistake.get('seed', '1'), '--seeds', '1'], ['--seeds', str(seeds)]:
                done = subprocess.run([sim, *args], capture_output=True, text=True, timeout=TIMEOUT_S)
                if done.returncode != 0:
                    break
        except subprocess.TimeoutExpired:
            return True, f'hangs ({TIMEOUT_S} s)'
        if done.returncode < 0:
            return True, f'crashes (signal {-done.returncode})'
        if done.returncode == 0:
            return False, f'not seen by {seeds} seeds'
        return True, done.stdout.splitlines()[0]


def main():
    args = sys.argv[1:]
    seeds = 3000
    if '--seeds' in args:
        at = args.index('--seeds')
        seeds = int(args[at + 1])
        del args[at:at + 2]
    build = Build(os.path.abspath(args[0]))
    mistakes = [m for m in read_mistakes(os.path.join(ROOT, 'tests/simulation/mistakes.txt'))
                if not args[1:] or m['name'] in args[1:]]
    missed = []
    with ThreadPoolExecutor(int(os.environ.get('JOBS', '2'))) as pool:
        results = pool.map(lambda m: verdict(build, m, seeds), mistakes)
        for mistake, (seen, text) in zip(mistakes, results):
            line = f'{"seen  " if seen else "MISSED"}  {mistake["name"]}: {text}'
            missed += [] if seen else [line]
            print(line, flush=True)
    print('\n'.join([f'{len(mistakes) - len(missed)} of {len(mistakes)} mistakes seen'] + missed))
    return 1 if missed or not mistakes else 0


if __name__ == '__main__':
    sys.exit(main())
