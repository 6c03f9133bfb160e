#!/usr/bin/env python3
"""How the CPU time and peak memory of `kafkafs --dump` grow when a backup is ten times as large.

backups.py BUILD [ZNODES]   needs BUILD/kafkafs and BUILD/tests/bench/metadata. Each figure is the least of three runs.
"""
import os
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'saved'))
import write

ROOTS = ['/brokers', '/brokers/ids', '/brokers/topics']
ASSIGNMENT = b'{"version":1,"partitions":{"0":[1,2,3]}}'


def save(path, content):
    with open(path, 'wb') as out:
        out.write(content)


def nodes(n):
    return [(path, b'') for path in ROOTS] + [(f'/brokers/topics/t{i}', ASSIGNMENT) for i in range(n)]


def make_snapshot(build, directory, n):
    save(f'{directory}/snapshot.1', write.snapshot(nodes(n)))
    return f'{directory}/snapshot.1'


def make_log(build, directory, n):
    """Every tenth znode is ephemeral, and as many other sessions end."""
    steps = [(i + 1, write.create(path, data, ephemeral=i % 10 == 9)) for i, (path, data) in enumerate(nodes(n))]
    steps += [(-i - 1, (write.CLOSE_SESSION, b'')) for i in range(n // 10)]
    save(f'{directory}/snapshot.0', write.snapshot([]))
    save(f'{directory}/log.1', write.log((session, zxid, step) for zxid, (session, step) in enumerate(steps, 1)))
    return directory


def make_dump(build, directory, n):
    save(f'{directory}/dump', b'/\n' + b''.join(b'%s data=%s\n' % (path.encode(), data) for path, data in nodes(n)))
    return f'{directory}/dump'


def make_kraft_log(build, directory, n):
    """A partition has two znodes."""
    subprocess.run([f'{build}/tests/bench/metadata', f'{directory}/{0:020}.log', str(n), str(n // 2)], check=True)
    return directory


def measure(build, source):
    """(CPU seconds, MiB). GNU time starts the program, since a child of Python would inherit its peak memory."""
    runs = []
    for _ in range(3):
        before = os.times()
        done = subprocess.run(['time', '-f', '%M', f'{build}/kafkafs', '--dump', source],
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=True)
        after = os.times()
        cpu = after.children_user + after.children_system - before.children_user - before.children_system
        runs.append((max(cpu, 0.01), int(done.stderr.split()[-1]) / 1024))
    return min(r[0] for r in runs), min(r[1] for r in runs)


def main():
    build, n = sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 100000
    for make in make_snapshot, make_log, make_dump, make_kraft_log:
        figures = []
        for size in n, 10 * n:
            with tempfile.TemporaryDirectory() as directory:
                figures.append(measure(build, make(build, directory, size)))
        (cpu, memory), (cpu10, memory10) = figures
        print(f'{make.__name__[5:]:10} CPU {cpu:.2f} s -> {cpu10:.2f} s ({cpu10 / cpu:.1f}x), '
              f'memory {memory:.0f} MiB -> {memory10:.0f} MiB ({memory10 / memory:.1f}x)')


if __name__ == '__main__':
    main()
