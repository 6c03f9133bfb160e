"""A clone with offsets answers a rehearsal as its original does."""
import contextlib
import json
import re
import shlex

from held import confirming, delete, hold
from story import equal, eventually, find, story_on

ORDER = -4  # Later stories leave replicas on broker 9, whose sizes are unknown.
TOPICS = 'rehearsed', 'rehearsed_twice', 'rehearsed_empty', 'rehearsed_trimmed'
FILES = 'tables/topics', 'tables/offsets', 'tables/replicas', 'plans/balance_bytes', *(f'topics/{t}/offsets' for t in TOPICS)
WRITES = ('mkdir admin/delete_topics/rehearsed', "echo 'rehearsed 0 latest' >> .state/groups/billing/offsets",
          "echo 'rehearsed_twice 0 30' > .state/admin/delete_records")


def fill(c):
    c.topic('rehearsed', '1/1/1/1', 'retention.ms=-1')
    for partition in range(4):
        c.produce(f'rehearsed:{partition}', 100 + 20 * partition, 1000, 5 - partition)
    c.full_topic('rehearsed_twice', '1,2')
    c.topic('rehearsed_empty')
    c.full_topic('rehearsed_trimmed')
    c.given('trim rehearsed 10', 'trim rehearsed_trimmed 100', 'commit billing rehearsed 40', 'commit billing rehearsed:2 140',
            'commit audit rehearsed 100', 'commit audit rehearsed_twice 50')
    c.await_retention('rehearsed_trimmed')  # Its segment goes with the next check, which changes its size.


@contextlib.contextmanager
def clone_of(c, name, option, prepare=None):
    """Yields the clone, mounted with -o confirm, and its report. The command `prepare` changes the clone first."""
    directory = c.dir / f'{name}-cluster'
    report = c.sh(f'"$KAFKAFS" --clone {option} {c.source} "{directory}"')
    for file in directory.glob('*.properties'):
        file.write_text(re.sub(r'(listeners=.*:)\d+', r'\g<1>0', file.read_text()))
    if prepare:
        c.sh(f'"$KAFKAFS" --run "{directory}" -- bash -ec {shlex.quote(prepare)}')
    with c.second_mount(name, directory, 'confirm') as clone:
        eventually(lambda: clone.sh('test -e .state/controller/epoch'))
        clone.settle()
        yield clone, report


def tables(c):
    # Other programs change what is free on the real disks. log_dirs.py compares their capacities.
    # A hosted cluster has no row for broker 9, which is stopped and has no replica.
    return {'disks': c.sh("cut -d' ' -f1,2 .state/tables/disks | grep -v ^9"),
            **{file: c.read(f'.state/{file}') for file in FILES}}


def held_lines(c):
    return [hold(c, command)[1] for command in WRITES]


@story_on('real', 'primary')
def the_same_tables_plan_and_held_lines_as_the_original(c):
    fill(c)
    try:
        with confirming(c):
            real, real_lines = tables(c), held_lines(c)
        last_write = r'\S+Z'
        if not c.traits & {'zk', 'kraft'}:  # Kafka 2.8 tells no last write, and only the original says why.
            last_write, real_lines = '-', [re.sub('; not everything is known[^;]*', '', line) for line in real_lines]
        find(rf'^rehearsed [1-9]\d{{5}} 510 {last_write} 2$', real['tables/topics'])
        find('^billing rehearsed 0 40 100 60$', real['tables/offsets'])
        assert json.loads(real['plans/balance_bytes'])['partitions'], 'the plan is empty'
        find('510 messages', real_lines[0])
        find(r'\b60 messages', real_lines[1])

        with clone_of(c, 'with-offsets', '--with-offsets') as (clone, report):
            find('^copied: the offsets and sizes of', report)
            for name, text in tables(clone).items():
                equal((name, text), (name, real[name]))
            equal(held_lines(clone), real_lines)
        with clone_of(c, 'without-offsets', '') as (clone, _):
            equal([name for name, text in tables(clone).items() if text == real[name]], ['topics/rehearsed_empty/offsets'])
            assert hold(clone, WRITES[0])[1] != real_lines[0]
    finally:
        c.sh('rmdir .state/groups/billing .state/groups/audit')
        delete(c, *TOPICS)
