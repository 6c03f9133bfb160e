"""A kafka:// mount while many files that read the whole cluster are read at once. Hosted brokers stand in for real ones."""
import json
import re
import subprocess
import time
from pathlib import Path
from typing import Any

import mounts
from bootstrap import compare, mounted, shell_seconds

READERS, BROKERS = 32, 8
MIXED = [*(f'brokers/{broker}/safe_to_stop' for broker in (1, 2, 3)), 'tables/replicas', 'tables/partitions', 'tables/topics',
         'tables/disks', 'partitions/under_replicated']


def peak_while_reading(root: str, pid: int, files: list[str]) -> tuple[int, float]:
    """Returns the bytes and the seconds."""
    Path(f'/proc/{pid}/clear_refs').write_text('5')  # resets VmHWM
    start = time.monotonic()
    readers = [subprocess.Popen(['cat', f'{root}/.state/{file}'], stdout=subprocess.DEVNULL) for file in files]
    assert not any([reader.wait() for reader in readers]), 'a read has failed'
    peak, = re.findall(r'VmHWM:\s+(\d+)', Path(f'/proc/{pid}/status').read_text())
    return int(peak) * 1024, time.monotonic() - start


def sharing(tools: Any, label: str, root: str) -> None:
    def seconds(command: str, lines: int) -> float:
        return shell_seconds(f'{root}/.state', command, lines)

    listing = [(seconds('ls -l partitions | grep " 0 .* un"', 3), seconds('cat partitions/under_replicated', 0))
               for _ in tools.rounds(3)]
    compare(tools, f'{label}: ls -l .state/partitions, to one list', *zip(*listing), 1.5, 'lower')
    at_once = 'for b in brokers/*; do grep -x yes $b/safe_to_stop & done; wait'
    verdicts = [(seconds(at_once, BROKERS), seconds('grep -x yes brokers/1/safe_to_stop', 1)) for _ in tools.rounds(3)]
    compare(tools, f'{label}: safe_to_stop of {BROKERS} brokers at once, to one', *zip(*verdicts), 2.5, 'lower')


def status(tools: Any, label: str, root: str, partitions: int) -> None:
    pairs = [(shell_seconds(root, 'cat .state/status', BROKERS), shell_seconds(root, 'cat .state/tables/partitions', partitions))
             for _ in tools.rounds(7)]
    compare(tools, f'{label}: status, to tables/partitions', *zip(*pairs), 2, 'lower')


def bench(tools: Any) -> None:
    cluster, partitions = mounts.Cluster(BROKERS, tools.SHM), 200000 // tools.SCALE
    text = json.dumps({'version': 1, 'partitions': {str(p): [1 + p % BROKERS, 1 + (p + 1) % BROKERS] for p in range(100)}})
    for i in range(partitions // 100):
        cluster.write(f'/brokers/topics/t{i}', text)
    cluster.settle()
    with mounted(cluster.port(1), '-o', 'refresh=0') as (root, pid):
        mounts.sh('cat', f'{root}/.state/metrics')
        at_rest = mounts.anonymous(pid)
        assert mounts.sh('cat', f'{root}/.state/{MIXED[0]}') == 'yes\n'
        for name, files in ('safe_to_stop', MIXED[:1]), (f'{len(MIXED)} files', MIXED):
            one, one_seconds = max(peak_while_reading(root, pid, [file]) for file in files)
            many, seconds = peak_while_reading(root, pid, files * (READERS // len(files)))
            tools.row(f'{partitions} partitions, {name}: peak of {READERS} readers, to one', [many / one], '×', 2, 'lower',
                      f'{many >> 20} MiB in {seconds:.1f} s to {one >> 20} MiB in {one_seconds:.1f} s')
            time.sleep(10 / tools.SCALE)
            later = mounts.anonymous(pid)
            tools.row(f'{partitions} partitions, {name}: memory 10 s later, to the mount', [later / at_rest], '×', 1.5, 'lower',
                      f'{later >> 20} MiB to {at_rest >> 20} MiB')
        sharing(tools, f'{partitions} partitions', root)
        status(tools, f'{partitions} partitions', root, partitions)
    status(tools, f'{partitions} partitions, hosted', cluster.m, partitions)
    cluster.close()
