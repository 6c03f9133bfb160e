"""The FUSE requests for each file of a bash glob on a kafka:// mount. A hosted broker stands in for a real one."""
import re
from collections import Counter
from typing import Any

import mounts
from bootstrap import mounted
from threads import thread_files

GLOBS = (('grep . .state/topics/*/size', 'ro'), ('cat brokers/topics/*/.data', 'ro'), ('cat brokers/topics/*/.data', 'write'))


def reads(pid: int) -> Counter[str]:
    """The read(2) calls of each thread. The FUSE loop makes one for each request, also for a FORGET, and so the most."""
    return Counter({thread: int(re.findall(r'syscr: (\d+)', text)[0]) for thread, text in thread_files(pid, 'io').items()})


def bench(tools: Any) -> None:
    cluster, topics = mounts.Cluster(1, tools.SHM), 2000 // tools.SCALE
    for i in range(topics):
        cluster.write(f'/brokers/topics/t{i}', '{"version":1,"partitions":{"0":[1]}}')
    cluster.settle()
    for command, option in GLOBS:
        with mounted(cluster.port(1), '-o', option) as (root, pid):
            before = reads(pid)
            assert mounts.sh('bash', '-c', command, cwd=root).count('\n') == topics
            count = max((reads(pid) - before).values())
        assert count >= 4 * topics, 'each file takes an OPEN, two READs and a RELEASE, so this is not the FUSE loop'
        # Rounding drops the few requests that the whole glob needs once, such as those for the listing.
        tools.row(f'-o {option}: {command}', [round(count / topics, 1)], 'requests/file', 8, 'lower',
                  f'{count} for {topics} topics')
    cluster.close()
