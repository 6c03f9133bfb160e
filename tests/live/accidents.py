"""Shell accidents lose no messages. Each is then repeated with -o noguard, to show that it would."""
from story import find, story
from topics import start_endless_deletion

ORDER = 1  # the controls drop the settings of other topics
NEEDS = 'primary',


def loses_messages_without_guards(c, topic, command, config='none'):
    with c.mounted_with('noguard'):
        c.attempt(command)
    c.shows(f'config topics/{topic}', config)
    c.has_messages(topic, 0)


@story
def overwriting_instead_of_appending_keeps_compaction(c):
    c.full_topic('compacted', '1', 'cleanup.policy=compact segment.ms=800000')
    command = 'echo max.message.bytes=2000000 > config/topics/compacted'
    find('cleanup.policy', c.warning(command))
    c.intact('compacted', 'cleanup.policy=compact max.message.bytes=2000000')
    loses_messages_without_guards(c, 'compacted', command, 'max.message.bytes=2000000')


@story
def sed_with_a_backup_and_an_invalid_value_keeps_the_retention(c):
    c.full_topic('misedited')
    command = 'sed -i.bak s/-1/forever/ config/topics/misedited'
    c.refused(command, 'EPERM|EINVAL')
    c.intact('misedited')
    if 'znodes' in c.traits:  # kafka:// refuses the rename with -o noguard too
        loses_messages_without_guards(c, 'misedited', command)


@story
def rsync_delete_keeps_the_retention_of_a_newer_topic(c):
    c.settle()  # On kafka://, a config file that an earlier story has removed returns, empty, with the next refresh.
    c.sh('cp -r config/topics "$W/checkout"')
    c.full_topic('newer')
    command = 'rsync -rc --delete "$W/checkout/" config/topics/'
    c.refused(command, 'EPERM', 'retention.ms')
    c.intact('newer')
    loses_messages_without_guards(c, 'newer', command)


@story
def a_recursive_removal_of_the_mount_changes_nothing(c):
    for command in 'rm -rf "$W/parent"', 'rm -rf "$W/parent/mnt"', 'find "$W/parent" -delete':
        c.refused(command, 'EPERM')
    c.intact('cloned')
    c.shows('quotas client-id=cloned', 'consumer_byte_rate=7000')
    c.topic('after_removal', '1', 'segment.ms=800000')
    c.sh('rm config/topics/after_removal')  # another process is not affected
    c.shows('config topics/after_removal', 'none')


@story
def a_restored_backup_starts_no_deletion(c):
    # as if the backup had the marker of an earlier topic with the same name
    if 'znodes' in c.traits:
        start_endless_deletion(c, 'earlier')
        c.sh('cp -r . "$W/backup"; mv "$W"/backup/admin/delete_topics/{earlier,reborn}')
    else:  # no deletion is ever pending here, so the marker is one that a zk:// mount showed
        c.attempt('cp -r . "$W/backup"')  # a dead broker's settings cannot be read
        c.sh('mkdir -m 555 "$W/backup/admin/delete_topics/reborn"')
    c.full_topic('reborn')
    for command in ('cp -a "$W/backup/admin" .', 'rsync -r "$W/backup/admin" .', 'rsync -a "$W/backup/admin" .',
                    'tar c -C "$W/backup" admin | tar x'):
        c.refused(command, 'EPERM', 'mkdir .?admin/delete_topics/reborn')
    c.attempt('cp -r "$W/backup/." .')
    c.settle()
    c.intact('reborn')
    with c.mounted_with('noguard'):
        c.attempt('cp -r "$W/backup/admin" .')
        c.settle()
        c.intact('reborn')
        c.sh('cp -r "$W/backup/admin/delete_topics/reborn" admin/delete_topics')
        c.shows('topics reborn', 'none')
    c.finish_deletions()
