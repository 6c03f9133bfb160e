"""What ten times the input costs, for each kind of input: processor time, and peak memory of the whole process."""
import contextlib
import itertools
import multiprocessing
import os
import re
import shutil
import subprocess
import sys

import mounts

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'saved'))
import write

GOAL = 15  # about ten
ROOTS = ['/\n', '/brokers\n', '/brokers/ids\n', '/brokers/topics\n', '/config\n', '/config/users\n']
BROKER = ['broker.id=1\n', 'log.dirs=none\n', 'config.providers=env\n',
          'config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n']


def save(path, head, lines):
    with open(path, 'w') as f:
        f.writelines(head)
        f.writelines(lines)
    return path


def users(n, rate):
    return (f'/config/users/u{i} data={{"version":1,"config":{{"consumer_byte_rate":"{rate}"}}}}\n' for i in range(n))


def command(*arguments, stdin=os.devnull):
    # GNU time reports the memory, because a direct child would inherit this process's peak
    with open(stdin) as f:
        p = subprocess.Popen(['time', '-f', '%M', mounts.kafkafs, *arguments], stdin=f, stdout=subprocess.DEVNULL,
                             stderr=subprocess.PIPE)
    with p.stderr:
        said = p.stderr.read().decode()
    _, status, usage = os.wait4(p.pid, 0)
    p.returncode = os.waitstatus_to_exitcode(status)
    if p.returncode != 0:
        raise RuntimeError(f'kafkafs {" ".join(arguments)} ended with {p.returncode}: {said}')
    return usage.ru_utime + usage.ru_stime, int(said.split()[-1])


def dump(run, d, n):
    return command('--dump', save(d + '/dump', ROOTS, users(n, 1)))


def load(run, d, n):
    return command('--load', d + '/new', stdin=save(d + '/dump', ROOTS, users(n, 1)))


def save_apart(path, make):
    """In another process, since kafkafs would inherit the peak memory of this one."""
    def work():
        with open(path, 'wb') as f:
            f.write(make())
    process = multiprocessing.get_context('fork').Process(target=work)
    process.start()
    process.join()
    return path


def topics(n):
    return ([(path, b'') for path in ('/brokers', '/brokers/ids', '/brokers/topics')] +
            [(f'/brokers/topics/t{i}', b'{"version":1,"partitions":{"0":[1,2,3]}}') for i in range(n)])


def snapshot(run, d, n):
    return command('--dump', save_apart(d + '/snapshot.1', lambda: write.snapshot(topics(n))))


def transaction_log(run, d, n):
    """Every tenth znode is ephemeral, and as many other sessions end."""
    def make():
        steps = [(i + 1, write.create(path, data, ephemeral=i % 10 == 9)) for i, (path, data) in enumerate(topics(n))]
        steps += [(-i - 1, (write.CLOSE_SESSION, b'')) for i in range(n // 10)]
        return write.log((session, zxid, step) for zxid, (session, step) in enumerate(steps, 1))
    save_apart(d + '/log.1', make)
    return command('--dump', d)


def metadata_log(run, d, n):
    """A partition has two znodes."""
    mounts.sh(run.A.tools + '/metadata', f'{d}/{0:020}.log', str(n), str(n // 2))
    return command('--dump', d)


def jaas_config(run, d, n):
    """The only broker has no SASL listener, so nothing connects."""
    head = ['security.protocol=SASL_PLAINTEXT\n', 'sasl.mechanism=PLAIN\n', 'sasl.jaas.config=M required username=a password=b']
    config = save(d + '/client.properties', head, itertools.chain((f' option{i}="value"' for i in range(n)), [';\n']))
    mounts.sh(run.A.tools + '/metadata', f'{d}/{0:020}.log', '1', '1')
    return command('--check', '--fail-on=', '--command-config', config, d)


def broker_file(run, d, n):
    lines = (f'my.plugin.setting.{i}=${{env:PWD}}\n' for i in range(n))
    return command('--check', save(d + '/dump', ROOTS, []), '-b', save(d + '/b.properties', BROKER, lines))


def ignore_file(run, d, n):
    ignored = save(d + '/ignore', [], (f'quota-text /config/users/u{i}\n' for i in range(n)))
    return command('--check', save(d + '/dump', ROOTS, users(n, '1MB')), '--ignore', ignored)


def spent(run, cluster, before):
    """Closes the cluster, and returns its processor time since `before` and its peak memory."""
    seconds = run.processor(cluster.p.pid) - before
    with open(f'/proc/{cluster.p.pid}/status') as f:
        peak = int(re.search(r'VmHWM:\s+(\d+)', f.read())[1])
    cluster.close()
    return seconds, peak


def written(run, d, path, text, piece=None, partitions=0, is_refused=False):
    cluster = mounts.Cluster(1, d)
    if partitions:
        with open(cluster.m + '/.state/admin/create_topics', 'w') as f:
            f.write(f'{{"topics":{{"t":{{"partitions":{partitions},"replication_factor":1}}}}}}\n')
    before = run.processor(cluster.p.pid)
    with contextlib.suppress(OSError if is_refused else ()), open(cluster.m + path, 'wb', buffering=0) as f:
        for at in range(0, len(text), piece or len(text)):
            f.write(text[at:at + (piece or len(text))].encode())
    cluster.settle()
    return spent(run, cluster, before)


def lines(run, d, n):
    return written(run, d, '/config/brokers/1', ''.join(f'my.plugin.k{i}=1\n' for i in range(n)))


def lines_through_cat(run, d, n):
    return written(run, d, '/config/brokers/1', ''.join(f'my.plugin.k{i}=1\n' for i in range(n)), piece=65536)


def plan(run, d, n):
    entries = ','.join(f'{{"topic":"t","partition":{i},"replicas":[1]}}' for i in range(n))
    return written(run, d, '/admin/reassign_partitions', f'{{"version":1,"partitions":[{entries}]}}\n', partitions=n)


def status_of_removed_partitions(run, d, n):
    cluster = mounts.Cluster(1, d)
    with open(cluster.m + '/brokers/topics/t', 'w') as f:
        f.write(f'{{"partitions":{n},"replication_factor":1}}\n')
    cluster.settle()
    subprocess.run(['rm', '-r', cluster.m + '/brokers/topics/t'], check=True)
    cluster.settle()
    before = run.processor(cluster.p.pid)
    with open(cluster.m + '/.state/status') as f:
        f.read()
    return spent(run, cluster, before)


def spaces_before_topics(run, d, n):
    return written(run, d, '/.state/admin/topics', ' ' * n + '{"topics":{}}\n', piece=4096)


def spaces_before_config(run, d, n):
    return written(run, d, '/config/brokers/1', ' \t\r\n' * (n // 4) + 'my.plugin.k=1\n', piece=4096)


def long_string(run, d, n):
    return written(run, d, '/.state/admin/topics', '{"topics":{"' + '}' * n, piece=4096, is_refused=True)


def long_number(run, d, n):
    return written(run, d, '/.state/admin/topics', '{"version":' + '1' * n, piece=4096, is_refused=True)


# the larger size, in znodes, lines, entries or bytes
KINDS = [(snapshot, 500000), (transaction_log, 500000), (metadata_log, 500000), (dump, 500000),
         (load, 500000), (broker_file, 200000), (jaas_config, 500000), (ignore_file, 200000), (lines, 40000),
         (lines_through_cat, 40000), (plan, 20000), (spaces_before_topics, 30000000), (spaces_before_config, 900000),
         (long_string, 30000000), (long_number, 30000000), (status_of_removed_partitions, 8000)]


def bench(run):
    for kind, size in KINDS:
        size //= run.SCALE
        pairs = []
        for _ in run.rounds(5):
            pair = []
            for n in (size // 10, size):
                d = run.SHM + '/input'
                os.mkdir(d)
                pair.append(kind(run, d, n))
                shutil.rmtree(d)
            pairs.append(pair)
        name = f'{kind.__name__.replace("_", " ")}, {size:,} against {size // 10:,}'
        seconds, peak = pairs[-1][1]
        run.row(f'{name}: time', [b[0] / max(a[0], 1e-4) for a, b in pairs], 'x', GOAL, 'lower', f'{seconds:.2f} s')
        run.row(f'{name}: memory', [b[1] / a[1] for a, b in pairs], 'x', GOAL, 'lower', f'{peak / 1024:.0f} MiB')
