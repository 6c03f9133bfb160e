"""Generates rounds about groups for differential.py, and tells which situations occurred in them.

Among all admin requests, a group would rarely have offsets just when its topic is deleted or its members change.
The request `Members` is not Kafka's: it replaces the members of a group (group_members.py).
"""
import re

from admin_requests import GROUPS, ODD_GROUPS, READ, TIMEOUT, Generator, Request, create, creation
from group_members import DIRECTORIES

WEIGHTS = {'OffsetCommit': 30, 'OffsetFetch': 12, 'OffsetDelete': 14, 'DescribeGroups': 6, 'ListGroups': 6, 'DeleteGroups': 5, 'FindCoordinator': 1,
           'Members': 8, 'DeleteTopics': 3}
RECREATED = ['a', 'b']
CLIENTS = ['app', 'consumer-g-1', '', 'a b', 'é/%41', '#1']


def commit(group, topic, **fields):
    partition = {'PartitionIndex': 0, 'CommittedOffset': 5} | fields
    return Request(1, 'OffsetCommit', 9, {'GroupId': group, 'Topics': [{'Name': topic, 'Partitions': [partition]}]})


def fetch(groups):
    return Request(1, 'OffsetFetch', 9, {'Groups': [{'GroupId': group, 'Topics': None} for group in groups]})


def set_members(group, *members):
    return Request(1, 'Members', 0, {'GroupId': group, 'Members': list(members)})


class GroupGenerator(Generator):
    ids = joinable = ()

    def round(self, number, length):
        """Every odd id commits. Then a few groups get most requests, so that these depend on each other."""
        self.joinable = self.sample(list(DIRECTORIES), 2)
        self.ids = self.joinable + self.sample([group for group in ODD_GROUPS if group not in self.joinable], 2)
        requests = [create(*[creation(name, [1], [2], [1], [2]) for name in (*RECREATED, READ)])]
        requests += [commit(group, self.choice(RECREATED), CommittedOffset=n) for n, group in enumerate(ODD_GROUPS)]
        while len(requests) < length:
            name, = self.choices(list(WEIGHTS), WEIGHTS.values())
            if name == 'Members':
                requests += self.change_members()
            elif name == 'DeleteTopics':
                requests += self.recreate_topic()
            else:
                requests.append(self.request(name))
        return requests[:length]

    def group(self):
        return self.pick(self.ids, GROUPS + ODD_GROUPS, 0.1)

    def read_topic(self):
        return self.choice(RECREATED * 2 + [READ])

    def change_members(self):
        group = self.choice(self.joinable)
        members = [{'ClientId': self.choice(CLIENTS), 'Assignment': {}} for _ in range(self.choice([0, 0, 1, 2, 3]))]
        for topic in sorted(self.sample([*RECREATED, READ], self.randint(1, 2))) if members else []:
            for partition in range(2):
                self.choice(members)['Assignment'].setdefault(topic, []).append(partition)
        return [set_members(group, *members), Request(1, 'DescribeGroups', 5, {'Groups': [group]})]

    def recreate_topic(self):
        """The new topic can have fewer partitions than the old one."""
        topic, all_offsets = self.choice(RECREATED), fetch(sorted({*GROUPS, *ODD_GROUPS}))
        all_groups = Request(1, 'ListGroups', 5, {})
        meanwhile = [self.request(self.choice(['OffsetCommit', 'OffsetFetch', 'OffsetDelete', 'DescribeGroups'])) for _ in range(self.randint(0, 3))]
        return [all_offsets, Request(1, 'DeleteTopics', 5, {'TopicNames': [topic], 'TimeoutMs': TIMEOUT}), all_groups, *meanwhile,
                create(creation(topic, *[[self.choice([1, 2])]] * self.randint(2, 3))), all_offsets]


# ---- what occurred, judged by Kafka's responses ----

# name: (API, pattern of one of the facts of its response)
RESPONSES = {
    'a member has partitions of two topics': ('DescribeGroups', r'\.MemberMetadata\.Topics=.*,'),
    'members prevent the deletion of their group': ('DeleteGroups', r'\.ErrorCode=68$'),
    'members prevent the deletion of an offset': ('OffsetDelete', r'\.ErrorCode=86$'),
    'metadata is too long': ('OffsetCommit', r'\.ErrorCode=12$'),
    'metadata has a NUL': ('OffsetFetch', r'\.Metadata=.*\\x00'),
    'metadata is not UTF-8': ('OffsetFetch', r'\.Metadata=.*\ufffd'),
}
RECREATION, RECREATION_WITH_MEMBERS = 'a topic with offsets is created again', 'a topic with offsets is created again under members'
LAST_OFFSET, SEVERAL_MEMBERS = 'a group goes with its topic', 'a group has several members'
COMMIT_WITH_MEMBERS, COMMIT_AFTER_MEMBERS = 'members prevent a commit', 'a commit succeeds after the members have left'


def as_kafka_reads(group):
    return group.encode(errors='surrogateescape').decode(errors='replace')


def has_offsets(group):
    return f'the group {group[:20]!a} of length {len(group)} has offsets'


SITUATIONS = {*RESPONSES, RECREATION, RECREATION_WITH_MEMBERS, LAST_OFFSET, SEVERAL_MEMBERS, COMMIT_WITH_MEMBERS, COMMIT_AFTER_MEMBERS,
              *[has_offsets(as_kafka_reads(group)) for group in ODD_GROUPS]}


def captured(pattern, facts):
    return {match.groups() for fact in facts if (match := re.fullmatch(pattern, fact, re.S))}


def situations(requests, results):
    """Yields those of SITUATIONS that occurred in a round of GroupGenerator. `results` has Kafka's facts for each request."""
    offsets, readers, active, left = set(), set(), set(), set()
    for request, facts in zip(requests, results):
        group = request.fields.get('GroupId')
        yield from (name for name, (api, pattern) in RESPONSES.items() if api == request.api and any(re.search(pattern, fact) for fact in facts))
        if request.api == 'OffsetFetch':
            offsets = captured(r'Groups\[(.*)\]\.Topics\[(\w+)\]\.Partitions\[\d+\]\.CommittedOffset=\d+', facts)
            yield from SITUATIONS & {has_offsets(reader) for reader, _ in offsets}
        elif request.api == 'DeleteTopics':
            readers = {reader for reader, topic in offsets if f'Responses[{topic}].ErrorCode=0' in facts}
        elif request.api == 'ListGroups' and not request.fields:
            if any(f'Groups[{reader}].GroupId={reader!r}' not in facts for reader in readers):
                yield LAST_OFFSET
        elif request.api == 'CreateTopics' and captured(r'Topics\[\w+\]\.ErrorCode=0', facts):
            if readers:
                yield RECREATION
            if readers & active:
                yield RECREATION_WITH_MEMBERS
        elif request.api == 'DescribeGroups':
            stable = {name for name, in captured(r"Groups\[(.*)\]\.GroupState='Stable'", facts)}
            empty = {name for name, in captured(r"Groups\[(.*)\]\.GroupState='Empty'", facts)}
            left = (left | (active & empty)) - stable
            active = (active | stable) - empty
            if len(captured(r'.*\.MemberId=(.*)', facts)) > len(stable):
                yield SEVERAL_MEMBERS
        elif request.api == 'OffsetCommit':
            if group in active and captured(r'.*\.ErrorCode=25', facts):
                yield COMMIT_WITH_MEMBERS
            if group in left and captured(r'.*\.ErrorCode=0', facts):
                yield COMMIT_AFTER_MEMBERS
