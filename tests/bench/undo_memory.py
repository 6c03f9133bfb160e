"""The memory of a kafka:// mount while its undo script grows and is read again and again."""
import os
import subprocess
from pathlib import Path
from typing import Any

import mounts
from bootstrap import mounted
from ports import reserve_ports

SCRIPT_BYTES = 6 << 20
# Reads that overlap use several of the daemon's threads, and so several of malloc's heaps.
OTHER_FILES = 'tables/topics', 'tables/groups', 'status', 'metrics', 'tables/disks', 'tables/replicas'


def churn(root: Path, numbers: range) -> None:
    for number in numbers:
        (root / f'brokers/topics/t{number}').write_text('{"partitions":1,"replication_factor":1}')
        for key in 'segment.ms', 'flush.ms':
            with open(root / f'config/topics/t{number}', 'a') as config:
                config.write(f'{key}={900000 + number}\n')
        os.mkdir(root / f'admin/delete_topics/t{number}')


def read_script(root: Path, pid: int, others: int) -> tuple[int, int, int]:
    """Returns its size, and the memory while it is open and afterwards."""
    readers = [subprocess.Popen(['cat', root / '.state' / file], stdout=subprocess.DEVNULL) for file in OTHER_FILES[:others]]
    with open(root / '.state/undo', 'rb') as script:
        size, during = len(script.read()), mounts.anonymous(pid)
    assert not any([reader.wait() for reader in readers])
    (root / '.state/source').read_text()  # The kernel has queued the script's release before this.
    return size, during, mounts.anonymous(pid)


def bench(tools: Any) -> None:
    port, = reserve_ports(1)
    cluster = mounts.Cluster(1, tools.SHM, f'listeners=PLAINTEXT://127.0.0.1:{port}\n')
    with mounted(port, '-o', 'write') as (root, pid):
        size, before, samples = 0, mounts.anonymous(pid), list[tuple[int, int]]()
        while size < SCRIPT_BYTES // tools.SCALE:
            step = len(samples)
            churn(Path(root), range(step * 40, step * 40 + 40))
            size, during, after = read_script(Path(root), pid, step % (len(OTHER_FILES) + 1))
            samples.append((during, after))
    cluster.close()
    # A reader holds a copy of the script. About 4 MiB do not depend on it: the events, and inodes that the kernel caches.
    for name, goal, memory in zip(('while it is open', 'between reads'), (3.3, 3), zip(*samples)):
        tools.row(f'growth of memory to the undo script, {name}', [(max(memory) - before) / size], '×', goal, 'lower',
                  f'{before / 2**20:.1f} to {max(memory) / 2**20:.1f} MiB; the script has {size / 2**20:.1f} MiB')
