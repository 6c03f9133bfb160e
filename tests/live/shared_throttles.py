"""A broker's rate is shared by the throttled moves of several mounts."""
import contextlib

from slow_moves import PROMPT_CONFIGS, colleague, has_no_lists, has_rates, is_throttled, set_rates, slow_topics
from story import PLAN, Story, eventually, find, story, story_on, write_plan
from throttles import THROTTLE

NEEDS = 'primary', 'real'
STANDING = 700000000


@contextlib.contextmanager
def two_moves(c, name, first_rate, second_rate, standing=None):
    """Yields two pairs of a mount and the topic that it moves, in the order in which they have started."""
    topics = f'{name}_first', f'{name}_second'
    with slow_topics(c, *topics), colleague(c) as other:
        if standing:
            set_rates(c, standing)
        movers = list(zip((c, other), topics))
        for (mount, topic), rate in zip(movers, (first_rate, second_rate)):
            mount.sh(f'echo {rate} > {THROTTLE}; {write_plan(topic, [2])}')
            has_rates(c, rate)
        c.shows('moves', ' '.join(f'{topic}-0' for topic in topics))
        for mount, _ in movers:  # A kafka:// mount learns of the other's move by polling.
            eventually(lambda: find(f'(?s){topics[0]}.*{topics[1]}', mount.read('.state/tables/moves')))
        yield movers


def end(c, mount, topic):
    """A move back ends at once, whereas a higher rate would also end the other move. The lists go after the rates."""
    mount.sh(write_plan(topic, [1]))
    c.shows(f'replicas {topic}', '1')
    has_no_lists(c, topic)


def ending_in_turn(second_rate, order, standing):
    def run(c):
        with two_moves(c, f'shared_{second_rate}_{order}_{standing}', 1000, second_rate, standing) as movers:
            early, late = movers if order == 'first' else reversed(movers)
            end(c, *early)
            is_throttled(c, late[1], second_rate)
            end(c, *late)
            early[0].settle()
            has_rates(c, standing)
            for mount, _ in movers:  # Neither mount puts a rate back at its end.
                mount.unmount()
            has_rates(c, standing)
    return Story(f'{__name__}: of two moves with {"one rate" if second_rate == 1000 else "two rates"} the {order} ends early, '
                 f'and the other keeps its throttle; then {"the standing" if standing else "no"} rate is left', run,
                 (PROMPT_CONFIGS,) if second_rate == 1000 else ())


def unmounting(order):
    def run(c):
        with two_moves(c, f'left_{order}', 1000, 2000) as movers:
            early, late = movers if order == 'first' else reversed(movers)
            end(c, *early)
            early[0].unmount()
            is_throttled(c, late[1], 2000 if order == 'first' else 1000)
            end(c, *late)
            has_rates(c, None)
    return Story(f'{__name__}: the {order} mount ends, and the other removes the rate after its move', run)


@story_on(PROMPT_CONFIGS)
def settled_does_not_wait_for_the_move_of_another_mount(c):
    with two_moves(c, 'awaited', 1000, 1000) as ((_, mine), (_, theirs)):
        end(c, c, mine)
        c.settle()
        is_throttled(c, theirs, 1000)


@story
def a_cancel_names_the_moves_of_others(c):
    with slow_topics(c, 'named'), colleague(c) as other:
        c.sh(f'echo 1K > {THROTTLE}; {write_plan("named", [2])}')
        is_throttled(c, 'named', 1000)
        other.settle()
        find('did not start: named-0$', other.warning(f'rm {PLAN}'))
        c.shows('moves', 'none')
        has_rates(c, None)
        has_no_lists(c, 'named')


# tests/unit/admin/mover has the other orders, with a clock that does not wait for the periods of watching a rate.
STORIES = [ending_in_turn(1000, 'first', None), ending_in_turn(2000, 'second', STANDING),
           unmounting('first'), unmounting('second'), settled_does_not_wait_for_the_move_of_another_mount,
           a_cancel_names_the_moves_of_others]
