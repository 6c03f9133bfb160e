"""Rows of tests/e2e/fs/replace.bats on a real Kafka: a config has its old value or its new one, whichever tool writes it."""
import json
import pathlib
import shlex

from held import confirm, confirming, held_ids
from story import EXTENDED, find, story_on

REPLACE = pathlib.Path(__file__).resolve().parents[1] / 'lib/replace'


def replace(tool, file, config):
    return shlex.join([str(REPLACE), tool, file, json.dumps({'version': 1, 'config': config})])


def has(c, topic, config):
    c.catch_up()
    c.shows(f'config topics/{topic}', config)


def hold(c, command):
    """Returns the id of the held write, whose preview has the old value."""
    c.sh(f'! {command}')
    held, = held_ids(c)
    find(r'flush.ms [12] ', c.read(f'.state/held/{held}'))
    return held


@story_on('primary')
def a_config_has_its_old_value_or_its_new_one(c):
    file = 'config/topics/replaced'
    c.topic('replaced', '1', 'flush.ms=3')
    c.produce('replaced', days=0)
    with confirming(c):
        for tool in ('cp', 'rsync', 'patch', 'sed', 'vim', 'nvim', 'nano') if EXTENDED else ('cp', 'sed'):
            c.sh(replace(tool, file, {'flush.ms': '1'}))
            c.sh('! ' + replace(tool, file, {'flush.ms': 'soon'}))
            has(c, 'replaced', 'flush.ms=1')
            hold(c, replace(tool, file, {'retention.bytes': '1'}))
            has(c, 'replaced', 'flush.ms=1')
            c.sh(replace(tool, file, {'flush.ms': '2'}))
            has(c, 'replaced', 'flush.ms=2')
        confirm(c, hold(c, replace('cp', file, {'retention.bytes': '1'})))
        has(c, 'replaced', 'retention.bytes=1')


@story_on('primary')
def a_tool_that_removes_the_file_first_is_refused(c):
    c.topic('removed_first', '1', 'flush.ms=3')
    for tool in 'mv', 'install', 'tar', 'git-apply', 'git-checkout':
        c.sh('! ' + replace(tool, 'config/topics/removed_first', {'flush.ms': '4'}))
        has(c, 'removed_first', 'flush.ms=3')
    find('in order to replace', c.read('.state/errors'))
