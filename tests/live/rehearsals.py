"""A property of clones with offsets. For random writes, a clone never counts fewer lost messages than its cluster, and
stops whatever the cluster stops. SEED selects the topics and the writes."""
import math
import os
import random
import re
import time
from dataclasses import dataclass

from clone_offsets import clone_of
from held import DAY, confirming, delete
from story import equal, eventually, find, scaled, story_on

ORDER = -4  # as in clone_offsets.py
TOPICS = {'random_a': 1, 'random_b': 2, 'random_c': 3, 'random_empty': 1, 'random_unread': 1}  # with their partitions
GROUPS = 'random-slow', 'random%2Ffast'
RUNNING = 'random-running'  # It has a member and no offsets, so the clone does not know that it reads random_empty.
AGES = 1, 3, 5, 9, 20  # days
COUNT = re.compile(r'(?:can skip|deletes|deletes \S+ with) (?:up to|at least) (\d+) |(\d+) of \d+ messages expire')


@dataclass
class Outcome:
    is_stopped: bool  # held, or refused by a guard
    text: str
    lost: float | None  # None: the text is no held line


def fill(c, chance):
    """Timestamps are not in order, as producers may set them."""
    for topic, partitions in TOPICS.items():
        c.topic(topic, '/'.join(['1'] * partitions), 'retention.ms=-1')
        for partition in range(partitions * (topic != 'random_empty')):
            for age in chance.sample(AGES, chance.randint(2, 3)):
                c.produce(f'{topic}:{partition}', chance.randint(10, 30), 100, age)
    c.given(f'trim random_b {chance.randint(1, 9)}')
    for group in GROUPS:
        for topic in 'random_a', 'random_b', 'random_c':
            c.given(f'commit {group} {topic} {chance.randint(10, 20)}')
    c.sh(f"echo 'random_a * latest' >> .state/groups/{GROUPS[1]}/offsets")
    c.given(f'join {RUNNING} app random_empty classic')
    c.shows(f'members {RUNNING}', 'app=random_empty-0')


def draw_write(chance):
    """A file and a line for it; None for a deletion. Times lie half a day from any message, so the clock does not change the results."""
    topic = chance.choice(list(TOPICS))
    days = chance.choice([0, *AGES]) + 0.5
    when = time.strftime('%FT%TZ', time.gmtime(time.time() - days * DAY / 1000))
    partition = chance.choice(['*', chance.randrange(TOPICS[topic])])
    position = chance.choice([when, when, when, 'earliest', 'latest', chance.randint(10, 20)])
    setting = chance.choice([f'retention.ms={int(days * DAY)}'] * 3 + [
        f'retention.bytes={chance.choice([1000, 1000000])}', 'cleanup.policy=compact', 'min.insync.replicas=2'])
    return chance.choices([
        (f'config/topics/{topic}', setting),
        (f'.state/groups/{chance.choice(GROUPS)}/offsets', f'{topic} {partition} {chance.choice([position] * 5 + ["none"])}'),
        ('.state/admin/delete_records', f'{topic} {partition} {position}'),
        (f'admin/delete_topics/{topic}', None),
        (f'.state/groups/{chance.choice(GROUPS)}', None)], [6, 6, 6, 2, 1])[0]


def count_lost(line):
    if 'an unknown number of messages' in line:
        return math.inf
    return sum(int(first or second) for first, second in COUNT.findall(line))


def restore(mount, file, line, before):
    """Removes what the line has added, and writes the old text back."""
    if file.startswith('config/'):
        text = 'retention.ms=-1' if line.startswith('retention.ms') else '-' + line.split('=')[0]
    else:
        text = f'{line.split()[0]} * none\n{before}'
    (mount.dir / 'text').write_text(text + '\n')
    mount.sh(f'cat "$W/text" >> {file} || {{ ls .state/held > "$W/ids"; [ -s "$W/ids" ]; cat "$W/ids" > .state/confirm; }}')
    equal(mount.read(file), before)


def command_of(file, line):
    if line:
        return f"echo '{line}' >> {file}"
    return f'mkdir {file}' if file.startswith('admin/') else f'rmdir {file}'


def attempt(mount, file, line):
    """Leaves the cluster as it was, unless a deletion passes."""
    can_restore = line and file != '.state/admin/delete_records'
    before = mount.read(file) if can_restore else None
    status, errors = mount.attempt_with_errors(command_of(file, line))
    if status == 0:
        if can_restore:
            restore(mount, file, line, before)
        return Outcome(False, 'passed', None)
    held = mount.sh('for file in .state/held/*; do [ ! -e $file ] || { cat $file; rm $file; }; done')
    if held:
        return Outcome(True, held, count_lost(held))
    return Outcome(True, find(r'^\S+ E[A-Z]+ .*', errors), None)


def violations(writes, expected, clone):
    found = []
    for write, real in zip(writes, expected):
        rehearsed = attempt(clone, *write)
        passes_wrongly = real.is_stopped and not rehearsed.is_stopped
        counts_fewer = None not in (real.lost, rehearsed.lost) and rehearsed.lost < real.lost
        if passes_wrongly or counts_fewer:
            found.append(f'{write}\n  cluster: {real.text}\n  clone:   {rehearsed.text}')
    return found


@story_on('real', 'primary')
def a_clone_stops_what_its_cluster_stops_and_counts_no_fewer_lost_messages(c):
    chance = random.Random(int(os.environ.get('SEED', '1')))
    try:
        fill(c, chance)
        # The one write that can delete a topic of the clone comes last.
        last = 'admin/delete_topics/random_empty', None
        writes = [write for write in (draw_write(chance) for _ in range(scaled(60, 600))) if write != last]
        with confirming(c):
            expected = [attempt(c, *write) for write in [*writes, last]]
        assert any(real.lost for real in expected) and not all(real.is_stopped for real in expected)
        with clone_of(c, 'rehearsal', '--with-offsets') as (clone, _):
            bootstrap = clone.read('.state/bootstrap').strip()
            with clone.second_mount('client', f'kafka://{bootstrap}', 'confirm') as client:
                equal('\n'.join(violations(writes, expected, client)), '')
            equal('\n'.join(violations([*writes, last], expected, clone)), '')
        if 'recent' not in c.traits:  # Kafka 2 does not report the last write, which the control needs.
            return
        # As a control, this clone takes each last write for the time of all messages.
        with clone_of(c, 'control', '--with-offsets', prepare='rm -r brokers/topics/*/staged/cloned') as (clone, _):
            assert any('retention.ms' in text for text in violations(writes, expected, clone))
    finally:
        c.ask(f'leave {RUNNING} app')
        eventually(lambda: c.sh('for group in .state/groups/random*; do [ ! -e $group ] || rmdir $group; done'))
        delete(c, *TOPICS)
