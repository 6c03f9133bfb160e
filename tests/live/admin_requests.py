"""Generates admin requests, valid and invalid, for differential.py. They depend only on the seed.

Brokers 1 and 2 run, and 1 is the controller. In a request, '$dir' stands for the broker's log dir and '$id NAME' for a topic's id.
"""
import json
import math
import random
import re
from dataclasses import dataclass
from pathlib import Path

DEFINITIONS = json.loads((Path(__file__).parent / '../../controller/config/kafka-3.9.json').read_text())
TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS = 2, 4, 8, 16
ABSENT = 9  # a broker that never runs, so a deletion or a move that needs it stays in progress
TIMEOUT = 30000
NO_ID = '0' * 32
ALL_ACLS = {'ResourceTypeFilter': 1, 'ResourceNameFilter': None, 'PatternTypeFilter': 1, 'PrincipalFilter': None, 'HostFilter': None,
            'Operation': 1, 'PermissionType': 1}

TOPICS = ['a', 'b', 'c', 'd.e', 'd_e', 'F-1']
ODD_TOPICS = ['', '.', '..', 'a/b', 'a/partitions', '/', 'a b', 'é', 'none', 'x' * 249, 'x' * 250, '<default>', '__cluster_metadata']
GROUPS = ['g', 'h', 'é %']
# '\udcff' is the byte 0xff (kafka_wire.py).
ODD_GROUPS = ['', '.', '..', '/', 'a/b', 'a%2Fb', '%', 'g/offsets', '.data', ' g', 'a\0b', '\0', 'a\n\x1b\x7f\x85', '😀', '\ue000', 'a\udcff',
              'x' * 255, 'x' * 256, 'x' * 256 + '/', 'x' * 32767]
METADATA = [None, 'note', 'note\0', ' a\n%41 ', '😀', 'x' * 4096, 'é' * 4096, '😀' * 2048, '\0' * 4096, '\udcff' * 4096,
            bytes.fromhex('ff 8080 c080 e28278 e08080 eda080 f09f9820 f09f78 f0808080 f4908080 f580 e200 c3a9 e282').decode(errors='surrogateescape')]
LONG_METADATA = ['x' * 4097, '😀' * 2048 + 'x', '\0' * 4097, '\udcff' * 4097]
READ = 'read'  # No request deletes this topic.
NAMES = ['anna', 'ben', 'app@corp']
ODD_NAMES = ['', '<default>', 'a b', 'a+b', 'a/clients/b', 'é', '*', '%41', 'clients', '.', '..', '.data']
NUMBERS = ['-2', '-1', '0', '1', '2', '14', '100', '86400000', '2147483647', '2147483648', '9223372036854775807',
           '9223372036854775808', ' 7 ', '+7', '1.5', '1e3', '0x10', '', 'x']
VALUES = {'INT': NUMBERS, 'LONG': NUMBERS, 'SHORT': NUMBERS, 'BOOLEAN': ['true', 'false', 'TRUE', ' true', 'yes', '1', ''],
          'DOUBLE': ['0', '0.5', '1', '1.5', '-0.1', '1e-1', '.5', '0.5d', '', 'x']}
THROTTLED = ['0:1', '0:1,1:2', '*', '', '0', '0:1,*', ' 0:1 ', 'a:b', '0:1,,1:2']
# Values that can be stored without disturbing a broker. The others are only validated.
TOPIC_VALUES = {
    'retention.ms': ['-1', '5000', '86400000'], 'retention.bytes': ['-1', '1000'], 'segment.ms': ['70000', ' 80000 '],
    'local.retention.ms': ['-2', '-1', '6000'], 'local.retention.bytes': ['-2', '-1', '2000'],
    'min.compaction.lag.ms': ['0', '50', '5000'], 'max.compaction.lag.ms': ['10', '100'], 'min.insync.replicas': ['1', '3'],
    'cleanup.policy': ['delete', 'compact', 'compact,delete', 'delete, compact', 'delete,delete', '', 'Compact'],
    'remote.storage.enable': ['true', 'false'], 'remote.log.copy.disable': ['true', 'false'],
    'remote.log.delete.on.disable': ['true', 'false'], 'compression.type': ['lz4', 'LZ4'], 'color': ['red'],
    'leader.replication.throttled.replicas': THROTTLED}
BROKER_VALUES = {
    'log.retention.ms': ['-1', '0', '7200000'], 'log.retention.bytes': ['-1', '1000'], 'log.retention.hours': ['1'],
    'log.local.retention.ms': ['-2', '-1', '9000000'], 'log.local.retention.bytes': ['-2', '2000'],
    'log.cleaner.min.compaction.lag.ms': ['0', '60'], 'log.cleaner.max.compaction.lag.ms': ['40', '4000'],
    'log.cleanup.policy': ['delete', 'compact', 'compact,delete', 'x'], 'min.insync.replicas': ['0', '2'],
    'background.threads': ['4', '5', '10', '20', '21'], 'message.max.bytes': ['2000000', '-1'], 'plugin.key': ['x'],
    'leader.replication.throttled.rate': ['100000000', '-1'], 'listener.name.plaintext.max.connections': ['1000', 'x'],
    'ssl.keystore.type': ['JKS'], 'log.dirs': ['x']}
QUOTA_KEYS = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage', 'controller_mutation_rate']


@dataclass
class Request:
    broker: int
    api: str
    version: int
    fields: dict
    client: tuple = None  # Who sends it (acl_requests.py). The default is a super user.

    def __str__(self):
        return re.sub(r'(x|(?:\\u\w{4}){1,2}?)\1{199,}', lambda m: f'{m[1]}*{len(m[0]) // len(m[1])}',
                      f'{self.broker} {self.api} {self.version} {json.dumps(self.fields)}') + (f' as {self.client}' if self.client else '')


def creation(name, *replicas):
    assignments = [{'PartitionIndex': i, 'BrokerIds': ids} for i, ids in enumerate(replicas)]
    return {'Name': name, 'NumPartitions': -1, 'ReplicationFactor': -1, 'Assignments': assignments}


def create(*topics):
    return Request(1, 'CreateTopics', 7, {'Topics': list(topics), 'timeoutMs': TIMEOUT})


def reassign(topic, partitions, replicas):
    moves = [{'PartitionIndex': i, 'Replicas': replicas} for i in partitions]
    return Request(1, 'AlterPartitionReassignments', 0, {'Topics': [{'Name': topic, 'Partitions': moves}]})


def isolate(items):
    """A name that ZooKeeper rejects fails Kafka's whole request, possibly after other items were applied. It is sent alone."""
    return [item for item in items if item['Name'] in ('', '.', '..', '/', 'a/partitions')][:1] or items


APIS = {}  # name: (weight, newest version, share sent to the controller, function)


def api(name, weight, newest, to_controller=0.5):
    def register(function):
        APIS[name] = weight, newest, to_controller, function
        return function
    return register


class Generator(random.Random):
    moving = broker = version = None

    def round(self, number, length):
        """The requests of one round, which starts without topics, configs, quotas and ACLs."""
        self.moving = f'moving-{number}'
        requests = [create(creation('a', [1, 2], [2, 1]), creation('b', [1], [2], [1]), creation(self.moving, *[[1, ABSENT]] * 2),
                           creation(READ, [1], [2], [1], [2])),
                    reassign(self.moving, [0, 1], [2, ABSENT])]
        names = self.choices(list(APIS), [weight for weight, *_ in APIS.values()], k=length - len(requests))
        return requests + [self.request(name) for name in names]

    def request(self, name):
        _, newest, to_controller, function = APIS[name]
        self.broker = 1 if self.chance(to_controller) else 2
        self.version = newest if self.chance(0.4) else self.randint(0, newest)
        return Request(self.broker, name, self.version, function(self))

    def chance(self, probability):
        return self.random() < probability

    def pick(self, usual, odd, probability=0.12):
        return self.choice(odd if self.chance(probability) else usual)

    def some(self, function):
        """Mostly one item. Now and then none, or one twice."""
        items = [function() for _ in range(self.choices([0, 1, 2, 3], [1, 20, 8, 4])[0])]
        return items + items[:1] if self.chance(0.06) else items

    def topic(self):
        return self.pick(['a', 'b'] * 3 + TOPICS + [self.moving, self.moving, 'doomed'], ODD_TOPICS)

    def partition(self):
        return self.pick([0, 0, 1], [2, 7, -1, 2**31 - 1])

    def partitions(self, name='Name', indexes='Partitions', item=None):
        return self.some(lambda: {name: self.topic(), indexes: self.some(item or self.partition)})

    def topic_id(self):
        return self.pick([f'$id {name}' for name in TOPICS], ['12' * 16])

    def timeout(self):
        return self.pick([TIMEOUT], [0, -1], 0.08)

    def replicas(self, odd=([], [1, 1], [ABSENT], [1, ABSENT], [-1], [1, 2, 3])):
        return self.pick([[1], [2], [1, 2], [2, 1]], odd)

    def name(self):
        return self.pick(NAMES, ODD_NAMES)

    def group(self):
        return self.pick(GROUPS, ODD_GROUPS)

    def read_topic(self):
        return self.choice([READ, READ, 'a', 'b', 'c', self.moving])

    # ---- topics ----

    def new_topic(self, validate_only):
        name = self.pick(TOPICS, [*ODD_TOPICS, 'doomed'], 0.2)
        if self.chance(0.35):
            topic = {'Name': name, 'NumPartitions': self.pick([-1, 1, 3], [0, -2]),
                     'ReplicationFactor': self.pick([-1, 1, 2], [0, -2, 3, 32767])}
        else:
            # Kafka accepts absent brokers, and could never delete such a topic.
            odd = [[1, 1], [1], [2, 1]] + [[], [ABSENT], [1, ABSENT], [-1]] * validate_only
            replicas = self.replicas(odd)
            topic = creation(name, *[self.pick([replicas, replicas[::-1]], odd, 0.05) for _ in range(self.randint(1, 3))])
            if self.chance(0.1):
                self.choice(topic['Assignments'])['PartitionIndex'] = self.choice([0, 1, 5])
            if self.chance(0.05):
                topic[self.choice(['NumPartitions', 'ReplicationFactor'])] = 1
        return topic | {'Configs': self.some(lambda: self.config(TOPIC, validate_only)) if self.chance(0.4) else []}

    @api('CreateTopics', 20, 7, 0.93)
    def create_topics(self):
        validate_only = self.version > 0 and self.chance(0.4)
        topics = self.some(lambda: self.new_topic(validate_only))
        if not validate_only and any(topic['Name'] == 'd.e' for topic in topics):  # in Kafka, a hash decides which one is created
            topics = [topic for topic in topics if topic['Name'] != 'd_e']
        return {'Topics': topics, 'timeoutMs': self.timeout(), 'validateOnly': validate_only}

    @api('DeleteTopics', 4, 6, 0.9)
    def delete_topics(self):
        def topic():
            name, topic_id = {'Name': self.pick(TOPICS, ODD_TOPICS)}, {'TopicId': self.topic_id()}
            return self.pick([name, topic_id], [name | topic_id]) if self.version >= 6 else name
        topics = self.some(topic)
        return {'TopicNames': [topic.get('Name') for topic in topics], 'Topics': topics, 'TimeoutMs': self.timeout() if len(topics) == 1 else TIMEOUT}

    @api('CreatePartitions', 9, 3, 0.93)
    def create_partitions(self):
        def topic():
            assignments = self.some(lambda: {'BrokerIds': self.replicas()}) if self.chance(0.5) else None
            return {'Name': self.topic(), 'Count': self.pick([3, 4], [-1, 0, 1, 2, 6], 0.25), 'Assignments': assignments}
        return {'Topics': isolate(self.some(topic)), 'TimeoutMs': self.timeout(), 'ValidateOnly': self.chance(0.5)}

    @api('AlterPartitionReassignments', 8, 0, 0.93)
    def alter_reassignments(self):
        def move():
            return {'PartitionIndex': self.partition(), 'Replicas': None if self.chance(0.2) else self.replicas()}
        return {'Topics': self.partitions(item=move)}

    @api('ListPartitionReassignments', 3, 0, 0.9)
    def list_reassignments(self):
        return {'Topics': None if self.chance(0.4) else self.partitions(indexes='PartitionIndexes')}

    @api('ElectLeaders', 6, 2, 0.85)
    def elect_leaders(self):
        """Kafka can miss the end of an election, and then responds at the timeout. The default is longer than the test waits."""
        return {'ElectionType': self.pick([0, 0, 1], [2, -1], 0.06), 'TimeoutMs': TIMEOUT,
                'TopicPartitions': None if self.chance(0.2) else self.partitions('Topic')}

    @api('Metadata', 6, 12)
    def metadata(self):
        def topic():
            return {'Name': self.choice([None, '']), 'TopicId': self.topic_id()} if by_id else {'Name': self.topic()}
        by_id = self.version >= 10 and self.chance(0.4)
        return {'Topics': None if self.version > 0 and self.chance(0.2) else self.some(topic), 'AllowAutoTopicCreation': self.chance(0.5),
                'IncludeClusterAuthorizedOperations': self.chance(0.5), 'IncludeTopicAuthorizedOperations': self.chance(0.5)}

    @api('DescribeCluster', 1, 1)
    def describe_cluster(self):
        return {'IncludeClusterAuthorizedOperations': self.chance(0.5), 'EndpointType': self.pick([1], [0, 2, 3], 0.4)}

    @api('ApiVersions', 1, 4)
    def api_versions(self):
        return {key: self.pick(['a-1.0', '1'], ['', 'a b', '-a', 'a.'], 0.25) for key in ('ClientSoftwareName', 'ClientSoftwareVersion')}

    # ---- logs ----

    @api('ListOffsets', 7, 9)
    def list_offsets(self):
        def partition():
            return {'PartitionIndex': self.partition(), 'CurrentLeaderEpoch': self.pick([-1], [-2, 0, 1, 99], 0.5),
                    'Timestamp': self.pick([-1, -2], [-3, -4, -5, -6, 0, 2**62], 0.4), 'MaxNumOffsets': self.pick([1], [0, 5])}
        return {'ReplicaId': self.pick([-1], [-2, 2], 0.25), 'IsolationLevel': self.choice([0, 1]), 'Topics': self.partitions(item=partition)}

    @api('DeleteRecords', 5, 2)
    def delete_records(self):
        topics = self.partitions(item=lambda: {'PartitionIndex': self.partition(), 'Offset': self.choice([-1, 0, 0, 1, -2])})
        internal = [{'Name': '__consumer_offsets', 'Partitions': [{'PartitionIndex': 0}]}]
        return {'Topics': topics + internal * self.chance(0.1), 'TimeoutMs': TIMEOUT}

    @api('DescribeProducers', 2, 0)
    def describe_producers(self):
        return {'Topics': self.partitions(indexes='PartitionIndexes')}

    @api('DescribeLogDirs', 3, 4)
    def describe_log_dirs(self):
        return {'Topics': None if self.chance(0.2) else self.partitions('Topic')}

    @api('AlterReplicaLogDirs', 3, 2)
    def alter_log_dirs(self):
        return {'Dirs': self.some(lambda: {'Path': self.pick(['$dir'], ['', 'x', '$dir/', '$dir/x'], 0.3), 'Topics': self.partitions()})}

    # ---- configs ----

    def any_value(self, definition):
        valid = definition.get('valid', '')
        if definition['type'] in VALUES:
            limits = [str(int(limit) + step) for limit in re.findall(r'-?\d+', valid) for step in (-1, 0, 1)]
            return self.choice(limits if limits and self.chance(0.4) else VALUES[definition['type']])
        if valid == 'throttled replicas':
            return self.choice(THROTTLED)
        if valid == 'metadata version':
            return self.choice(['2.8', '3.0-IV1', '0.10.2', '3.9.1', '9.9', ''])
        return self.choice([*re.findall(r'\w+', valid), definition['default'] or '', 'x', ''])

    def config(self, kind, validate_only):
        values, definitions = (TOPIC_VALUES, DEFINITIONS['topic']) if kind == TOPIC else (BROKER_VALUES, DEFINITIONS['broker'])
        if validate_only and self.chance(0.7):
            dynamic = kind != TOPIC and self.chance(0.9)
            key = self.choice([key for key, definition in definitions.items() if not dynamic or 'update' in definition])
            return {'Name': key, 'Value': self.any_value(definitions[key])}
        key = self.choice(list(values))
        return {'Name': key, 'Value': self.pick(values[key], [None], 0.03)}

    def resource(self):
        kind = self.pick([TOPIC, TOPIC, BROKER], [0, 1, 3, 32, BROKER_LOGGER, CLIENT_METRICS], 0.05)
        name = self.topic() if kind == TOPIC else self.pick(['', str(self.broker)], ['1', '2', '9', 'x', '-1', f'0{self.broker}', '<default>'])
        return {'ResourceType': kind, 'ResourceName': name}

    def alterations(self, operation):
        def resource():
            chosen = self.resource()
            return chosen | {'Configs': self.some(lambda: operation(self.config(chosen['ResourceType'], validate_only)))}
        validate_only = self.chance(0.55)
        resources = self.some(resource)
        # Kafka validates each resource against what the broker has applied by then, which is a race.
        if not validate_only and any(r['ResourceType'] == BROKER for r in resources):
            resources = [r for r in resources if r == resources[0]]
        return {'Resources': resources, 'ValidateOnly': validate_only}

    @api('AlterConfigs', 16, 2)
    def alter_configs(self):
        def identity(resource):
            is_known = resource['ResourceType'] in (TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS)
            return resource['ResourceType'] if is_known else None, resource['ResourceName']
        request = self.alterations(lambda config: config)
        # Kafka never responds if a resource is named twice, and takes all unknown types for the same.
        return request | {'Resources': list({identity(r): r for r in request['Resources']}.values())}

    @api('IncrementalAlterConfigs', 28, 1)
    def incremental_alter_configs(self):
        def operation(config):
            is_list = config['Name'].endswith(('policy', 'replicas')) and config['Name'] != 'min.insync.replicas'
            return config | {'ConfigOperation': self.pick([0, 1, 2, 2, 3] if is_list else [0] * 5 + [1], [2, 3, 4, -1], 0.05)}
        return self.alterations(operation)

    @api('DescribeConfigs', 9, 4)
    def describe_configs(self):
        def resource():
            keys = None if self.chance(0.4) else self.some(lambda: self.choice([*TOPIC_VALUES, *BROKER_VALUES]))
            return self.resource() | {'ConfigurationKeys': keys}
        return {'Resources': self.some(resource), 'IncludeSynonyms': self.chance(0.5), 'IncludeDocumentation': self.chance(0.2)}

    # ---- quotas and credentials ----

    def entity_types(self):
        return self.pick([['user'], ['client-id'], ['user', 'client-id'], ['ip']], [[], ['ip', 'user'], ['user', 'user'], ['group'], ['']])

    def entity_name(self, kind):
        return self.pick(['127.0.0.8', '127.0.0.9'], ['', 'a b', '127.0.0.256']) if kind == 'ip' else self.name()

    @api('AlterClientQuotas', 14, 1)
    def alter_quotas(self):
        def entry():
            types = self.entity_types()
            entity = [{'EntityType': kind, 'EntityName': None if self.chance(0.15) else self.entity_name(kind)} for kind in types]
            # A low default quota would throttle this test.
            harmless = validate_only or all(part['EntityName'] for part in entity)
            odd = [-1, 0, 0.5, -0.5, 1.0000001, 2**31, 2.0**63, 1e19] + [math.inf, math.nan] * validate_only if harmless else [1e9 + 0.5]
            keys = ['connection_creation_rate'] if types == ['ip'] else QUOTA_KEYS
            return {'Entity': entity, 'Ops': self.some(lambda: {
                'Key': self.pick(keys, ['color', '', 'connection_creation_rate', 'producer_byte_rate', 'SCRAM-SHA-256'], 0.08),
                'Value': self.pick([1e6, 2e9], odd, 0.3), 'Remove': self.chance(0.25)})}
        validate_only = self.chance(0.3)
        return {'Entries': self.some(entry), 'ValidateOnly': validate_only}

    @api('DescribeClientQuotas', 6, 1)
    def describe_quotas(self):
        def component(kind):
            match = self.pick([0, 1, 2, 2], [3], 0.04)
            return {'EntityType': kind, 'MatchType': match, 'Match': self.entity_name(kind) if self.chance(0.95 if match == 0 else 0.05) else None}
        return {'Components': [component(kind) for kind in self.entity_types()], 'Strict': self.chance(0.5)}

    @api('AlterUserScramCredentials', 7, 0, 0.9)
    def alter_credentials(self):
        def deletion():
            return {'Name': self.name(), 'Mechanism': self.pick([1, 2], [0, 3], 0.08)}

        def upsertion():
            return deletion() | {'Iterations': self.pick([4096, 8192, 16384], [-1, 4095, 16385]),
                                 'Salt': '0102', 'SaltedPassword': self.pick(['ab' * 32], ['01'])}
        changes = isolate(self.some(deletion) * self.chance(0.4) + self.some(upsertion) * self.chance(0.8))
        return {'Deletions': [c for c in changes if 'Salt' not in c], 'Upsertions': [c for c in changes if 'Salt' in c]}

    @api('DescribeUserScramCredentials', 3, 0)
    def describe_credentials(self):
        return {'Users': None if self.chance(0.2) else self.some(lambda: {'Name': self.name()})}

    # ---- ACLs ----

    def acl_code(self, valid):
        return self.pick(valid, [0, 1, 2, 99], 0.03)

    @api('CreateAcls', 10, 3)
    def create_acls(self):
        def acl():
            kind = self.acl_code([2, 2, 2, 3, 4, 5, 6, 7])
            name = self.pick(['kafka-cluster'] if kind == 4 else ['a', 'ab', '*'], ['other', '', 'a/b', 'a:b', 'é', '.', '.data'], 0.2)
            return {'ResourceType': kind, 'ResourceName': name, 'ResourcePatternType': self.acl_code([3, 3, 4]),
                    'Principal': self.pick(['User:anna', 'User:*'], ['anna', '', 'User:', ':', 'Group:a:b']),
                    'Host': self.pick(['*'], ['127.0.0.8', '', 'a b']), 'Operation': self.acl_code([3, 3, 4, *range(2, 15)]),
                    'PermissionType': self.acl_code([2, 3, 3])}
        return {'Creations': self.some(acl)}

    @api('DescribeAcls', 5, 3)
    def acl_filter(self):
        return {'ResourceTypeFilter': self.acl_code([1, 1, 2, 2, 4]), 'ResourceNameFilter': self.pick([None, None, 'a', 'ab', '*'], ['', 'abc', 'a/b']),
                'PatternTypeFilter': self.acl_code([1, 2, 3, 4]), 'PrincipalFilter': self.pick([None, None, 'User:anna'], ['User:*', 'anna', '']),
                'HostFilter': self.pick([None, '*'], ['127.0.0.8', '']), 'Operation': self.acl_code([1, 1, 1, 3]),
                'PermissionType': self.acl_code([1, 1, 1, 2, 3])}

    @api('DeleteAcls', 4, 3)
    def delete_acls(self):
        return {'Filters': self.some(self.acl_filter)}

    # ---- groups and transactions, of which broker 1 is the coordinator ----

    @api('FindCoordinator', 2, 6)
    def find_coordinator(self):
        return {'Key': self.group(), 'KeyType': self.pick([0, 1], [2, 3], 0.3), 'CoordinatorKeys': self.some(self.group)}

    def group_partitions(self, indexes='Partitions', item=None):
        return self.some(lambda: {'Name': self.pick([self.read_topic()], [*ODD_TOPICS, 'doomed']), indexes: self.some(item or self.partition)})

    @api('OffsetCommit', 12, 9, 0.9)
    def offset_commit(self):
        def partition():
            return {'PartitionIndex': self.partition(), 'CommittedOffset': self.choice([0, 5, 2**63 - 1]),
                    'CommittedLeaderEpoch': self.pick([-1], [0]), 'CommittedMetadata': self.pick([''], METADATA, 0.5)}
        topics = self.group_partitions(item=partition)
        if self.version == 0:  # Kafka keeps these offsets apart, in ZooKeeper, so none may be stored.
            topics = [topic | {'Name': f'absent-{topic["Name"]}'} for topic in topics]
        if self.version > 0 and self.chance(0.1):  # with a valid one, or Kafka would keep an empty group for some minutes
            too_long = {'PartitionIndex': 3, 'CommittedMetadata': self.choice(LONG_METADATA)}
            topics.append({'Name': READ, 'Partitions': [{'PartitionIndex': 0}, too_long]})
        return {'GroupId': self.group(), 'GenerationIdOrMemberEpoch': self.pick([-1], [-2, 0, 1]), 'MemberId': self.pick([''], ['app']),
                'GroupInstanceId': self.pick([None], ['static']), 'Topics': topics}

    @api('OffsetFetch', 8, 9, 0.9)
    def offset_fetch(self):
        def group(name):
            wants_all = self.version > 1 and self.chance(0.4)
            return {'GroupId': name, 'Topics': None if wants_all else self.group_partitions('PartitionIndexes')}
        names = self.some(self.group) or ['g']  # Kafka never responds if there is no group
        return group(names[0] if self.version > 0 else 'unused') | {'Groups': [group(name) for name in names]}

    @api('ListGroups', 3, 5, 0.8)
    def list_groups(self):
        def some_of(*names):
            return self.some(lambda: self.choice(names)) if self.chance(0.5) else []
        return {'StatesFilter': some_of('Empty', 'EMPTY', ' Empty', 'Stable', 'x'), 'TypesFilter': some_of('classic', 'Classic', 'consumer', 'x')}

    @api('DescribeGroups', 3, 5, 0.8)
    def describe_groups(self):
        return {'Groups': self.some(self.group), 'IncludeAuthorizedOperations': self.chance(0.5)}

    @api('DeleteGroups', 2, 2, 0.8)
    def delete_groups(self):
        return {'GroupsNames': self.some(self.group)}

    @api('OffsetDelete', 5, 0, 0.9)
    def offset_delete(self):
        return {'GroupId': self.group(), 'Topics': self.group_partitions(item=lambda: {'PartitionIndex': self.partition()})}

    @api('ListTransactions', 1, 1)
    def list_transactions(self):
        return {'StateFilters': self.some(lambda: self.choice(['Ongoing', 'PrepareEpochFence', 'Dead', 'ongoing', 'x'])), 'ProducerIdFilters': [1]}

    @api('DescribeTransactions', 1, 0, 0.9)
    def describe_transactions(self):
        return {'TransactionalIds': self.some(self.group)}

    # ---- logins, on a connection that needs none or has one; only acl_requests.py sends these ----

    @api('SaslHandshake', 0, 1)
    def sasl_handshake(self):
        return {'Mechanism': self.choice(['PLAIN', 'SCRAM-SHA-512', 'x'])}

    @api('SaslAuthenticate', 0, 2)
    def sasl_authenticate(self):
        return {'AuthBytes': self.choice([b'', b'\0root\0root-password']).hex()}
