"""The time of .state/status, against that of the files whose data it needs, read one after the other."""
import json
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import mounts
from bootstrap import compare, fresh_seconds, mounted, shell_seconds

GOAL = 1.25
LIST = 'partitions/under_min_isr'
PARTS = [LIST, 'tables/groups']
HOSTED_PARTS = [*PARTS, 'check']
# A status that has given up on the groups would be fast too.
FIND_VERDICT = 'grep -E "^Healthy|consumers (are OK|have warnings)"'
STATUS = f'{FIND_VERDICT} .state/status'
PARTITIONS = 10


def check_lag(root: str, groups: int, partitions: int) -> None:
    """The status asks for the age of a lag only if that is more than one offset in a partition."""
    lags = [int(line.split()[-1]) for line in mounts.sh('cat', f'{root}/.state/tables/groups').splitlines()]
    assert len(lags) == groups and min(lags) > partitions, 'the groups do not lag'


def time_status(tools: Any, label: str, root: str, parts: list[str], rounds: int = 15) -> None:
    pairs = [(fresh_seconds(root, STATUS, 1), sum(fresh_seconds(root, f'cat .state/{part}', 0) for part in parts))
             for _ in tools.rounds(rounds)]
    compare(tools, f'{label}: status, to {" + ".join(parts)}', *zip(*pairs), GOAL, 'lower')


def time_silence(tools: Any, kafka: Any) -> None:
    """Each file has its own mount, so that neither gains from a timeout of the other."""
    port, silent = kafka.port(1, 'PLAINTEXT'), kafka.brokers[-1]
    with mounted(port) as (one, _), mounted(port) as (other, _), kafka.frozen(silent), ThreadPoolExecutor() as pool:
        status = pool.submit(shell_seconds, one, 'grep ^CRITICAL: .state/status', 1)
        listing = pool.submit(shell_seconds, other, f'cat .state/{LIST} 2>&1 || true', 0)
        compare(tools, 'a silent broker: status, to a list', [status.result()], [listing.result()], GOAL, 'lower')


def real(tools: Any, kafka: Any, groups: int) -> None:
    with mounted(kafka.port(1, 'PLAINTEXT'), '-o', 'refresh=0') as (root, _):
        time_status(tools, f'no delay, {groups} groups', root, PARTS)
    if not tools.A.smoke:  # A timeout does not shrink with the cluster.
        time_silence(tools, kafka)


def add_topics(cluster: mounts.Cluster, count: int) -> None:
    text = json.dumps({'version': 1, 'partitions': {str(p): [1 + (p + k) % 3 for k in range(3)] for p in range(PARTITIONS)}})
    for i in range(count):
        cluster.write(f'/brokers/topics/t{i}', text)
    cluster.settle()


def add_groups(cluster: mounts.Cluster, count: int) -> None:
    """Each group lags in every partition of its own topic."""
    now = mounts.sh('date', '-u', '+%FT%TZ')
    for i in range(count):
        cluster.write(f'/.state/topics/t{i}/offsets', f't{i} * 0 500 {now}')
        os.mkdir(f'{cluster.m}/.state/groups/g{i}')
        cluster.write(f'/.state/groups/g{i}/offsets', f't{i} * 100\n')
    check_lag(cluster.m, count, PARTITIONS)


def time_after_change(tools: Any, label: str, cluster: mounts.Cluster) -> None:
    """Only the first status after a change should run the rules of .state/check."""
    pairs = []
    for i in tools.rounds(7):
        cluster.write('/changed', str(i))
        pairs.append((fresh_seconds(cluster.m, STATUS, 1), fresh_seconds(cluster.m, STATUS, 1)))
    compare(tools, f'{label}: status after a change, to the next', *zip(*pairs), 1.25, 'higher')


def time_ignore_lines(tools: Any) -> None:
    """Each group has a row, and a literal line that ignores it."""
    cluster, count = mounts.Cluster(3, tools.SHM), 10000 // tools.SCALE
    add_topics(cluster, 1)
    cluster.write('/.state/topics/t0/offsets', 't0 0 0 500 2020-01-01T00:00:00Z\n')
    for i in range(count):
        os.makedirs(f'{cluster.m}/consumers/g{i}/offsets/t0')
        cluster.write(f'/consumers/g{i}/offsets/t0/0', '100')
    read = f'{mounts.kafkafs} --cat "kafka://$(cat .state/bootstrap)" .state/tables/problems'
    with tempfile.NamedTemporaryFile('w') as file:
        file.writelines(f'group-stopped g{i}\n' for i in range(count))
        file.flush()
        pairs = [(shell_seconds(cluster.m, f'{read} --ignore={file.name} | grep ^ignored', count),
                  shell_seconds(cluster.m, f'{read} | grep ^warning', count)) for _ in tools.rounds(5)]
    compare(tools, f'{count} rows: with a line of --ignore for each, to none', *zip(*pairs), 1.5, 'lower')
    cluster.close()


def hosted(tools: Any) -> None:
    cluster, topics = mounts.Cluster(3, tools.SHM), 2000 // tools.SCALE
    label = f'{topics * PARTITIONS} partitions'
    add_topics(cluster, topics)
    time_status(tools, label, cluster.m, HOSTED_PARTS)
    time_after_change(tools, label, cluster)
    add_groups(cluster, topics)
    time_status(tools, f'{label}, {topics} groups', cluster.m, HOSTED_PARTS, rounds=5)
    cluster.close()
    time_ignore_lines(tools)
