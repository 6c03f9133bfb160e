"""Writes whose rules are special to kafka://, where the mount's copy of the metadata can be stale."""
from story import equal, find, scaled, story_on, write_acls, write_json, write_plan


def unseen(c, *requests):
    """Changes by another client. A mount with refresh=0 does not see them."""
    for request in requests:
        c.shows(request, 'none')
    c.catch_up()
    c.await_brokers()


@story_on('kafka')
def a_change_is_visible_when_its_call_returns(c):
    with c.mounted_with('refresh=1'):
        for n in range(900000, 900000 + scaled(5, 20)):
            c.sh(f'''set -x; {write_json({'partitions': 1}, 'brokers/topics/own')}; test -d brokers/topics/own/partitions/0
                     mkdir brokers/topics/own/partitions/1; grep '"1":' brokers/topics/own/.data
                     echo segment.ms={n} >> config/topics/own; grep {n} config/topics/own
                     echo producer_byte_rate={n} >> config/clients/own; grep {n} config/clients/own
                     {write_acls('own', **{f'u{n}': 'Allow'})}; grep u{n} kafka-acl/Topic/own
                     mkdir admin/delete_topics/own; test ! -e brokers/topics/own''')


@story_on('kafka')
def a_config_write_respects_a_change_that_the_mount_has_not_seen(c):
    for topic in 'stale_append', 'stale_overwrite', 'stale_remove', 'stale_same':
        c.topic(topic, '1', 'segment.ms=800000')
    with c.mounted_with('refresh=0'):
        for topic, change, command, result in (
                ('stale_append', 'flush.ms=5000', 'echo segment.ms=700000 >>', 'flush.ms=5000 segment.ms=700000'),
                ('stale_overwrite', 'retention.ms=-1', 'echo segment.ms=700000 >', 'retention.ms=-1 segment.ms=700000'),
                ('stale_remove', 'retention.ms=-1', 'rm', 'retention.ms=-1 segment.ms=800000'),
                ('stale_same', 'segment.ms=600000', 'echo segment.ms=800000 >>', 'segment.ms=800000')):
            c.settle()
            unseen(c, f'set-config topics/{topic} {change}')
            find('{"segment.ms":"800000"}', c.read(f'config/topics/{topic}'))
            equal(c.attempt(f'{command} config/topics/{topic}')[0], int(command == 'rm'))
            c.catch_up()
            c.shows(f'config topics/{topic}', result)


@story_on('kafka')
def a_guard_respects_a_fallback_that_the_mount_has_not_seen(c):
    c.topic('stale_fallback', '1', 'retention.bytes=-1')
    with c.mounted_with('refresh=0'):
        c.settle()
        try:
            unseen(c, 'set-config brokers/ log.retention.bytes=1000000000')
            find('not permitted', c.attempt('rm config/topics/stale_fallback')[1])
        finally:
            unseen(c, 'set-config brokers/ log.retention.bytes=')
        c.sh('rm config/topics/stale_fallback')


@story_on('kafka')
def an_acl_edit_keeps_a_deny_that_the_mount_has_not_seen(c):
    c.given('add-acl stale LITERAL kim ALLOW')
    with c.mounted_with('refresh=0'):
        c.settle()
        unseen(c, 'add-acl stale LITERAL lee DENY')
        c.attempt('sed -i s/kim/max/ kafka-acl/Topic/stale')
    c.catch_up()
    find('lee=DENY', c.ask('acls stale'))


@story_on('kafka')
def a_deletion_spares_a_recreated_topic_that_the_mount_has_not_seen(c):
    c.topic('recreated')
    with c.mounted_with('refresh=0'):
        c.settle()
        unseen(c, 'delete recreated', 'create recreated 1 retention.ms=-1')
        c.produce('recreated')
        assert c.attempt('mkdir admin/delete_topics/recreated')[0] != 0, 'the deletion was accepted'
        c.intact('recreated')
        c.sh('cat .state/settled; mkdir admin/delete_topics/recreated')
        c.shows('topics recreated', 'none')


@story_on('kafka')
def an_unknown_topic_or_broker_is_refused(c):
    for command in 'echo segment.ms=800000 >> config/topics/ordres', 'mkdir admin/delete_topics/ordres', write_plan('ordres', [1]):
        c.refused(command, 'ENOENT')
    c.refused(write_plan('cloned', [7]), 'EINVAL', r'\b7\b')
    c.shows('topics ordres', 'none')


@story_on('kafka')
def a_list_of_deletions_reports_each_failure_and_deletes_nothing(c):
    c.topic('listed')
    command = write_json({'version': 1, 'topics': ['absent_a', 'listed', 'absent_b']}, 'admin/delete_topics/.data')
    errors = c.logged('errors', lambda: c.attempt(command))
    find('absent_a', errors)
    find('absent_b', errors)
    equal(c.ask('topics listed'), 'listed')
    c.sh('mkdir admin/delete_topics/listed')


@story_on('kafka')
def a_topic_without_partitions_exists_only_in_the_mount(c):
    c.sh('mkdir brokers/topics/placed_later; cat .state/settled; test -d brokers/topics/placed_later')
    c.catch_up()
    c.shows('topics placed_later', 'none')
    c.sh('mkdir -p brokers/topics/placed_later/partitions/0')
    c.shows('replica-counts placed_later', '1')


@story_on('kafka4')
def the_cluster_decides_which_values_are_valid(c):
    c.topic('modern')
    c.refused('echo segment.bytes=1000 >> config/topics/modern', 'EINVAL', 'segment.bytes')
    c.sh('echo max.decompressed.message.bytes=5000000 >> config/topics/modern')
    c.shows('config topics/modern', 'max.decompressed.message.bytes=5000000')
