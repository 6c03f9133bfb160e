"""The same generated admin requests go to a real Kafka and to hosted brokers. Responses and metadata must agree.

SEED selects the requests. docs/reference/differences.md explains each entry of ALLOWED.
"""
import collections
import contextlib
import itertools
import json
import os
import re
import socket

import jvm
from admin_requests import ABSENT, ALL_ACLS, APIS, BROKER, BROKER_LOGGER, GROUPS, NO_ID, TIMEOUT, TOPIC, Generator, Request, create, creation, reassign
from group_members import EMBEDDED, Coordinator, decoded, stage
from group_requests import SITUATIONS, GroupGenerator, commit, fetch, set_members, situations
from kafka_wire import NAMES, Broker
from mounted import Mounted
from servers import Servers, ZooKeeperMode
from story import equal, eventually, scaled
from suite import suite

ROUNDS, LENGTH = scaled(7, 20), 100
GROUP_ROUNDS, GROUP_LENGTH = scaled(2, 5), 200
DEFAULT_SEED = 1
BROKERS = 1, 2
PERMANENT = '__consumer_offsets', '__transaction_state', 'doomed'
SETTINGS = ZooKeeperMode.AUTHORIZER + '''\
broker.id=$id
auto.leader.rebalance.enable=false
log.segment.delete.delay.ms=60000
log.cleaner.backoff.ms=3600000
offsets.retention.check.interval.ms=86400000
replica.fetch.backoff.ms=10
replica.fetch.wait.max.ms=20
transaction.state.log.num.partitions=1
zookeeper.session.timeout.ms=60000
'''
WITHOUT_LOGINS = dict.fromkeys(BROKERS, 'super.users=User:ANONYMOUS\nauto.create.topics.enable=false\n')

# ---- responses as sets of facts, such as Topics[a].Partitions[0].ErrorCode=3 ----

IGNORED = {'ErrorMessage', 'ThrottleTimeMs', 'ClusterId', 'Port', 'TotalBytes', 'UsableBytes', 'Documentation'}
IDENTIFYING = ['ResourceType', 'PatternType', 'ResourceName', 'Name', 'Topic', 'TopicName', 'PartitionIndex', 'PartitionId', 'User', 'Mechanism',
               'GroupId', 'MemberId', 'TransactionalId', 'Key', 'NodeId', 'BrokerId', 'ApiKey', 'Principal', 'Operation', 'PermissionType']
OWN_SETTINGS = re.compile(r'Configs\[(listeners|log\.dirs|zookeeper\.connect)\]')
DENIAL = re.compile(r'ErrorCode=(29|30|31|53)$')


def identity(item, position):
    if 'Entity' in item:
        return ','.join(sorted({f'{part["EntityType"]}={part["EntityName"]}' for part in item['Entity']}))
    names = [str(item[key]) for key in IDENTIFYING + ['Host'] * ('Principal' in item) if key in item]
    return ','.join(names) if names and 'Source' not in item else position


def facts(value, path=''):
    """The order of items counts only where they have no name, and in lists of replicas and of synonyms."""
    field = path.rpartition('.')[2]
    if field in EMBEDDED and value:
        value = decoded(field, value)
    if isinstance(value, dict):
        return {fact for key in value.keys() - IGNORED - {'Entity'} for fact in facts(value[key], f'{path}.{key}'.lstrip('.'))}
    if isinstance(value, list) and all(isinstance(item, dict) for item in value):
        return {fact for i, item in enumerate(value) for fact in facts(item, f'{path}[{identity(item, i)}]')}
    if path.endswith('TopicId'):
        value = value != NO_ID
    if isinstance(value, list) and not path.endswith(('.ReplicaNodes', '.Replicas')):
        value = sorted(value)
    return set() if OWN_SETTINGS.search(path) else {f'{path}={value!r}'}


def is_denied_entirely(found):
    codes = [fact for fact in found if 'ErrorCode=' in fact]
    return codes and all(map(DENIAL.search, codes))


# ---- the two clusters ----

class Cluster:
    """A subclass has settle(api), which returns when every broker has applied the changes of such a request.
    It also has set_members(group, members)."""

    listeners = 'PLAINTEXT',

    def __init__(self, servers, address):
        self.servers, self.connections = servers, {}
        self.ports = {(broker, name): int(address(broker, name).split(':')[1]) for broker in BROKERS for name in self.listeners}

    def close(self):
        for connection in self.connections.values():
            connection.socket.close()

    def connect(self, broker, client=None):
        return Broker(self.ports[broker, 'PLAINTEXT'])

    def ask(self, broker, api, version, client=None, **fields):
        key = broker, client
        if key not in self.connections:
            self.connections[key] = self.connect(broker, client)
        try:
            return self.connections[key].ask(api, version, **fields)
        except (EOFError, ConnectionError):
            self.connections.pop(key).socket.close()
            return {'Connection': 'closed'}
        except TimeoutError:
            self.connections.pop(key).socket.close()  # A late response must not reach the next test.
            raise RuntimeError(f'{type(self).__name__}: no response to {Request(broker, api, version, fields, client)}') from None

    def topics(self, broker=1):
        return {topic['Name']: topic for topic in self.ask(broker, 'Metadata', 12, Topics=None)['Topics']}

    def groups(self):
        """The state of each group."""
        return {group['GroupId']: group['GroupState'] for group in self.ask(1, 'ListGroups', 5)['Groups']}

    def offsets(self):
        return self.ask(1, 'OffsetFetch', 9, **fetch(sorted({*GROUPS, *self.groups()})).fields)

    def delete_idle_groups(self):
        """Kafka drops all groups without members and offsets when any topic is deleted. Hosted brokers keep them."""
        without_offsets = {group['GroupId'] for group in self.offsets()['Groups'] if not group['Topics']}
        self.ask(1, 'DeleteGroups', 2, GroupsNames=[name for name, state in self.groups().items() if state == 'Empty' and name in without_offsets])

    def send(self, request):
        """The facts of the response."""
        if request.api == 'Members':
            self.set_members(request.fields['GroupId'], request.fields['Members'])
            return set()
        if request.api == 'DeleteTopics':
            self.delete_idle_groups()

        def topic_id(match):
            return self.topics().get(match[1], {'TopicId': '34' * 16})['TopicId']
        log_dir = str(self.servers.log_dir(request.broker))
        fields = json.loads(re.sub(r'\$id ([^"]+)', topic_id, json.dumps(request.fields)).replace('$dir', log_dir))
        response = self.ask(request.broker, request.api, request.version, request.client, **fields)
        found = {fact.replace(log_dir, '$dir') for fact in facts(response)}
        may_write = request.api.startswith(('Alter', 'Incremental', 'Create', 'Delete', 'Elect')) or self.may_create_topics(request)
        if may_write and not is_denied_entirely(found):
            self.settle(request.api)
        return found

    def delete(self, topics):
        if topics:
            self.send(Request(1, 'DeleteTopics', 5, {'TopicNames': topics, 'TimeoutMs': TIMEOUT}))

    def may_create_topics(self, request):
        return request.api == 'CreateTopics'

    def play(self, request):
        """Automatic placement starts at a random broker, so only the shape of such a topic is compared, and it is deleted."""
        if not self.may_create_topics(request):
            return self.send(request)
        before, found = self.topics(), self.send(request)
        placed = {topic['Name'] for topic in request.fields['Topics'] if not topic.get('Assignments')} - before.keys()
        shapes = {name: [len(p['ReplicaNodes']) for p in topic['Partitions']] for name, topic in self.topics().items() if name in placed}
        self.delete(list(shapes))
        return found | facts(shapes, 'placed')

    def metadata(self):
        topics = [{'ResourceType': TOPIC, 'ResourceName': name} for name in self.topics()]
        responses = {'moves': self.ask(1, 'ListPartitionReassignments', 0), 'quotas': self.ask(1, 'DescribeClientQuotas', 1),
                     'users': self.ask(1, 'DescribeUserScramCredentials', 0), 'acls': self.ask(1, 'DescribeAcls', 3, **ALL_ACLS),
                     'groups': self.ask(1, 'ListGroups', 5), 'members': self.ask(1, 'DescribeGroups', 5, Groups=list(self.groups())),
                     'offsets': self.offsets()}
        for broker in BROKERS:
            resources = topics + [{'ResourceType': BROKER, 'ResourceName': name} for name in ('', str(broker))]
            responses[f'topics{broker}'] = self.ask(broker, 'Metadata', 12, Topics=None)
            responses[f'configs{broker}'] = self.ask(broker, 'DescribeConfigs', 1, Resources=resources)
        return facts(responses)

    def prepare(self):
        """Broker 1 becomes the coordinator of all groups and transactions, and the deletion of `doomed` never ends."""
        equal(self.ask(1, 'DescribeCluster', 0)['ControllerId'], 1)
        self.send(create(*[creation(name, [1, ABSENT] if name == 'doomed' else [1]) for name in PERMANENT]))
        self.send(Request(1, 'DeleteTopics', 5, {'TopicNames': ['doomed'], 'TimeoutMs': 0}))

        def ready():
            equal(self.ask(1, 'CreatePartitions', 3, Topics=[{'Name': 'doomed'}])['Results'][0]['ErrorCode'], 17)
            equal(self.ask(1, 'DescribeGroups', 5, Groups=['g'])['Groups'][0]['ErrorCode'], 0)
            equal(self.ask(1, 'DescribeTransactions', 0, TransactionalIds=['g'])['TransactionStates'][0]['ErrorCode'], 105)
        eventually(ready)

    def clear(self):
        """Each round starts afresh, so that one difference does not cause all later ones."""
        topics = {name: topic for name, topic in self.topics().items() if name not in PERMANENT}
        for name, topic in topics.items():
            self.send(reassign(name, [p['PartitionIndex'] for p in topic['Partitions'] if ABSENT in p['ReplicaNodes']], [1]))
        for name, state in self.groups().items():
            if state != 'Empty':
                self.set_members(name, [])
        self.ask(1, 'DeleteGroups', 2, GroupsNames=list(self.groups()))
        self.delete(list(topics))
        self.ask(1, 'DeleteAcls', 3, Filters=[ALL_ACLS])
        self.ask(1, 'AlterUserScramCredentials', 0, Deletions=[
            {'Name': user['User'], 'Mechanism': credential['Mechanism']}
            for user in self.ask(1, 'DescribeUserScramCredentials', 0)['Results'] for credential in user['CredentialInfos']])
        self.ask(1, 'AlterClientQuotas', 1, Entries=[
            {'Entity': entry['Entity'], 'Ops': [{'Key': value['Key'], 'Remove': True} for value in entry['Values']]}
            for entry in self.ask(1, 'DescribeClientQuotas', 1)['Entries']])
        # twice, because one level may be valid only together with the other
        for broker, kind, name in [(1, TOPIC, 'doomed'), (1, BROKER, '1'), (2, BROKER, '2'), (1, BROKER, '')] * 2:
            self.send(Request(broker, 'AlterConfigs', 2, {'Resources': [{'ResourceType': kind, 'ResourceName': name}]}))

    def play_round(self, requests):
        """The facts of each response, and those of the metadata at the end."""
        results = [self.play(request) for request in requests] + [self.metadata()]
        self.clear()
        return results


class Hosted(Cluster):
    def __init__(self, run, settings=WITHOUT_LOGINS):
        self.mount = Mounted(run.kafkafs, run.scratch, None, 'hosted')
        servers = Servers(self.mount.dir / 'cluster', None, listeners=self.listeners)
        free_ports = ','.join(f'{name}://127.0.0.1:0' for name in self.listeners)
        for broker in BROKERS:
            servers.settings = f'{SETTINGS}{settings[broker]}listeners={free_ports}\n'
            servers.log_dir(broker).mkdir()
            os.rename(servers.prepare(broker), servers.dir / f'server-{broker}.properties')
        self.mount.source, self.mount.options, self.mount.ready_file = servers.dir, 'rw', '.state/controller/epoch'
        run.callback(run.report.test, 'kafkafs ends cleanly', self.mount.unmount)
        self.mount.mount()
        self.settle()
        super().__init__(servers, self.mount.address)

    def settle(self, api=None):
        self.mount.read('.state/settled')

    def set_members(self, group, members):
        """Kafka chooses the ids of members, so it must get them first."""
        stage(self.mount.root, group, members)


class Real(Cluster):
    def __init__(self, run, settings=WITHOUT_LOGINS):
        hosts = run.scratch / 'hosts'  # instead of DNS, where Kafka would look up the names of IP quotas
        hosts.write_text(f'127.0.0.1 localhost {socket.gethostname()}\n')
        kafka = run.enter_context(ZooKeeperMode(run.scratch / 'real', jvm.KAFKA, '', self.listeners, [f'-Djdk.net.hosts.file={hosts}']))
        for broker in BROKERS:
            kafka.settings = SETTINGS + settings[broker]
            kafka.start(broker)
        super().__init__(kafka, kafka.address)
        self.zk, self.sentinels = run.enter_context(kafka.session()), itertools.count()
        self.logs = [run.enter_context(open(kafka.log(broker), 'rb')) for broker in BROKERS]
        self.coordinator, self.coordinator_log = Coordinator(lambda: self.connect(1)), run.enter_context(open(kafka.log(1), 'rb'))
        level = {'Name': 'kafka.coordinator.group.GroupCoordinator', 'Value': 'INFO'}
        response = self.ask(1, 'IncrementalAlterConfigs', 1, Resources=[{'ResourceType': BROKER_LOGGER, 'ResourceName': '1', 'Configs': [level]}])
        equal(response['Responses'][0]['ErrorCode'], 0)

    def set_members(self, group, members):
        self.coordinator.leave(group)
        if members:
            self.coordinator.join(group, members)

    def send(self, request):
        """A topic can be gone before its offsets are. The coordinator logs their removal, also if there are none."""
        if request.api != 'DeleteTopics':
            return super().send(request)
        self.coordinator_log.seek(0, os.SEEK_END)
        before, found, text = self.topics(), super().send(request), bytearray()

        def logged(topic):
            text.extend(self.coordinator_log.read())
            line = rf'offsets associated with deleted partitions:.* {re.escape(topic)}-\d+[,.]'
            assert re.search(line.encode(), text), f'the offsets of {topic} are not removed'
        for topic in before.keys() - self.topics().keys():
            eventually(lambda: logged(topic))
        return found

    def node(self, path):
        return json.loads(self.zk.read(path) or '{}')

    def topics_agree(self):
        names, marked = set(self.zk.children('/brokers/topics')), set(self.zk.children('/admin/delete_topics'))
        assert marked <= {'doomed'}, f'{marked} are being deleted'
        expected = {}
        for name in names - marked:
            topic = self.node(f'/brokers/topics/{name}')
            assert topic, f'{name} has just been deleted'
            for index, replicas in topic['partitions'].items():
                state = self.node(f'/brokers/topics/{name}/partitions/{index}/state')
                adding, removing = (topic.get(f'{key}_replicas', {}).get(index, []) for key in ('adding', 'removing'))
                assert set(state.get('isr', [])) == set(replicas) - {ABSENT}, f'{name}-{index} is not in sync'
                assert not adding + removing or ABSENT in set(replicas) - set(removing), f'{name}-{index} is moving'
                expected[name, int(index)] = replicas, sorted(state['isr']), state['leader'], state['leader_epoch']
        for broker in BROKERS:
            equal({(name, p['PartitionIndex']): (p['ReplicaNodes'], sorted(p['IsrNodes']), p['LeaderId'], p['LeaderEpoch'])
                   for name, topic in self.topics(broker).items() if name not in marked for p in topic['Partitions']}, expected)
            logs = self.ask(broker, 'DescribeLogDirs', 4, Topics=None)['Results'][0]['Topics']
            equal({(topic['Name'], p['PartitionIndex']) for topic in logs if topic['Name'] not in marked for p in topic['Partitions']},
                  {partition for partition, (replicas, *_) in expected.items() if broker in replicas})

    def configs_are_applied(self):
        """Brokers log config notifications in their order. An empty quota change makes one, and stores nothing."""
        name = f'sentinel-{next(self.sentinels)}-'
        self.ask(1, 'AlterClientQuotas', 1, Entries=[{'Entity': [{'EntityType': 'client-id', 'EntityName': name}]}])

        def logged(log, text):
            text += log.read()
            assert name.encode() in text, f'{log.name} lacks {name}'
        for log in self.logs:
            eventually(lambda text=bytearray(): logged(log, text))
        self.delete_notifications('/config/changes')

    def delete_notifications(self, *paths):
        """Brokers list all of them at each new one."""
        for path in paths:
            for notification in self.zk.children(path):
                self.zk.delete(f'{path}/{notification}')

    def settle(self, api):
        if api.endswith(('Configs', 'Credentials')):
            self.configs_are_applied()
        elif api.endswith('Acls'):
            eventually(lambda: equal(*[facts(self.ask(broker, 'DescribeAcls', 3, **ALL_ACLS)) for broker in BROKERS]))
            self.delete_notifications('/kafka-acl-changes', '/kafka-acl-extended-changes')
        else:
            eventually(self.topics_agree)


# ---- the comparison ----

# name: (pattern of the request, pattern of the facts that may differ)
ALLOWED = {
    'every broker coordinates transactions': ('^2 (DescribeTransactions |FindCoordinator [1-9].*"KeyType": 1)', ''),
    'the leader epoch of a commit is dropped': (' OffsetFetch |^metadata$', r'\.CommittedLeaderEpoch=(-1|0)$'),
    'Kafka omits NOT_COORDINATOR in OffsetFetch version 1': ('^2 OffsetFetch 1 ', r'^Topics\['),
    'commits take no space': (' DescribeLogDirs ', r'Topics\[__consumer_offsets\].*\.PartitionSize='),
    'fewer APIs': (' ApiVersions ', r'^(ApiKeys|SupportedFeatures|FinalizedFeatures)\['),
    'no loggers and client metrics': ('"ResourceType": (8|16)', r'^\w+\[(8|16),'),
    'no classes are loaded': (r'AlterConfigs .*"Name": "(metric\.reporters|[\w.]+\.class)"', r'^Responses\[4,'),
    'max.connections can be 0': (r'AlterConfigs .*"max\.connections", "Value": "0".*"ValidateOnly": true', r'^Responses\[4,\d*\]\.ErrorCode=(0|42)$'),
    'validation of a password needs the secret': (r'AlterConfigs .*(jaas\.config|\.password)", .*"ValidateOnly": true', r'^Responses\[4,\d+\]\.ErrorCode=(0|42)$'),
    'names that ZooKeeper rejects': (' IncrementalAlterConfigs ', r'^Responses\[2,(\.|\.\.|/)\]\.ErrorCode=(3|40|42)$'),
    'quota filters that ZooKeeper rejects': (r' DescribeClientQuotas .*"Match": "\.{0,2}"', '^(ErrorCode=(0|-1)|Entries=None)$'),
    'topics without partitions in a response': (r' (Offset(Commit|Fetch|Delete)|ElectLeaders) .*": \[\]', r'\]\.(Name|Topic)='),
    'dead replicas in Metadata version 0': (' Metadata 0 ', r'^Topics\[moving-\d+\]\.Partitions\[\d+\]\.(ErrorCode=[09]$|ReplicaNodes)'),
    'leader epoch after a changed reassignment': ('', r'Topics\[moving-\d+\]\.Partitions\[\d+\]\.LeaderEpoch='),
    '__cluster_metadata is not created': (' Metadata ', r'^Topics\[__cluster_metadata\]\.ErrorCode=(5|42)$|^placed\.__cluster_metadata='),
    'IsDefault in version 0': (' DescribeConfigs 0 ', r'\.IsDefault='),
    'partitions without a valid replica': (r' CreateTopics .*"BrokerIds": \[(-1)?\]', r'^Topics\['),
    'quotas that are not finite': (r' AlterClientQuotas .*(Infinity|NaN)', 'ErrorCode='),
}


def abbreviated(fact):
    """Group ids can be very long, and can have control characters."""
    text = fact.encode('unicode_escape').decode()
    return text if len(text) <= 300 else f'{text[:100]}...{text[-200:]}'


def with_other_error(real, hosted):
    """Where Kafka fails with UNKNOWN_SERVER_ERROR, any error will do."""
    places = {fact.removesuffix('-1') for fact in real if fact.endswith('ErrorCode=-1')}
    errors = {fact for fact in hosted - real if fact.rstrip('0123456789') in places and not fact.endswith('=0')}
    return errors | {fact.rstrip('0123456789') + '-1' for fact in errors}


def with_new_leader(real, hosted):
    """If a changed move drops its leader and cannot end yet, Kafka elects no other replica of the ISR."""
    places = {fact.removesuffix('LeaderId=-1') for fact in real - hosted if re.search(r'\[moving-\d+\].*\.LeaderId=-1$', fact)}
    return {place + fact for place in places for fact in ('LeaderId=-1', 'ErrorCode=5', 'LeaderId=1', 'ErrorCode=0')}


def without_protocol_type(real, hosted):
    """Kafka keeps the protocol type of a group whose members have left."""
    places = {fact.removesuffix("ProtocolType='consumer'") for fact in real - hosted if fact.endswith(".ProtocolType='consumer'")}
    return {f'{place}ProtocolType={name!r}' for place in places if f"{place}GroupState='Stable'" not in real for name in ('consumer', '')}


def compare(request, real, hosted, allowed):
    """Lines about the facts that differ and may not. Counts the others in `allowed`."""
    differing = real ^ hosted
    if not differing:
        return []
    excuses = {'other errors for UNKNOWN_SERVER_ERROR': with_other_error(real, hosted),
               'a new leader after a changed reassignment': with_new_leader(real, hosted),
               'no protocol type after the members have left': without_protocol_type(real, hosted)} | {
        name: {fact for fact in differing if re.search(of_fact, fact)}
        for name, (of_request, of_fact) in ALLOWED.items() if re.search(of_request, str(request))}
    for name, excused in excuses.items():
        excused = {fact for fact in excused if not DENIAL.search(fact) and 'AuthorizedOperations=' not in fact}
        allowed[name] += bool(excused & differing)
        differing -= excused
    return [f'  {"Kafka " if fact in real else "hosted"} {abbreviated(fact)}' for fact in sorted(differing)]


def agree(rounds, real, hosted, observe=None):
    """`observe` gets the requests of each round, and Kafka's results."""
    allowed, faults = collections.Counter(), []
    for number, requests in enumerate(rounds):
        expected = real.play_round(requests)
        if observe:
            observe(requests, expected)
        for request, *results in zip([*requests, 'metadata'], expected, hosted.play_round(requests)):
            if lines := compare(request, *results, allowed):
                faults.append((request, '\n'.join([f'round {number}: {request}', *lines[:8]])))
    print('# allowed differences:', dict(+allowed))
    n = sum(request != 'metadata' for request, _ in faults)
    assert not faults, '\n'.join([f'{n} responses differ, and the metadata after {len(faults) - n} rounds', *[text for _, text in faults[:20]]])


def covers_apis(hosted):
    equal({NAMES[api['ApiKey']]: api['MaxVersion'] for api in hosted.ask(1, 'ApiVersions', 0)['ApiKeys']},
          {name: newest for name, (_, newest, *_) in APIS.items()})


def control(real, hosted):
    """Each change is made on one cluster only."""
    user = {'EntityType': 'user', 'EntityName': 'anna'}
    for change in [
            create(creation('only', [1])),
            Request(1, 'AlterConfigs', 2, {'Resources': [{'ResourceType': BROKER, 'Configs': [{'Name': 'log.retention.ms', 'Value': '7'}]}]}),
            Request(1, 'AlterClientQuotas', 1, {'Entries': [{'Entity': [user], 'Ops': [{'Key': 'producer_byte_rate', 'Value': 7}]}]}),
            Request(1, 'AlterUserScramCredentials', 0, {'Upsertions': [{'Name': 'anna', 'Mechanism': 1, 'Iterations': 4096, 'Salt': '01', 'SaltedPassword': '01'}]}),
            Request(1, 'OffsetCommit', 9, {'GroupId': 'g', 'Topics': [{'Name': '__consumer_offsets', 'Partitions': [{'PartitionIndex': 0}]}]}),
            Request(1, 'CreateAcls', 3, {'Creations': [{'ResourceType': 2, 'ResourceName': 'a', 'Principal': 'User:anna', 'Operation': 3, 'PermissionType': 3}]})]:
        hosted.send(change)
        assert compare('metadata', real.metadata(), hosted.metadata(), collections.Counter()), f'{change} is not noticed'
        hosted.clear()
    request = create(creation('only', [1]))
    hosted.send(request)
    try:
        agree([[request]], real, hosted)
    except AssertionError as error:
        assert '1 responses differ, and the metadata after 0' in str(error), error
    else:
        raise AssertionError('error 36 instead of 0 is not noticed')


def group_control(real, hosted):
    """Both clusters get the same group. Then each change on the hosted one must cause a difference of the expected kind."""
    member = {'ClientId': 'app', 'Assignment': {'a': [0]}}
    same = [commit('a/b', 'a', CommittedMetadata='note\0'), set_members('a/b', member)]
    recreation = [Request(1, 'DeleteTopics', 5, {'TopicNames': ['a'], 'TimeoutMs': TIMEOUT}), create(creation('a', [1], [1]))]

    def differences_after(changes):
        for request in recreation[1], *same, *changes:
            hosted.send(request)
        lines = compare('metadata', expected, hosted.metadata(), collections.Counter())
        hosted.clear()
        return '\n'.join(lines)
    for request in recreation[1], *same:
        real.send(request)
    expected = real.metadata()
    real.clear()
    equal(differences_after([]), '')
    for changes, fact in [
            ([set_members('a/b')], "GroupState='Empty'"),
            ([set_members('a/b', member | {'MemberId': 'other'})], "MemberId='other'"),
            ([set_members('a/b', member | {'ClientId': 'other'})], "ClientId='other'"),
            ([set_members('a/b', member | {'Assignment': {'a': [1]}})], 'AssignedPartitions[a].Partitions=[1]'),
            ([set_members('a/b'), commit('a/b', 'a', CommittedMetadata='note'), same[1]], "Metadata='note'"),
            ([commit('a%2Fb', 'a')], "GroupId='a%2Fb'"),
            (recreation, 'CommittedOffset=5')]:
        found = differences_after(changes)
        assert fact in found, f'{fact} is not noticed: {found}'
    without_type = {fact.replace("ProtocolType='consumer'", "ProtocolType=''") for fact in expected}
    assert compare('metadata', expected, without_type, collections.Counter()), 'a Stable group without a protocol type is not noticed'


def generate(generator, rounds, length):
    return [generator.round(number, length) for number in range(rounds)]


def groups_agree(seed, real, hosted):
    """Other seeds may miss a rare situation by chance."""
    occurred = collections.Counter()
    agree(generate(GroupGenerator(seed), GROUP_ROUNDS, GROUP_LENGTH), real, hosted, lambda *played: occurred.update(situations(*played)))
    missing = sorted(SITUATIONS - occurred.keys())
    print(f'# {len(occurred)} of {len(SITUATIONS)} situations occurred')
    assert seed != DEFAULT_SEED or not missing, f'these situations did not occur: {missing}'


@suite('differential')
def differential(run):
    seed = int(os.environ.get('SEED', DEFAULT_SEED))
    real, hosted = (run.enter_context(contextlib.closing(kind(run))) for kind in (Real, Hosted))
    real.prepare()
    hosted.prepare()
    run.test('differential: every API and version of hosted brokers is generated', covers_apis, hosted)
    run.test('differential: control: a change on one cluster is noticed', control, real, hosted)
    run.test('differential: control: a change of a group on one cluster is noticed', group_control, real, hosted)
    run.test(f'differential: {ROUNDS * LENGTH} requests of seed {seed} have the same results',
             agree, generate(Generator(seed), ROUNDS, LENGTH), real, hosted)
    run.test(f'differential: {GROUP_ROUNDS * GROUP_LENGTH} requests about groups of seed {seed} have the same results', groups_agree, seed, real, hosted)
