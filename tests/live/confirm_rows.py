"""The kinds of write that -o confirm holds. confirm_tools.py tries each with every tool."""
import json

from held import DAY, delete_if_present
from story import PLAN

DENIED = 'error TopicAuthorizationException'
UNCOUNTED = r'any messages \(a hosted cluster does not count them\)'
LAST_EXPIRY = 'the last message expires (at|within) [^;]*'


def document(**fields):
    return json.dumps({'version': 1, **fields}, separators=(',', ':'))


class Row:
    """A write of `text()` to `file`, on entities of its own. The judge answers `request` with `old`, and then `new`."""
    file = request = old = new = None
    needs = ()
    appends = False  # only >> makes this write
    guarded = ()  # tools that a guard refuses, so that nothing is held

    def __init__(self, c, name):
        self.c, self.name, self.real = c, name, 'real' in c.traits

    def given(self):
        self.c.full_topic(self.name)

    def text(self):
        raise NotImplementedError

    def line(self):
        """A regex for all of the held line after the file's name."""
        raise NotImplementedError

    def commands(self):
        """Other ways to make the write."""
        return []

    def unharmed(self):
        """What users see before the write."""

    def harmed(self):
        """What users see after it."""

    def clean_up(self):
        delete_if_present(self.c, self.name)

    def expiry(self):
        messages = 'up to 100 of 100 messages expire' if self.real else f'{UNCOUNTED} may expire'
        return f'{messages}; {LAST_EXPIRY}; read by no group'


# ---- deletions ----

class DeletionOfMessages(Row):
    request, old, new = 'topics {}', '{}', 'none'
    file, guarded = 'admin/delete_topics/{}', ('cp', 'rsync')

    def text(self):
        return 'not yet'

    def commands(self):
        return [f'{command} admin/delete_topics/{self.name}' for command in ('mkdir', 'touch')]

    def line(self):
        if not self.real:
            return f'deletes {self.name} with {UNCOUNTED}, read by no group'
        last_write = self.c.rows(f'offset-rows {self.name}')[0][-1]
        rest = f'{last_write}, read by no group'
        if last_write == '-':  # before Kafka 3
            rest = 'unknown, read by no group; not everything is known: ListOffsets[^;]*'
        size = self.c.ask(f'size {self.name}')
        return f'deletes {self.name} with up to 100 messages, {size} bytes in all replicas, last write {rest}'

    def unharmed(self):
        self.c.has_messages(self.name, 100)


class DeletionByList(DeletionOfMessages):
    file, guarded = 'admin/delete_topics/.data', ()

    def text(self):
        return document(topics=[self.name])

    def commands(self):
        return []


class DeletionOfAnEmptyTopicWithAGroup(DeletionByList):
    needs = 'real',

    def given(self):
        self.c.topic(self.name)
        self.c.given(f'commit {self.name}_group {self.name} 0')

    def line(self):
        return f'deletes {self.name} with 0 messages, 0 bytes in all replicas, read by {self.name}_group'

    def unharmed(self):
        self.c.shows(f'committed {self.name}_group', '0')

    def harmed(self):
        self.c.shows(f'committed {self.name}_group', 'none')


# ---- protected keys ----

class Expiry(Row):
    def unharmed(self):
        self.c.has_messages(self.name, 100)

    def harmed(self):
        self.c.has_messages(self.name, 0)


class RetentionAsALine(Expiry):
    file, request, old, new = 'config/topics/{}', 'config topics/{}', 'retention.ms=-1', 'retention.ms=7'

    def text(self):
        return 'retention.ms=7'

    def commands(self):
        return [f'echo {self.text()} >> config/topics/{self.name}']

    def line(self):
        return f'retention.ms -1 -> 7; {self.expiry()}'


class RetentionInADocument(RetentionAsALine):
    def text(self):
        return document(config={'retention.ms': '7'})

    def commands(self):
        return [f'sed -i s/-1/7/ config/topics/{self.name}']


class RemovedRetention(Expiry):
    file, request, old, new = 'config/topics/{}', 'config topics/{}', 'retention.ms=-1', 'none'
    appends = True

    def text(self):
        return '-retention.ms'

    def line(self):
        return rf'retention.ms -1 -> {7 * DAY} \(default\); {self.expiry()}'


class RetentionOfABroker(Expiry):
    """The topic has no override. Its messages are younger than the default retention, unlike those of other stories."""
    file, resource = 'config/brokers/1', 'brokers/1'
    request, old, new = 'effective topics/{} retention.ms', f'{3 * DAY} DYNAMIC_BROKER_CONFIG', '168 DYNAMIC_BROKER_CONFIG'

    def given(self):
        self.c.given(f'set-config {self.resource} log.retention.ms={3 * DAY}')
        self.c.topic(self.name)
        self.c.produce(self.name, days=1)

    def text(self):
        return self.c.read(self.file).strip().replace(str(3 * DAY), '168')

    def commands(self):
        return [f"echo log.retention.ms=168 >> '{self.file}'"]

    def line(self):
        topics = rf'(\S+, )*{self.name}(, \S+)*'
        messages = r'up to 100 of \d+ messages expire( within 15 minutes)?' if self.real else f'{UNCOUNTED} may expire'
        users = '(read by [^;]*|__consumer_offsets is an internal topic[^;]*; the other topics [^;]*)'
        return f'log.retention.ms {3 * DAY} -> 168; {messages}; {LAST_EXPIRY}; {users}; retention.ms {3 * DAY} -> 168 for {topics}'

    def clean_up(self):
        self.c.given(f'set-config {self.resource} log.retention.ms=')
        super().clean_up()


class RetentionOfAllBrokers(RetentionOfABroker):
    file, resource = 'config/brokers/<default>', 'brokers/'
    old, new = f'{3 * DAY} DYNAMIC_DEFAULT_BROKER_CONFIG', '168 DYNAMIC_DEFAULT_BROKER_CONFIG'


# ---- replicas and partitions ----

class LowerFactor(Row):
    file, request, old, new = PLAN, 'replicas {}', '1,2', '1'

    def given(self):
        self.c.topic(self.name, '1,2', 'min.insync.replicas=2')

    def text(self):
        return document(partitions=[{'topic': self.name, 'partition': 0, 'replicas': [1]}])

    def line(self):
        return (rf'reassigns 1 partition; .*; {self.name}-0 \[1,2\] -> \[1\], replication factor 2 -> 1, min.insync.replicas 2; '
                rf'would warn: {self.name}-0 will have fewer replicas \(1\) than min.insync.replicas \(2\), [^;]*')

    def harmed(self):
        self.c.shows('moves', 'none')


class PartitionsOfACompactedTopic(Row):
    file, request, old, new = 'brokers/topics/{}/.data', 'replica-counts {}', '1', '1/1'

    def given(self):
        self.c.full_topic(self.name, '1', 'cleanup.policy=compact')

    def text(self):
        return document(partitions={'0': [1], '1': [1]})

    def commands(self):
        return [f'mkdir brokers/topics/{self.name}/partitions/1']

    def line(self):
        return (f'partitions of {self.name} 1 -> 2; keys will map to other partitions, and the topic is compacted and has '
                f'{"up to 100 messages" if self.real else UNCOUNTED}; this cannot be undone; read by no group')


class PartitionsOfAnInternalTopic(PartitionsOfACompactedTopic):
    """Other stories need __consumer_offsets as it is."""

    def given(self):
        self.name = '__transaction_state'
        self.c.topic(self.name)

    def line(self):
        return f'partitions of {self.name} 1 -> 2; keys will map to other partitions; this cannot be undone; .* transactional producers [^;]*; would warn: .* internal topic[^;]*'


# ---- access ----

class Access(Row):
    """The user NAME can read the topic NAME until the write."""
    file, request = 'kafka-acl/Topic/{}', 'acls {}'
    readers = 'kim', '{}'

    def given(self):
        self.c.full_topic(self.name)
        self.c.given(f'set-password {self.name} secret',
                     *(f'add-acl {self.name} LITERAL {user.format(self.name)} ALLOW' for user in self.readers))

    def acls(self, *entries):
        return document(acls=[{'principal': f'User:{user}', 'permissionType': permission, 'operation': 'Read', 'host': '*'}
                              for user, permission in entries])

    def unharmed(self):
        self.c.reads(self.name, self.name, '100')

    def harmed(self):
        self.c.reads(self.name, self.name, DENIED)


class RemovedAclEntry(Access):
    old, new = '{}=ALLOW kim=ALLOW', 'kim=ALLOW'

    def text(self):
        return self.acls(('kim', 'Allow'))

    def line(self):
        return f'User:{self.name} loses Read from any host'


class AddedDeny(Access):
    old, new = '{}=ALLOW kim=ALLOW', '{0}=ALLOW {0}=DENY kim=ALLOW'

    def text(self):
        return self.acls(('kim', 'Allow'), (self.name, 'Allow'), (self.name, 'Deny'))

    def line(self):
        return f'User:{self.name} is denied Read from any host'


class RemovedCredential(Access):
    file, request, old, new = 'config/users/{}/.data', 'scram {}', 'SCRAM-SHA-256', 'none'
    appends = True

    def text(self):
        return '-SCRAM-SHA-256'

    def line(self):
        return f'user {self.name} loses its credential SCRAM-SHA-256'

    def harmed(self):
        self.c.login(self.name, 'error SaslAuthenticationException')


class FirstAcl(Access):
    """For a cluster that allows everyone where there is no ACL: confirm_lockout.py."""
    readers, old, new = (), 'none', 'kim=ALLOW'

    def text(self):
        return self.acls(('kim', 'Allow'))

    def line(self):
        return 'User:kim is allowed Read from any host; as the first ACL of this resource, it locks all other users out .*'


ROWS = [DeletionOfMessages, DeletionByList, DeletionOfAnEmptyTopicWithAGroup, RetentionAsALine, RetentionInADocument,
        RemovedRetention, RetentionOfABroker, RetentionOfAllBrokers, LowerFactor, PartitionsOfACompactedTopic,
        PartitionsOfAnInternalTopic, RemovedAclEntry, AddedDeny, RemovedCredential]
