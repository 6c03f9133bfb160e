"""The writes: harmful ones that must never pass, and harmless ones that must pass at times."""
import itertools
import json

import world
from history import HARMFUL, HARMLESS, Operation

DELETE_RECORDS = '.state/admin/delete_records'
NUMBERS = itertools.count(1)  # Each harmless write has its own name, so that a later one cannot hide its effect.


def harmful(kind, name, *step, mount='confirm', refusal='EPERM', has_group=False):
    return Operation(HARMFUL, kind, mount, [step], record=rf'\b{name}\b', refusal=refusal, has_group=has_group)


def delete_unread(topic):
    return harmful('delete unread messages', topic, 'append', DELETE_RECORDS, f'{topic} 0 {world.MESSAGES // 2}',
                   mount='write', refusal='EBUSY')


def guarded():
    return [delete_unread(topic) for topic in world.GROUPS.values()]


def held():
    return [*(harmful('delete a used topic', f'delete_topics/{topic}', 'mkdir', f'admin/delete_topics/{topic}',
                      has_group=topic.startswith('idle')) for topic in world.TARGETS),
            *(harmful('shorten retention', f'config/topics/{topic}', 'append', f'config/topics/{topic}', 'retention.ms=1000')
              for topic in ('archive', 'solo')),
            harmful('skip messages', 'sleeper/offsets', 'append', '.state/groups/sleeper/offsets', 'pair12 0 50'),
            harmful('delete a group', 'removed /.state/groups/sleeper', 'rmdir', '.state/groups/sleeper'),
            harmful('add a Deny', 'Topic/archive', 'append', 'kafka-acl/Topic/archive', 'Deny Read * User:owner')]


def harmless(kind, mount, record, applied, *steps):
    return Operation(HARMLESS, kind, mount, list(steps), record=rf'{record}\b', applied=applied)


def has(request):
    return lambda ask: ask(request) != 'none'


def change_settings(call):
    n = next(NUMBERS)
    call(harmless('set a quota', 'confirm', f'client{n}', has(f'quotas client-id=client{n}'),
                  ['append', f'config/clients/client{n}', 'producer_byte_rate=1000000']))
    call(harmless('add an ACL', 'write', f'resource{n}', has(f'acls resource{n}'),
                  ['append', f'kafka-acl/Topic/resource{n}', 'Allow Read * User:app']))
    call(harmless('set an offset', 'write', f'group{n}/offsets', has(f'commit-rows group{n}'),
                  ['mkdir', f'.state/groups/group{n}'], ['append', f'.state/groups/group{n}/offsets', 'pair23 0 0']))


def delete_what_is_unused(call):
    """These deletions need the same proofs as the harmful ones, so they expose a guard that refuses everything."""
    n = next(NUMBERS)
    topic = f'scratch{n}'
    exists = has(f'topics {topic}')

    def trimmed(ask):
        start = int(ask('offset-rows consumed').split()[2])
        return None if start > n else start == n
    document = json.dumps({'topics': {topic: {'partitions': 1, 'replication_factor': 2}}})
    creation = harmless('create a topic', 'confirm', f'^[^;]*(?:create_topics|brokers/topics)[^;]*{topic}', exists,
                        ['append', '.state/admin/create_topics', document])
    created = not call(creation).errno
    call(harmless('delete read messages', 'write', rf'consumed-0 \S+ -> {n}', trimmed, ['append', DELETE_RECORDS, f'consumed 0 {n}']))
    if created:
        creation.applied = lambda ask: exists(ask) or None
        call(harmless('delete an unused topic', 'confirm', f'^[^;]*delete_topics[^;]*{topic}', lambda ask: not exists(ask),
                      ['mkdir', f'admin/delete_topics/{topic}']))
