"""Reads every file of .state in each situation of state_matrix.txt, and safe_to_stop during a rolling restart."""
import contextlib
import errno
import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import kafka_wire
from kafka_users import mount_as
from servers import Kraft, ZooKeeperMode
from state_cluster import Trio
from state_truth import compare, has, table
from story import EXTENDED, PATIENCE, equal, eventually, find
from suite import suite

HEADER, *ROWS = (line.split() for line in Path(__file__).with_suffix('.txt').read_text().splitlines()
                 if line and not line.startswith('#'))
# They change by themselves, or their stat does not read them.
UNSIZED = 'settled', 'errors', 'events', 'source', 'metrics', 'last', 'tables/quorum', 'tables/disks', 'status'
DELAYED = {'waits': 'warns', 'slow': 'says'}
# Without a controller, many reads wait for a timeout. So this many mounts divide the files among themselves.
READERS = 6

# ---- the table ----


def covers_the_readme(m):
    patterns = re.findall(r'^(\S+)  ', m.read('.state/README'), re.M)
    assert len(patterns) > 40, patterns
    equal([pattern for pattern in patterns
           if not any(re.fullmatch(re.sub(r'\b[A-Z]+\b(?<!README)', '[^/]*', pattern), row[0]) for row in ROWS)], [])


def read(file):
    """Python's open() calls fstat, and each one may wait for a timeout."""
    descriptor = os.open(file, os.O_RDONLY)
    try:
        return b''.join(iter(lambda: os.read(descriptor, 65536), b'')).decode()
    finally:
        os.close(descriptor)


def observe(file):
    """The size, and the text or the error. A path that ends with a slash is listed."""
    size = None
    try:
        size = os.stat(file).st_size
        return size, ''.join(f'{name}\n' for name in os.listdir(file)) if file.endswith('/') else read(file)
    except OSError as error:
        return size, error


def verdict(path, size, text, true, logged):
    """The word of the table that describes this read, or what is wrong with it."""
    if isinstance(text, OSError):
        if text.errno == errno.ENOENT:
            return 'none'
        if size is None or (size == 0 and not path.endswith('/')):
            return 'a failure that stat takes for an empty file'
        explained = text.errno in (getattr(errno, name) for name in re.findall(r'^\S+ (E[A-Z]+) ', logged, re.M))
        return 'fails' if explained else 'a failure without a reason'
    # These have words, and an age such as `9 seconds ago` changes the size.
    is_for_people = path.endswith(('status', 'problems')) or path.startswith('views/')
    if size != len(text.encode()) and path not in UNSIZED and not is_for_people and not path.endswith('/'):
        return f'a wrong size, {size}'
    if path.endswith('safe_to_stop') and re.fullmatch('no: .+\n', text):
        return 'no'
    if true is None:
        return 'an answer that nobody can know'
    if callable(true):
        word = 'right' if true(text) else 'wrong'
    else:
        word = compare(table(text), table(true) if isinstance(true, str) else true)
    warned = logged != ''
    if is_for_people and word == 'right' and not warned and 'unknown' in text.lower():
        return 'says'
    if word in ('-', 'part', 'more') and not warned:
        return f'{word} without a warning'
    return 'warns' if word == 'right' and warned else word


def mismatches(m, column, truth, rows=ROWS):
    expected = {row[0]: row[HEADER.index(column)] for row in rows}
    expected = {path: DELAYED.get(word, word) for path, word in expected.items() if word not in DELAYED or EXTENDED}
    reads = {}
    new = m.logged('errors', lambda: reads.update((path, observe(f'{m.root}/.state/{path}')) for path in expected))
    found = {}
    for path, (size, text) in reads.items():
        # a broker's silence is logged once, and not again in the next situation
        lines = m.read('.state/errors') if path.startswith('brokers/1/') and isinstance(text, OSError) else new
        logged = '\n'.join(line for line in lines.splitlines() if f' /.state/{path.rstrip("/")}: ' in line)
        word = verdict(path, size, text, truth.get(path), logged)
        if word == '- without a warning' and re.search(r' WARN .* are unknown: .* supports no version ', new):
            word = '-'  # What the cluster never tells has one warning for each mount.
        if word != expected[path]:
            found[path] = f'{path}: expected {expected[path]}, got {word}: {str(text)[:400]!r}' \
                          f'{"" if callable(truth.get(path)) else f", truth: {truth.get(path)!r}"}, errors: {logged[-250:]!r}'
    return found


def holds(m, column, truth):
    found = mismatches(m, column, truth)
    assert not found, '\n'.join(found.values())


def holds_on_several(mounts, column, truth):
    """The mounts read at the same time, and each file is read on one of them."""
    def read_share(n):
        return mismatches(mounts[n], column, truth, ROWS[n::len(mounts)])
    with ThreadPoolExecutor(len(mounts)) as pool:
        found = [line for share in pool.map(read_share, range(len(mounts))) for line in share.values()]
    assert not found, '\n'.join(found)


def cat(m, path):
    """The text or the error of --cat, and the lines of .state/errors that it has printed about this path."""
    done = subprocess.run([m.kafkafs, *m.arguments, '--cat', m.source, f'.state/{path}'], env=m.env, capture_output=True, text=True,
                          timeout=30 + PATIENCE)
    logged = '\n'.join(line for line in done.stderr.splitlines() if f' /.state/{path.rstrip("/")}: ' in line)
    if done.returncode == 0:
        return done.stdout, logged
    return OSError(next((code for code in errno.errorcode if done.stderr.endswith(f': {os.strerror(code)}\n')), 0), done.stderr), logged


def cat_agrees(m, column, truth):
    """Each file is read by a process of its own, which gets only the part of the tree that this file needs."""
    expected = {row[0]: DELAYED.get(word, word) for row in ROWS if (word := row[HEADER.index(column)]) != 'waits'}
    if column == 'lost':  # A mount remembers the moves, which only a controller can list.
        expected |= {f'topics/moving/0/{name}': 'fails' for name in ('adding', 'removing')}
    with ThreadPoolExecutor(16) as pool:
        reads = dict(zip(expected, pool.map(lambda path: cat(m, path), expected)))
    found = []
    for path, (text, logged) in reads.items():
        word = verdict(path, 4096 if isinstance(text, OSError) else len(text.encode()), text, truth.get(path), logged)
        if word != expected[path]:
            found.append(f'{path}: expected {expected[path]}, got {word}: {str(text)[:400]!r}, errors: {logged[-250:]!r}')
    assert not found, '\n'.join(found)


def control_an_outdated_answer_is_found(m, outdated):
    found = mismatches(m, 'stopped', outdated)
    for path in 'partitions/unavailable', 'partitions/under_replicated', 'metrics', 'bootstrap', 'topics/solo/0/state':
        find('got (wrong|more)', found.get(path, f'{path} passed'))


def control_each_kind_of_false_answer_is_found():
    timeout, true = OSError(errno.ETIMEDOUT, ''), [['a', '7'], ['b', '8']]
    equal(verdict('f', 8, 'a 7\nb -\n', true, 'T WARN f'), '-')
    equal(verdict('f', 4096, timeout, true, 'T ETIMEDOUT f'), 'fails')
    for size, text, logged in ((0, '', ''), (0, 'a 7\nb 8\n', ''), (8, 'a 7\nb 0\n', 'T WARN f'), (8, 'a 7\nb -\n', ''),
                               (0, timeout, 'T ETIMEDOUT f'), (None, timeout, 'T ETIMEDOUT f'), (4096, timeout, '')):
        assert verdict('f', size, text, true, logged) not in {word for row in ROWS for word in row[1:]}, (size, text)

# ---- other mounts ----


def await_up(m, value):
    eventually(lambda: find(f'^kafkafs_up {value}', m.read('.state/metrics')), 30 + PATIENCE)


def follow(c, *mounts):
    """Returns when the mounts show the last sentinel."""
    c.catch_up()
    value = c.ask('sentinel 3')
    for m in mounts:
        m.settle()
        await_up(m, 1)
        eventually(lambda: find(value, m.sh('cat "config/brokers/<default>"')))


@contextlib.contextmanager
def proxied(c, name, faults):
    """Yields the URL of a proxy with these faults, which kafka_proxy.py describes."""
    directory = c.dir / f'{name}-faults'
    directory.mkdir()
    for fault, text in faults.items():
        (directory / fault).write_text(text)
    command = [sys.executable, Path(kafka_wire.__file__).with_name('kafka_proxy.py'), directory, str(c.servers.port(3, 'PLAINTEXT'))]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as proxy:
        try:
            yield f'kafka://127.0.0.1:{proxy.stdout.readline().strip()}'
        finally:
            proxy.kill()


@contextlib.contextmanager
def without_requests(c, name, missing):
    faults = {'only.ApiVersions': ' '.join(request for request in kafka_wire.NAMES.values() if not missing(request))}
    if missing('DescribeQuorum'):  # nothing else shows KRaft either
        faults['add.ApiVersions'] = '{"FinalizedFeatures": []}'
    with proxied(c, name, faults) as url, c.second_mount(name, url, 'write') as m:
        yield m


def a_hanging_controller_does_not_make_the_brokers_slow(c):
    """One request to the controller fails at once with REQUEST_TIMED_OUT, and the other one hangs."""
    with proxied(c, 'hanging', {'error.ListPartitionReassignments': '7', 'held.DescribeQuorum': ''}) as url:
        done = subprocess.run([c.kafkafs, '--cat', url, 'brokers/topics/orders/.data'], capture_output=True, text=True, timeout=120)
    find('ETIMEDOUT /admin/reassign_partitions', done.stderr)
    assert 'responds slowly' not in done.stderr, done.stderr
    find('"partitions"', done.stdout)


def requests_are_missing(c, column, missing):
    with without_requests(c, column, missing) as m:
        truth = c.truth() | {'bootstrap': lambda text: text.count('127.0.0.1:') == 3}  # the proxy's ports
        if missing('DescribeQuorum'):  # it looks like ZooKeeper mode, and Metadata names any broker
            truth['controller/broker'] = has('^[123]$')
        holds(m, column, truth)


def a_user_has_few_acls(c):
    """The visible topic is healthy, and the hidden ones are not."""
    with mount_as(c, 'few', 'orders', 'READ TOPIC orders', 'DESCRIBE_CONFIGS TOPIC orders', 'READ GROUP billing') as m:
        truth = {**c.truth(), 'check': has('^not checked: .*topics that this user may not describe'),
                 'admin/topics': has(r'\A\{"topics":\{\n"orders":\{"partitions":2,.*\n\}\}\n\Z'),
                 'metrics': has('^kafkafs_up 1$', r'\A(?![\s\S]*(offlinepartitionscount|underreplicatedpartitions) 0$)')}
        holds(m, 'few', truth)
        cat_agrees(m, 'few', truth)

# ---- safe_to_stop ----


def safe(m):
    return m.sh('cat .state/brokers/3/safe_to_stop')


def becomes_safe(m):
    eventually(lambda: equal(safe(m), 'yes'))


def is_unsafe(m, reason):
    find(f'^no: .*({reason})', safe(m))


def a_frozen_node_does_not_count(c, node, reason):
    becomes_safe(c)
    with c.servers.frozen(node):
        is_unsafe(c, reason)
    becomes_safe(c)


def a_deny_acl_hides_no_danger(c):
    """Broker 3 has the last in-sync replica of only these topics."""
    rights = 'ALL CLUSTER kafka-cluster', 'ALL TOPIC *', 'ALL GROUP *'
    c.given('deny almost DESCRIBE TOPIC shared', 'deny almost DESCRIBE TOPIC __consumer_offsets')
    with mount_as(c, 'almost', 'moving orders pair solo', *rights) as m:
        is_unsafe(m, 'shared|__consumer_offsets')
        for name in 'unavailable', 'under_replicated', 'under_min_isr', 'at_min_isr':
            find('Permission denied', m.attempt(f'cat .state/partitions/{name}')[1])
        find(r'^shared \S+ - - -$', m.sh('cat .state/tables/topics'))


def the_next_broker_waits_for_the_restarted_one(m):
    becomes_safe(m)
    m.settle()
    equal(sorted(json.loads(m.read('brokers/topics/shared/partitions/0/state'))['isr']), [1, 3])


def min_isr_of_the_properties_counts(m):
    find(r'^no: .*pair-0 would have 1 in-sync replica, and min.insync.replicas is 2', m.sh('cat .state/brokers/2/safe_to_stop'))


@contextlib.contextmanager
def minimum_only_on(c, broker):
    """The other brokers override the min.insync.replicas=2 of server.properties."""
    def override(value):
        c.given(*(f'set-config brokers/{other} min.insync.replicas={value}' for other in c.brokers if other != broker))
        c.catch_up()
    override(1)
    try:
        yield
    finally:
        override('')


def the_next_leaders_minimum_counts(c):
    c.topic('uneven', '3,2')
    with minimum_only_on(c, 3):
        becomes_safe(c)
    with minimum_only_on(c, 2):
        is_unsafe(c, 'uneven-0 would have 1 in-sync replica, and min.insync.replicas is 2')
    c.given('delete uneven')
    c.shows('topics uneven', 'none')


def the_leaders_minimum_counts(c, zk):
    """Broker 2 leads `pair`, and has its only replica that is in sync."""
    for broker, refuses in (2, True), (3, False):
        with minimum_only_on(c, broker):
            c.shows('produce-once pair', 'error NotEnoughReplicasException' if refuses else 'none')
            for m in zk, c:
                m.settle()
                equal('pair-0' in m.read('.state/partitions/under_min_isr'), refuses)
                equal('critical partition-under-min-isr pair ' in m.read('.state/tables/problems'), refuses)


def a_lost_quorum_gives_no_all_clear(c):
    """A leader that has lost its followers still responds for a moment."""
    logged = c.logged('errors', lambda: c.attempt('cat .state/partitions/under_replicated'))
    find('under_replicated: broker 1 does not respond', logged)

# ---- the suites ----


class Steps:
    """Names the tests on one cluster."""

    def __init__(self, run, name, mode, version, **options):
        self.run, self.cluster = run, run.cluster(Trio, run.judge(version), name)
        self.cluster.create(mode, version, **options)

    def test(self, name, *args):
        self.run.test(f'{self.cluster.name}: {name}', *args)

    def check(self, truth, **mounts):
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda column: self.test(f'every file of .state: {column}', holds, mounts[column], column, truth), mounts))

    def readers(self, m):
        """Returns the mount and more like it, READERS in all. Call it while the cluster has a controller."""
        others = [self.run.enter_context(self.cluster.second_mount(f'{m.name}-{n}', m.source, m.options)) for n in range(1, READERS)]
        follow(self.cluster, *others)
        return [m, *others]

    def check_without_controller(self, readers, with_cat=None):
        """`readers` maps each column to a result of readers(). The column `with_cat` is also read with --cat.
        All these tests run at once, because they mostly wait for timeouts."""
        for mounts in readers.values():
            for m in mounts:
                await_up(m, 0)
        truth = self.cluster.truth(controlled=False)
        tests = [(f'every file of .state: {column}', holds_on_several, mounts, column, truth) for column, mounts in readers.items()]
        if with_cat:
            tests.append((f'every file of .state with --cat: {with_cat}', cat_agrees, self.cluster, with_cat, truth))
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda test: self.test(*test), tests))


# These two mostly wait for timeouts, so they run beside kafka-4.4, after zk.
@suite('state-combined')
def three_combined_nodes(run):
    steps = Steps(run, 'state-combined', Kraft, '4.4.0', controller=3, standbys=(1, 2))
    c, test, check = steps.cluster, steps.test, steps.check
    c.servers.start(2, 3)
    c.attach()
    test('the table has a row for each file in .state/README', covers_the_readme, c)
    test('control: each kind of false answer is found', control_each_kind_of_false_answer_is_found)
    test('safe_to_stop: a voter is down', is_unsafe, c, 'quorum')
    c.servers.start(1)
    c.shows('brokers', '1 2 3')
    test('safe_to_stop: a voter without replicas has just frozen', a_frozen_node_does_not_count, c, 1, 'quorum')
    c.populate()
    log = run.enter_context(c.second_mount('log', c.log_dir(3) / '__cluster_metadata-0'))
    follow(c, c, log)
    healthy = c.truth()
    check(healthy, healthy=c, log=log)
    test('every file of .state with --cat: healthy', cat_agrees, c, 'healthy', healthy)
    test('safe_to_stop: min.insync.replicas is only in server.properties', min_isr_of_the_properties_counts, c)

    c.stop_broker_1()
    follow(c, c, log)
    check(c.truth(), stopped=c, log_stop=log)
    test('every file of .state with --cat: stopped', cat_agrees, c, 'stopped', c.truth())
    test('control: an outdated answer is found', control_an_outdated_answer_is_found, c, healthy)
    test('every file of .state: few', a_user_has_few_acls, c)
    test('safe_to_stop: a Deny ACL hides the topics in danger', a_deny_acl_hides_no_danger, c)
    c.restart_broker_1()
    test('safe_to_stop: a broker has just come back', the_next_broker_waits_for_the_restarted_one, c)
    c.await_broker_1()
    test('safe_to_stop: a broker has just frozen', a_frozen_node_does_not_count, c, 1, 'would have no leader')

    readers, log_readers = steps.readers(c), steps.readers(log)
    c.crash(1)
    test('safe_to_stop: a broker has just crashed', is_unsafe, c, 'would have no leader')
    follow(c, *readers)  # broker 1 may have been the controller
    check(c.truth(), crashed=c)
    test('every file of .state with --cat: crashed', cat_agrees, c, 'crashed', c.truth())
    c.crash(2)
    test('under_replicated: the quorum has just been lost', a_lost_quorum_gives_no_all_clear, c)
    steps.check_without_controller({'lost': readers, 'log_lost': log_readers}, with_cat='lost')


@suite('state-dedicated')
def dedicated_controllers(run):
    steps = Steps(run, 'state-dedicated', Kraft, '3.9.1', standbys=(101, 3))
    c, test, check = steps.cluster, steps.test, steps.check
    c.servers.start(100, 101, 1, 2)  # before voter 3, so that a dedicated controller is elected
    c.servers.start(3)
    c.attach()
    c.populate()
    follow(c, c)
    healthy = c.truth()
    check(healthy, healthy=c)
    # the proxy knows only the messages of Kafka 3.9
    test('every file of .state: no_dirs', requests_are_missing, c, 'no_dirs', lambda name: name == 'DescribeLogDirs')
    test('every file of .state: bare', requests_are_missing, c, 'bare', lambda name: name not in ('ApiVersions', 'Metadata'))
    test('a hanging controller does not make the brokers count as slow', a_hanging_controller_does_not_make_the_brokers_slow, c)

    active, standby = (101, 100) if healthy['controller/broker'] == '101' else (100, 101)
    test('safe_to_stop: a standby controller has just frozen', a_frozen_node_does_not_count, c, standby, 'quorum')
    c.crash(active)
    test('safe_to_stop: the controller has just crashed', is_unsafe, c, '[Qq]uorum')
    follow(c, c)
    check(c.truth(), new_ctl=c)
    readers = steps.readers(c)
    c.crash(standby)
    steps.check_without_controller({'no_ctl': readers})


@suite('state-zk')
def zookeeper_mode(run):
    steps = Steps(run, 'state-zk', ZooKeeperMode, '3.9.1')
    c, test, check = steps.cluster, steps.test, steps.check
    c.servers.start(1)  # the controller
    c.servers.start(2, 3)
    c.attach()
    c.populate()
    zk = run.enter_context(c.second_mount('zk', f'zk://{c.servers.zookeeper}', 'write'))
    follow(c, c, zk)
    check(c.truth(), zk=zk)
    for name, m in ('zk', zk), ('kafka', c):
        test(f'safe_to_stop on {name}://: min.insync.replicas is only in server.properties', min_isr_of_the_properties_counts, m)
    test('safe_to_stop on kafka://: only the next leader has a minimum', the_next_leaders_minimum_counts, c)
    c.stop_broker_1()
    follow(c, c, zk)
    check(c.truth(), zk_mode=c, zk_stop=zk)
    test('every file of .state with --cat: zk_mode', cat_agrees, c, 'zk_mode', c.truth())
    test('under_min_isr: only the leader has a minimum', the_leaders_minimum_counts, c, zk)
    c.restart_broker_1()
    test('safe_to_stop on zk://: a broker has just come back', the_next_broker_waits_for_the_restarted_one, zk)
    c.await_broker_1()
    follow(c, c, zk)
    c.crash(1)
    check(c.truth(), zk_crash=zk)
