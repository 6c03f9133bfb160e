""".state/admin/max_moves. A low rate keeps the first moves running, so that the others wait."""
import contextlib
import json
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from slow_moves import has_arrived, has_no_lists, has_rates, slow_topics
from story import EXTENDED, PATIENCE, PLAN, equal, find, story, story_on, write_moves
from throttles import THROTTLE

NEEDS = 'primary', 'real'
LIMIT = 2


def listed(c):
    """The partitions in the plan file."""
    try:
        return {entry['partition'] for entry in json.loads(c.read(PLAN))['partitions']}
    except FileNotFoundError:
        return set()


def write_all(topic, partitions):
    return write_moves({(topic, n): [2] for n in range(partitions)})


@contextlib.contextmanager
def paced(c, topic, partitions):
    with slow_topics(c, topic, partitions=partitions):
        c.sh(f'echo 1K > {THROTTLE}; echo {LIMIT} > .state/admin/max_moves; {write_all(topic, partitions)}')
        c.shows('moves', ' '.join(f'{topic}-{n}' for n in range(LIMIT)))
        equal(listed(c), set(range(partitions)))
        yield


def watch_until_settled(c):
    """Kafka never has too many copies, and no move leaves the file and comes back."""
    before, deadline = listed(c), time.monotonic() + 2 * PATIENCE
    reader = subprocess.Popen(['bash', '-ec', f'echo 1G > {THROTTLE}; cat .state/settled'], cwd=c.root, stdout=subprocess.DEVNULL)
    while reader.poll() is None:
        assert time.monotonic() < deadline, 'settled does not return'
        copies, now = c.rows('copy-rows'), listed(c)
        assert len(copies) <= LIMIT, copies
        assert now <= before, f'{PLAN} listed {before}, and then {now}'
        before = now
        time.sleep(0.005)  # The brokers need the processor too.
    equal(reader.returncode, 0)
    assert not c.exists(PLAN)


def is_finished(c, topic, assignment):
    c.kill()  # What settled has not waited for stays undone.
    has_arrived(c, topic, assignment)
    has_rates(c, None)
    has_no_lists(c, topic)


@story
def a_plan_stays_within_the_limit_and_settled_waits_for_all_of_it(c):
    with paced(c, 'paced', 9):
        equal(c.sh('grep -cw paced .state/tables/moves'), '9')
        watch_until_settled(c)
        is_finished(c, 'paced', '/'.join('2' * 9))


@story
def rm_drops_the_waiting_moves(c):
    with paced(c, 'dropped', 4):
        c.sh(f'rm {PLAN}; echo 1G > {THROTTLE}')
        c.settle()
        assert not c.exists(PLAN)
        is_finished(c, 'dropped', '1/1/1/1')


@story
def a_waiting_move_whose_assignment_has_changed_is_skipped(c):
    with paced(c, 'skipped', 4):
        def reassign_and_finish():
            c.shows('move skipped 2/2/1,2', 'none')
            c.sh(f'echo 1G > {THROTTLE}')
            find('Operation canceled', c.attempt('cat .state/settled')[1])
        find('move of skipped-2 was skipped: its assignment has changed', c.logged('errors', reassign_and_finish))
        c.settle()
        c.shows('moves', 'none')  # The other client's move may be the last to end.
        is_finished(c, 'skipped', '2/2/1,2/2')


@story
def an_unmount_drops_the_waiting_moves_and_the_same_plan_continues(c):
    with paced(c, 'continued', 5):
        c.mount()
        find('waiting moves were dropped: continued-2, continued-3, continued-4', (c.dir / 'kafkafs.log').read_text())
        equal(listed(c), {0, 1})
        c.sh(f'echo 1K > {THROTTLE}; echo {LIMIT} > .state/admin/max_moves; {write_all("continued", 5)}')
        equal(c.ask('moves'), 'continued-0 continued-1')
        watch_until_settled(c)
        is_finished(c, 'continued', '2/2/2/2/2')


def start_run(c, script):
    """Starts --run, whose undo script goes to $W/state."""
    return subprocess.Popen([c.kafkafs, '-o', c.options, *c.arguments, '--run', c.source, '--', 'bash', '-ec', script],
                            env={**c.env, 'XDG_STATE_HOME': f'{c.dir}/state'}, stderr=subprocess.PIPE, text=True)


def ends_with(run, status):
    said = run.communicate(timeout=2 * PATIENCE)[1]
    assert run.returncode == status, f'status {run.returncode}: {said}'
    return said


@story
def run_stays_for_its_moves_and_the_undo_of_an_interrupted_one_leaves_no_throttle(c):
    shutil.rmtree(c.dir / 'state', ignore_errors=True)
    plan = f'echo 1 > .state/admin/max_moves; {write_all("stayed", 3)}'
    with slow_topics(c, 'stayed', partitions=3):
        run = start_run(c, f'echo 1K > {THROTTLE}; {plan}')
        assert any('waiting until these' in line for line in run.stderr)
        run.terminate()
        find('the throttle stays', ends_with(run, 1))
        ends_with(start_run(c, 'sh "$W"/state/kafkafs/undo-*'), 0)
        has_arrived(c, 'stayed', '1/1/1')
        has_rates(c, None)
        has_no_lists(c, 'stayed')
        find('the moves have ended', ends_with(start_run(c, f'echo 1G > {THROTTLE}; {plan}'), 0))
        is_finished(c, 'stayed', '2/2/2')


@story
def a_plan_goes_on_when_its_destination_returns(c):
    with paced(c, 'resumed', 5):
        def stop_destination():
            c.servers.stop(2)
            c.connect(c.brokers)
            c.settle()
        try:
            find('3 moves are still waiting, because their brokers are down', c.logged('errors', stop_destination))
            equal(listed(c), set(range(5)))
            equal(c.ask('moves'), 'resumed-0 resumed-1')
        finally:
            c.revive()
        watch_until_settled(c)
        is_finished(c, 'resumed', '2/2/2/2/2')


@story_on('zk')
def two_mounts_lose_none_of_each_others_moves(c):
    """Empty partitions move at once, so each mount often finds a znode that the other has just created."""
    topics, partitions = ('rival1', 'rival2'), 60
    c.given(*(f'create {topic} ' + '/'.join('1' * partitions) for topic in topics))
    with c.second_mount(topics[0], c.source, 'write') as left, c.second_mount(topics[1], c.source, 'write') as right:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda mount: mount.sh(
                f'echo 1 > .state/admin/max_moves; {write_all(mount.name, partitions)}; cat .state/settled'), (left, right)))
        for mount in left, right:
            c.shows(f'replicas {mount.name}', '/'.join('2' * partitions))
    c.given(*(f'delete {topic}' for topic in topics))


STORIES = [two_mounts_lose_none_of_each_others_moves,
           a_plan_stays_within_the_limit_and_settled_waits_for_all_of_it, rm_drops_the_waiting_moves,
           a_waiting_move_whose_assignment_has_changed_is_skipped,
           an_unmount_drops_the_waiting_moves_and_the_same_plan_continues,
           run_stays_for_its_moves_and_the_undo_of_an_interrupted_one_leaves_no_throttle]
if EXTENDED:  # A restart takes long.
    STORIES.append(a_plan_goes_on_when_its_destination_returns)
