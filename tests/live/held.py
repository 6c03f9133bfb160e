"""What the stories of -o confirm are written with."""
import re

from story import equal, eventually, find

DAY = 86400000
UNIT = r'(about )?[\d.]+ [A-Za-z]+(/s| ago)?'


def confirming(c, *options):
    return c.mounted_with(','.join(['confirm', *options]))


def held_ids(c):
    return sorted(file.name for file in (c.root / '.state/held').iterdir())


def hold(c, command):
    """The command fails, changes nothing, and adds one held write. Returns its id and the rest of its line, in which
    numbers stand alone: tests/e2e/admin/previews.bats checks their units."""
    before = held_ids(c)
    reason = c.refused(command, 'EPERM', 'held as')
    new = [name for name in held_ids(c) if name not in before]
    assert len(new) == 1, f'`{command}` left {len(new)} held writes: {c.attempt("cat .state/held/*")[1]}'
    find(f'held as {new[0]}: .*echo {new[0]} > .state/confirm', reason)
    line, = c.read(f'.state/held/{new[0]}').splitlines()
    line = re.sub(rf' \({UNIT}\)', '', re.sub(rf'\({UNIT}, default\)', '(default)', line))
    return new[0], find(f'^{new[0]} (.*)', line)


def confirm(c, *ids):
    c.sh(f"printf '%s\\n' {' '.join(ids)} > .state/confirm")
    equal(set(ids) & set(held_ids(c)), set())


def delete(c, *topics):
    """The clone and its cluster must end with the same topics."""
    c.given(*(f'delete {topic}' for topic in topics))
    wait_until_deleted(c, *topics)


def delete_if_present(c, topic):
    """Only the controller's response decides, because a broker can still list a topic that is gone."""
    response = c.ask(f'delete {topic}')
    assert response == 'none' or response.startswith('error UnknownTopicOrPartitionException'), f'delete {topic}: {response}'
    wait_until_deleted(c, topic)


def wait_until_deleted(c, *topics):
    for topic in topics:
        c.shows(f'topics {topic}', 'none')
        # in ZooKeeper mode a topic leaves Metadata before its znodes go
        eventually(lambda: equal('zk' in c.traits and c.exists(f'admin/delete_topics/{topic}'), False))
    c.settle()
