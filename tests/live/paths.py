"""Turns paths.ini into stories, one for each pattern. That file describes its format."""
import configparser
import functools
import re
from pathlib import Path

from story import Story, equal, eventually, find

ORDER = 2
NEEDS = 'primary',
HERE = Path(__file__).resolve().parent
OPERATIONS = 'create', 'overwrite', 'append', 'rename', 'remove'


def rows():
    table = configparser.ConfigParser(delimiters='=', interpolation=None)
    table.read_string((HERE / 'paths.ini').read_text())
    for title in table.sections():
        for pattern in table[title]['patterns'].split():
            yield pattern, table[title]


def covers_schema():
    patterns = re.findall(r'\{\s*"(/\w[^"]*)"', (HERE / '../../controller/mount/namespace/paths.c').read_text())
    schema = {pattern for pattern in patterns if not pattern.endswith('**')}
    assert '/config/topics/*' in schema, 'cannot find the patterns in paths.c'
    covered = {path for pattern, row in rows() for path in (pattern.rstrip('/'), f'/{row.get("node")}')}
    equal(sorted(schema - covered), [])


class Cell:
    def __init__(self, cluster, pattern, row, operation, name):
        self.c, self.row, self.operation, self.name = cluster, row, operation, name
        self.is_directory = pattern.endswith('/')
        self.node = operation == 'create' and self.get('new') or self.get('node') or pattern.strip('/').replace('*', name)
        self.target = self.get('to') or f'{self.node}0'
        self.value = self.get(f'{operation} value') or self.get('value') or '1'
        self.write = f"echo '{self.value}' > {self.node}{'/.data' if self.is_directory else ''}"
        self.create = f'mkdir {self.node}' if self.is_directory else self.write

    def get(self, key):
        return self.row.get(f'{key}.{self.c.kind}', self.row.get(key, '')).replace('$N', self.name).strip()

    def command(self):
        return {'create': self.create, 'overwrite': self.write, 'append': self.write.replace(' > ', ' >> '),
                'rename': f'mv {self.node} {self.target}',
                'remove': f'{"rmdir" if self.is_directory else "rm"} {self.node}'}[self.operation]

    def prepare(self, key):
        for step in self.get(key).replace('$P', self.node).replace('$V', self.value).splitlines():
            if step.startswith('raw$ '):
                with self.c.mounted_with('raw'):
                    self.c.sh(step.removeprefix('raw$ '))
            elif step.startswith('$ '):
                self.c.sh(step.removeprefix('$ '))
            elif step == 'finish deletions':
                self.c.finish_deletions()
            elif ' -> ' in step:
                self.c.shows(*step.split(' -> '))
            else:
                self.c.given(step)

    def check(self):
        kind, _, detail = self.get(self.operation).partition(' ')
        {'refused': self.refused, 'fails': self.fails, 'ignored': self.ignored, 'works': self.works,
         'znode': self.acts_on_znode}[kind](detail)

    def ignored(self, _):
        equal(self.c.changes_nothing(self.command()), (0, ''))

    def refused(self, reason):
        reason = reason or self.get('hint')
        if self.operation == 'append' and self.value.startswith('{'):
            reason += '|>'  # a second JSON document is refused before the path is considered
        self.c.refused(self.command(), r'E[A-Z]+', reason)

    def unsupported(self):
        status, output = self.c.changes_nothing(self.command())
        assert status != 0, f'`{self.command()}` succeeded'
        second_document = '|Invalid argument' if self.operation == 'append' else ''
        find(f'Operation not (permitted|supported)|No such file|File exists{second_document}', output)

    def fails(self, message):
        find(message, self.c.changes_nothing(self.command())[1])

    def works(self, effects):
        zxid = self.c.settle()
        self.c.sh(self.command())
        assert self.c.settle() != zxid, 'the tree did not change'
        for effect in effects.splitlines():
            if effect.startswith('$ '):
                eventually(lambda: self.c.sh(effect.removeprefix('$ ')))
            else:
                self.c.shows(*effect.split(' -> '))

    def acts_on_znode(self, _):
        old = self.c.znode(self.node)
        self.works('')
        expected = {'create': '' if self.is_directory else self.value, 'overwrite': self.value,
                    'append': f'{old}\n{self.value}'.strip()}
        equal(self.c.znode(self.node), expected.get(self.operation))
        if self.operation == 'rename':
            equal(self.c.znode(self.target), old)
            self.c.sh(f'mv {self.target} {self.node}')


def check_row(pattern, row, name, cluster):
    cells, failures = [Cell(cluster, pattern, row, operation, name) for operation in OPERATIONS], []
    if cluster.kind in row.get('unsupported', '').split():
        for cell in cells:
            cell.unsupported()
        return
    cells[0].prepare('before')
    for cell in cells:
        cell.prepare(f'before {cell.operation}')
        try:
            cell.check()
        except AssertionError as error:
            failures.append(f'{cell.operation}: {error}')
    cells[-1].prepare('after')
    assert not failures, '\n'.join(failures)


STORIES = [Story(f'paths: {pattern} ({row.name})', functools.partial(check_row, pattern, row, f'placed_{number}_'),
                 tuple(row.get('needs', '').split()))
           for number, (pattern, row) in enumerate(rows())]
