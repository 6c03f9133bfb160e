"""Users log in to a real Kafka and to hosted brokers, and send the same requests under the same random ACLs (acl_requests.py).

The comparison is that of differential.py. It needs other brokers, because User:ANONYMOUS must not be a super user, and topics must
be created on demand. SEED selects the requests.
"""
import collections
import contextlib
import os

from acl_requests import ALLOW, CLUSTER, DENY, GROUP, ROOT, SCRAM, SITUATIONS, SUPER_USERS, USERS, AclGenerator, acl, create_acls, password, situations
from admin_requests import TOPIC, Request, create, creation
from differential import DEFAULT_SEED, Hosted, Real, agree, compare, generate
from group_requests import commit
from sasl_client import Client, Refused
from story import equal, scaled
from suite import suite

ROUNDS, LENGTH = scaled(10, 50), 200
MODULE = 'listener.name.sasl_plaintext.{}.sasl.jaas.config=org.apache.kafka.common.security.{}LoginModule required {};\n'
PLAIN_USERS = ' '.join(f'user_{user}="{password(user)}"' for user, mechanism, _ in SUPER_USERS + USERS if mechanism == 'PLAIN')
LOGINS = f'''\
super.users={';'.join(f'User:{client.user}' for client in SUPER_USERS)}
sasl.enabled.mechanisms=PLAIN,{','.join(SCRAM)}
sasl.mechanism.inter.broker.protocol=PLAIN
connection.failed.authentication.delay.ms=0
''' + MODULE.format('plain', 'plain.Plain', f'username="{ROOT.user}" password="{password(ROOT.user)}" {PLAIN_USERS}') + ''.join(
    MODULE.format(mechanism.lower(), 'scram.Scram', '') for mechanism in SCRAM)
# Neither setting can change while a broker runs, so the two brokers of a cluster differ in them.
CLOSED = LOGINS + 'allow.everyone.if.no.acl.found=false\nauto.create.topics.enable=true\n'
OPEN = LOGINS + 'allow.everyone.if.no.acl.found=true\nauto.create.topics.enable=false\n'


class WithLogins:
    listeners = 'SASL_PLAINTEXT', 'PLAINTEXT'

    def connect(self, broker, client=None):
        user, mechanism, host = client or ROOT
        connection = Client(self.ports[broker, 'SASL_PLAINTEXT' if mechanism else 'PLAINTEXT'], host)
        if mechanism:
            connection.login(mechanism, user, password(user))
        return connection

    def may_create_topics(self, request):
        return super().may_create_topics(request) or request.api == 'Metadata' and bool(request.fields['Topics'])

    def try_login(self, broker, fields):
        connection = Client(self.ports[broker, 'SASL_PLAINTEXT'])
        with connection.socket:
            try:
                connection.login(fields['Mechanism'], fields['User'], fields['Password'])
            except Refused as refusal:
                return {f'ErrorCode={str(refusal).split()[0]}'}
        return {'ErrorCode=0'}

    def send(self, request):
        if request.api == 'Login':
            return self.try_login(request.broker, request.fields)
        found = super().send(request)
        if request.api.startswith('Sasl') and (request.broker, request.client) in self.connections:
            self.connections.pop((request.broker, request.client)).socket.close()  # The connection may be in the middle of a login.
        return found


class RealWithLogins(WithLogins, Real):
    pass


class HostedWithLogins(WithLogins, Hosted):
    pass


def control(real, hosted):
    """Both clusters get the same ACLs. Then one more on the hosted cluster must cause a difference of the expected kind."""
    alice = USERS[0]
    same = [create(creation('a', [1])), commit('g', 'a'),
            create_acls(acl(TOPIC, 'a', alice.user, 'Read'), acl(GROUP, 'g', alice.user, 'Read'), acl(CLUSTER, 'kafka-cluster', 'nobody', 'All'))]
    metadata = Request(1, 'Metadata', 12, {'Topics': None, 'IncludeTopicAuthorizedOperations': True}, alice)
    loggers = Request(1, 'DescribeConfigs', 4, {'Resources': [{'ResourceType': 8, 'ResourceName': '1'}]}, alice)
    for request in same:
        real.send(request)
    for request, extra, fact in [
            (metadata, acl(TOPIC, 'a', '*', 'Describe', DENY), "Kafka  Topics[a].Name='a'"),
            (metadata, acl(TOPIC, 'a', alice.user, 'Write', ALLOW), 'TopicAuthorizedOperations='),
            (Request(1, 'ListGroups', 5, {}, alice), acl(GROUP, '*', alice.user, 'All', DENY), "Kafka  Groups[g].GroupId='g'"),
            (Request(1, 'DescribeGroups', 5, {'Groups': ['g']}, alice), acl(GROUP, 'g', '*', 'All', DENY, host=alice.host), 'ErrorCode=30'),
            (loggers, acl(CLUSTER, 'kafka-cluster', alice.user, 'All'), 'ErrorCode=31')]:  # ALLOWED excuses all else about loggers.
        for change in same:
            hosted.send(change)
        expected = real.send(request)
        equal(compare(request, expected, hosted.send(request), collections.Counter()), [])
        hosted.send(create_acls(extra))
        found = '\n'.join(compare(request, expected, hosted.send(request), collections.Counter()))
        hosted.clear()
        assert fact in found, f'{fact} is not noticed: {found}'


def users_agree(seed, real, hosted):
    """Other seeds may miss a rare situation by chance."""
    occurred = collections.Counter()
    agree(generate(AclGenerator(seed), ROUNDS, LENGTH), real, hosted, lambda *played: occurred.update(situations(*played)))
    missing = sorted(SITUATIONS - occurred.keys())
    print(f'# {len(occurred)} of {len(SITUATIONS)} situations occurred')
    assert seed != DEFAULT_SEED or not missing, f'these situations did not occur: {missing}'


def compare_clusters(run, name, settings):
    seed = int(os.environ.get('SEED', DEFAULT_SEED))
    real, hosted = (run.enter_context(contextlib.closing(kind(run, settings))) for kind in (RealWithLogins, HostedWithLogins))
    real.prepare()
    hosted.prepare()
    run.test(f'{name}: control: an ACL on one cluster is noticed', control, real, hosted)
    real.clear()
    run.test(f'{name}: {ROUNDS * LENGTH} requests of users, of seed {seed}, have the same results', users_agree, seed, real, hosted)


@suite('authorization')
def closed_controller(run):
    compare_clusters(run, 'authorization', {1: CLOSED, 2: OPEN})


@suite('authorization-open', stage='release')
def open_controller(run):
    compare_clusters(run, 'authorization-open', {1: OPEN, 2: CLOSED})
