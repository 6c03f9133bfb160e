""".state/admin/topics: its round trips, and how its time and memory grow with the topics."""
import json
import re
import time
from pathlib import Path
from typing import Any

import mounts
from bootstrap import FULL_SPEED, Bare, create_topics, mounted, produce, topic_names
from far import Distance, FarKraft

FILE = '.state/admin/topics'
Topics = dict[str, dict[str, Any]]


def apply(root: str, topics: Topics, is_held: bool = False) -> float:
    """Returns the seconds that cp takes."""
    document = Path(f'{root}.json')
    document.write_text(json.dumps({'topics': topics}))
    command = f'! cp "$0" {FILE} 2>/dev/null && rm .state/held/*' if is_held else f'cp "$0" {FILE} || ! tail -n 1 .state/errors >&2'
    start = time.monotonic()
    mounts.sh('bash', '-c', command, str(document), cwd=root)
    return time.monotonic() - start


def read(root: str) -> Topics:
    return dict(json.loads(Path(root, FILE).read_text())['topics'])


def round_trips(tools: Any) -> None:
    distance = Distance()
    with FarKraft(f'{tools.W}/kafka-topics-far', distance) as kafka:
        kafka.start(1, 2, 3)
        bares, names = [Bare(kafka.port(broker, 'PLAINTEXT')) for broker in kafka.brokers], topic_names(tools, 1000)
        changed = names[::10]
        create_topics(bares[0], names, bares)
        for bare in bares * 2:  # Each takes the partitions that it leads.
            produce(bare, changed)
        distance.round_trip = 0.04
        with mounted(kafka.far_bootstrap_port(), '-o', 'confirm,refresh=0') as (root, _):
            topics = read(root)
            tools.row(f'{len(names)} topics, unchanged', [distance.count(lambda: apply(root, topics))], 'round trips', 6, 'lower')
            changes: Topics = {'configured': {'config': {'flush.ms': '9'}},
                               'grown': {'partitions': 4, 'config': {'retention.ms': '-1'}},
                               'held': {'config': {'retention.ms': '7'}}}
            for label, fields in changes.items():
                topics |= {name: fields for name in changed} | {f'{label}-{name}': {'partitions': 1} for name in changed}
                trips = distance.count(lambda: apply(root, topics, label == 'held'))
                tools.row(f'{len(changed)} new, and {len(changed)} {label}', [trips], 'round trips', 15, 'lower')


def peak_megabytes(pid: int) -> float:
    return int(re.findall(r'VmHWM:\s+(\d+)', Path(f'/proc/{pid}/status').read_text())[0]) / 1000


def measure(port: int, count: int) -> dict[str, float]:
    with mounted(port, '-o', 'confirm,refresh=0') as (root, pid):
        start = time.monotonic()
        topics = read(root)
        costs = {'read, s': time.monotonic() - start, 'write back, s': apply(root, topics)}
        assert len(topics) == count
        costs['change all, s'] = apply(root, {name: {'config': {'flush.ms': str(count)}} for name in topics})
        return costs | {'peak memory, MB': peak_megabytes(pid)}


def growth(tools: Any) -> None:
    """The topics have their replica on a broker that was killed and is not fenced yet, which spares the machine 20,000 logs."""
    with FarKraft(f'{tools.W}/kafka-topics-many', Distance()) as kafka:
        kafka.java_options = [*FULL_SPEED, '-Xmx2g']
        kafka.start(1, 2)
        kafka.kill(2)
        port, costs = kafka.port(1, 'PLAINTEXT'), []
        bare, names = Bare(port), topic_names(tools, 20000)
        for first, end in (0, len(names) // 4), (len(names) // 4, len(names)):
            for at in range(first, end, 1000):
                new = [{'Name': name, 'NumPartitions': -1, 'ReplicationFactor': -1,
                        'Assignments': [{'PartitionIndex': 0, 'BrokerIds': [2]}]} for name in names[at:min(at + 1000, end)]]
                assert not any(t['ErrorCode'] for t in bare.ask('CreateTopics', 7, Topics=new)['Topics'])
            costs.append(measure(port, end))
    for name, small in costs[0].items():
        large = costs[1][name]
        tools.row(f'4 times the topics: {name}', [large / small], 'times', 6, 'lower', f'{small:.2f} and {large:.2f}')
