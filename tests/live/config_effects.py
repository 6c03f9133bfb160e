"""What a write of a config or ACL file says about its effects. tests/e2e/admin/config_effects.bats has more forms."""
from story import EXTENDED, PLAN, equal, find, printed_command, story, story_on, write_plan

NEEDS = 'primary',


@story
def a_revert_is_reported_after_a_second_read_and_a_repetition_is_no_change(c):
    c.topic('reverted', '1', 'flush.ms=1')
    c.given('add-acl reverted LITERAL kim ALLOW')
    for file, change, request, expected in (
            ('config/topics/reverted', 'set-config topics/reverted flush.ms=2', 'config topics/reverted', 'flush.ms=2'),
            ('kafka-acl/Topic/reverted', 'add-acl reverted LITERAL lee ALLOW', 'acls reverted', 'kim=ALLOW lee=ALLOW')):
        undo = c.read('.state/undo')
        c.sh(f'cp {file} $W/older; cp $W/older {file}')
        equal(c.read('.state/undo'), undo)
        c.given(change)
        c.sh(printed_command(find('reverts.*', c.warning(f'diff -q $W/older {file} || cp $W/older {file}'))))
        c.shows(request, expected)
    c.sh(find('printf.*', c.refused('rm kafka-acl/Topic/reverted', 'EPERM')))
    c.shows('acls reverted', 'none')


if EXTENDED:
    @story_on('real')
    def a_dropped_throttle_is_restored_by_the_printed_command(c):
        c.topic('unleashed', '1', 'flush.ms=1000')
        c.produce('unleashed', 500, 10000, days=0)  # Old messages would expire, which ends the move.
        try:
            c.sh(f'echo 1K > .state/admin/throttle; {write_plan("unleashed", [2])}')
            key = 'replication.throttled.replicas'
            throttled = f'flush.ms=1000 follower.{key}=0:2 leader.{key}=0:1'
            c.shows('config topics/unleashed', throttled)
            # The follower's throttle stays, so that the move does not end.
            write = f"printf '%s\\n' flush.ms=1000 follower.{key}=0:2 > config/topics/unleashed"
            warning = c.logged('errors', lambda: c.sh(write))
            assert 'reverts' not in warning, warning
            c.sh(printed_command(find('is moving.*', warning)))
            c.shows('config topics/unleashed', throttled)
        finally:
            c.sh(f'rm -f {PLAN}; echo none > .state/admin/throttle')
            c.given('delete unleashed')
