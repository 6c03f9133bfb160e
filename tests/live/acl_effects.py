"""Kafka's clients confirm what previews and `access` say about ACLs. The deploying user is no super user."""
import contextlib
import ipaddress
import json
import re
import subprocess
from pathlib import Path

import jvm
import kafka_wire
import logins
from clusters import LISTENERS, SETTINGS, Real
from confirm_rows import DENIED
from held import delete
from repository import CLUSTER, LITERAL, PREFIXED, Repository
from servers import Kraft
from state_truth import camel_case, table
from story import PATIENCE, equal, eventually, find, story, story_on, write_json
from suite import suite

NEEDS = 'real', 'recent'
CLIENT = ipaddress.ip_address('127.0.0.1')


def acl_file(*lines):
    """Each line is `PERMISSION OPERATION HOST PRINCIPAL`."""
    return {'version': 1, 'acls': [dict(zip(('permissionType', 'operation', 'host', 'principal'), line.split(' '))) for line in lines]}


def lacks(pattern, text):
    assert not re.search(pattern, text), f'did not expect /{pattern}/ in {text!r}'


class Team(Repository):
    """The topic NAME.t, and a directory with it and its ACLs. The user NAME deploys it, and may do all with the cluster and
    with the prefix `NAME.`."""

    def __init__(self, c, name, *users, also_manages=''):
        self.name, self.topic = name, f'{name}.t'
        self.literal, self.prefixed = f'{LITERAL}{self.topic}', f'{PREFIXED}{name}.'
        self.own_entry = f'Allow All * User:{name}'
        c.full_topic(self.topic)
        c.given(*(f'set-password {user} secret' for user in (name, *users)), f'allow {name} ALL CLUSTER kafka-cluster')
        c.sh(write_json(acl_file(self.own_entry), self.prefixed))
        c.catch_up()
        c.login(name, self.topic)
        super().__init__(c, name, f'*\n!brokers/topics/{name}.*\n!{LITERAL}{name}.*\n!{PREFIXED}{name}*\n{also_manages}')

    def entries(self, path, *lines):
        self.put(path, json.dumps(acl_file(*lines)))

    def stored_by_client(self, path, *lines):
        """Adds entries that kafkafs would refuse, with a request of its own."""
        operations, permissions = {'Read': 3, 'Create': 5, 'Alter': 7}, {'Deny': 2, 'Allow': 3}
        creations = [{'ResourceType': 2, 'ResourceName': path.rsplit('/', 1)[1], 'ResourcePatternType': 3 if path.startswith(LITERAL) else 4,
                      'Principal': principal, 'Host': host, 'Operation': operations[operation], 'PermissionType': permissions[permission]}
                     for permission, operation, host, principal in map(str.split, lines)]
        response = kafka_wire.Broker(int(self.c.address(1).rsplit(':', 1)[1])).ask('CreateAcls', 1, Creations=creations)
        equal([result['ErrorCode'] for result in response['Results']], [0] * len(lines))
        self.c.catch_up()

    def add_to_cluster(self, *lines):
        """Keeps the entries of other stories, and returns the previous text of the file."""
        before = (self.dir / 'access' / CLUSTER).read_text()
        self.put(CLUSTER, json.dumps({'version': 1, 'acls': json.loads(before)['acls'] + acl_file(*lines)['acls']}))
        return before

    def mount(self):
        *_, properties, source, _ = self.command()
        return self.c.second_mount(f'{self.name}-mount', source, 'write', properties)

    def preview_and_apply(self, *options):
        """Returns the lines and the warnings of --diff."""
        preview = self.review(*options)
        self.apply(0, *options)
        self.c.catch_up()
        return preview.stdout + preview.stderr


@contextlib.contextmanager
def team(c, name, *users, **options):
    """Removes the topic and its ACLs afterwards, because entries for User:* affect the users of other stories."""
    t = Team(c, name, *users, **options)
    yield t
    delete(c, t.topic)
    for file, *entry in table(c.read('.state/tables/acls')):
        if file.startswith((t.literal, f'{PREFIXED}{name}')) or entry[-1] == f'User:{name}':
            removal = f"echo '-{' '.join(entry)}' >>{file}"
            c.sh(f'XDG_STATE_HOME="$W" "$KAFKAFS" -o write,noguard --run {c.source} -- sh -c "{removal}"' if file == CLUSTER else removal)


@story_on('kafka')
def a_prefix_still_allows_what_a_removed_entry_allowed(c):
    with team(c, 'revoke', 'revoke_app', 'revoke_etl') as t:
        t.entries(t.prefixed, t.own_entry, 'Allow Read * User:revoke_app')
        t.entries(t.literal, 'Allow Read * User:revoke_app', 'Allow Read * User:revoke_etl')
        t.preview_and_apply()
        c.reads('revoke_etl', t.topic, '100')
        t.remove(t.literal)
        said = t.preview_and_apply()
        find(f'User:revoke_app loses Read from any host, but is still allowed by {t.prefixed}', said)
        find('User:revoke_etl loses Read from any host(?!, but)', said)
        lacks('no entry allows|principal of this connection', said)
        c.reads('revoke_etl', t.topic, DENIED)
        c.reads('revoke_app', t.topic, '100')


@story_on('kafka')
def a_deny_for_all_users_wins_and_the_advice_for_its_revert_works(c):
    with team(c, 'closing', 'closing_app') as t:
        t.entries(t.prefixed, t.own_entry, 'Allow Read * User:closing_app')
        t.preview_and_apply()
        c.reads('closing_app', t.topic, '100')
        t.entries(t.literal, 'Allow Read * User:closing_app', 'Deny All * User:*')
        said = t.preview_and_apply()
        find(f'User:closing_app is allowed Read from any host, but is still denied by {t.literal}', said)
        find('User:closing, the principal of this connection, loses Describe, DescribeConfigs', said)
        for user in 'closing_app', 'closing':
            c.reads(user, t.topic, DENIED)

        t.remove(t.literal)
        for command in '--diff', '--apply':
            file = t.dir / find(r'apply access/ alone: move (\S+) out of the directory for that run', t.run(2, command).stderr)
        aside = file.rename(c.dir / file.name)
        t.preview_and_apply()
        aside.rename(file)
        for user in 'closing_app', 'closing':
            c.reads(user, t.topic, '100')
        t.run(0, '--diff')


@story
def a_network_matches_only_on_kafka_4_4(c):
    with team(c, 'subnet', 'subnet_bob', 'subnet_eve', 'subnet_far') as t:
        t.entries(t.literal, *(f'Allow Read * User:subnet_{user}' for user in ('bob', 'eve', 'far')),
                  'Deny Read 127.0.0.0/8 User:subnet_bob', 'Deny Read 127.0.0.1 User:subnet_eve', 'Deny Read 10.0.0.0/8 User:subnet_far')
        if 'kafka4' not in c.traits:
            find('the host ".*/8" matches no client: brokers before Kafka 4.4', t.run(2, '--diff').stderr)
            t.stored_by_client(t.literal, 'Deny Read 127.0.0.0/8 User:subnet_bob', 'Deny Read 10.0.0.0/8 User:subnet_far')
        said = t.preview_and_apply()
        c.reads('subnet_far', t.topic, '100')
        c.shows(f'acls {t.topic}', ' '.join(f'subnet_{user}={word}' for user in ('bob', 'eve', 'far') for word in ('ALLOW', 'DENY')))
        c.reads('subnet_eve', t.topic, DENIED)
        in_part = f'User:subnet_bob is allowed Read from any host, but is in part still denied by {t.literal}'
        if 'kafka4' in c.traits:
            find(in_part, said)
            c.reads('subnet_bob', t.topic, DENIED)
        else:
            lacks(in_part, said)
            c.reads('subnet_bob', t.topic, '100')


def is_refused_whole(t, m, host, errno, reason):
    """A preview, --apply and the mount refuse the Deny's host, and Kafka does not get the Allow beside it."""
    lines, before = ('Allow Describe * User:kim', f'Deny Describe {host} User:kim'), t.c.ask('acls')
    reason = f'the host "{host}".*: {reason}'
    original = t.add_to_cluster(*lines)
    for command in '--diff', '--apply':
        find(reason, t.run(2, command, '-o', 'noguard').stderr)
    t.put(CLUSTER, original)
    m.refused(write_json(acl_file(*lines), t.literal), errno, reason)
    t.c.catch_up()
    equal(t.c.ask('acls'), before)


@story_on('kafka4')
def a_host_that_kafka_refuses_stores_nothing(c):
    with team(c, 'typo', also_manages=f'!{CLUSTER}\n') as t, t.mount() as m:
        is_refused_whole(t, m, '10.0.0.0/33', 'EINVAL', 'it is not a network')
        is_refused_whole(t, m, '', 'EINVAL', 'it is empty')


@story_on('kafka')
def only_another_user_can_revert_a_deny_of_describe_on_the_cluster(c):
    with team(c, 'blind', also_manages=f'!{CLUSTER}\n') as t:
        t.add_to_cluster('Deny Describe * User:kim')
        lacks('principal of this connection', t.review('-o', 'noguard').stderr)
        t.run(0, '--save')
        original = t.add_to_cluster('Deny Describe * User:blind')
        find('User:blind, the principal of this connection, loses Describe.*can then no longer take this change back',
             t.preview_and_apply('-o', 'noguard'))
        t.put(CLUSTER, original)
        find('cannot be read.*kafka-acl', t.run(2, '--apply', '-o', 'noguard').stderr)
        find('blind=DENY', c.ask('acls kafka-cluster'))
        t.user = None
        t.preview_and_apply('-o', 'noguard')
        t.user = 'blind'
        t.run(0, '--diff')


# ---- a topic's `access` ----


def allowed_by_rows(rows, principal):
    """Reads the rows as the manual tells: those of the principal or else of User:*, and of these the narrowest host."""
    def prefix_length(row):
        return -1 if row[3] == '*' else ipaddress.ip_network(row[3]).prefixlen
    own = [row for row in rows if row[4] == principal] or [row for row in rows if row[4] == 'User:*']
    matching = [row for row in own if row[3] == '*' or CLIENT in ipaddress.ip_network(row[3])]
    permissions = {operation: permission for _, permission, operation, *_ in sorted(matching, key=prefix_length)}
    return {operation for operation, permission in permissions.items() if permission == 'Allow'}


def allowed_by_kafka(c, topic, users, program='AuthorizedOperations.java'):
    command = jvm.command(str(c.dir / 'operations'), str(Path(__file__).with_name(program)),
                          c.address(1, 'SASL_PLAINTEXT'), topic, *users, kafka=c.servers.version)
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=4 * PATIENCE, check=True).stdout
    return {user: set(map(camel_case, operations.split())) for user, operations in re.findall(r'^user (\S+) (.*)', output, re.M)}


@story
def access_shows_what_clients_may_do(c):
    users = 'rights_app', 'rights_ops', 'rights_near', 'rights_unnamed'
    with team(c, 'rights', *users) as t:
        t.entries(f'{PREFIXED}rights', 'Allow Write * User:*', 'Deny Delete * User:*', 'Allow All * User:rights_ops')
        t.entries(f'{PREFIXED}rights.t', 'Deny Write 127.0.0.1 User:rights_app', 'Deny Alter 10.0.0.1 User:rights_ops',
                  'Deny Create localhost User:rights_ops', 'Deny Read 127.0.0.0/8 User:rights_ops')
        t.entries(f'{PREFIXED}rights.to', 'Deny All * User:*')
        t.entries(t.literal, 'Allow Read * User:rights_app', 'Allow AlterConfigs 127.0.0.1 User:rights_app',
                  'Allow Alter 127.0.0.0/24 User:rights_near', 'Allow Read 10.0.0.0/8 User:rights_near',
                  'Allow Create 127.0.0.1 User:*')
        t.stored_by_client(f'{PREFIXED}rights.t', 'Deny Create localhost User:rights_ops', 'Deny Read 127.0.0.0/8 User:rights_ops')
        t.stored_by_client(t.literal, 'Allow Alter 127.0.0.0/24 User:rights_near', 'Allow Read 10.0.0.0/8 User:rights_near')
        t.preview_and_apply()

        def agrees():
            of_kafka = allowed_by_kafka(c, t.topic, users)
            command = [*t.command('--cat')[:-1], f'.state/topics/{t.topic}/access']
            rows = table(subprocess.check_output(command, text=True, timeout=PATIENCE))
            equal({user: allowed_by_rows(rows, f'User:{user}') for user in users}, of_kafka)
            equal(of_kafka['rights_app'], {'Read', 'Create', 'Describe', 'DescribeConfigs', 'AlterConfigs'})
            equal('Alter' in of_kafka['rights_near'], 'kafka4' in c.traits)
            c.settle()
            equal(table(c.read(f'.state/topics/{t.topic}/access')), rows)
        eventually(agrees)


@story
def access_counts_the_entries_of_the_cluster(c):
    """The topic denies everything to these users. The last one deletes it on KRaft."""
    topic = 'overruled'
    on_cluster = {'overruled_admin': ['Allow Alter *'], 'overruled_maker': ['Allow Create *'], 'overruled_copier': ['Allow ClusterAction *'],
                  'overruled_barred': ['Allow All *', 'Deny Create 127.0.0.1', 'Deny Delete *'], 'overruled_remover': ['Allow Delete *']}
    entries = [(CLUSTER, f'{entry} User:{user}') for user, own in on_cluster.items() for entry in own]
    entries += [(f'{LITERAL}{topic}', f'Deny All * User:{user}') for user in on_cluster]
    c.full_topic(topic, '1,2')
    c.given(*(f'set-password {user} secret' for user in on_cluster))
    with c.mounted_with('noguard'):
        errors = c.logged('errors', lambda: c.sh('mkdir -p kafka-acl/Cluster; ' + '; '.join(f"echo '{line}' >>{file}" for file, line in entries)))
    equal('has no operation Delete' in errors, 'kraft' not in c.traits)
    c.catch_up()
    rows = table(c.read(f'.state/topics/{topic}/access'))
    of_kafka = allowed_by_kafka(c, topic, on_cluster, 'ClusterRights.java')
    equal({user: allowed_by_rows(rows, f'User:{user}') for user in on_cluster}, of_kafka)
    equal(list(of_kafka.values()), [set(), {'Create'}, {'Read'}, {'Read'}, {'Delete'} if 'kraft' in c.traits else set()])
    with c.mounted_with('noguard'):
        c.sh('; '.join(f"echo '-{line}' >>{file}" for file, line in entries))
    if 'kraft' not in c.traits:
        delete(c, topic)
    c.shows(f'topics {topic}', 'none')


@story_on('kafka')
def a_deny_of_describe_stops_a_consumer_that_may_read(c):
    with team(c, 'unseen', 'unseen_app') as t:
        t.entries(t.literal, 'Allow Read * User:unseen_app')
        t.preview_and_apply()
        c.reads('unseen_app', t.topic, '100')
        t.entries(t.literal, 'Allow Read * User:unseen_app', 'Deny Describe * User:unseen_app')
        find('User:unseen_app is denied Describe from any host, which stops its clients', t.preview_and_apply())
        c.reads('unseen_app', t.topic, DENIED)


# ---- clusters of their own ----


def a_network_needs_the_metadata_version(c):
    with team(c, 'early', 'early_bob', also_manages=f'!{CLUSTER}\n') as t, t.mount() as m:
        is_refused_whole(t, m, '127.0.0.0/8', 'EOPNOTSUPP|ENOTSUP', 'a network needs metadata.version 4.4-IV1')
        subprocess.run(jvm.command(str(c.dir / 'features'), 'org.apache.kafka.tools.FeatureCommand', '--bootstrap-server', c.address(1),
                                   'upgrade', '--metadata', '4.4-IV1', kafka='4.4.0'),
                       stdout=subprocess.DEVNULL, timeout=4 * PATIENCE, check=True)
        c.catch_up()
        lacks('host', m.warning(write_json(acl_file('Allow Read * User:early_bob', 'Deny Read 127.0.0.0/8 User:early_bob'), t.literal)))
        c.catch_up()
        c.shows(f'acls {t.topic}', 'early_bob=ALLOW early_bob=DENY')
        c.reads('early_bob', t.topic, DENIED)
        t.run(0, '--save')
        t.add_to_cluster('Allow Describe * User:kim', 'Deny Describe 127.0.0.0/8 User:kim')
        t.preview_and_apply('-o', 'noguard')
        find('kim=ALLOW kim=DENY', c.ask('acls kafka-cluster'))


@suite('acl-networks', stage='release')
def before_the_metadata_version_of_networks(run):
    c = run.cluster(Real, run.judge('4.4.0'), 'acl-networks')
    c.traits = {'real', 'kafka', 'kraft', 'kafka4'}
    c.servers = Kraft(c.dir, '4.4.0', f'{SETTINGS}{Kraft.AUTHORIZER}', LISTENERS, format_options=['--release-version=4.4-IV0'])
    c.servers.start(1)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    run.test('acl-networks: a network is refused until the metadata version allows it', a_network_needs_the_metadata_version, c)


def a_login_is_warned_of_a_deny_for_all(site, topic, login, principal, warning):
    equal(site.judge.ask(f'site create {topic} 1'), 'none')
    equal(site.judge.ask(f'site allow {principal} ALL TOPIC {topic}'), 'none')
    eventually(lambda: equal(site.judge.ask(f'site acls {topic}'), f'{principal}=ALLOW'))
    with site.mount(*login) as done:
        assert done.returncode == 0, done.stdout
        site.sh(f'test -d mnt/brokers/topics/{topic}')
        site.sh(f"echo 'Deny Write * User:*' >>mnt/{LITERAL}{topic}")
        lacks('principal of this connection', site.sh('cat mnt/.state/errors'))
        site.sh(f"echo 'Deny All * User:*' >>mnt/{LITERAL}{topic}")
        find(warning, site.sh('cat mnt/.state/errors'))
        eventually(lambda: site.sh(f'cat mnt/.state/settled; test ! -d mnt/brokers/topics/{topic}'))


@suite('acl-logins', stage='release')
def with_kerberos_and_a_certificate(run):
    site = logins.Site(run)
    good = logins.good_logins(site)
    run.test('acl-logins: with Kerberos, a Deny for User:* gets the warning', a_login_is_warned_of_a_deny_for_all, site, 'ticket',
             good['GSSAPI'], 'anna', r'a Deny for User:\* also applies to the principal of this connection, which loses Describe')
    run.test("acl-logins: the warning names a certificate's subject", a_login_is_warned_of_a_deny_for_all, site, 'certificate',
             good['a certificate in JKS'], 'CN=anna', 'User:CN=anna, the principal of this connection, loses Describe')
