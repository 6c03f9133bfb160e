"""Staging offsets and sizes on a hosted cluster, against creating the same partitions."""
import json
import os
import time

from mounts import Cluster

FACTOR = 3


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


def bench(row, rounds, partitions, where):
    times = [one_round(partitions, where) for _ in rounds]
    for place, what in (1, 'offsets'), (2, 'sizes'):
        row(f'stage the {what} of {partitions} partitions, to creating them', [t[place] / t[0] for t in times], '×', 2,
            'lower', f'last round: {times[-1][place]:.2f} s and {times[-1][0]:.2f} s; tmpfs')
