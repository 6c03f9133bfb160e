"""How even .state/plans/balance_bytes leaves the brokers, what it copies, and its time against that of balance."""
import itertools
import json
import random
import subprocess

import balance

# name, racks, the brokers before and after, the replication factors, the deviation of the logarithm of a topic's size
GROWTH = [('3 racks', 3, 6, 9, [3], 2), ('no racks, mixed factors', 9, 6, 9, [1, 2, 3, 3], 2),
          ('3 racks, a few huge partitions', 3, 6, 9, [3], 4), ('unequal racks', 3, 6, 8, [3], 2)]


def with_sizes(topics, seed, skew):
    """{(topic, partition): (bytes, replicas)}. The partitions of a topic are within 30 % of its log-normal size."""
    generator, cluster = random.Random(seed), {}
    for i, partitions in enumerate(topics):
        size = 1e8 * generator.lognormvariate(0, skew)
        for n, replicas in enumerate(partitions):
            cluster[f't{i}', n] = int(size * generator.uniform(0.7, 1.3)), replicas
    return cluster


def small_topics(seed, racks, used, factors):
    generator = random.Random(-seed)
    in_rack = [range(rack, used, racks) for rack in range(min(racks, used))]
    for _ in range(300):
        factor = generator.choice(factors)
        yield [[generator.choice(rack) for rack in generator.sample(in_rack, factor)]
               for _ in range(generator.choice([1, 1, 3, 6, 12, 24]))]


def plan(run, cluster, brokers, racks):
    """The seconds of balance, those of balance_bytes, and the cluster after that plan."""
    lines = ''.join(f'{topic} {n} {size} {" ".join(map(str, replicas))}\n' for (topic, n), (size, replicas) in cluster.items())
    by_count, by_bytes, text = subprocess.run([run.A.tools + '/plans', str(brokers), str(racks)], input=lines, text=True,
                                              stdout=subprocess.PIPE, check=True).stdout.splitlines()
    after = dict(cluster)
    for entry in json.loads(text)['partitions']:
        key = entry['topic'], entry['partition']
        after[key] = cluster[key][0], entry['replicas']
    return float(by_count), float(by_bytes), after


def loads(cluster, brokers):
    load = [0] * brokers
    for size, replicas in cluster.values():
        for b in replicas:
            load[b] += size
    return load


def quality(before, after, brokers, racks):
    """The fullest broker, and the bytes copied, each to a bound that no plan can beat."""
    # If each partition has a replica in every rack, bytes move only within a rack.
    pinned = all(len(replicas) == racks for _, replicas in before.values())
    groups = [range(rack, brokers, racks) for rack in range(racks)] if pinned else [range(brokers)]
    had, has = loads(before, brokers), loads(after, brokers)
    best = needed = 0
    for group in groups:
        sizes = sorted((size for size, replicas in before.values() for b in replicas if b in group), reverse=True)
        n, total = len(group), sum(sizes)
        # Of the n + 1 largest replicas, two share a broker.
        best = max(best, total / n, sizes[0], sizes[n - 1] + sizes[n])
        for size in itertools.takewhile(lambda size: size > total / n, sizes):  # it needs a broker for itself
            n, total = n - 1, total - size
        needed += sum(max(total / n - had[b], 0) for b in group)
    copied = sum(size * len(set(after[key][1]) - set(replicas)) for key, (size, replicas) in before.items())
    return max(has) / best, copied / needed


def bench(run):
    for name, racks, used, brokers, factors, skew in GROWTH:
        results = []
        for seed in run.rounds(10):
            before = with_sizes(small_topics(seed + 1, racks, used, factors), seed, skew)
            results.append(quality(before, plan(run, before, brokers, racks)[2], brokers, racks))
        for what, values, goal in zip(('fullest broker, to the best', 'bytes copied, to the lower bound'), zip(*results), (1.05, 1.2)):
            run.row(f'{used} to {brokers} brokers, {name}: {what}', [max(values)], '×', goal, 'lower',
                    f'the worst seed; mean {sum(values) / len(values):.3f}')
    size = 200000 // run.SCALE
    for name, racks, used, factors in balance.SHAPES:
        half, full = (with_sizes(balance.assignments(n, racks, used, factors), 1, 2) for n in (size // 2, size))
        pairs = [[plan(run, cluster, balance.BROKERS, racks)[:2] for cluster in (half, full)] for _ in run.rounds(3)]
        by_count, by_bytes = pairs[-1][1]
        run.row(f'{name}: {size} partitions, to balance', [large[1] / large[0] for _, large in pairs], '×', 3, 'lower',
                f'{by_bytes:.2f} s, balance {by_count:.2f} s')
        run.row(f'{name}: growth from {size // 2}', [large[1] / small[1] / 2 for small, large in pairs], '× linear', 1.3, 'lower')
