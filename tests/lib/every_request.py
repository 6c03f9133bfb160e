"""Gives every version of every request that hosted brokers serve each effect of `.state/faults`.

  every_request.py MOUNT PORT LOG_DIR

Broker 1 at PORT is the controller and the coordinator, and has an authorizer and the empty LOG_DIR. It leads partition 0 of the topics
a and b, which have staged offsets. Their partition 1 is not led by its preferred replica. The group h exists.
"""
import json
import os
import select
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kafka_wire import NAMES, Broker

MOUNT, PORT = Path(sys.argv[1]), int(sys.argv[2])
FAULTS = MOUNT / '.state/faults'
ERROR, CODE = 'CORRUPT_MESSAGE', 2  # No handler gives this code by itself.
TOPICS, GROUPS = ['a', 'b'], ['g', 'h']


def topics(key='Name', **fields):
    return [{key: name, **fields} for name in TOPICS]


def configs(**fields):
    return {'Resources': topics('ResourceName', ResourceType=2, **fields)}


ACL = {'Operation': 3, 'PermissionType': 3}
USER = [{'EntityType': 'user', 'EntityName': 'u'}]
OFFSETS = topics(PartitionIndexes=[0])
# A request has the fields of all its versions. Those that change something do so in this order.
READS = {
    'ApiVersions': {'ClientSoftwareName': 'test', 'ClientSoftwareVersion': '1'},
    'SaslHandshake': {'Mechanism': 'PLAIN'},
    'SaslAuthenticate': {},
    'Metadata': {'Topics': topics()},
    'DescribeCluster': {},
    'ListOffsets': {'ReplicaId': -1, 'Topics': topics(Partitions=[{'Timestamp': -1}])},
    'DescribeProducers': {'Topics': OFFSETS},
    'DescribeConfigs': configs(ConfigurationKeys=['retention.ms']),
    'DescribeLogDirs': {'Topics': topics('Topic', Partitions=[0])},
    'ListPartitionReassignments': {'Topics': OFFSETS},
    'DescribeClientQuotas': {},
    'DescribeUserScramCredentials': {},
    'DescribeAcls': {'ResourceTypeFilter': 2, 'ResourceNameFilter': 'a', 'PrincipalFilter': None, 'HostFilter': None, **ACL},
    'FindCoordinator': {'Key': 'g', 'CoordinatorKeys': GROUPS},
    'ListGroups': {},
    'DescribeGroups': {'Groups': GROUPS},
    'OffsetFetch': {'GroupId': 'g', 'Topics': OFFSETS, 'Groups': [{'GroupId': name, 'Topics': OFFSETS} for name in GROUPS]},
    'ListTransactions': {},
    'DescribeTransactions': {'TransactionalIds': ['x']},
}
CHANGES = {
    'AlterConfigs': configs(Configs=[{'Name': 'retention.ms', 'Value': '5'}]),
    'IncrementalAlterConfigs': configs(Configs=[{'Name': 'retention.ms', 'Value': '6'}]),
    'AlterClientQuotas': {'Entries': [{'Entity': USER, 'Ops': [{'Key': 'producer_byte_rate', 'Value': 5}]}]},
    'AlterUserScramCredentials': {'Upsertions': [
        {'Name': 'u', 'Mechanism': 1, 'Iterations': 4096, 'Salt': '01', 'SaltedPassword': '02'}]},
    'CreateAcls': {'Creations': topics('ResourceName', ResourceType=2, Principal='User:u', Host='*', **ACL)},
    'DeleteAcls': {'Filters': topics('ResourceNameFilter', ResourceTypeFilter=2, PrincipalFilter=None, HostFilter=None, **ACL)},
    'OffsetCommit': {'GroupId': 'g', 'Topics': topics(Partitions=[{'CommittedOffset': 7}])},
    'OffsetDelete': {'GroupId': 'g', 'Topics': topics(Partitions=[{}])},
    'DeleteGroups': {'GroupsNames': GROUPS},
    'DeleteRecords': {'Topics': topics(Partitions=[{'Offset': 3}])},
    'AlterReplicaLogDirs': {'Dirs': [{'Path': sys.argv[3], 'Topics': topics(Partitions=[0])}]},
    'ElectLeaders': {'TopicPartitions': topics('Topic', Partitions=[1]), 'TimeoutMs': 20000},
    'AlterPartitionReassignments': {'Topics': topics(Partitions=[{'Replicas': [1, 3]}])},
    'CreatePartitions': {'Topics': topics(Count=3, Assignments=[{'BrokerIds': [1, 2]}]), 'TimeoutMs': 20000},
    'DeleteTopics': {'TopicNames': TOPICS, 'Topics': topics(), 'TimeoutMs': 20000},
    'CreateTopics': {'Topics': topics(NumPartitions=1, ReplicationFactor=1)},
}
REQUESTS = READS | CHANGES
# Kafka has only one error for these, although they name topics.
FAIL_AS_A_WHOLE = {'DescribeLogDirs', 'ListPartitionReassignments', 'DescribeAcls'}


def ask(name, version, broker=None):
    """Returns the response, or None if the broker has closed the connection."""
    broker = broker or Broker(PORT, client_id='every request')
    with broker.socket:
        try:
            return broker.ask(name, version, **REQUESTS[name])
        except EOFError:
            return None


def codes(value):
    if isinstance(value, dict):
        return [code for key, inner in value.items() for code in ([inner] if key == 'ErrorCode' else codes(inner))]
    return [code for inner in value for code in codes(inner)] if isinstance(value, list) else []


def hits():
    return int(FAULTS.read_text().split()[-1])


def suffer(name, version, effect, result=None):
    """Sends the request under one fault, and checks that the line has counted it and the log has it."""
    FAULTS.write_text(f'{name} {effect}\n')
    with open(MOUNT / '.state/requests') as log:
        log.seek(0, os.SEEK_END)
        response = ask(name, version)
        line, = [line.split() for line in log if ' controller ' not in line]
    assert hits() == 1 and line[1:5] == ['1', 'every%20request', 'User:ANONYMOUS', name] and 'fault' in line[6:], line
    assert result in (None, line[5]), line
    return response


def state():
    """Returns what the requests can change. A topic's id tells it from one that was created again."""
    (MOUNT / '.state/settled').read_bytes()
    files = [Path(top, name) for part in ('brokers/topics', 'config', 'kafka-acl', 'consumers', 'admin')
             for top, _, names in os.walk(MOUNT / part) for name in names if not top.endswith('changes')]
    return {file: file.read_bytes() for file in files + [*MOUNT.glob('.state/topics/*/offsets')]}, sorted(os.listdir(sys.argv[3]))


def check_failures(name, version, applied):
    assert set(codes(suffer(name, version, f'error={ERROR} {applied}', ERROR))) == {CODE}
    assert suffer(name, version, f'drop {applied}', 'dropped') is None


def check_waits(name, version, applied, pool):
    start = time.monotonic()
    assert CODE not in codes(suffer(name, version, f'delay=2ms {applied}'))
    assert time.monotonic() - start >= .002
    FAULTS.write_text(f'{name} hold {applied} count=1\n')
    broker = Broker(PORT)
    held = pool.submit(ask, name, version, broker)
    while hits() == 0:
        assert not held.done(), held.result()
    assert ask('ApiVersions', 0)['ErrorCode'] == 0, 'another connection is served'
    assert not held.done() and not select.select([broker.socket], [], [], 0)[0]
    FAULTS.write_text('none\n')
    assert held.result() is not None


def check_selection(name, version, condition, other):
    """Of two topics or groups, the first fails and the second does not."""
    if f'"{other}"' not in json.dumps(REQUESTS[name]) or name in FAIL_AS_A_WHOLE:
        return
    for applied in '', 'applied':
        FAULTS.write_text('none\n')
        ask('OffsetCommit', 8)  # OffsetDelete fails as a whole if the group does not exist.
        response = suffer(name, version, f'error={ERROR} {applied} {condition}')
        failed = [code == CODE for code in codes(response)]
        is_single_group = other == 'h' and '"h"' not in json.dumps(response)
        results = next((value for value in response.values() if isinstance(value, list) and codes(value)), [])
        assert any(failed) and (is_single_group or not all(failed) and CODE in codes(results[0])), response


def main():
    versions = {NAMES[api['ApiKey']]: range(api['MinVersion'], api['MaxVersion'] + 1) for api in ask('ApiVersions', 0)['ApiKeys']}
    assert versions.keys() == REQUESTS.keys(), versions.keys() ^ REQUESTS.keys()
    try:
        for name in REQUESTS:
            before = state() if name in CHANGES else None
            for version in versions[name]:
                check_failures(name, version, '')
            if before:
                assert state() == before, 'a failed request has changed something'
                suffer(name, version, 'drop applied')
                assert state() != before, 'the control has changed nothing'
        with ThreadPoolExecutor(1) as pool:
            for name in REQUESTS:
                for version in versions[name]:
                    check_failures(name, version, 'applied')
                    check_waits(name, version, '', pool)
                    check_waits(name, version, 'applied', pool)
                    check_selection(name, version, 'topic=a', 'b')
                    check_selection(name, version, 'group=g', 'h')
    except AssertionError:
        print(f'{name} version {version}, under {FAULTS.read_text()}', file=sys.stderr)
        FAULTS.write_text('none\n')
        raise
    print(len(versions), 'requests in', sum(map(len, versions.values())), 'versions')


main()
