"""A confirmation does no more than its line showed, and the record says who gave it."""
from held import confirm, confirming, delete, held_ids, hold
from story import equal, find, needs_root, story, story_on, write_acls, write_plan

NEEDS = 'primary',


def unaware(c):
    """A kafka:// mount with refresh=0 learns of another client's change only if the confirmation asks."""
    return confirming(c, *['refresh=0'] * ('kafka' in c.traits))


def is_stale(c, held, reason):
    c.catch_up()
    errors = c.logged('errors', lambda: find('busy', c.attempt(f'echo {held} > .state/confirm')[1]))
    find(f'EBUSY .*{held} .*(?:{reason})', errors)
    assert held not in held_ids(c), 'it is still held'
    c.catch_up()


@story
def a_changed_key_voids_a_held_write_and_another_key_does_not(c):
    c.full_topic('bound_key')
    command = 'echo retention.ms=7 >> config/topics/bound_key'
    with unaware(c):
        held, _ = hold(c, command)
        c.shows('set-config topics/bound_key retention.ms=9000000000', 'none')
        is_stale(c, held, 'since it was held: .*(retention.ms|effective settings)')
        c.intact('bound_key', 'retention.ms=9000000000')
        held, line = hold(c, command)
        find('retention.ms 9000000000 -> 7', line)
        c.shows('set-config topics/bound_key segment.ms=800000', 'none')
        c.catch_up()
        confirm(c, held)
        c.shows('config topics/bound_key', 'retention.ms=7 segment.ms=800000')


@story
def a_new_acl_entry_voids_a_held_write(c):
    c.given('add-acl bound_acl LITERAL kim ALLOW', 'add-acl bound_acl LITERAL lee ALLOW')
    command = write_acls('bound_acl', kim='Allow')
    with unaware(c):
        for user, seen in ('max', False), ('ned', True):
            held, _ = hold(c, command)
            c.shows(f'add-acl bound_acl LITERAL {user} ALLOW', 'none')
            if seen:
                c.catch_up()
                c.settle()
            is_stale(c, held, 'since it was held: .*bound_acl|another client has changed these ACLs')
        c.shows('acls bound_acl', 'kim=ALLOW lee=ALLOW max=ALLOW ned=ALLOW')
        held, line = hold(c, command)
        find('User:max loses', line)
        confirm(c, held)
        c.shows('acls bound_acl', 'kim=ALLOW')


@story
def a_recreated_topic_voids_each_held_write(c):
    """The new topic differs only in its id."""
    config = 'cleanup.policy=compact retention.ms=-1'
    for number, command in enumerate(('mkdir admin/delete_topics/TOPIC', 'echo cleanup.policy=delete >> config/topics/TOPIC',
                                      'mkdir brokers/topics/TOPIC/partitions/1', write_plan('TOPIC', [1]))):
        topic = f'bound_id{number}'
        c.full_topic(topic, '1,2', config)
        with unaware(c):
            held, _ = hold(c, command.replace('TOPIC', topic))
            c.shows(f'delete {topic}', 'none')
            c.shows(f'create {topic} 1,2 {config}', 'none')
            c.shows(f'isr {topic}', '1,2')
            # In ZooKeeper mode, the last step of the deletion can remove the new topic's config. That step is over by now.
            c.shows(f'set-config topics/{topic} {config}', 'none')
            c.shows(f'config topics/{topic}', config)
            c.produce(topic)
            is_stale(c, held, f'since it was held: the id of topic {topic}')
        c.shows(f'replicas {topic}', '1,2')
        c.intact(topic, config)
        delete(c, topic)


@story
def the_record_names_the_writer_and_the_confirmer(c):
    def as_user(user, group, command):
        return f"setpriv --reuid={user} --regid={group} --clear-groups bash -c '{command}'"
    needs_root('act as another user')
    c.full_topic('witnessed')
    with confirming(c, 'allow_other', 'gid=4000', 'umask=002'):
        events = c.read('.state/events')
        held, _ = hold(c, as_user(4001, 4000, 'echo retention.ms=7 >> config/topics/witnessed'))
        command = f'echo {held} > .state/confirm'
        find('Permission denied', c.changes_nothing(as_user(4003, 4003, command))[1])
        assert 'user 4001' not in c.read('.state/events').removeprefix(events), 'a held write was recorded as done'
        c.intact('witnessed')
        events = c.logged('events', lambda: (c.sh(as_user(4002, 4000, command)), c.settle()))
        find(r'user 4001 .*witnessed.*, confirmed by user 4002\b', events)
        c.shows('config topics/witnessed', 'retention.ms=7')
        events = c.logged('events', lambda: (c.sh(as_user(4001, 4000, 'echo retention.ms=-1 >> config/topics/witnessed')), c.settle()))
        equal('confirmed' in find('user 4001 .*witnessed.*', events), False)


@story_on('real')
def a_producer_that_returns_stops_the_deletion_of_an_idle_topic(c):
    c.topic('revived', '1', 'retention.ms=-1')
    c.produce('revived', 5, days=23)
    try:
        with confirming(c):
            held_id, line = hold(c, 'mkdir admin/delete_topics/revived')
            find('up to 5 messages', line)
            c.produce('revived', 500, days=0)
            if 'last write unknown' in line:  # Kafka 2.8 does not tell it.
                return
            c.refused(f'echo {held_id} > .state/confirm', 'EBUSY', 'the end offsets of topic revived')
        c.shows('count revived', '505')
    finally:
        delete(c, 'revived')
