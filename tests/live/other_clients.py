"""The verdict on consumers that behave unlike Java's (Imitations.java), on compacted topics, and with Tiered Storage."""
import contextlib
import re
import subprocess
from pathlib import Path

import jvm
from harm import TIERED_STORAGE, WITH_EXTRAS, Site
from problems import has_problems
from story import equal, eventually, find
from suite import suite

TIERED_PARTITIONS = 150
# The broker has hardly more places for remote reads than kafkafs may take.
SETTINGS = '''\
default.replication.factor=1
log.cleaner.enable=true
log.cleaner.backoff.ms=100
log.cleaner.dedupe.buffer.size=2097152
log.retention.check.interval.ms=500
log.retention.ms=-1
remote.log.reader.threads=1
remote.log.reader.max.pending.tasks=51
share.coordinator.state.topic.num.partitions=1
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
'''


@contextlib.contextmanager
def imitation(c, *words):
    """Yields the process and its log."""
    log = str(c.dir / f'{"-".join(words)}.log')
    with jvm.start(log, str(Path(__file__).with_name('Imitations.java')), c.address(1), *words, kafka=WITH_EXTRAS) as process:
        try:
            yield process, log
        finally:
            process.kill()


def produce(c, how, topic):
    with imitation(c, how, topic) as (process, log):
        assert process.wait(jvm.LIMIT) == 0, jvm.said(log)


def messages_read(log):
    return re.findall(r'^read (.*)', jvm.said(log), re.M)


def await_old(c, row):
    """This is the control for messages that are new: once they count as old, there is a warning."""
    eventually(lambda: find(f'^warning {row}', c.sh(f'"$KAFKAFS" --cat -o max_lag=1 {c.source} .state/tables/problems')))


def a_new_partition_has_no_owner(c):
    """The warning outlasts the reader, which is killed."""
    c.topic('grown', '1')
    c.produce('grown', 5)
    with imitation(c, 'consume', 'grown') as (_, log):
        c.shows('committed grown', '5', jvm.LIMIT)
        c.sh('cat .state/settled; mkdir brokers/topics/grown/partitions/1; cat .state/settled')
        has_problems(c, 'grown')
        c.produce('grown:1', 500)
        find('grown-1 has 500 unread', has_problems(c, 'grown', 'warning group-unassigned'))
        find(r'^grown +1 +none +500 +500 +none$', c.read('.state/groups/grown/status'))
        equal(len(messages_read(log)), 5)
        c.refused('cat .state/groups/grown/lag', 'ENODATA', 'no offset in grown-1')
    eventually(lambda: find('^grown Empty 0 -$', c.sh('cat .state/tables/groups')), jvm.LIMIT)
    find('grown-1 has 500 unread.* no commit', has_problems(c, 'grown', 'warning group-unassigned'))


def the_topic_of_another_member_has_no_owner(c):
    for topic in 'left', 'right':
        c.topic(topic, '1')
    with imitation(c, 'consume', 'left', 'right') as (_, log):
        eventually(lambda: find('^left Stable 2', c.sh('cat .state/tables/groups')), jvm.LIMIT)
        c.produce('right')
        find('right-0 has 100 unread', has_problems(c, 'left', 'warning group-unassigned'))
        equal(messages_read(log), [])


def a_commit_beyond_the_end_skips_messages(c):
    c.topic('short', '1')
    c.produce('short', 20)
    c.given('commit copied short 100')
    find('short-0 ends at 20, but the commit is 100', has_problems(c, 'copied', 'warning group-ahead'))
    c.produce('short', 100)
    equal(c.ask('resume copied short'), '20')


def a_share_group_is_judged_by_its_lag(c):
    c.topic('jobs', '1')
    c.given('share runners jobs')
    c.produce('jobs', 10)
    equal(c.ask('process runners 10'), '10')
    c.produce('jobs', 3, days=0)
    eventually(lambda: equal(c.sh('cat .state/groups/runners/offsets'), 'jobs 0 0 13 3'))
    has_problems(c, 'runners')
    c.given('trim jobs 10')
    has_problems(c, 'runners')
    await_old(c, 'group-stopped runners .* has 3 unread')


def compaction_makes_no_message_old(c):
    """Small segments are not merged, so the first one ends up empty. Kafka's search by time then finds nothing."""
    for topic, setting in ('merged', 'segment.ms=1'), ('emptied', 'internal.segment.bytes=10000'):
        c.topic(topic, '1', f'cleanup.policy=compact min.cleanable.dirty.ratio=0 {setting}')
        c.given(f'commit {topic} {topic} 0')
        produce(c, 'overwrite', topic)
        eventually(lambda: equal(int(c.ask(f'count {topic}')) < 20, True))
        has_problems(c, topic)
        c.sh(f'echo {topic} 0 "$(date -ud yesterday +%FT%TZ)" >> .state/groups/{topic}/offsets')
        eventually(lambda: equal(c.ask(f'resume {topic} {topic}'), c.ask(f'count {topic}')))
        c.given(f'commit {topic} {topic} 0')
        await_old(c, f'group-stopped {topic} .* up to 100 .*compacted')


def messages_without_a_timestamp_have_no_age(c):
    c.topic('undated', '1')
    c.given('commit undated undated 0')
    produce(c, 'undated', 'undated')
    find('timestamp', has_problems(c, 'undated', 'unknown group-stopped'))
    c.produce('undated', 5, days=0)
    find('timestamp', has_problems(c, 'undated', 'unknown group-stopped'))
    c.given('commit undated undated 10')
    has_problems(c, 'undated')


def searches_fit_the_places_for_remote_reads(c):
    c.topic('tiered', '/'.join('1' * TIERED_PARTITIONS), 'remote.storage.enable=true local.retention.ms=1')
    for partition in range(TIERED_PARTITIONS):
        c.produce(f'tiered:{partition}', 3)
    eventually(lambda: equal(list(c.log_dir(1).glob(f'tiered-*/{0:020}.log')), []), jvm.LIMIT)
    # control: Kafka's tool asks for all partitions at once.
    tool = jvm.command(str(c.dir / 'tool'), 'org.apache.kafka.tools.GetOffsetShell', '--bootstrap-server', c.address(1),
                       '--topic', 'tiered', '--time', '1', kafka=WITH_EXTRAS)
    find('UnknownServerException', subprocess.run(tool, capture_output=True, text=True, check=False).stderr)
    c.sh('''cat .state/settled
            for g in 1 2 3 4; do mkdir .state/groups/archive$g; done
            printf '%s\\n' 1 2 3 4 | xargs -P4 -I@ sh -c "echo 'tiered * 2020-01-01T00:00:00Z' >> .state/groups/archive@/offsets" ''')
    equal(c.ask('commit-rows archive4').split(';'), sorted(f'tiered {p} 0' for p in range(TIERED_PARTITIONS)))
    for _ in range(8):
        screens = c.sh('ls .state/groups/archive?/status .state/tables/problems | xargs -P5 -n1 grep -zo "(150[[:space:]]*partitions"')
        equal(screens.count('(150'), 8)
    equal(c.ask('count tiered:7'), '3')
    c.given('delete tiered')


def markers_are_not_called_lost_messages(c):
    ignored = c.dir / 'ignored'
    ignored.touch()
    c.mount(f'max_lag=1,ignore={ignored}')
    c.topic('ledger', '1')
    produce(c, 'overlap', 'ledger')
    with imitation(c, 'consume', 'ledger'):
        c.shows('committed ledger', '2', jvm.LIMIT)
        eventually(lambda: find('up to 4 .*aborted or markers', has_problems(c, 'ledger', 'warning group-behind')))
        ignored.write_text(find(r'^(group-\* ledger 20\n)', c.read('.state/groups/ledger/status')))
        has_problems(c, 'ledger', 'ignored group-behind')
        c.given('trim ledger 6')
        text = has_problems(c, 'ledger', 'ignored group-overrun')
        assert 'up to 4' in text and not re.search('missed|deleted|lost', text), text


@suite('other-clients', stage='release')
def other_clients(run):
    c = run.cluster(Site, run.judge('4.4.0'), 'other-clients')
    c.start(WITH_EXTRAS, (1,), f'{TIERED_STORAGE}{SETTINGS}rsm.config.dir={c.dir}/remote\n')
    # The last one creates __transaction_state, which makes every count an upper bound.
    for test in (a_new_partition_has_no_owner, the_topic_of_another_member_has_no_owner, a_commit_beyond_the_end_skips_messages,
                 a_share_group_is_judged_by_its_lag, compaction_makes_no_message_old, messages_without_a_timestamp_have_no_age,
                 searches_fit_the_places_for_remote_reads, markers_are_not_called_lost_messages):
        run.test(f'{c.name}: {test.__name__.replace("_", " ")}', test, c)
