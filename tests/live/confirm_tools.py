"""Each row of confirm_rows.py is held whichever tool writes it, and a confirmation applies it. -o write is the control."""
import contextlib
import functools
import itertools
import re
import sys

from confirm_rows import ROWS, DeletionOfMessages
from held import confirm, confirming, held_ids, hold
from story import Story, equal, scaled

VIM = "vim -u NONE -i NONE -N -es -c 'set backupskip= updatecount=200'"
PYTHON = f"""{sys.executable} -Sc 'import sys\nwith open(*sys.argv[1:]) as file: file.write(sys.stdin.read())'"""
WRITERS = {
    'echo': 'echo "$(cat "$W/new")" > "{}"',
    'cat': 'cat "$W/new" > "{}"',
    'cp': 'cp "$W/new" "{}"',
    'sed': 'sed -i -e "1r $W/new" -e d "{}"',
    'vim': VIM + """ -c %d -c 'call setline(1, readfile($W . "/new"))' -c wq -c cq "{}" """,
    'rsync': 'rsync -I "$W/new" "{}"',
    'python': PYTHON + ' "{}" w < "$W/new"',
}
APPENDERS = {
    'echo': 'echo "$(cat "$W/new")" >> "{}"',
    'cat': 'cat "$W/new" >> "{}"',
    'tee': 'tee -a "{}" < "$W/new"',
    'vim': VIM + """ -c 'try | execute "w >> {}" | q | finally | cq | endtry' "$W/new" """,
    'python': PYTHON + ' "{}" a < "$W/new"',
}
# A row is prepared by another client, so a replacement can revert that client's change.
LINES = '(; afterwards [^;]*)?(; would warn: this reverts [^;]*)?(; covers 1 line)?'


def shows(row, response):
    row.c.shows(row.request.format(row.name), response.format(row.name))


@contextlib.contextmanager
def prepared(kind, c, suffix):
    """A row whose entities exist, and whose text is in $W/new."""
    row = kind(c, f'held_{kind.__name__}_{suffix}')
    try:
        row.given()
        row.file = row.file.format(row.name)
        c.catch_up()
        shows(row, row.old)
        c.settle()
        (c.dir / 'new').write_text(f'{row.text()}\n')
        yield row
    finally:
        row.clean_up()


def commands(row):
    unable = set(row.guarded)
    if not (row.c.exists(row.file) and row.c.read(row.file)):
        unable.add('sed')  # it needs a line to replace
    tools = APPENDERS if row.appends else WRITERS
    return [command.format(row.file) for tool, command in tools.items() if tool not in unable] + row.commands()


def is_held(row, command, expected):
    held, line = hold(row.c, command)
    assert re.fullmatch(rf'\S+: {expected}{LINES}', line), f'`{command}`: expected /{expected}/, got {line!r}'
    equal(held_ids(row.c), [held])
    return held


def takes_effect(row):
    shows(row, row.new)
    row.harmed()


def no_tool_changes_anything(row):
    c, failures, expected = row.c, [], row.line()
    for command in commands(row):
        try:
            is_held(row, command, expected)
        except AssertionError as error:
            failures.append(str(error))
        c.sh('rm -f .state/held/*')
    assert not failures, '\n'.join(failures)
    for tool in row.guarded:
        c.refused(WRITERS[tool].format(row.file), 'EPERM')
    # A replacement with the line that an unset variable gives is refused.
    text = (c.dir / 'new').read_text()
    (c.dir / 'new').write_text(re.sub(r'^-(\S+)$', r'\1=', text))
    for command in WRITERS.values() if row.appends else ():
        c.attempt(command.format(row.file))
    (c.dir / 'new').write_text(text)
    equal(held_ids(c), [])
    c.catch_up()
    shows(row, row.old)
    row.unharmed()


def held_and_confirmed(kind, turn, c):
    """The rows take turns in which tools' writes they confirm. A long run confirms all."""
    with confirming(c):
        for number in itertools.count():
            with prepared(kind, c, number) as row:
                if number == 0:
                    no_tool_changes_anything(row)
                choices = commands(row)
                confirm(c, is_held(row, choices[(turn + number * scaled(3, 1)) % len(choices)], row.line()))
                takes_effect(row)
            if number + 1 == scaled(2, len(choices)):
                break


def control(kind, c):
    with prepared(kind, c, 'control') as row:
        c.sh(commands(row)[0])
        takes_effect(row)


def stories_of(kind, turn=0):
    name = 'confirm_tools: ' + re.sub('(?<=.)(?=[A-Z])', ' ', kind.__name__).lower()
    # what brokers tell about messages depends on their version
    needs = kind.needs if kind is DeletionOfMessages else (*kind.needs, 'primary')
    return [Story(f'{name}: held until it is confirmed', functools.partial(held_and_confirmed, kind, turn), needs),
            Story(f'{name}: control, done at once without -o confirm', functools.partial(control, kind), needs)]


STORIES = [story for turn, kind in enumerate(ROWS) for story in stories_of(kind, turn)]
