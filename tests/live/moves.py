"""Reassignments. A move to broker 9, which does not run, stays in progress."""
import json

from plans import assignments, restore
from story import EXTENDED, PLAN, equal, eventually, find, story, story_on, write_plan

ORDER = -2


def targets(text):
    return {entry['topic']: entry['replicas'] for entry in json.loads(text)['partitions']}


def moving(c, **expected):
    """Kafka and the plan file agree on the moves in progress."""
    c.shows('moves', ' '.join(f'{topic}-0' for topic in sorted(expected)) or 'none')
    if expected:
        eventually(lambda: equal(targets(c.sh(f'cat {PLAN}')), expected))
    eventually(lambda: equal('reassign_partitions' in c.sh('ls admin'), bool(expected)))


def hold(c, topic):
    c.full_topic(topic)
    c.sh(write_plan(topic, [9]))
    c.settle()
    moving(c, **{topic: [9]})


def move_to_2(c, topic, **fields):
    c.sh(write_plan(topic, [2], **fields))
    c.settle()
    c.shows(f'replicas {topic}', '2')
    c.has_messages(topic, 100)


def cancel(c, *topics):
    c.sh(f'rm {PLAN}')
    moving(c)
    for topic in topics:
        c.shows(f'replicas {topic}', '1')


# This story is the first, because later ones leave partitions that have no spare broker.
@story
def one_plan_drains_a_broker(c):
    before = assignments(c)
    c.full_topic('drained', '2/1/2')
    c.topic('drained_too', '2')
    c.sh('cat .state/plans/drain/2 > "$W/plan"')
    entries = json.loads((c.dir / 'plan').read_text())['partitions']
    equal([entry['partition'] for entry in entries if entry['topic'] == 'drained'], [0, 2])
    c.sh(f'cat .state/plans/drain/2 > {PLAN}')
    c.settle()
    assert not c.exists(PLAN)
    c.shows('replicas drained', '1/1/1')
    c.shows('replicas drained_too', '1')
    c.has_messages('drained', 100)
    restore(c, before)


@story_on('broker9')
def a_drain_plan_is_never_partial(c):
    c.topic('undrainable', '2')
    c.sh(write_plan('undrainable', [9]))
    moving(c, undrainable=[9])
    c.refused('cat .state/plans/drain/2', r'E\w+', 'undrainable')
    cancel(c)
    c.topic('no_spare', '1,2')
    c.refused('cat .state/plans/drain/2', r'E\w+', 'no_spare')


@story
def a_generated_plan_with_log_dirs_any_is_carried_out(c):
    c.full_topic('generated')
    move_to_2(c, 'generated', log_dirs=['any'])
    moving(c)


@story_on('broker9')
def a_plan_is_stored_with_znode_fields_only(c):
    c.topic('fields')
    c.sh(write_plan('fields', [9], log_dirs=['any']))
    moving(c, fields=[9])
    equal(json.loads(c.read(PLAN)), {'version': 1, 'partitions': [{'topic': 'fields', 'partition': 0, 'replicas': [9]}]})
    cancel(c, 'fields')


@story
def a_plan_that_names_another_log_dir_is_refused(c):
    c.refused(write_plan('cloned', [2], log_dirs=[str(c.log_dir(1))]), 'EINVAL', 'kafka-reassign-partitions')


@story
def a_rollback_plan_may_name_the_only_log_dir(c):
    """Since Kafka 4.4, kafka-reassign-partitions.sh --generate prints the current assignment with real paths."""
    c.full_topic('rolled_back', '2')
    c.sh(write_plan('rolled_back', [1]))
    c.settle()  # In ZooKeeper mode, brokers show the new replicas before the move has ended.
    c.shows('replicas rolled_back', '1')
    move_to_2(c, 'rolled_back', log_dirs=[str(c.log_dir(2))])


@story_on('broker9')
def rm_cancels_and_a_later_plan_works(c):
    hold(c, 'cancelled')
    cancel(c, 'cancelled')
    move_to_2(c, 'cancelled')


@story_on('broker9')
def an_empty_write_cancels_nothing(c):
    hold(c, 'emptied')
    for command in ':', 'echo':
        c.changes_nothing(f'{command} > {PLAN}')
    for file in PLAN, 'admin/preferred_replica_election':
        equal(c.changes_nothing(f'''echo '{{"version":1,"partitions":[]}}' > {file}''')[0], 0)
    moving(c, emptied=[9])
    cancel(c, 'emptied')


@story_on('broker9')
def a_second_plan_completes_while_the_first_continues(c):
    hold(c, 'overtaken')
    c.full_topic('overtaking')
    move_to_2(c, 'overtaking')
    moving(c, overtaken=[9])
    cancel(c, 'overtaken')


@story_on('broker9')
def the_file_lists_the_moves_of_two_plans_and_rm_cancels_both(c):
    hold(c, 'first')
    c.full_topic('second')
    c.sh(write_plan('second', [1, 9]))
    c.settle()
    moving(c, first=[9], second=[1, 9])
    cancel(c, 'first', 'second')
    move_to_2(c, 'second')


@story_on('broker9')
def a_second_plan_gives_a_partition_a_new_target(c):
    hold(c, 'redirected')
    c.sh(write_plan('redirected', [1, 9]))
    moving(c, redirected=[1, 9])
    move_to_2(c, 'redirected')
    moving(c)


@story_on('broker9')
def a_new_target_takes_effect_after_an_added_replica_has_caught_up(c):
    for topic in 'narrowed', 'widened':
        c.full_topic(topic)
        c.sh(write_plan(topic, [2, 9]))
        c.shows(f'isr {topic}', '1,2')
    move_to_2(c, 'narrowed')
    c.sh(write_plan('widened', [2, 9, 1]))
    moving(c, widened=[2, 9, 1])
    cancel(c, 'widened')
    c.has_messages('widened', 100)


@story_on('real')
def a_throttled_move_is_cancelled_and_later_completed(c):
    c.topic('throttled', '1', 'retention.ms=-1')
    c.produce('throttled', size=10000)
    c.sh('''printf '%s.replication.throttled.replicas=*\\n' leader follower >> config/topics/throttled
            echo leader.replication.throttled.rate=1 >> config/brokers/1
            echo follower.replication.throttled.rate=1 >> config/brokers/2''')
    try:
        c.catch_up()
        c.sh(write_plan('throttled', [2]))
        moving(c, throttled=[2])
        c.has_messages('throttled', 100)
        cancel(c, 'throttled')
        c.given('move throttled 2')  # rm may cancel a client's move only if the file lists it
        if 'broker9' in c.traits:
            c.sh(write_plan('cloned', [1, 9]))
            c.shows('moves', 'cloned-0 throttled-0')
        listed = targets(c.read(PLAN))
        c.sh(f'rm {PLAN}')
        c.shows('moves', 'none' if 'throttled' in listed else 'throttled-0')
        c.given('cancel-moves')
        c.sh(write_plan('throttled', [2]))
        moving(c, throttled=[2])
    finally:
        c.sh('''echo -leader.replication.throttled.rate >> config/brokers/1
                echo -follower.replication.throttled.rate >> config/brokers/2''')
    c.settle()
    assert not c.exists(PLAN)
    c.shows('replicas throttled', '2')
    c.has_messages('throttled', 100)
    c.sh('mkdir admin/delete_topics/throttled')
    c.shows('topics throttled', 'none')


@story_on('znodes')
def a_plan_for_an_unknown_broker_gives_a_warning(c):
    moving(c)
    c.topic('mistyped')
    find(r'broker.* 9\b', c.warning(write_plan('mistyped', [9])))
    cancel(c, 'mistyped')


# After each of these raw writes, Kafka's controller no longer watches the znode.

def plans_work_after(c, topic, jam):
    with c.mounted_with('raw'):
        c.sh(jam)
    c.settle()
    c.full_topic(f'after_{topic}')
    move_to_2(c, f'after_{topic}')
    move_to_2(c, topic)
    moving(c)


@story_on('znodes')
def plans_work_after_a_raw_removal(c):
    c.elect_controller()
    hold(c, 'raw_removed')
    plans_work_after(c, 'raw_removed', f'rm {PLAN}')


@story_on('znodes')
def plans_work_after_a_raw_overwrite(c):
    c.elect_controller()
    hold(c, 'raw_overwritten')
    plans_work_after(c, 'raw_overwritten', write_plan('raw_overwritten', [1, 9]))


@story_on('znodes')
def plans_work_after_a_raw_plan_with_log_dirs(c):
    c.elect_controller()
    c.full_topic('raw_log_dirs')
    plans_work_after(c, 'raw_log_dirs', write_plan('raw_log_dirs', [2], log_dirs=['any']))


@story_on('zk')
def check_reports_a_plan_that_the_controller_cannot_parse(c):
    with c.mounted_with('raw'):
        c.sh(write_plan('cloned', [2], log_dirs=['any']))
        if EXTENDED:  # settled gives up on an ignored plan after 10 seconds
            c.settle()
    find(f'^error .*/{PLAN}: .*log_dirs', c.read('.state/check'))
    cancel(c, 'cloned')


@story_on('znodes')
def plans_work_after_a_raw_write_of_no_plan(c):
    c.full_topic('raw_empty')
    with c.mounted_with('raw'):
        c.sh(f'echo {{}} > {PLAN}')
    c.settle()
    move_to_2(c, 'raw_empty')
