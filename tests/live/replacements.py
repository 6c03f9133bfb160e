"""Rows of tests/e2e/replace.bats on a real Kafka: a config has its old value or its new one, whichever tool writes it."""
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
    """Returns the id of the held write, whose preview has the restored value."""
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
        for tool in c.sh(str(REPLACE)).split() if EXTENDED else ('mv', 'git-apply'):
            c.sh(replace(tool, file, {'flush.ms': '1'}))
            c.sh('! ' + replace(tool, file, {'flush.ms': 'soon'}))
            has(c, 'replaced', 'flush.ms=1')
            hold(c, replace(tool, file, {'retention.bytes': '1'}))
            has(c, 'replaced', 'flush.ms=1')
            c.sh(replace(tool, file, {'flush.ms': '2'}))
            has(c, 'replaced', 'flush.ms=2')
        confirm(c, hold(c, replace('install', file, {'retention.bytes': '1'})))
        has(c, 'replaced', 'retention.bytes=1')


@story_on('primary')
def git_keeps_a_protected_key_while_it_updates_the_file(c):
    c.full_topic('patched')
    for value, tool in enumerate(('git-apply', 'git-checkout'), 1):
        c.sh(replace(tool, 'config/topics/patched', {'flush.ms': str(value), 'retention.ms': '-1'}))
        c.intact('patched', f'flush.ms={value} retention.ms=-1')


@story_on('primary')
def a_link_or_a_cleanup_leaves_the_old_value(c):
    file = 'config/topics/copied'
    c.topic('copied', '1', 'flush.ms=3')
    c.sh(f'! busybox ln -sf elsewhere {file}')
    has(c, 'copied', 'flush.ms=3')
    c.sh('! ' + replace('java-copy', file, {'flush.ms': 'soon'}))
    find('the file stays', c.read('.state/errors'))
    has(c, 'copied', 'flush.ms=3')
    c.sh(replace('java-copy', file, {'flush.ms': '4'}))
    has(c, 'copied', 'flush.ms=4')


@story_on('primary')
def a_new_topic_gets_nothing_of_the_old_one(c):
    c.topic('namesake_of_old', '1', 'flush.ms=3')
    c.sh(shlex.join(['python3', '-c', """
import os, pathlib
config, settled = pathlib.Path('config/topics/namesake_of_old'), pathlib.Path('.state/settled')
config.unlink()
os.mkdir('admin/delete_topics/namesake_of_old')
settled.read_text()
pathlib.Path('brokers/topics/namesake_of_old').write_text('{"version":1,"partitions":{"0":[1]}}')
settled.read_text()
try:
    config.write_text('{]')
except OSError:
    exit(0)
exit(1)"""]))
    c.sh('echo segment.ms=900000 >>config/topics/namesake_of_old')
    has(c, 'namesake_of_old', 'segment.ms=900000')
