"""Gives a group the same members on a real Kafka, where they join, and on hosted brokers, where they are staged.

A member is {'MemberId': ID, 'ClientId': NAME, 'Assignment': {TOPIC: [PARTITION, ...]}}. It subscribes to the topics of its partitions.
"""
import contextlib
import struct
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from kafka_wire import MESSAGES, Reader, Writer, read_table
from story import equal, eventually

# The groups that can get members, and their directories in .state/groups.
DIRECTORIES = {'g': 'g', 'h': 'h', 'é %': 'é %25', 'a/b': 'a%2Fb', 'a%2Fb': 'a%252Fb', '..': '%2E%2E', 'a\0b': 'a%00b', '😀': '%F0%9F%98%80'}
HOST = '/127.0.0.1'
SESSION_MS = 1800000  # Kafka's maximum, because the members send no heartbeats.
MEMBER_ID_REQUIRED = 79
# The bytes fields of DescribeGroups, and their messages.
EMBEDDED = {'MemberMetadata': 'ConsumerProtocolSubscription', 'MemberAssignment': 'ConsumerProtocolAssignment'}
# kafkafs neither sends nor serves these, so its own table lacks them.
MEMBER_MESSAGES = read_table('''\
### JoinGroupRequest: key 11, versions 4, flexible none
GroupId string 4
SessionTimeoutMs int32 4
RebalanceTimeoutMs int32 4
MemberId string 4
ProtocolType string 4
Protocols []Protocol 4
  Name string 4
  Metadata bytes 4
### JoinGroupResponse: key 11, versions 4, flexible none
ThrottleTimeMs int32 4
ErrorCode int16 4
GenerationId int32 4
ProtocolName string 4
Leader string 4
MemberId string 4
Members []Member 4
  MemberId string 4
  Metadata bytes 4
### SyncGroupRequest: key 14, versions 0, flexible none
GroupId string 0
GenerationId int32 0
MemberId string 0
Assignments []Assignment 0
  MemberId string 0
  Assignment bytes 0
### SyncGroupResponse: key 14, versions 0, flexible none
ErrorCode int16 0
Assignment bytes 0
### LeaveGroupRequest: key 13, versions 0, flexible none
GroupId string 0
MemberId string 0
### LeaveGroupResponse: key 13, versions 0, flexible none
ErrorCode int16 0
'''.splitlines())


def embedded(name, **fields):
    """Version 0 of a message of the consumer protocol, without user data."""
    writer = Writer(0, False)
    writer.struct(MESSAGES[name].fields, fields)
    return (struct.pack('>h', 0) + writer.out + struct.pack('>i', -1)).hex()


def decoded(field, text):
    """A field of EMBEDDED as a dictionary, because the order of its topics means nothing."""
    reader = Reader(bytes.fromhex(text), 0, False)
    version = reader.number('h')
    return {'Version': version, **reader.struct(MESSAGES[EMBEDDED[field]].fields), 'Rest': reader.data[reader.at:].hex()}


def assignment(member):
    topics = [{'Topic': topic, 'Partitions': partitions} for topic, partitions in member['Assignment'].items()]
    return {'MemberId': member['MemberId'], 'Assignment': embedded('ConsumerProtocolAssignment', AssignedPartitions=topics)}


class Coordinator:
    """Of a real Kafka."""

    def __init__(self, connect):
        self.connect = connect

    def ask(self, api, version, client_id=None, **fields):
        """Each request has its own connection, because a JoinGroup blocks one until all members have joined."""
        broker = self.connect()
        broker.client_id, broker.messages = client_id, MESSAGES | MEMBER_MESSAGES
        with contextlib.closing(broker.socket):
            return broker.ask(api, version, **fields)

    def describe(self, group):
        return self.ask('DescribeGroups', 5, Groups=[group])['Groups'][0]

    def ask_to_join(self, group, member):
        protocol = {'Name': 'range', 'Metadata': embedded('ConsumerProtocolSubscription', Topics=list(member['Assignment']))}
        return self.ask('JoinGroup', 4, member['ClientId'], GroupId=group, SessionTimeoutMs=SESSION_MS, RebalanceTimeoutMs=SESSION_MS,
                        MemberId=member['MemberId'], ProtocolType='consumer', Protocols=[protocol])

    def rebalance(self, group, members):
        """The first member is the leader."""
        with ThreadPoolExecutor(len(members)) as pool:
            responses = list(pool.map(lambda member: self.ask_to_join(group, member), members))
        for member, joined in zip(members, responses):
            equal((joined['ErrorCode'], joined['Leader']), (0, members[0]['MemberId']))
            synced = self.ask('SyncGroup', 0, GroupId=group, GenerationId=joined['GenerationId'], MemberId=member['MemberId'],
                              Assignments=[assignment(each) for each in members])
            equal(synced['ErrorCode'], 0)

    def join(self, group, members):
        """The group must have no members. Sets the MemberId of each new one, which Kafka chooses."""
        for member in members:
            response = self.ask_to_join(group, member | {'MemberId': ''})
            equal(response['ErrorCode'], MEMBER_ID_REQUIRED)
            member['MemberId'] = response['MemberId']
        # The first rebalance of an empty group waits for nobody. A later one waits for all that have an id.
        self.rebalance(group, members[:1])
        if len(members) > 1:
            self.rebalance(group, members)

    def leave(self, group):
        members = self.describe(group)['Members']
        for member in members:
            equal(self.ask('LeaveGroup', 0, GroupId=group, MemberId=member['MemberId'])['ErrorCode'], 0)
        if members:
            eventually(lambda: equal(self.describe(group)['GroupState'], 'Empty'))


def staged_line(member):
    partitions = [f'{topic}-{index}' for topic, indexes in member['Assignment'].items() for index in indexes]
    return f'{quote(member["MemberId"])} {quote(member["ClientId"]) or "-"} {HOST} {",".join(partitions) or "-"}\n'


def stage(root, group, members):
    """Replaces the members of a group in the mount at `root`."""
    directory = root / '.state/groups' / DIRECTORIES[group]
    if members:
        directory.mkdir(exist_ok=True)
    if directory.exists():
        (directory / 'members').write_text('none\n' + ''.join(map(staged_line, members)), encoding='utf-8')
