"""The names in a cluster that stories share, and which of them a story has changed.

A story changes the cluster through the judge or through a mount. The harness sees each request to the judge, and kafkafs
logs each write that has changed something. So the names are known without a request to Kafka.
"""
import re
from collections import namedtuple
from urllib.parse import unquote

Name = namedtuple('Name', 'kind text')  # An ACL counts as a change of the topic or group that it is about.

# Any story may change these, and must restore them. The judge's responses to these requests show whether it has.
# Real.populate() in clusters.py creates the topics, except __transaction_state, which is absent between stories.
SHARED = {
    **{Name('topic', topic): [f'replicas {topic}', f'config topics/{topic}']
       for topic in ('cloned', 'expiring1', 'expiring2', '__consumer_offsets')},
    Name('topic', '__transaction_state'): ['topics __transaction_state'],
    Name('broker', '1'): ['config brokers/1'],
    Name('broker', '2'): ['config brokers/2'],
    Name('broker', '<default>'): ['config brokers/'],
    Name('user', '<default>'): ['quotas user=<default>'],
    Name('client', '<default>'): ['quotas client-id=<default>'],
    Name('ip', '<default>'): ['quotas ip=<default>'],
}
# Any story may use these as the principal of an ACL or as a consumer's client id. They never get a password or a quota.
PLACEHOLDERS = {Name('client', 'app'), *(Name('user', user) for user in ('kim', 'lee', 'max', 'ned', 'eve'))}
# No story may change these. Real.populate() creates those that are not placeholders.
READ_ONLY = {Name('group', 'readers'), Name('client', 'cloned'), Name('user', 'owner'), *PLACEHOLDERS}

ENTITY_KINDS = {'user': 'user', 'client-id': 'client', 'ip': 'ip'}
ACL_DIRECTORY = '/kafka-acl(?:-extended/prefixed)?'
PATH_KINDS = {
    f'/brokers/topics|/config/topics|/admin/delete_topics|{ACL_DIRECTORY}/Topic': 'topic',
    f'/.state/groups|/consumers|{ACL_DIRECTORY}/Group': 'group',
    f'{ACL_DIRECTORY}/TransactionalId': 'transactional id',
    '/config/users': 'user',
    '/config/clients': 'client',
    '/config/ips': 'ip',
    '/config/brokers': 'broker',
}
# The log line of a write to these files lists partitions, or topics, in parentheses.
PARTITION_FILES = '/admin/reassign_partitions', '/admin/preferred_replica_election', '/.state/admin/delete_records'
TOPIC_FILES = '/admin/delete_topics', '/admin/delete_topics/.data', '/.state/admin/create_topics', '/.state/admin/topics'


def used(kind, text):
    """For a name that a story refers to without changing it. Nobody else may then give it a password or a quota."""
    return {Name(kind, text)} - PLACEHOLDERS


def in_request(request):
    """The names that a request to the judge changes."""
    match request.split():
        case ['produce', 'expiring1' | 'expiring2', *_]:  # These messages expire at once.
            return set()
        case ['create' | 'delete' | 'move' | 'produce' | 'produce-once' | 'begin-transaction' | 'trim', partition, *_]:
            return {Name('topic', partition.split(':')[0])}
        case ['set-config', 'brokers/', *_]:
            return {Name('broker', '<default>')}
        case ['set-config', resource, *_]:
            return in_path(f'/config/{resource}')
        case ['set-quota', entity, *_]:
            kind, text = entity.split('/')[0].split('=', 1)  # The quota of a user's client belongs to the user.
            return {Name(ENTITY_KINDS[kind], text)}
        case ['set-password', user, _]:
            return {Name('user', user)}
        case ['add-acl', topic, _, user, _]:
            return {Name('topic', topic)} | used('user', user)
        case ['allow' | 'deny', user, _, 'CLUSTER', _]:
            return used('user', user)
        case ['allow' | 'deny', user, _, kind, resource]:
            return {Name(kind.lower().replace('_', ' '), resource)} | used('user', user)
        case ['commit' | 'share', group, *_]:
            return {Name('group', unquote(group))}
        case ['join', group, client, *_]:
            return {Name('group', group)} | used('client', client)
    return set()


def in_path(path):
    for directories, kind in PATH_KINDS.items():
        match = re.match(f'(?:{directories})/([^/]+)', path)
        if match and match[1] != '.data':
            return {Name(kind, unquote(match[1]))}
    return set()


def in_log_line(line):
    """The names that a line of kafkafs's log reports as changed, such as
    `kafkafs: notice: user 0 created /admin/reassign_partitions (orders-0); what undoes it: ...`."""
    if throttled := re.match(r'kafkafs: notice: throttle changed (/config/brokers/\d+)', line):
        return in_path(throttled[1])
    if not line.startswith('kafkafs: notice: user '):
        return set()
    changes, _, undo = line.partition('; what undoes it: ')
    paths = re.findall(r'(?:created|changed|removed) (/[^\s,]+)', changes)
    names = set()
    for path in paths:
        names |= in_path(path)
    listed = ', '.join(re.findall(r' \((?:the outcome is unknown for )?([\w.-]+(?:, [\w.-]+)*)\)', changes))
    for item in listed.split(', ') if listed else ():
        if any(path in PARTITION_FILES for path in paths):
            names.add(Name('topic', item.rpartition('-')[0]))
        elif any(path in TOPIC_FILES for path in paths):
            names.add(Name('topic', item))
    for user in re.findall(r'User:([\w@.-]+)', undo):
        names |= used('user', user)
    return names


class Activity:
    """The requests to the judge, and the log lines of a cluster's mounts, since the last call of clear()."""

    def __init__(self):
        self.requests, self.offsets = set(), {}

    def watch(self, log):
        log.touch()
        self.offsets.setdefault(log, log.stat().st_size)

    def clear(self):
        self.requests.clear()
        self.offsets = {log: log.stat().st_size for log in self.offsets}

    def log_lines(self):
        """Changes have the level notice, which is the only one without a rate limit."""
        lines = []
        for log, offset in self.offsets.items():
            with log.open('rb') as file:
                file.seek(offset)
                lines += file.read().decode(errors='replace').splitlines()
        return [line for line in lines if line.startswith('kafkafs: notice: ')]

    def requested_names(self):
        return set().union(*map(in_request, self.requests))

    def names(self):
        return self.requested_names().union(*map(in_log_line, self.log_lines()))

    def mentions(self, text):
        return any(text in line for line in (*self.requests, *self.log_lines()))
