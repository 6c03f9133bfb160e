"""Creating and deleting topics. A topic with a replica on broker 9, which is not registered, cannot finish deletion."""
import re

from story import equal, eventually, find, printed_command, story, story_on, write_json


def start_endless_deletion(c, topic):
    find(r'broker.* 9\b', c.warning(write_json({'version': 1, 'partitions': {'0': [1, 9]}}, f'brokers/topics/{topic}')))
    c.shows(f'replicas {topic}', '1,9')
    c.sh(f'mkdir admin/delete_topics/{topic}')
    c.settle()
    c.ask('moves')  # the controller answers this after it has handled the marker


@story_on('clone')
def clone_prints_a_mount_command_with_guard(c):
    find('kafkafs .*-o guard', c.instructions)


@story
def a_topic_is_created_by_counts(c):
    c.sh(write_json({'partitions': 3, 'replication_factor': 2, 'config': {'cleanup.policy': 'compact'}},
                    'brokers/topics/placed_by_counts'))
    c.shows('isr placed_by_counts', '1,2/1,2/1,2')
    c.produce('placed_by_counts')
    c.intact('placed_by_counts', 'cleanup.policy=compact')
    c.sh(write_json({'partitions': 2}, 'brokers/topics/placed_by_default'))
    c.shows('replica-counts placed_by_default', '1/1')


@story
def impossible_counts_create_nothing(c):
    for fields, reason in (({'partitions': 0}, 'partitions'), ({'replication_factor': 4}, '[Rr]eplication.factor'),
                           ({'config': {'retention.ms': 'forever'}}, 'forever')):
        c.refused(write_json({'partitions': 1, **fields}, 'brokers/topics/impossible'), 'EINVAL', reason)


@story
def a_directory_without_partitions_takes_counts(c):
    c.sh('mkdir brokers/topics/placed_late')
    c.sh(write_json({'partitions': 2, 'replication_factor': 2, 'config': {'retention.ms': '-1'}},
                    'brokers/topics/placed_late/.data'))
    c.shows('isr placed_late', '1,2/1,2')
    c.produce('placed_late')
    c.intact('placed_late')
    c.refused(write_json({'partitions': 3}, 'brokers/topics/placed_late/.data'), 'EINVAL', 'new topic only')


@story
def settled_waits_for_the_states_of_new_partitions(c):
    for topic in 'placed_a', 'placed_b', 'placed_c':
        partitions = f'brokers/topics/{topic}/partitions/{{0..2}}'
        c.sh(f'mkdir -p {partitions}; cat .state/settled {partitions}/state')
        c.shows(f'replica-counts {topic}', '1/1/1')


@story
def removing_a_topic_directory_prints_the_command_that_deletes_it(c):
    c.full_topic('unwanted')
    for command in 'rm brokers/topics/unwanted/.data', 'rm -rf brokers/topics/unwanted/partitions', 'rm -r brokers/topics/unwanted':
        errors = c.logged('errors', lambda: c.refused(command, 'EPERM'))
        reason = re.findall('.* EPERM .*', errors)[-1]  # A recursive removal is refused several times.
        find('mkdir admin/delete_topics/unwanted$', reason)
    c.intact('unwanted')
    c.sh(printed_command(reason))
    c.settle()
    assert not c.exists('brokers/topics/unwanted'), f'the printed command did not delete the topic: {reason}'
    c.shows('topics unwanted', 'none')


@story
def a_directory_without_partitions_gives_a_warning_whose_command_works(c):
    equal(c.warning('mkdir -p brokers/topics/placed_at_once/partitions/0'), '')
    warning = c.warning('mkdir brokers/topics/placed_from_bare')
    if 'znodes' in c.traits:
        c.sh('test -s brokers/topics/placed_from_bare/.data')  # Null data would stop the next controller.
    c.shows('topics placed_from_bare', 'none')
    equal(c.warning(find('mkdir -p .*', warning)), '')
    c.settle()
    c.shows('replica-counts placed_from_bare', '1')


@story
def an_internal_topic_cannot_be_deleted(c):
    for command in ('mkdir admin/delete_topics/__consumer_offsets', 'touch admin/delete_topics/__consumer_offsets',
                    write_json({'version': 1, 'topics': ['cloned', '__consumer_offsets']}, 'admin/delete_topics/.data')):
        c.refused(command, 'EPERM', 'noguard')
    if 'real' in c.traits:
        c.shows('committed readers', '42')


@story
def control_noguard_deletes_an_internal_topic(c):
    c.topic('__transaction_state')
    c.refused('mkdir admin/delete_topics/__transaction_state', 'EPERM')
    with c.mounted_with('noguard'):
        c.sh('mkdir admin/delete_topics/__transaction_state')
        c.shows('topics __transaction_state', 'none')


@story_on('znodes')
def a_stuck_deletion_does_not_count_for_safe_to_stop(c):
    before = c.read('.state/brokers/1/safe_to_stop')
    start_endless_deletion(c, 'doomed')
    eventually(lambda: equal(c.read('.state/brokers/1/safe_to_stop'), before))
    c.topic('needed')
    assert c.read('.state/brokers/1/safe_to_stop') != before
    c.finish_deletions()


@story_on('znodes')
def a_delete_marker_is_removed_only_with_noguard(c):
    start_endless_deletion(c, 'stuck')
    c.refused('rmdir admin/delete_topics/stuck', 'EBUSY', 'noguard')
    find('^(queued|started|ineligible)', c.read('.state/topics/stuck/deletion'))
    with c.mounted_with('noguard'):
        c.sh('rmdir admin/delete_topics/stuck')
        equal(c.exists('admin/delete_topics/stuck'), False)
        c.sh('mkdir admin/delete_topics/stuck')
    c.finish_deletions()


@story
def a_symbolic_link_is_refused_with_a_reason(c):
    c.refused('ln -s cloned brokers/topics/alias', 'EPERM', 'link')


@story
def a_copy_of_a_topic_has_the_same_replicas(c):
    c.topic('original', '2,1')
    c.sh('cp -r brokers/topics/original brokers/topics/duplicate')
    c.shows('replicas duplicate', '2,1')


def copy_saved_topic(c, topic, **fields):
    """Saves a topic's directory, and returns the command that copies it into the mount."""
    c.sh(f'mkdir -p "$W/{topic}"; ' + write_json({'version': 2, **fields}, f'"$W/{topic}/.data"'))
    return f'cp -r "$W/{topic}" brokers/topics'


@story_on('kafka')
def a_topic_on_unknown_brokers_is_refused_with_a_command_that_works(c):
    c.refused(write_json({'version': 1, 'partitions': {'0': [1], '1': [9]}}, 'brokers/topics/placed_abroad'),
              'EINVAL', 'partition 1 would have no leader')
    reason = c.warning('! ' + copy_saved_topic(c, 'placed_abroad', partitions={'0': [11, 12]}))
    c.sh(printed_command(find('EINVAL.*11,12.*', reason)))
    c.shows('isr placed_abroad', '1,2')


@story
def a_topic_saved_during_a_move_gives_a_warning_whose_command_works(c):
    warning = c.warning(copy_saved_topic(c, 'midway', partitions={'0': [2, 1]}, adding_replicas={'0': [2]},
                                         removing_replicas={'0': [1]}))
    c.shows('replicas midway', '2,1')
    c.sh(printed_command(warning))
    c.shows('replicas midway', '2')
    c.settle()
    warning = c.warning('cp "$W/midway/.data" brokers/topics/midway_file')
    c.shows('replicas midway_file', '2,1')
    c.sh(find('extra replicas: (.*)', warning))
    c.shows('replicas midway_file', '2')


@story_on('zk')
def staged_znodes_in_a_real_zookeeper_have_no_effect_and_go_with_the_topic(c):
    staged = 'brokers/topics/with_staged/staged'
    c.full_topic('with_staged')
    c.refused(f'mkdir {staged}', 'EPERM', 'no effect on a live cluster')
    with c.mounted_with('raw'):
        c.sh(f'mkdir -p {staged}/offsets; echo -n "0 0 -1" > {staged}/offsets/0')
    c.elect_controller()
    c.has_messages('with_staged', 100)
    find('^with_staged 0 0 100 ', c.read('.state/topics/with_staged/offsets'))
    c.refused("echo 'with_staged 0 0 5 -' > .state/topics/with_staged/offsets", 'EPERM', 'only a hosted cluster')
    c.given('delete with_staged')
    eventually(lambda: equal(c.exists('brokers/topics/with_staged'), False))
