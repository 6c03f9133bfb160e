"""Staging offsets and sizes on a hosted cluster, against creating the same partitions, and the cost of many groups."""
import json
import os
import time

from mounts import Cluster
from kafka_wire import Broker  # mounts has put tests/lib on the path.

FACTOR = 3
LINEAR = 15  # Ten times the input may take this many times as long.
DELETIONS = 50


def write_and_settle(cluster, path, text):
    """The seconds that one write(2) and its consequences take."""
    data = text.encode()
    began = time.monotonic()
    file = os.open(cluster.m + path, os.O_WRONLY)
    try:
        assert os.write(file, data) == len(data)
    finally:
        os.close(file)
    cluster.settle()
    return time.monotonic() - began


def one_round(partitions, where):
    """The seconds for creating one topic, for staging a line for each partition, and for one for each replica."""
    cluster = Cluster(FACTOR, where)
    topics = {'version': 1, 'topics': {'t': {'partitions': partitions, 'replication_factor': FACTOR}}}
    created = write_and_settle(cluster, '/.state/admin/create_topics', json.dumps(topics) + '\n')
    offsets = write_and_settle(cluster, '/.state/topics/t/offsets',
                               ''.join(f't {p} {p} {p + 500} 2026-12-01T00:00:00Z\n' for p in range(partitions)))
    sizes = write_and_settle(cluster, '/.state/tables/replicas',
                             ''.join(f't {p} {b + 1} 1000000\n' for p in range(partitions) for b in range(FACTOR)))
    with open(cluster.m + '/.state/tables/topics') as table:
        assert table.read() == f't {partitions * FACTOR * 1000000} {partitions * 500} 2026-12-01T00:00:00Z 0\n'
    cluster.close()
    return created, offsets, sizes


def seconds_for_each(action, names):
    began = time.monotonic()
    for name in names:
        action(name)
    return time.monotonic() - began


def write(cluster, path, text):
    with open(cluster.m + path, 'w') as file:
        file.write(text)


def commit(broker, group):
    topics = [{'Name': 't', 'Partitions': [{'PartitionIndex': 0, 'CommittedOffset': 0}]}]
    response = broker.ask('OffsetCommit', 2, GroupId=group, GenerationIdOrMemberEpoch=-1, Topics=topics)
    assert response['Topics'][0]['Partitions'][0]['ErrorCode'] == 0


def group_round(count, where):
    """Returns the seconds of each task with this many groups or members."""
    cluster = Cluster(1, where)
    write(cluster, '/brokers/topics/t', '{"partitions":1}\n')
    groups = [f'/.state/groups/g{n}' for n in range(count)]
    broker = Broker(cluster.port(1))
    tasks = {'mkdir of groups': lambda g: os.mkdir(cluster.m + g),
             'first offsets of groups': lambda g: write(cluster, g + '/offsets', 't 0 0\n'),
             'members of groups': lambda g: (write(cluster, g + '/members', 'm c h t-0\n'), write(cluster, g + '/members', 'none\n')),
             'rmdir of groups': lambda g: os.rmdir(cluster.m + g),
             'OffsetCommit of new groups': lambda g: commit(broker, os.path.basename(g))}
    seconds = {name: seconds_for_each(task, groups) for name, task in tasks.items()}
    write(cluster, '/brokers/topics/wide', f'{{"partitions":{count}}}\n')
    seconds['members in one write'] = sum(
        write_and_settle(cluster, groups[0] + '/members', ''.join(f'm{n} {client} h wide-{n}\n' for n in range(count)))
        for client in ('first', 'second'))
    cluster.close()
    return seconds


def deletion_ratios(rounds, groups, where):
    """Returns the time for deleting topics beside groups that read another topic, over the time without groups."""
    def seconds(cluster):
        names = [f'd{n}' for n in range(DELETIONS)]
        write_and_settle(cluster, '/.state/admin/create_topics', json.dumps({'topics': {d: {'partitions': 1} for d in names}}))
        return seconds_for_each(lambda name: os.mkdir(f'{cluster.m}/admin/delete_topics/{name}'), names)

    crowded, empty = Cluster(1, where), Cluster(1, where)
    for cluster in crowded, empty:
        write(cluster, '/brokers/topics/t', '{"partitions":1}\n')
    broker = Broker(crowded.port(1))
    for n in range(groups):
        commit(broker, f'g{n}')
    ratios = [seconds(crowded) / seconds(empty) for _ in range(rounds)]
    crowded.close()
    empty.close()
    return ratios


def bench_groups(row, rounds, count, where):
    pairs = [(group_round(count // 10, where), group_round(count, where)) for _ in range(rounds)]
    for name, seconds in pairs[-1][1].items():
        row(f'{name}, {count:,} against {count // 10:,}', [large[name] / small[name] for small, large in pairs], '×', LINEAR,
            'lower', f'{seconds:.2f} s; tmpfs')
    row(f'delete a topic beside {count:,} groups, to none', deletion_ratios(4 * rounds, count, where), '×', 1.25, 'lower', 'tmpfs')


def bench(row, rounds, partitions, where):
    times = [one_round(partitions, where) for _ in rounds]
    for place, what in (1, 'offsets'), (2, 'sizes'):
        row(f'stage the {what} of {partitions} partitions, to creating them', [t[place] / t[0] for t in times], '×', 2,
            'lower', f'last round: {times[-1][place]:.2f} s and {times[-1][0]:.2f} s; tmpfs')
    bench_groups(row, len(times), partitions, where)
