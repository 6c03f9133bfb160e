"""What stories are written with. A story is a function of a cluster (clusters.py); its name is the test's name."""
import json
import os
import re
import time
from dataclasses import dataclass
from typing import Callable

PATIENCE = float(os.environ.get('PATIENCE', '30'))  # seconds; only a failing test waits this long
PLAN = 'admin/reassign_partitions'
# The release stage of tests/run, and --long, add the stories that are too slow for CI.
EXTENDED = '1' in (os.environ.get('EXTENDED'), os.environ.get('LONG'))


@dataclass
class Story:
    name: str
    run: Callable
    needs: tuple = ()  # it runs on the clusters that have all these traits (clusters.py)
    wrecks: bool = False  # it may leave work behind (isolation.py)


def story(function, *needs):
    return Story(f'{function.__module__}: {function.__name__.replace("_", " ")}', function, needs)


def story_on(*needs):
    return lambda function: story(function, *needs)


class Skipped(Exception):
    """The test cannot run here, for the reason in the message."""


def needs_root(purpose):
    if os.geteuid() != 0:
        raise Skipped(f'needs root to {purpose}')


def scaled(short, long):
    """A count or a duration: the second with tests/run --long. To leave a test out of CI, use EXTENDED."""
    return long if os.environ.get('LONG') == '1' else short


def equal(actual, expected):
    assert actual == expected, f'expected {expected!r}, got {actual!r}'


def find(pattern, text):
    match = re.search(pattern, text, re.M)
    assert match, f'expected /{pattern}/ in {text!r}'
    return match[match.lastindex or 0]


def eventually(check, seconds=PATIENCE):
    """Repeats the check until its assertions hold: Kafka's clients cannot subscribe to metadata changes."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return check()
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.02)


def write_json(document, file):
    """The command that writes the document."""
    return f"echo '{json.dumps(document, separators=(',', ':'))}' > {file}"


def write_plan(topic, replicas, **fields):
    return write_json({'version': 1, 'partitions': [{'topic': topic, 'partition': 0, 'replicas': replicas, **fields}]}, PLAN)


def write_moves(targets):
    """`targets` has a list of replicas for each pair of a topic and a partition."""
    entries = [{'topic': topic, 'partition': n, 'replicas': replicas} for (topic, n), replicas in targets.items()]
    return write_json({'version': 1, 'partitions': entries}, PLAN)


def write_acls(topic, **permissions):
    entries = [{'principal': f'User:{user}', 'permissionType': permission, 'operation': 'Read', 'host': '*'}
               for user, permission in permissions.items()]
    return write_json({'version': 1, 'acls': entries}, f'kafka-acl/Topic/{topic}')


def printed_command(reason):
    """The shell command in a line of .state/errors, as a user would copy it."""
    word = r"(?:'[^']*'|\\.|[^\s';,)])+"
    return find(rf'\b(?:(?:echo|printf)(?: {word})+? >>? {word}|mkdir admin/{word})', reason)
