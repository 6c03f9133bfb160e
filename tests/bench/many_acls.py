"""--diff of many ACL files: how its time grows, and with --release how it compares with that release."""
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from mounts import Cluster


def write(top: Path, count: int, user: str) -> None:
    """Four literal files lie within each prefix, and the wildcard allows up to 1,000 of the old users."""
    def document(*users: str) -> str:
        return json.dumps({'version': 1, 'acls': [
            {'principal': f'User:{name}', 'permissionType': 'Allow', 'operation': 'Read', 'host': '*'} for name in users]})

    literal, prefixed = top / 'kafka-acl/Topic', top / 'kafka-acl-extended/prefixed/Topic'
    literal.mkdir(parents=True, exist_ok=True)
    prefixed.mkdir(parents=True, exist_ok=True)
    teams = range(max(count // 5, 1))
    (literal / '*').write_text(document(*(f'old{team}' for team in teams[:1000])))
    for team in teams:
        for file in prefixed / f'team{team}.', *(literal / f'team{team}.orders{n}' for n in range(4)):
            file.write_text(document('ANONYMOUS', f'{user}{team}'))


def diff_seconds(program: str, source: str, directory: Path) -> float:
    start = time.monotonic()
    result = subprocess.run([os.path.abspath(program), '--diff', source, directory], stdout=subprocess.DEVNULL,
                            stderr=subprocess.PIPE, check=False)
    assert result.returncode == 1, result.stderr[-2000:]
    return time.monotonic() - start


def measure(tools: Any, count: int) -> dict[str, list[float]]:
    """Returns the seconds of each round, for a directory that replaces one user in every file."""
    cluster = Cluster(1, extra='authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n')
    directory = Path(cluster.w, 'directory')
    write(Path(cluster.m), count, 'old')
    write(directory / 'access', count, 'new')
    source = f'kafka://localhost:{cluster.port(1)}'
    programs = {'this': tools.A.kafkafs} | ({'release': tools.A.release} if tools.A.release else {})
    seconds: dict[str, list[float]] = {name: [] for name in programs}
    for _ in tools.rounds(7):
        for name, program in programs.items():
            seconds[name].append(diff_seconds(program, source, directory))
    cluster.close()
    return seconds


def run(tools: Any) -> None:
    count = 20000 // tools.SCALE
    small, large = measure(tools, count // 10), measure(tools, count)
    tools.row(f'--diff of {count} ACL files', large['this'], 's')
    tools.row('10 times the files', [b / a for a, b in zip(small['this'], large['this'])], 'times', 15, 'lower')
    if 'release' in large:
        tools.row('to the release', [a / b for a, b in zip(large['this'], large['release'])], 'times', 1.3, 'lower')
