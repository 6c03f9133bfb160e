"""The rows of .state/tables/problems. The judge dates its messages 30 days back, so they are old at once."""
from held import delete
from slow_moves import set_rates
from story import eventually, find, story, story_on
from throttles import LEADER

NEEDS = 'real',


def has_problems(c, subject, *expected):
    """Waits until the subject's rows have just these levels and rules, and returns their texts."""
    def check():
        rows = [row for line in c.sh('cat .state/tables/problems').splitlines() if (row := line.split(' ', 3))[2] == subject]
        assert tuple(' '.join(row[:2]) for row in rows) == expected, f'expected {expected}, got {rows}'
        return '\n'.join(row[3] for row in rows)
    return eventually(check)


@story
def a_group_is_stopped_behind_or_overrun(c):
    c.full_topic('backlog')
    c.produce('backlog', 20, days=0)
    c.given('commit tardy backlog 40')
    find('backlog-0 has 60 unread', has_problems(c, 'tardy', 'warning group-stopped'))
    c.given('join tardy app backlog classic')
    c.shows('members tardy', 'app=backlog-0')
    find('backlog-0 has 60 unread.* app at 127.0.0.1', has_problems(c, 'tardy', 'warning group-behind'))
    c.given('leave tardy app', 'commit tardy backlog 100')
    has_problems(c, 'tardy')
    c.given('trim backlog 110')
    find(r'\b10 messages were deleted unread', has_problems(c, 'tardy', 'warning group-overrun'))
    delete(c, 'backlog')


# On zk://, Kafka's topic of transactions would make the cluster differ from its clone.
@story_on('kafka')
def an_open_transaction_blocks_a_group(c):
    c.full_topic('blocked')
    c.given('commit waiting blocked 100', 'begin-transaction blocked')
    c.produce('blocked', 20)
    find('21 messages of blocked-0, from offset 100.* describe-producers --topic blocked --partition 0',
         has_problems(c, 'blocked', 'warning transaction-open'))
    c.given('abort-transaction')
    has_problems(c, 'blocked')
    delete(c, 'blocked', '__transaction_state')


@story
def a_minimum_above_the_replication_factor_is_critical_if_producers_fail(c):
    c.topic('demanding', '1', 'min.insync.replicas=2')
    is_capped = 'recent' in c.traits
    c.shows('produce-once demanding', 'none' if is_capped else 'error NotEnoughReplicasException')
    has_problems(c, 'demanding', f'{"note" if is_capped else "critical"} partition-under-min-isr')
    delete(c, 'demanding')


@story
def a_throttle_without_a_move_needs_a_rate_and_a_list(c):
    c.topic('forgotten', '1', f'{LEADER}.replicas=*')
    try:
        set_rates(c, 1000)
        has_problems(c, 'forgotten', 'warning throttle-unused')
    finally:
        set_rates(c, '')
    has_problems(c, 'forgotten')
    delete(c, 'forgotten')
