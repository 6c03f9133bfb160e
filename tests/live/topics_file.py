""".state/admin/topics on real brokers. tests/e2e/admin/topics_file.bats has the forms of input and the lost responses."""
import json
import subprocess
import sys
from pathlib import Path

from clusters import LISTENERS, SETTINGS, Real
from confirm_rows import DENIED
from servers import Kraft, ZooKeeperMode
from story import equal, eventually, find, story_on, write_json
from suite import suite

FILE = '.state/admin/topics'


def apply(**topics):
    return write_json({'topics': topics}, FILE)


@story_on('primary')
def one_write_creates_grows_and_configures_or_changes_nothing(c):
    c.full_topic('placed-kept')
    config = {'retention.ms': '-1', 'min.cleanable.dirty.ratio': '0.250'}
    good = {'placed-kept': {'partitions': 2, 'config': config}, 'placed-declared': {'partitions': 1, 'replication_factor': 2}}
    c.refused(apply(**good, cloned={'config': {'retention.ms': 'soon'}}, wide={'partitions': 1, 'replication_factor': 7}),
              'EINVAL', 'topic cloned: .*topic wide: ')
    c.refused(apply(**good, cloned={'config': {}}), 'EPERM', 'topic cloned: retention.ms is protected')
    c.shows('topics placed-declared', 'none')
    equal(c.warning(apply(**good)), '')
    c.shows('replica-counts placed-kept', '1/1')
    c.shows('replica-counts placed-declared', '2')
    c.intact('placed-kept', 'min.cleanable.dirty.ratio=0.25 retention.ms=-1')
    equal(c.changes_nothing(apply(**good)), (0, ''))


def started(run, judge, mode, version, brokers):
    c = run.cluster(Real, judge, f'carry-{version}')
    c.servers = mode(c.dir, version, f'{SETTINGS}{mode.AUTHORIZER}', LISTENERS)
    c.servers.start(*brokers)
    c.source = f'kafka://{c.servers.bootstrap()}'
    c.attach()
    return c


def alike(old, new):
    requests = ['topics', 'quotas', 'acls']
    for topic in old.ask('topics').split():
        requests += [f'replica-counts {topic}', f'config topics/{topic}']
    for request in requests:
        assert not old.ask(request).startswith('error'), request
        new.shows(request, old.ask(request))


def the_guide_works(old, new):
    old.topic('orders', '1,2/2,1/1,2/2,1', 'retention.ms=-1')
    old.given('set-quota user=anna producer_byte_rate=7000', 'add-acl orders LITERAL anna ALLOW', 'add-acl cl PREFIXED anna ALLOW',
              'add-acl clicks LITERAL anna DENY')
    for c in old, new:
        c.given('set-password anna secret')
    old.catch_up()
    (old.dir / 'gitconfig').write_text('[user]\nname = test\nemail = test@test.invalid\n')
    command = [sys.executable, Path(__file__).parent.parent / 'lib/manual.py', 'guide/git.md', 'tests/e2e/program/manual.bats',
               f'kafka://broker:9092=kafka://{old.address(1)}', f'kafka://other:9092={new.source}', 'git@example.com:cluster.git=../origin']
    subprocess.run(['git', 'init', '-q', '--bare', old.dir / 'origin'], check=True)
    env = {**old.env, 'GIT_CONFIG_GLOBAL': str(old.dir / 'gitconfig'), 'XDG_STATE_HOME': str(old.dir)}
    result = subprocess.run(command, cwd=old.dir, env=env, capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr
    alike(old, new)
    # A consumer fetches nothing from an empty topic, so only a topic with messages shows whether it may read.
    new.produce('clicks', days=0)
    old.full_topic('clocks', '1')
    new.full_topic('clocks', '11')
    login = f'anna secret {new.address(11, "SASL_PLAINTEXT")}'
    new.shows(f'count-as clocks {login}', '100')
    new.shows(f'count-as clicks {login}', DENIED)
    equal(set(new.ask('replicas orders').replace('/', ',').split(',')), {'11', '12', '13'})


def zookeeper_is_carried_too(old, new):
    old.topic('ancient', '1', 'message.format.version=2.8')
    old.topic('table', '1,2/2,1', 'cleanup.policy=compact min.cleanable.dirty.ratio=0.10 min.insync.replicas=2')
    save = f'"$KAFKAFS" --cat zk://{old.servers.zookeeper} {FILE} > $W/saved'
    new.refused(f'{save}; cp $W/saved {FILE}', 'EINVAL', 'topic ancient: .*message.format.version')
    old.sh('echo -message.format.version >> config/topics/ancient')
    new.sh(f'{save}; cp $W/saved {FILE}; cmp $W/saved {FILE}')
    alike(old, new)


def losses_are_held_with_their_counts(c):
    c.full_topic('big', '11')
    c.topic('small', '12', 'retention.ms=-1')
    c.produce('small', 7)
    shorter = {'config': {'retention.ms': '60000'}}
    with c.mounted_with('confirm'):
        c.refused(apply(big=shorter, small=shorter, third={'partitions': 1}), 'EPERM', 'big: .*100 of 100 .*small: .*7 of 7 ')
        c.shows('config topics/big', 'retention.ms=-1')
        c.shows('topics third', 'none')
        c.sh('ls .state/held > .state/confirm')
        c.shows('count big', '0')
        equal(c.attempt('cp .state/undo $W/undo; sh $W/undo')[0], 1)  # The new topic stays.
    c.shows('config topics/small', 'retention.ms=-1')


def a_move_keeps_its_throttle(c):
    c.topic('moving', '11')
    c.produce('moving', 500, 10000, 0)
    plan = {'version': 1, 'partitions': [{'topic': 'moving', 'partition': 0, 'replicas': [12, 13]}]}
    c.sh(f'echo 1K > .state/admin/throttle; {write_json(plan, "admin/reassign_partitions")}')
    equal(json.loads(c.read(FILE))['topics']['moving'], {'partitions': 1, 'replication_factor': 2, 'config': {}})
    c.sh(apply(moving={'replication_factor': 2, 'config': {'flush.ms': '9'}}))
    eventually(lambda: find('flush.ms=9 follower.replication.throttled.* leader.replication', c.ask('config topics/moving')))
    c.shows('moves', 'moving-0')
    c.sh('rm admin/reassign_partitions')


def a_missing_permission_changes_nothing(c):
    c.given(*(f'allow anna {operation} TOPIC *' for operation in ('DESCRIBE', 'DESCRIBE_CONFIGS', 'CREATE')))
    c.catch_up()
    (c.dir / 'anna').write_text('security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config='
                                'org.apache.kafka.common.security.scram.ScramLoginModule required username=anna password=secret;\n')
    source = f'kafka://{c.address(11, "SASL_PLAINTEXT")}'
    with c.second_mount('as-anna', source, 'write', f'--command-config={c.dir}/anna') as anna:
        anna.sh(f'cp {FILE} $W/saved; cp $W/saved {FILE}')
        anna.refused(apply(hers={'partitions': 1}, orders={'partitions': 9}, clicks={'config': {'flush.ms': '9'}}),
                     'EACCES', 'topic clicks: .*topic orders: ')
    c.shows('topics hers', 'none')


@suite('carry', stage='release')
def from_zookeeper_mode_to_kraft(run):
    judge = run.judge()
    old, new = started(run, judge, ZooKeeperMode, '3.9.1', (1, 2)), started(run, judge, Kraft, '4.4.0', (11, 12, 13))
    for test in the_guide_works, zookeeper_is_carried_too:
        run.test(test.__name__.replace('_', ' '), test, old, new)
    for test in losses_are_held_with_their_counts, a_missing_permission_changes_nothing, a_move_keeps_its_throttle:
        run.test(test.__name__.replace('_', ' '), test, new)
