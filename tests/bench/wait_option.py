"""The default, against the same work with --wait=none. With --release, the baseline is that release without options.

The mounts take turns after each single change, because the machine's speed varies more than they differ.
"""
import collections
import json
import os
import random
import statistics

from mounts import Cluster, Disk, sh

TOPIC = {'partitions': 1, 'replication_factor': 3}


def settle(cluster):
    if cluster.options or cluster.program:
        cluster.settle()


def write(cluster, path, document):
    cluster.write(path, json.dumps(document))
    settle(cluster)


def delete(cluster, topic):
    os.mkdir(f'{cluster.m}/admin/delete_topics/{topic}')
    settle(cluster)


def workloads(few, many):
    """Each has a name, its goal, its items, and what to do with a cluster for each item."""
    yield 'create a topic', 1, few, lambda c, t: write(c, f'/brokers/topics/{t}', TOPIC)
    yield 'store a config', 1.2, few * 3, lambda c, t: c.write(f'/config/topics/{t}', 'flush.ms=1\n')
    yield 'write another znode', 1.2, few * 3, lambda c, t: c.write('/note', t)
    yield 'delete a topic', 1, few, delete
    yield (f'create {len(many)} in one write', 1, [{'topics': dict.fromkeys(many, TOPIC)}],
           lambda c, document: write(c, '/.state/admin/create_topics', document))
    for name in 'grep -r', 'grep -r again':
        yield name, 1.1, ['leader'], lambda c, word: sh('grep', '-r', word, c.m)
    yield (f'delete {len(many)} in one write', 1, [{'version': 1, 'topics': many}],
           lambda c, document: write(c, '/admin/delete_topics/.data', document))


def one_round(run, clusters, turns, seconds):
    few, many = [f's{i}' for i in range(max(20 // run.SCALE, 1))], [f'b{i}' for i in range(1000 // run.SCALE)]
    for what, goal, items, work in workloads(few, many):
        for item in items:
            for name in turns.sample(list(clusters), len(clusters)):
                seconds[name, what, goal].append(run.timed(lambda: work(clusters[name], item)))
    for cluster in clusters.values():
        assert not os.listdir(cluster.m + '/brokers/topics')
        cluster.close()


def compare(run, filesystem):
    unwaited = {'options': ['--wait=none']}
    mounts = {'baseline': {'program': run.A.release} if run.A.release else unwaited, 'default': {}}
    if run.A.release:
        mounts['--wait=none'] = unwaited
    seconds, turns = collections.defaultdict(list), random.Random(1)
    for _ in run.rounds(15):
        # ext4 gets slower after many removals, so each round has a new one.
        disk = Disk() if filesystem == 'ext4' else None
        clusters = {name: Cluster(3, disk.m if disk else run.SHM, **how) for name, how in mounts.items()}
        one_round(run, clusters, turns, seconds)
        if disk:
            disk.close()
    for (name, what, goal), times in sorted(seconds.items()):
        if name != 'baseline':
            ratios = [ours / baseline for ours, baseline in zip(times, seconds['baseline', what, goal])]
            run.row(f'{name}: {what}, {filesystem}', ratios, '×', goal if name == 'default' else 1, 'lower',
                    f'{statistics.median(times) * 1000:.2f} ms')


def delete_singly(run):
    """Without waiting, the cluster does the work of many deletions together, so here the mounts cannot take turns."""
    topics, ratios = [f'd{i}' for i in range(1000 // run.SCALE)], []

    def seconds(options):
        disk = Disk()
        cluster = Cluster(3, disk.m, options=options)
        write(cluster, '/.state/admin/create_topics', {'topics': dict.fromkeys(topics, TOPIC)})
        took = run.timed(lambda: ([os.mkdir(f'{cluster.m}/admin/delete_topics/{t}') for t in topics], settle(cluster)))
        assert not os.listdir(cluster.m + '/brokers/topics')
        cluster.close(), disk.close()
        return took

    for _ in run.rounds(5):
        waited = seconds([])
        ratios.append(waited / seconds(['--wait=none']))
    run.row(f'{len(topics)} single deletions, to --wait=none and one settled, ext4', ratios, '×', 2, 'lower', f'{waited:.2f} s')


def bench(run):
    delete_singly(run)
    compare(run, 'ext4')
    compare(run, 'tmpfs')
