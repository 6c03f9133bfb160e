"""--save, --diff and --apply: their round trips, --apply beside cp, and how time and memory grow with the cluster."""
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

import mounts
from bootstrap import FULL_SPEED, Bare, topic_names
from far import Distance, FarKraft


def write(directory: Path, names: list[str], version: int) -> None:
    """There is one ACL resource for each topic, and one quota for five. Each version changes all of them, and removes no entry."""
    acls = [{'principal': f'User:{permission}{n}', 'permissionType': permission, 'operation': 'Read', 'host': '*'}
            for permission in ('Allow', 'Deny') for n in range(version)]
    files: dict[str, Any] = {'topics.json': {'topics': {name: {'config': {'flush.ms': str(version)}} for name in names}}}
    files |= {f'access/kafka-acl/Topic/{name}': {'version': 1, 'acls': acls} for name in names}
    files |= {f'access/config/clients/{name}': {'version': 1, 'config': {'producer_byte_rate': str(version)}} for name in names[::5]}
    for name, document in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(json.dumps(document))


def kafkafs(directory: Path, status: int, *arguments: str, program: str = '') -> tuple[float, float]:
    """Returns the seconds and the peak memory in MB. The output goes to the file `output`."""
    start = time.monotonic()
    with open(directory / 'output', 'wb') as output:
        result = subprocess.run(['time', '-f', '%M', os.path.abspath(program or mounts.kafkafs), *arguments], cwd=directory, stdout=output,
                                text=True, stderr=subprocess.PIPE, env={**os.environ, 'XDG_STATE_HOME': str(directory)})
    assert result.returncode == status, result.stderr[-2000:]
    return time.monotonic() - start, int(result.stderr.split()[-1]) / 1000


def measure(directory: Path, source: str, names: list[str]) -> dict[str, tuple[float, float]]:
    costs = {}
    for version in 1, 2:
        write(directory, names, version)
        costs['--diff of all'] = kafkafs(directory, 1, '--diff', source, '.')
        (directory / 'output').rename(directory / 'changes')
        costs['--apply of all'] = kafkafs(directory, 0, '--apply', '--expect=changes', source, '.')
    costs['--diff of nothing'] = kafkafs(directory, 0, '--diff', source, '.')
    return costs | {'--save': kafkafs(directory, 0, '--save', source, f'saved-{len(names)}')}


def create(bare: Bare, names: list[str]) -> None:
    """The replicas are on a broker that was killed and is not fenced yet, which spares the machine their logs."""
    for at in range(0, len(names), 1000):
        new = [{'Name': name, 'NumPartitions': -1, 'ReplicationFactor': -1, 'Assignments': [{'PartitionIndex': 0, 'BrokerIds': [2]}]}
               for name in names[at:at + 1000]]
        assert not any(t['ErrorCode'] for t in bare.ask('CreateTopics', 7, Topics=new)['Topics'])


def run(tools: Any) -> None:
    distance, directory, names = Distance(), Path(tools.W, 'directory'), topic_names(tools, 10000)
    few = names[:max(len(names) // 10, 1)]
    with FarKraft(f'{tools.W}/kafka-directory', distance) as kafka:
        kafka.java_options = [*FULL_SPEED, '-Xmx2g']
        kafka.start(1, 2)
        kafka.kill(2)
        bare, source = Bare(kafka.port(1, 'PLAINTEXT')), f'kafka://{kafka.address(1)}'
        create(bare, few)
        small = measure(directory, source, few)
        distance.round_trip = 0.04
        for command in '--save', '--diff':
            trips = distance.count(lambda: kafkafs(directory, 0, command, f'kafka://127.0.0.1:{kafka.far_bootstrap_port()}', '.'))
            tools.row(f'{command}, {len(few)} topics', [trips], 'round trips', 15, 'lower')
        write(directory, few, 3)
        script = 'cp "$0/topics.json" .state/admin/topics && cp -r "$0"/access/* .'
        copy = kafkafs(directory, 0, '-o', 'write,noguard', '--run', source, '--', 'sh', '-c', script, str(directory))[0]
        applied = small['--apply of all'][0]
        tools.row('--apply / cp', [applied / copy], 'times', 1, 'lower', f'{applied:.1f} and {copy:.1f} s')
        create(bare, names[len(few):])
        large = measure(directory, source, names)
    for name in small:
        for unit, before, after in zip(('s', 'MB'), small[name], large[name]):
            tools.row(f'10 times the size: {name}, {unit}', [after / before], 'times', 15, 'lower', f'{before:.2f} and {after:.2f}')
