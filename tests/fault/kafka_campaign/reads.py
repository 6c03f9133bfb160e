"""The reads, each with what it must show. An unknown field may be `-` until the faults have ended."""
import world
from history import READ, Operation
from writes import DELETE_RECORDS


def rows(text):
    return [line.split(' ') for line in text.replace(world.DISGUISE, world.OFFSETS).splitlines()]


def table(mount, kind, verb, path, expected, keys=1):
    """Each expected row must be there. Its first `keys` fields name it, and None matches any value."""
    def missing(text, unknown):
        def matches(row, wanted):
            return len(row) >= len(wanted) and all(value is None or field == str(value) or (n >= keys and field == unknown)
                                                   for n, (field, value) in enumerate(zip(row, wanted)))
        found = rows(text)
        return ', '.join(' '.join('*' if value is None else str(value) for value in wanted)
                         for wanted in expected if not any(matches(row, wanted) for row in found))
    return Operation(READ, kind, mount, [[verb, path]], lambda text: missing(text, '-'), lambda text: not missing(text, None))


def state(mount, kind, expected, keys=1, name=''):
    path = kind.replace('/T/', f'/{name}/').replace('/G/', f'/{name}/')
    return table(mount, kind, 'cat', f'.state/{path}', expected, keys)


def listing(mount, path, names):
    return table(mount, f'ls {path}', 'ls', path, [[name] for name in names])


def settled(mount):
    return state(mount, 'settled', [])


def groups_of_topics(mount):
    return [state(mount, 'topics/T/groups', [[group]], name=topic) for group, topic in world.GROUPS.items()]


def newcomers(groups):
    """A read may share a response that another client's glob got before the commit. So a write of an empty line comes first:
    it ends the sharing, as `settled` would, but is quick enough to keep the race with the new coordinator."""
    read = state('write', 'topics/T/groups', [[group] for group in groups], name=world.REPLAYED)
    if groups:
        read.steps.insert(0, ['append', DELETE_RECORDS, ''])
    return read


def lists(mount, log_dirs, ends, kraft):
    """`log_dirs` has the directory of each broker, and `ends` the end offset of each topic in world.GROUPS."""
    result = [
        listing(mount, 'brokers/topics', world.TOPICS), listing(mount, '.state/topics', world.TOPICS),
        listing(mount, '.state/groups', world.GROUPS), listing(mount, 'kafka-acl/Topic', world.ACLS), *groups_of_topics(mount),
        state(mount, 'tables/topics', [[topic, None, None, None, 1 if topic in ends else None] for topic in world.TOPICS]),
        state(mount, 'tables/replicas', [[topic, n, broker] for topic in world.TOPICS
                                         for n, brokers in enumerate(world.replicas(topic)) for broker in brokers], 3),
        state(mount, 'tables/disks', [[broker, None, None, None, path] for broker, path in log_dirs.items()]),
        state(mount, 'tables/acls', [[f'kafka-acl/Topic/{topic}', 'Allow', 'Read', '*', 'User:owner'] for topic in world.ACLS]),
        state(mount, 'partitions/under_replicated', []), settled(mount)]
    if kraft:
        result.append(state(mount, 'tables/quorum', [[voter] for voter in world.VOTERS]))
    for group, topic in world.GROUPS.items():
        result += [state(mount, 'groups/G/offsets', [[topic, 0, world.COMMITTED, ends[topic]]], 2, group),
                   state(mount, 'groups/G/lag', [[ends[topic] - world.COMMITTED]], 1, group),
                   state(mount, 'topics/T/offsets', [[topic, 0, None, ends[topic]]], 2, topic)]
    return result


def safe_to_stop(broker):
    expected = 'no: ' if world.lost_without(broker, []) else 'yes'
    return Operation(READ, 'brokers/B/safe_to_stop', 'write', [['cat', f'.state/brokers/{broker}/safe_to_stop']],
                     complete=lambda text: text.startswith(expected), broker=broker)
