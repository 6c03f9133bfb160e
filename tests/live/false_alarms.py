"""A busy cluster whose clients are well gets no warning. With --long, it is watched for ten minutes."""
import itertools
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import jvm
from harm import WITH_EXTRAS, Site, streams_application
from other_clients import imitation
from problems import has_problems
from story import equal, eventually, find, scaled, write_moves
from suite import suite

SECONDS, MAX_LAG = scaled(120, 600), 'max_lag=60'
GROUPS = 'classic', 'modern', 'lone-classic', 'lone-modern', 'counter', 'each'
PLACES = [1, 2], [2, 3], [3, 1], [3, 1, 2]
SETTINGS = '''\
log.retention.check.interval.ms=300000
replica.fetch.wait.max.ms=500
group.consumer.heartbeat.interval.ms=1000
broker.session.timeout.ms=30000
log.cleaner.enable=true
log.cleaner.backoff.ms=1000
log.cleaner.dedupe.buffer.size=2097152
share.coordinator.state.topic.num.partitions=1
'''


def administer(c, turn):
    """Creates a topic, moves one with Kafka's client and one with the mount, and deletes the new one."""
    targets = [PLACES[(turn + n) % len(PLACES)] for n in range(3)]
    assignment = '/'.join(','.join(map(str, replicas)) for replicas in targets)
    c.topic(f'brief{turn}', '1,2/2,3/3,1')
    c.given(f'move payments {assignment}')
    c.shows('replicas payments', assignment)
    c.settle()
    c.sh(write_moves({('clicks', n): replicas for n, replicas in enumerate(targets)}))
    c.shows('replicas clicks', assignment)
    c.settle()
    c.given(f'delete brief{turn}')


def keep_administering(c, deadline):
    """Returns the number of turns."""
    for turn in itertools.count(1):
        administer(c, turn)
        if time.monotonic() > deadline:
            return turn
        time.sleep(2)  # The clients need time to find the new leaders.


def read_verdict(c, with_command):
    """The text is empty for an all-clear."""
    if not with_command:
        return c.sh('cat .state/tables/problems')
    status, screen = c.attempt(f'"$KAFKAFS" --status -o {MAX_LAG} {c.source}')
    return screen if status else ''


def no_warning_appears(c, traffic):
    for group in GROUPS:
        eventually(lambda: find(r'^\d', c.ask(f'committed {group}')), jvm.LIMIT)
    eventually(lambda: find(r'^clicks 0 \d', c.sh('cat .state/groups/workers/offsets')), jvm.LIMIT)
    readings = []
    with ThreadPoolExecutor() as pool:
        turns = pool.submit(keep_administering, c, time.monotonic() + SECONDS)
        while not wait([turns], timeout=0.4).done:
            readings.append(read_verdict(c, with_command=len(readings) % 20 == 0))
            for line in readings[-1].splitlines():
                print(f'# reading {len(readings)}: {line}', flush=True)
    unclear = [text for text in readings if text]
    print(f'# {turns.result()} turns of changes, {len(readings)} readings, {len(unclear)} without an all-clear')
    equal(traffic.poll(), None)
    assert int(c.ask('count profiles')) < SECONDS * 2, 'the topic has not been compacted'
    equal([text for text in unclear if not text.lower().startswith('unknown')], [])
    assert len(unclear) <= len(readings) / 50, 'too many readings have no verdict'


def a_deleted_segment_makes_no_message_old(c):
    """Kafka's search by time finds nothing until the next retention check has removed the segment."""
    for topic, days in ('purged-new', 0), ('purged-old', 1):
        c.topic(topic, '1', 'segment.bytes=1048576')
        c.produce(topic, 300, 10000, days)
        c.given(f'commit {topic} {topic} 250', f'trim {topic} 250')
    c.sh('echo purged-new 0 "$(date -ud yesterday +%FT%TZ)" | tee .state/groups/purged-new/offsets > .state/admin/delete_records')
    equal(c.ask('count purged-new'), '50')
    equal(c.sh("grep purged .state/tables/problems | cut -d' ' -f1-3"), 'warning group-stopped purged-old')


def a_partition_that_is_handed_over_is_not_unassigned(c):
    """The group lags, so it has one true warning. Between the two rebalances, Kafka shows one partition without an owner."""
    c.topic('handed', '1/2')
    for partition in 0, 1:
        c.produce(f'handed:{partition}')
    c.sh("cat .state/settled; mkdir .state/groups/handed; echo 'handed * 10' >> .state/groups/handed/offsets")
    with imitation(c, 'cooperate', 'handed') as (_, log):
        eventually(lambda: find('^revoking', jvm.said(log)), jvm.LIMIT)
        equal(c.sh('cat .state/groups/handed/state'), 'Stable')
        find(r'\A-\nhanded-[01]\Z', c.sh("cut -d' ' -f4 .state/groups/handed/members | LC_ALL=C sort"))
        find('its owner is .*2 partitions affected', has_problems(c, 'handed', 'warning group-behind'))
        find(r'^consumer-handed-\S+ +\S+ +2 +180$', c.read('.state/groups/handed/status'))


def control_a_stopped_application_is_found(c):
    c.mount('max_lag=1')
    eventually(lambda: find('^warning group-(behind|stopped) counter ', c.read('.state/tables/problems')))


@suite('false-alarms', stage='release')
def busy_cluster(run):
    c = run.cluster(Site, run.judge('4.4.0'), 'false-alarms')
    c.start(WITH_EXTRAS, (1, 2, 3), SETTINGS)
    c.given('move __consumer_offsets 1,2,3')
    for topic in 'clicks', 'payments':
        c.topic(topic, '1,2/2,3/3,1')
    c.topic('profiles', '1,2/2,3/3,1', 'cleanup.policy=compact min.cleanable.dirty.ratio=0 segment.ms=3000')
    c.mount(MAX_LAG)
    c.sh('echo 100K > .state/admin/throttle')
    traffic = jvm.start(str(c.dir / 'traffic.log'), str(Path(__file__).with_name('Traffic.java')), c.address(1), kafka=WITH_EXTRAS)
    run.callback(traffic.wait)
    run.callback(traffic.kill)
    with streams_application(c):
        run.test(f'{c.name}: no warning appears', no_warning_appears, c, traffic)
    run.test(f'{c.name}: a deleted segment makes no message old', a_deleted_segment_makes_no_message_old, c)
    run.test(f'{c.name}: a partition that is handed over is not unassigned', a_partition_that_is_handed_over_is_not_unassigned, c)
    run.test(f'{c.name}: control: a stopped application is found', control_a_stopped_application_is_found, c)
