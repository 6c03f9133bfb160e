"""The time of .state/plans/balance on a dump of 100 brokers, against the time to mount that dump."""
import collections
import json
import os
import random
import time

import mounts

BROKERS = 100
# name, the number of racks, the brokers that have replicas, the replication factors
SHAPES = [('10 new brokers', 4, 90, [3]), ('50 new brokers, mixed factors', 3, 50, [1, 2, 3, 3])]


def assignments(partitions, racks, used, factors):
    """Topics of 1 to 50 partitions, each with its replicas in different racks."""
    generator = random.Random(1)
    in_rack = [range(rack, used, racks) for rack in range(racks)]
    while partitions > 0:
        n, factor = min(generator.randint(1, 50), partitions), generator.choice(factors)
        partitions -= n
        yield [[generator.choice(rack) for rack in generator.sample(in_rack, factor)] for _ in range(n)]


def save(path, racks, topics):
    def node(name, value):
        f.write(f'{name} data={json.dumps(value, separators=(",", ":"))}\n')
    with open(path, 'w') as f:
        f.write('/\n/brokers\n/brokers/ids\n/brokers/topics\n')
        for b in range(BROKERS):
            node(f'/brokers/ids/{b}', {'version': 3, 'endpoints': ['PLAINTEXT://127.0.0.1:0'], 'rack': f'r{b % racks}'})
        for name, partitions in topics.items():
            node(f'/brokers/topics/{name}', {'version': 1, 'partitions': dict(enumerate(partitions))})
            f.write(f'/brokers/topics/{name}/partitions\n')
            for p, replicas in enumerate(partitions):
                f.write(f'/brokers/topics/{name}/partitions/{p}\n')
                node(f'/brokers/topics/{name}/partitions/{p}/state',
                     {'controller_epoch': 1, 'leader': replicas[0], 'version': 1, 'leader_epoch': 0, 'isr': replicas})


def measure(dump, m):
    """Seconds until the first ls, seconds for the plan, and the plan."""
    start = time.monotonic()
    p = mounts.mount(dump, m, log=m + '.log')
    os.listdir(m)
    mounted = time.monotonic()
    plan = mounts.sh('cat', m + '/.state/plans/balance')
    planned = time.monotonic()
    p.unmount()
    return mounted - start, planned - mounted, plan


def copies(topics, plan):
    """The replicas that the plan copies, and the fewest that give each broker as many as it does."""
    gains, copied = collections.Counter(), 0
    for entry in json.loads(plan)['partitions']:
        before = topics[entry['topic']][entry['partition']]
        gains.update(entry['replicas'])
        gains.subtract(before)
        copied += len(set(entry['replicas']) - set(before))
    return copied, sum(gain for gain in gains.values() if gain > 0)


def bench(run):
    size, m = 200000 // run.SCALE, run.SHM + '/mnt'
    os.mkdir(m)
    for name, racks, used, factors in SHAPES:
        for n in size // 2, size:
            topics = {f't{i}': partitions for i, partitions in enumerate(assignments(n, racks, used, factors))}
            save(f'{run.SHM}/{n}', racks, topics)
        pairs = [[measure(f'{run.SHM}/{n}', m) for n in (size // 2, size)] for _ in run.rounds(5)]
        mounting, planning, plan = pairs[-1][1]
        copied, bound = copies(topics, plan)
        run.row(f'{name}: {size} partitions, to the mount', [full[1] / full[0] for _, full in pairs], '×', 2, 'lower',
                f'{planning:.2f} s, mount {mounting:.2f} s')
        run.row(f'{name}: growth from {size // 2}', [full[1] / half[1] / 2 for half, full in pairs], '× linear', 1.3, 'lower')
        run.row(f'{name}: copies, to the lower bound', [copied / bound], '×', note=f'{copied} replicas')
