"""The examples of docs/guide/tasks.md give the same output on every source, and Kafka's clients see their effect."""
import shlex
from pathlib import Path

from story import story

NEEDS = 'primary',
TESTS = Path(__file__).resolve().parents[1]


def examples(address, test, *replacements):
    """The command that runs them. See tests/lib/manual.py."""
    return shlex.join([f'{TESTS}/lib/manual.py', address, f'tests/live/{test}', *replacements])


def run(c, heading):
    # These brokers have only SHA-256.
    c.sh('PASSWORD=secret ' + examples(f'guide/tasks.md#{heading}', 'manual_tasks.py', 'SHA-512=SHA-256'))


@story
def topics(c):
    run(c, 'Create a topic')
    c.shows('replica-counts invoices', '2/2/2')
    c.shows('config topics/invoices', 'retention.ms=-1')
    c.given('delete invoices')  # its placement is random, and a clone is compared with its original


@story
def deletion(c):
    c.topic('drafts')
    run(c, 'Delete a topic or messages')
    c.shows('topics drafts', 'none')


@story
def configs(c):
    c.topic('visits')
    run(c, 'Change a config or a quota')
    c.shows('quotas user=crawler', 'producer_byte_rate=1048576')
    c.shows('config topics/visits', 'none')


@story
def moves(c):
    c.full_topic('parcels')
    run(c, 'Move partitions')
    c.shows('replicas parcels', '2,1')
    c.intact('parcels')
    c.sh('echo none > .state/admin/throttle')


@story
def groups(c):
    c.topic('labels')
    c.has_messages('labels', 0)  # its leader serves
    run(c, "Set a group's offsets")
    assert not c.exists('.state/groups/shipping')


@story
def access(c):
    c.topic('ledger')
    run(c, 'Give or take access')
    c.shows('acls ledger', 'none')
    c.login('auditor', 'none')
