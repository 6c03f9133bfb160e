"""What cancels a move, and what becomes of its throttle."""
import shlex

import jvm
from replacements import REPLACE
from slow_moves import PROMPT_CONFIGS, has_arrived, has_no_lists, has_rates, is_throttled, slow_topics
from story import PLAN, equal, eventually, find, story_on, write_plan
from throttles import THROTTLE

NEEDS = 'primary', 'real'


def save_plan(topic):
    return f'{write_plan(topic, [2]).removesuffix(PLAN)} "$W/plan"'


def start_with_tool(c, topic):
    c.sh(f'''{save_plan(topic)}
             "{jvm.__file__}" run org.apache.kafka.tools.reassign.ReassignPartitionsCommand --additional \\
                 --bootstrap-server {c.address(1)} --execute --throttle 1000 --reassignment-json-file "$W/plan"''')


def start_in_earlier_mount(c, topic):
    c.sh(f'echo 1K > {THROTTLE}; {write_plan(topic, [2])}')
    c.mount()
    is_throttled(c, topic, 1000)


def cancel(c, topic):
    find('removes the rate 1000 from brokers 1, 2', c.warning(f'rm {PLAN}'))
    c.shows(f'replicas {topic}', '1')
    has_no_lists(c, topic)


@story_on(PROMPT_CONFIGS)
def only_rm_cancels_the_move_of_an_earlier_mount_and_its_rate_goes_to_the_undo_script(c):
    with slow_topics(c, 'unreplaced'):
        start_in_earlier_mount(c, 'unreplaced')
        c.sh(save_plan('unreplaced'))
        for tool in 'mv', 'install', 'tar':
            c.refused(f'{shlex.quote(str(REPLACE))} {tool} {PLAN} "$(cat "$W/plan")"', 'EPERM', 'in order to replace')
        is_throttled(c, 'unreplaced', 1000)
        cancel(c, 'unreplaced')
        has_rates(c, None)
        equal(c.ask('moves'), 'none')
        c.sh('cat .state/undo > "$W/undo"; { dash "$W/undo"; echo "status $?"; } > "$W/undo.log" 2>&1 &')
        eventually(lambda: find('waiting for a move', (c.dir / 'undo.log').read_text()))
        is_throttled(c, 'unreplaced', 1000)
        c.sh(f'echo 100M > {THROTTLE}')
        equal(eventually(lambda: find(r'^status (\d+)', (c.dir / 'undo.log').read_text())), '0')
        has_arrived(c, 'unreplaced')
        c.settle()
        has_rates(c, None)


@story_on(PROMPT_CONFIGS)
def tar_cancels_no_move_without_the_guards(c):
    with slow_topics(c, 'untarred'):
        start_in_earlier_mount(c, 'untarred')
        c.mount('noguard')
        c.sh(f'{shlex.quote(str(REPLACE))} tar {PLAN} "$(cat {PLAN})"')
        equal(c.ask('moves'), 'untarred-0')
        is_throttled(c, 'untarred', 1000)


@story_on('kafka', PROMPT_CONFIGS)
def a_cancel_removes_the_throttle_of_the_tool_of_kafka(c):
    with slow_topics(c, 'tool_cancelled'):
        start_with_tool(c, 'tool_cancelled')
        is_throttled(c, 'tool_cancelled', 1000)
        c.mount()
        cancel(c, 'tool_cancelled')
        c.kill()  # What settled has not waited for stays undone.
        has_rates(c, None)


@story_on('zk')
def a_rate_stays_for_a_move_that_the_file_does_not_list(c):
    with slow_topics(c, 'named_move', 'unlisted_move'):
        start_in_earlier_mount(c, 'named_move')
        start_with_tool(c, 'unlisted_move')
        eventually(lambda: find('unlisted_move', c.read('.state/tables/moves')))
        cancel(c, 'named_move')
        is_throttled(c, 'unlisted_move', 1000)
        c.ask('cancel-moves')
        has_rates(c, None)
