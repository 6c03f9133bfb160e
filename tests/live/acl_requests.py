"""Generates rounds for authorization.py, in which users send every kind of request under random ACLs.

The request `Login` is not Kafka's: it logs in on a new connection (authorization.py).
"""
import hashlib
import re
from dataclasses import replace
from typing import NamedTuple

from admin_requests import ABSENT, ALL_ACLS, APIS, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUPS, ODD_GROUPS, ODD_TOPICS, READ, TOPIC, TOPICS, Generator, Request, create, creation, reassign
from group_requests import commit, set_members

HERE, ELSEWHERE = '127.0.0.1', '127.0.0.2'
SCRAM = {'SCRAM-SHA-256': (1, 'sha256'), 'SCRAM-SHA-512': (2, 'sha512')}
ITERATIONS = 4096


class Client(NamedTuple):
    user: str
    mechanism: str  # It is empty on the PLAINTEXT listener.
    host: str = HERE

    def __str__(self):
        return f'{self.user}@{self.host}'


def password(user):
    return f'{user}-password'


ROOT = Client('root', 'PLAIN')
SUPER_USERS = [ROOT, Client('operator', 'SCRAM-SHA-512')]
USERS = [Client('alice', 'PLAIN'), Client('Alice', 'PLAIN'), Client('carol', 'SCRAM-SHA-256'), Client('cn=dave,o=corp', 'SCRAM-SHA-512'),
         Client('ANONYMOUS', '')]

GROUP, CLUSTER, TRANSACTIONAL_ID = 3, 4, 5
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
OPERATIONS = {'All': 2, 'Read': 3, 'Write': 4, 'Create': 5, 'Delete': 6, 'Alter': 7, 'Describe': 8, 'ClusterAction': 9, 'DescribeConfigs': 10,
              'AlterConfigs': 11, 'IdempotentWrite': 12}
USUAL_OPERATIONS = {TOPIC: 'All Read Write Create Delete Alter Describe DescribeConfigs AlterConfigs'.split(),
                    GROUP: 'All Read Delete Describe'.split(),
                    CLUSTER: 'All Create Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite'.split(),
                    TRANSACTIONAL_ID: 'All Write Describe'.split()}
# Requests about several resources, or with several checks, have more cases.
WEIGHTS = dict.fromkeys([*APIS, 'Login'], 2) | {
    'Metadata': 12, 'CreateTopics': 6, 'DeleteTopics': 6, 'OffsetFetch': 6, 'OffsetCommit': 4, 'OffsetDelete': 4, 'DescribeConfigs': 4,
    'AlterConfigs': 4, 'IncrementalAlterConfigs': 4, 'ListGroups': 4, 'DescribeGroups': 4, 'FindCoordinator': 4, 'CreatePartitions': 4,
    'ApiVersions': 1, 'ListTransactions': 1, 'SaslHandshake': 1, 'SaslAuthenticate': 1}
REQUESTS_PER_ACLS = 40


def acl(kind, name, user, operation, permission=ALLOW, pattern=LITERAL, host='*'):
    return {'ResourceType': kind, 'ResourceName': name, 'ResourcePatternType': pattern, 'Principal': f'User:{user}', 'Host': host,
            'Operation': OPERATIONS[operation], 'PermissionType': permission}


def create_acls(*acls):
    return Request(1, 'CreateAcls', 3, {'Creations': list(acls)})


def create_credentials():
    salt = b'salt'
    return Request(1, 'AlterUserScramCredentials', 0, {'Upsertions': [
        {'Name': user, 'Mechanism': SCRAM[mechanism][0], 'Iterations': ITERATIONS, 'Salt': salt.hex(),
         'SaltedPassword': hashlib.pbkdf2_hmac(SCRAM[mechanism][1], password(user).encode(), salt, ITERATIONS).hex()}
        for user, mechanism, _ in SUPER_USERS + USERS if mechanism in SCRAM]})


def lists_all(request):
    """Kafka gives no error for what it leaves out of such a response."""
    if request.api == 'OffsetFetch':
        return any(group['Topics'] is None for group in (request.fields['Groups'] if request.version >= 8 else [request.fields]))
    return request.api == 'ListGroups' or request.api == 'Metadata' and request.fields['Topics'] is None


class AclGenerator(Generator):
    def round(self, number, length):
        """Has `length` requests of users. A super user prepares the round, and replaces the ACLs now and then."""
        self.moving = f'moving-{number}'
        requests = [create_credentials(), create(creation(self.moving, *[[1, ABSENT]] * 2), creation(READ, [1], [2], [1], [2])),
                    reassign(self.moving, [0, 1], [2, ABSENT])]
        for _ in range(length // REQUESTS_PER_ACLS):
            users = self.sample(USERS, 2)
            requests += self.restore() + [Request(1, 'DeleteAcls', 3, {'Filters': [ALL_ACLS]}), self.random_acls(users)]
            for name in self.choices(list(WEIGHTS), WEIGHTS.values(), k=REQUESTS_PER_ACLS):
                client = self.pick(users, USERS + SUPER_USERS)._replace(host=self.pick([HERE], [ELSEWHERE], 0.3))
                request = self.login(client) if name == 'Login' else replace(self.request(name), client=client)
                requests += [request, replace(request, client=None)] if lists_all(request) else [request]
        return requests

    def restore(self):
        """Brings back the topics and offsets that users have deleted."""
        members = [{'ClientId': 'app', 'Assignment': {'a': [0]}}] * self.chance(0.3)
        return [set_members('h'), create(creation('a', [1, 2], [2, 1]), creation('b', [1], [2], [1])),
                *[commit(group, topic) for group in GROUPS for topic in self.sample(['a', 'b', READ], 2)], set_members('h', *members)]

    def random_acls(self, users):
        """With few ACLs, many resources have none, and allow.everyone.if.no.acl.found decides."""
        broad = [acl(kind, 'kafka-cluster' if kind == CLUSTER else '*', client.user, self.pick(['All'], operations, 0.5))
                 for kind, operations in USUAL_OPERATIONS.items() for client in users if self.chance(0.3)]
        return create_acls(*broad, *[self.random_acl(users) for _ in range(self.choice([4, 12, 24, 36]))])

    def random_acl(self, users):
        kind = self.choice([TOPIC] * 5 + [GROUP] * 3 + [CLUSTER] * 2 + [TRANSACTIONAL_ID])
        pattern = self.pick([LITERAL], [PREFIXED], 0.25)
        if kind == CLUSTER:
            name = 'kafka-cluster'
        else:
            name = self.choice(['a', 'b', READ, self.moving, 'doomed', *TOPICS] if kind == TOPIC else GROUPS)
            name = self.pick([name[:self.randint(1, len(name))] if pattern == PREFIXED else name], ['*'], 0.25)
        user = self.pick([*[client.user for client in users] * 2, '*'], [client.user for client in USERS + SUPER_USERS])
        return acl(kind, name, user, self.pick(USUAL_OPERATIONS[kind], list(OPERATIONS), 0.05), self.pick([ALLOW], [DENY], 0.2), pattern,
                   self.pick(['*'], [HERE, ELSEWHERE], 0.2))

    def login(self, client):
        mechanism = self.pick([client.mechanism or 'PLAIN'], ['PLAIN', *SCRAM, 'GSSAPI', 'plain'], 0.3)
        return Request(self.choice([1, 2]), 'Login', 0,
                       {'User': client.user, 'Mechanism': mechanism, 'Password': self.pick([password(client.user)], ['wrong'], 0.3)})

    def request(self, name):
        request = super().request(name)
        if name == 'DescribeUserScramCredentials':  # Kafka never responds if it denies a request whose list is null.
            request.fields['Users'] = request.fields['Users'] or []
        elif name == 'CreateTopics':  # Only Kafka accepts such a partition, and then hides the topic's config.
            request.fields['Topics'] = [topic for topic in request.fields['Topics']
                                        if not any(p['BrokerIds'] in ([], [-1]) for p in topic.get('Assignments', []))]
        elif name.endswith('AlterConfigs'):  # Client metrics fail Kafka's whole request, so they are sent alone.
            resources = request.fields['Resources']
            request.fields['Resources'] = [r for r in resources if r['ResourceType'] == CLIENT_METRICS][:1] or resources
        elif name == 'Metadata' and {'Name': 'd.e'} in (request.fields['Topics'] or []):  # In Kafka, a hash decides which one is created.
            request.fields['Topics'] = [topic for topic in request.fields['Topics'] if topic != {'Name': 'd_e'}]
        return request

    def topic(self):
        return self.pick(['a', 'b'] * 3 + TOPICS + [READ, self.moving, 'doomed'], ODD_TOPICS, 0.06)

    def topic_id(self):
        return self.pick([f'$id {name}' for name in ['a', 'b'] * 3 + TOPICS], ['12' * 16])

    def group(self):
        return self.pick(GROUPS, ['absent', 'gg', '*', *ODD_GROUPS], 0.2)

    def resource(self):
        return self.pick([super().resource()], [{'ResourceType': BROKER_LOGGER, 'ResourceName': str(self.broker)}], 0.1)

    def config(self, kind, validate_only):
        """differential.py covers the values. Here, it only matters whether they are checked before the ACLs or after them."""
        key = 'log.retention.ms' if kind == BROKER else 'retention.ms'
        return {'Name': self.pick([key], ['log.dirs']), 'Value': self.pick(['7200000', '86400000'], ['x', None])}


# ---- what occurred, judged by Kafka's responses ----

# Hosted brokers have no transactions that ListTransactions could leave out.
NEVER_DENIED = {'ApiVersions', 'ListTransactions', 'SaslHandshake', 'SaslAuthenticate'}
ANY_DENIAL = r'ErrorCode=(29|30|31|53|58)$'
DENIALS = {'DescribeCluster': '^ClusterAuthorizedOperations=0$'}
# name: (API, pattern of one of the facts of its response)
RESPONSES = {
    'a topic is hidden by its id': ('Metadata', r'^Topics\[None\]\.ErrorCode=29$'),
    'a user creates a topic by asking for it': ('Metadata', r'^placed\.'),
    'a new topic\'s config is hidden': ('CreateTopics', r'\.TopicConfigErrorCode=29$'),
    'a deletion by id is denied without the name': ('DeleteTopics', r'^Responses\[None\]\.ErrorCode=29$'),
    'a broker\'s config is denied': ('DescribeConfigs', r'\.ErrorCode=31$'),
    'a transactional id is denied': ('FindCoordinator', r'ErrorCode=53$'),
    **{f'{api} is denied for a {kind}': (api, rf'ErrorCode={code}$')
       for api in ('OffsetCommit', 'OffsetFetch', 'OffsetDelete') for kind, code in (('topic', 29), ('group', 30))},
}
SITUATIONS = {*RESPONSES, *[f'{api} is allowed' for api in WEIGHTS.keys() - {'SaslHandshake', 'SaslAuthenticate'}],
              *[f'{api} is denied' for api in WEIGHTS.keys() - NEVER_DENIED - {'ListGroups'}],
              *[f'{api} leaves something out' for api in ('Metadata', 'ListGroups', 'OffsetFetch')],
              *[f'{client.user} is {outcome}' for client in USERS for outcome in ('allowed', 'denied')]}


def situations(requests, results):
    """Yields those of SITUATIONS that occurred in a round of AclGenerator. `results` has Kafka's facts for each request."""
    for request, facts, next_facts in zip(requests, results, results[1:]):
        def has(pattern):
            return any(re.search(pattern, fact) for fact in facts)
        user = request.client and request.client._replace(host=HERE)
        if user not in USERS and request.api != 'Login':
            continue
        yield from (name for name, (api, pattern) in RESPONSES.items() if api == request.api and has(pattern))
        is_denied = has(DENIALS.get(request.api, ANY_DENIAL))
        if is_denied or has('ErrorCode=(0|105)$'):
            outcome = 'denied' if is_denied else 'allowed'
            yield from SITUATIONS & {f'{request.api} is {outcome}', f'{user and user.user} is {outcome}'}
        if lists_all(request) and not is_denied and len(facts) < len(next_facts):
            yield f'{request.api} leaves something out'
