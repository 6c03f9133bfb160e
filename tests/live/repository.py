"""--save, --diff and --apply on real brokers with an authorizer. Kafka's clients judge who may read what."""
import contextlib
import fcntl
import json
import os
import shutil
import subprocess

from clusters import LISTENERS, SETTINGS, Real
from confirm_rows import DENIED
from manual_recipes import login
from servers import Kraft, ZooKeeperMode
from story import PATIENCE, equal, eventually, find, write_json
from suite import suite

LITERAL, PREFIXED = 'kafka-acl/Topic/', 'kafka-acl-extended/prefixed/Topic/'
CLUSTER = 'kafka-acl/Cluster/kafka-cluster'


class Repository:
    """A directory that starts as a copy of the cluster."""

    def __init__(self, c, user=None, ignore=''):
        self.c, self.user, self.dir = c, user, c.dir / 'repository'
        shutil.rmtree(self.dir, ignore_errors=True)
        self.dir.mkdir()
        (self.dir / '.kafkafsignore').write_text(ignore)
        self.warnings = self.run(0, '--save').stderr

    def command(self, *options):
        source = [f'kafka://{self.c.address(1)}']
        if self.user:
            (self.c.dir / self.user).write_text(login(self.user, 'SCRAM-SHA-256'))
            source = [f'--command-config={self.c.dir / self.user}', f'kafka://{self.c.address(1, "SASL_PLAINTEXT")}']
        return ['env', f'XDG_STATE_HOME={self.dir}/state', self.c.kafkafs, *options, *source, self.dir]

    def run(self, status, *options):
        result = subprocess.run(self.command(*options), capture_output=True, text=True, timeout=10 * PATIENCE)
        assert result.returncode == status, f'{options}: status {result.returncode}\n{result.stdout}{result.stderr}'
        return result

    def review(self, *options):
        result = self.run(1, '--diff', *options)
        (self.dir / 'changes').write_text(result.stdout)
        return result

    def apply(self, status=0, *options):
        return self.run(status, '--apply', f'--expect={self.dir}/changes', *options)

    @contextlib.contextmanager
    def killed_at_first_line(self):
        """Its stdout is a full pipe, so --apply goes no further than its first completed change. The block waits for that."""
        out, into = os.pipe()
        os.write(into, bytes(fcntl.fcntl(into, fcntl.F_GETPIPE_SZ)))
        with subprocess.Popen(self.command('--apply', f'--expect={self.dir}/changes'), stdout=into) as process, open(out), open(into):
            try:
                yield
            finally:
                process.kill()

    def deploy(self, *options):
        lines = self.review(*options).stdout
        self.apply(0, *options)
        self.c.catch_up()
        self.run(0, '--diff')
        return lines

    def topics(self, changed):
        file = self.dir / 'topics.json'
        file.write_text(json.dumps({'topics': json.loads(file.read_text())['topics'] | changed}))

    def delete(self, *names):
        self.topics({name: {'delete': self.c.ask(f'topic-id {name}')} for name in names})

    def put(self, path, text):
        file = self.dir / 'access' / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def acls(self, path, *entries):
        """Each entry is `PERMISSION OPERATION USER`."""
        self.put(path, json.dumps({'version': 1, 'acls': [
            {'permissionType': permission, 'operation': operation, 'principal': f'User:{user}', 'host': '*'}
            for permission, operation, user in map(str.split, entries)]}))

    def remove(self, path):
        (self.dir / 'access' / path).unlink()


def ids(result):
    return sorted(line.split()[1] for line in result.stdout.splitlines())


def a_kill_half_way_grants_no_allow_without_its_deny(c):
    r = Repository(c)
    r.acls(f'{PREFIXED}hr.', 'Allow Read anna')
    r.acls(f'{LITERAL}hr.salaries', 'Deny Read anna')
    for n in range(40):
        r.put(f'config/clients/c{n}', 'producer_byte_rate=1000000')
    before = ids(r.review())
    with r.killed_at_first_line():
        eventually(lambda: find('hr.salaries', ''.join(file.read_text() for file in r.dir.glob('state/kafkafs/undo-*'))))
    c.catch_up()
    c.reads('anna', 'hr.salaries', DENIED)
    r.apply(1)
    assert set(ids(r.review())) < set(before)
    r.deploy()
    c.reads('anna', 'hr.news', '100')
    c.reads('anna', 'hr.salaries', DENIED)


def a_removed_file_revokes(c):
    r = Repository(c)
    r.remove(f'{PREFIXED}hr.')
    shutil.rmtree(r.dir / 'access/config')
    find('risky .*anna loses Read.*opens the resource', r.deploy())
    c.reads('anna', 'hr.news', '100' if c.allows_everyone else DENIED)
    c.shows('quotas', 'none')


def an_emergency_change_is_not_reverted_unseen(c):
    r = Repository(c)
    r.topics({'unrelated': {'partitions': 1}})
    r.review()
    c.given('set-config topics/hr.news max.message.bytes=8000000')
    find('not expected: .*hr.news: max.message.bytes 8000000', r.apply(1).stderr)
    c.shows('config topics/hr.news', 'max.message.bytes=8000000 retention.ms=-1')
    c.shows('topics unrelated', 'none')
    r.topics({'hr.news': {'config': {}}})
    find('risky .*hr.news: .*100 of 100 messages', r.review().stdout)


def the_first_entries_of_the_cluster_do_not_lock_out_their_author(c):
    r = Repository(c, 'admin', '*\n!kafka-acl/Cluster\n!kafka-acl/Group\n')
    r.acls(CLUSTER, 'Deny Create anna', 'Allow All admin')
    r.acls('kafka-acl/Group/g', 'Deny Read anna', 'Allow Read admin')
    find('noguard', r.run(2, '--diff').stderr)
    r.deploy('-o', 'noguard')
    c.shows('acls g', 'admin=ALLOW anna=DENY')


def a_hidden_topic_keeps_its_line(c):
    r = Repository(c)
    r.user = 'admin'
    for command in '--save', '--diff':
        find('topic hr.salaries .*may not describe', r.run(2, command).stderr)
    find('hr.salaries', (r.dir / 'topics.json').read_text())
    find('topics may be hidden', Repository(c, 'admin').warnings)


def an_acl_that_hides_a_topic_from_its_author_is_applied_with_a_warning(c):
    r = Repository(c, 'admin')
    r.acls(f'{LITERAL}hr.news', 'Allow Read anna')
    r.review()
    find('cannot be read back: topic hr.news', r.apply().stderr)
    c.reads('admin', 'hr.news', DENIED)


def a_reader_gets_the_same_ids_and_can_apply_nothing(c):
    r = Repository(c)
    for path in CLUSTER, f'{LITERAL}*':
        r.acls(path, 'Allow Describe reader', 'Allow DescribeConfigs reader')
    r.deploy('-o', 'noguard')
    r.topics({'hr.news': {'partitions': 2, 'config': {'retention.ms': -1}}, 'planned': {'partitions': 1}})
    r.put('config/users/anna/.data', 'consumer_byte_rate=7000000')
    r.acls(f'{LITERAL}planned', 'Allow Read anna')
    of_administrator = ids(r.review())
    r.user = 'reader'
    result = r.review()
    equal(ids(result), of_administrator)
    find('users/anna.*Topic/planned.*topic planned.*could not validate', result.stderr)
    find('may not make', r.apply(2).stderr)
    c.shows('topics planned', 'none')
    r.user = None
    r.apply()
    c.shows('replica-counts hr.news', '1/1')
    c.produce('planned', days=0)
    c.reads('anna', 'planned', '100')


def a_team_needs_only_its_prefix(c):
    r = Repository(c)
    r.acls(f'{PREFIXED}team.', 'Allow All team')
    r.deploy()
    r.user = 'team'
    find('cannot be read.*kafka-acl', r.run(2, '--save').stderr)
    r = Repository(c, 'team', '*\n!brokers/topics/team.*\n')
    r.topics({'team.a': {'partitions': 1}})
    find('^change ', r.deploy())
    r.topics({'team.a': {'partitions': 2, 'config': {'flush.ms': 9}}})
    find('^risky .*unknown groups may read it', r.deploy())
    c.shows('config topics/team.a', 'flush.ms=9')
    equal(subprocess.run([*r.command('--run')[:-1], '--', 'true'], capture_output=True, text=True, check=True).stderr, '')


def odd_names_come_back(c):
    c.given(*(f'allow anna READ GROUP {name}' for name in ('..', '../../x', '.git/config', 'a%2Fb', '.data', 'x' * 300)))
    before, r = c.ask('acls'), Repository(c)
    for file in (r.dir / 'access/kafka-acl/Group').iterdir():
        file.write_text(file.read_text().replace('anna', 'otto'))
    equal(len(r.deploy().splitlines()), 6)
    equal(c.ask('acls').replace('otto', 'anna'), before)


def a_mutation_quota_is_waited_for(c):
    c.given('set-quota user=team controller_mutation_rate=1')
    r = Repository(c, 'team', '*\n!brokers/topics/team.*\n')
    topics = {'team.a': {'partitions': 8, 'config': {}}, 'team.b': {'partitions': 35}, 'team.c': {'partitions': 8}}
    script = write_json({'topics': topics}, '.state/admin/topics')
    result = subprocess.run([*r.command('-o', 'write', '--run')[:-1], '--', 'bash', '-c', script], capture_output=True, text=True)
    find('write fewer topics', result.stderr)
    r.topics(topics)
    r.review()
    find('waiting .* for the controller mutation quota', r.apply().stderr)
    eventually(lambda: equal([len(c.ask(f'replicas {name}').split('/')) for name in topics], [8, 35, 8]))


def a_deletion_shows_its_loss_and_spares_a_later_topic(c):
    c.full_topic('doomed')
    c.topic('unused', '1')
    c.given('commit billing doomed 42')
    r = Repository(c)
    r.delete('doomed', 'unused')
    find('(?s)risky .*doomed with up to 100 messages.*read by billing.*risky .*unused with 0 messages', r.review().stdout)
    c.produce('unused', days=0)
    find('not expected: .*unused', r.apply(1).stderr)
    c.shows('count doomed', '100')
    r.deploy()
    for name in 'doomed', 'unused':
        c.shows(f'topics {name}', 'none')
    c.produce('doomed', days=0)
    r.apply()
    find('^manual - brokers/topics/doomed: ', r.review().stdout)
    r.apply()
    c.shows('count doomed', '100')


def a_topic_that_a_running_consumer_creates_again_stays(c):
    c.full_topic('polled')
    c.given('join poller app polled classic allow.auto.create.topics=true')
    eventually(lambda: find('polled', c.ask('members poller')))
    r = Repository(c)
    r.delete('polled')
    old_id = c.ask('topic-id polled')
    find('read by poller', r.review().stdout)
    r.apply()
    eventually(lambda: find('^manual - brokers/topics/polled: ', r.review().stdout))
    c.produce('polled', days=0)
    r.apply()
    assert c.ask('topic-id polled') != old_id
    c.shows('count polled', '100')
    c.ask('stop-clients')


def a_kill_between_batches_leaves_each_deny_of_a_topic_with_messages(c):
    """The last topic is the only one of the second batch. Its Deny entry must stay for as long as it does."""
    names = [f'vault.{n:03}' for n in range(501)]
    r = Repository(c)
    r.topics({name: {'partitions': 1} for name in names})
    r.acls(f'{PREFIXED}vault.', 'Allow Read anna')
    r.acls(f'{LITERAL}{names[-1]}', 'Deny Read anna')
    r.deploy()
    c.produce(names[-1], days=0)
    r.delete(*names)
    r.remove(f'{LITERAL}{names[-1]}')
    r.review()
    with r.killed_at_first_line():
        c.shows(f'topics {names[-2]}', 'none')
    c.catch_up()
    c.shows(f'count {names[-1]}', '100')
    c.reads('anna', names[-1], DENIED)
    r.apply(1)
    r.deploy()
    c.shows(f'topics {names[-1]}', 'none')
    c.shows(f'acls {names[-1]}', 'none')


def each_quota_of_a_batch_has_its_own_outcome(c):
    """Kafka returns the results in another order than the request has."""
    r = Repository(c)
    for n in range(20):
        r.put(f'config/clients/q{n}', f'producer_byte_rate={1000 + n}')
        r.put(f'config/users/u{n}/clients/q{n}', f'consumer_byte_rate={2000 + n}')
    r.put('config/users/<default>/clients/<default>', 'consumer_byte_rate=90000000')
    r.put('config/clients/bad', 'producer_byte_rate=1e19')
    refusal = r.run(2, '--diff').stderr
    find('config/clients/bad', refusal)
    assert 'clients/q' not in refusal, refusal
    r.remove('config/clients/bad')
    r.review()
    equal(len(r.apply().stdout.splitlines()), 41)
    c.catch_up()
    find('q7.*producer_byte_rate=1007', c.ask('quotas'))
    shutil.rmtree(r.dir / 'access/config')
    r.deploy()
    c.shows('quotas', 'none')


def a_deletion_needs_its_permission_before_anything_is_sent(c):
    for name in 'shared.a', 'shared.b':
        c.full_topic(name)
        c.given(*(f'allow team {operation} TOPIC {name}' for operation in ('DESCRIBE', 'DESCRIBE_CONFIGS')))
    c.given('allow team DELETE TOPIC shared.a')
    r = Repository(c, 'team', '*\n!brokers/topics/shared.*\n')
    r.delete('shared.a', 'shared.b')
    find('shared.b.*could not validate', r.review().stderr)
    find('shared.b.*Delete permission', r.apply(2).stderr)
    c.shows('count shared.a', '100')
    c.given('allow team DELETE TOPIC shared.b')
    c.catch_up()
    r.deploy()
    c.shows('topics shared.b', 'none')


def deletions_wait_for_the_mutation_quota(c):
    """This follows a_mutation_quota_is_waited_for. Kafka deletes in the order of random ids, so each topic must cause a wait."""
    r = Repository(c, 'team', '*\n!brokers/topics/team.*\n')
    r.delete('team.a', 'team.b', 'team.c')
    r.review()
    find('waiting .* for the controller mutation quota', r.apply().stderr)
    c.shows('topics team.c', 'none')


def both_factors_of_a_move_are_right(c):
    c.topic('widening', '1', 'follower.replication.throttled.replicas=*')
    c.produce('widening', 2000, 10000, days=0)
    c.given('set-config brokers/2 follower.replication.throttled.rate=1')
    c.catch_up()
    r = Repository(c)
    c.given('move widening 1,2')
    c.shows('replicas widening', '1,2')
    for factor in 1, 2:
        r.topics({'widening': {'replication_factor': factor}})
        r.run(0, '--diff')
    c.given('set-config brokers/2 follower.replication.throttled.rate=1000000000')
    c.shows('moves', 'none')
    r.topics({'widening': {'replication_factor': 1}})
    find('factor is 2, not 1', r.run(2, '--diff').stderr)


def run_on(run, judge, mode, version, allows_everyone, *tests):
    name = f'repository-{version}-{"open" if allows_everyone else "closed"}'
    c = run.cluster(Real, judge, name)
    c.allows_everyone = allows_everyone
    setting = 'allow.everyone.if.no.acl.found=true\n' if allows_everyone else ''
    c.servers = mode(c.dir, version, f'{SETTINGS}{mode.AUTHORIZER}{setting}', LISTENERS)
    c.servers.start(*((1,) if mode is Kraft else (1, 2)))
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    c.given(*(f'set-password {user} secret' for user in ('admin', 'anna', 'reader', 'team')))
    for topic in 'hr.news', 'hr.salaries':
        c.full_topic(topic)
    for test in a_kill_half_way_grants_no_allow_without_its_deny, a_removed_file_revokes, *tests:
        run.test(f'{name}: {test.__name__.replace("_", " ")}', test, c)


IF_CLOSED = (each_quota_of_a_batch_has_its_own_outcome, an_emergency_change_is_not_reverted_unseen,
             a_reader_gets_the_same_ids_and_can_apply_nothing, a_team_needs_only_its_prefix)
IF_OPEN = the_first_entries_of_the_cluster_do_not_lock_out_their_author, a_hidden_topic_keeps_its_line


@suite('repository')
def on_kafka_4(run):
    judge = run.judge('4.4.0')
    run_on(run, judge, Kraft, '4.4.0', False, *IF_CLOSED, odd_names_come_back, a_deletion_shows_its_loss_and_spares_a_later_topic)
    run_on(run, judge, Kraft, '4.4.0', True, *IF_OPEN)


@suite('repository-slow', stage='release')
def in_zookeeper_mode_and_under_a_quota(run):
    judge = run.judge()
    run_on(run, judge, ZooKeeperMode, '2.8.2', False, *IF_CLOSED)
    run_on(run, judge, ZooKeeperMode, '3.9.1', True, *IF_OPEN, an_acl_that_hides_a_topic_from_its_author_is_applied_with_a_warning)
    run_on(run, judge, Kraft, '3.9.1', False, a_team_needs_only_its_prefix, a_mutation_quota_is_waited_for,
           deletions_wait_for_the_mutation_quota)


@suite('repository-deletions', stage='release')
def with_deletions(run):
    judge = run.judge('4.4.0')
    deletions = (a_deletion_shows_its_loss_and_spares_a_later_topic, a_topic_that_a_running_consumer_creates_again_stays,
                 a_kill_between_batches_leaves_each_deny_of_a_topic_with_messages,
                 a_deletion_needs_its_permission_before_anything_is_sent)
    run_on(run, judge, Kraft, '4.4.0', False, *deletions)
    run_on(run, judge, ZooKeeperMode, '3.9.1', False, *deletions, both_factors_of_a_move_are_right)
