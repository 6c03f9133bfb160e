#!/usr/bin/env python3
"""state_refusals.py TABLE MOUNT [ATTRIBUTE]: tries each kind of change on each row of controller/mount/state/table.c.

Prints `absent ROW` for a row that the mount lacks, and a line for each change that is not explained by the last line
of .state/errors. The mount needs the topic t on broker 1 and the group g. Only root gets past the files' modes.
"""
import errno
import os
import re
import stat
import sys
from pathlib import Path

table, mount, attribute = (*sys.argv[1:], 'user.note')[:3]
os.chdir(mount)
EXAMPLES = {'T': 't', 'P': '0', 'B': '1', 'G': 'g', 'N': '1', 'T-P': 't-0', 'KIND': 'topics', 'NAME': 't', 'USER': 'u',
            'CLIENT': 'c', 'SIDE': 'leader', 'ID': (os.listdir('.state/held') or ['ID'])[0]}
OUTSIDE = 'config/topics/t'
# These are commands, which would take the examples away.
COMMANDS = {('rmdir', '.state/groups/g'), ('mkdir', '.state/groups/new'), ('unlink', f'.state/held/{EXAMPLES["ID"]}')}


def rows():
    text = Path(table).read_text().split('declared_rows[] = {')[1].split('\n};')[0]
    for row in re.split(r'\n    (?=\S)', text)[1:]:
        macro, name = re.match(r'(\w*)[({]"(.*?)"', row).groups()
        prefix = {'': '', 'PARTITION_LIST': 'partitions/', 'OF_BROKER': 'brokers/B/'}[macro]
        if '.is_unlisted' in row:
            continue
        below = re.search(r'\.below = "(.*?)"', row) or re.match(r'OF_BROKER\(".*?", "(.*?)"', row)
        yield prefix + name.rstrip('/'), below[1] if below else None
        if name.startswith('tables/'):
            yield name.replace('tables/', 'views/'), None


def example(pattern):
    return '.state/' + '/'.join(EXAMPLES.get(name, name) for name in pattern.split('/'))


def find_paths():
    """Each row, the directories above it, and one example of what is below it."""
    paths = set()
    for pattern, below in rows():
        path = example(pattern)
        if not os.path.lexists(path):
            print('absent', pattern)
            continue
        deepest = Path(example(f'{pattern}/{below}') if below else path)
        paths |= {str(p) for p in (deepest, *deepest.parents[:-1]) if os.path.lexists(p)}
        if below:
            paths |= {f'{path}/{name}' for name in os.listdir(path)[:1]}
    return sorted(paths)


def write(path, flags):
    fd = os.open(path, os.O_WRONLY | flags)
    try:
        os.write(fd, b'nonsense\n')
    finally:
        os.close(fd)


def changes(path):
    """Yields the kind, the path that the line must name, and the call. The kernel refuses none of them by itself."""
    mode, new = os.lstat(path).st_mode, f'{path}/new'
    yield 'rename from', path, lambda: os.rename(path, 'config/topics/new')
    yield 'chown', path, lambda: os.chown(path, 4321, -1, follow_symlinks=False)
    if not stat.S_ISLNK(mode):
        yield 'chmod', path, lambda: os.chmod(path, 0o707)
        yield 'setxattr', path, lambda: os.setxattr(path, attribute, b'1')
        yield 'removexattr', path, lambda: os.removexattr(path, attribute)
    if stat.S_ISREG(mode):
        yield 'write', path, lambda: write(path, os.O_TRUNC)
        yield 'append', path, lambda: write(path, os.O_APPEND)
        if not mode & stat.S_IWUSR:  # `>` truncates a file that can be written
            yield 'truncate', path, lambda: os.truncate(path, 0)
    if not stat.S_ISDIR(mode):
        yield 'unlink', path, lambda: os.unlink(path)
        yield 'rename onto', path, lambda: os.rename(OUTSIDE, path)
        return
    yield 'rmdir', path, lambda: os.rmdir(path)
    if not os.path.lexists(new):  # any user and any client has quotas
        yield 'create', new, lambda: write(new, os.O_CREAT)
        yield 'mkdir', new, lambda: os.mkdir(new)
        yield 'rename onto', new, lambda: os.rename(OUTSIDE, new)
        yield 'link', new, lambda: os.link(OUTSIDE, new)
        yield 'symlink', new, lambda: os.symlink('target', new)
        yield 'mknod', new, lambda: os.mknod(new)
        yield 'mkfifo', new, lambda: os.mkfifo(new)


def outcome(call):
    try:
        call()
    except OSError as e:
        return errno.errorcode[e.errno].replace('ENOTSUP', 'EOPNOTSUPP')
    return 'WARN'


with open('.state/errors', 'rb', buffering=0) as log:
    for found in find_paths():
        for kind, named, change in changes(found):
            if (kind, named) in COMMANDS:
                continue
            log.read()
            code = outcome(change)
            last = log.read().decode().splitlines()[-1:]
            if not last or not re.match(rf'\S+ {code} /{re.escape(named)}: .', last[0]):
                print(f'unexplained {kind} of {named}: {code} {last}')
