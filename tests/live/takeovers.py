"""A plan that is written again takes over its running moves, and the removal of their throttle."""
import jvm
from slow_moves import NO_LISTS, PROMPT_CONFIGS, has_arrived, has_no_lists, has_rates, is_throttled, set_rates, slow_topics
from story import PLAN, equal, find, story, story_on, write_plan
from throttles import FOLLOWER, LEADER, THROTTLE

NEEDS = 'primary', 'real'
TAKEN = 'takes over the throttle.* removes the rate 1000 from brokers 1, 2'


def errors_of(c, command):
    """Unlike warning(), it does not wait for the moves."""
    return c.logged('errors', lambda: c.sh(command))


def abandon(c, topic):
    c.sh(f'echo 1K > {THROTTLE}; {write_plan(topic, [2])}')
    c.mount()
    is_throttled(c, topic, 1000)


def finish(c, topic):
    c.sh(f'echo 1G > {THROTTLE}')
    c.settle()
    c.kill()  # What settled has not waited for stays undone.
    has_arrived(c, topic)
    has_rates(c, None)


@story
def a_rate_in_a_new_mount_warns_and_applies_when_the_plan_is_written_again(c):
    with slow_topics(c, 'orphan'):
        abandon(c, 'orphan')
        find(f'admin/throttle: .*orphan-0.*write their plan to {PLAN} again', errors_of(c, f'echo 2K > {THROTTLE}'))
        is_throttled(c, 'orphan', 1000)
        find(TAKEN, errors_of(c, write_plan('orphan', [2])))
        is_throttled(c, 'orphan', 2000)
        finish(c, 'orphan')
        has_no_lists(c, 'orphan')


@story
def a_mount_without_a_rate_keeps_the_throttle_until_the_move_ends(c):
    with slow_topics(c, 'inherited'):
        abandon(c, 'inherited')
        find(TAKEN, errors_of(c, write_plan('inherited', [2])))
        is_throttled(c, 'inherited', 1000)
        c.sh(f'rm {PLAN}')
        c.settle()
        c.kill()
        has_rates(c, None)
        has_no_lists(c, 'inherited')


@story
def the_throttle_of_a_move_that_has_ended_is_removed(c):
    with slow_topics(c, 'ended'):
        abandon(c, 'ended')
        set_rates(c, 1000000000)
        has_arrived(c, 'ended')
        find('removes the rate 1000000000 from brokers 1, 2', c.warning(write_plan('ended', [2])))
        c.kill()
        has_rates(c, None)
        has_no_lists(c, 'ended')


@story
def a_list_with_a_star_stays(c):
    stars = f'{FOLLOWER}.replicas=* {LEADER}.replicas=*'
    with slow_topics(c, 'starred'):
        c.given(f'set-config topics/starred {stars}')
        set_rates(c, 1000)
        c.shows('move starred 2', 'none')
        find(TAKEN, errors_of(c, write_plan('starred', [2])))
        equal(c.ask('moves'), 'starred-0')
        finish(c, 'starred')
        c.shows('config topics/starred', f'{stars} {NO_LISTS}')


@story_on(PROMPT_CONFIGS)
def a_move_that_the_tool_of_kafka_has_throttled_is_taken_over(c):
    with slow_topics(c, 'by_tool'):
        c.sh(f'''{write_plan("by_tool", [2]).removesuffix(PLAN)} "$W/plan"
                 "{jvm.__file__}" run org.apache.kafka.tools.reassign.ReassignPartitionsCommand \\
                     --bootstrap-server {c.address(1)} --execute --throttle 1000 --reassignment-json-file "$W/plan"''')
        is_throttled(c, 'by_tool', 1000)
        find(TAKEN, errors_of(c, f'cat "$W/plan" > {PLAN}'))
        finish(c, 'by_tool')
        has_no_lists(c, 'by_tool')
