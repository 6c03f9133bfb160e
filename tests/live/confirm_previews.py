"""A held line says what the write then does on a real cluster: its warnings, its counts and the moves that it ends."""
import re

from held import DAY, confirm, confirming, delete, hold
from story import PLAN, equal, find, story, story_on, write_plan


def previewing(c):
    return c.mounted_with('confirm=all')


def foretold(c, command, expected):
    """The held write logs no warning, and its line has each one that the confirmation logs."""
    seen = len(c.read('.state/errors').splitlines())
    held, line = hold(c, command)
    equal([error for error in c.read('.state/errors').splitlines()[seen:] if ' WARN ' in error], [])
    confirm(c, held)
    warnings = re.findall(rf' WARN \S+: {held} \(\S+\): (.*)', c.read('.state/errors'))
    find(expected, '\n'.join(warnings))
    equal([warning for warning in warnings if line.count(warning) != 1], [])
    c.catch_up()
    c.settle()


@story
def a_held_line_has_the_warnings_of_its_write(c):
    c.topic('foretold', '1,2', 'min.insync.replicas=2')
    c.given('add-acl foretold LITERAL kim ALLOW')
    c.shows('acls foretold', 'kim=ALLOW')
    c.catch_up()
    try:
        with previewing(c):
            foretold(c, 'echo "Deny Read * User:eve*" >> kafka-acl/Topic/foretold', 'matches nobody')
            confirm(c, hold(c, 'echo "-Deny Read * User:eve*" >> kafka-acl/Topic/foretold')[0])
            c.shows('acls foretold', 'kim=ALLOW')
            foretold(c, 'echo "-Allow Read * User:kim" >> kafka-acl/Topic/foretold', 'opens the resource')
            c.shows('acls foretold', 'none')
            foretold(c, write_plan('foretold', [1]), 'fewer replicas')
            c.shows('replicas foretold', '1')
    finally:
        delete(c, 'foretold')


@story_on('real')
def messages_that_get_too_old_while_the_write_waits_are_counted(c):
    c.topic('ageing', '1', 'retention.ms=-1')
    try:
        with confirming(c):
            c.produce('ageing', days=1)
            held, line = hold(c, f'echo retention.ms={DAY + 8000} >> config/topics/ageing')
            find('up to 100 of 100 messages expire;', line)
            confirm(c, held)
            c.shows('count ageing', '0', 90)
            c.given('set-config topics/ageing retention.ms=-1')
            c.catch_up()
            c.produce('ageing', days=1)
            held, line = hold(c, f'echo retention.ms={DAY + 20 * 60000} >> config/topics/ageing')
            find('up to 0 of 100 messages expire within 15 minutes;', line)
            confirm(c, held)
            c.catch_up()
            c.has_messages('ageing', 100)
    finally:
        delete(c, 'ageing')


@story_on('real')
def a_rewind_says_how_many_messages_are_read_again(c):
    c.full_topic('reread')
    c.given('commit rereaders reread 70')
    try:
        with previewing(c):
            held, line = hold(c, 'echo "reread 0 earliest" >> .state/groups/rereaders/offsets')
            find('rereaders reads up to 70 messages again; reread-0 70 -> 0', line)
            confirm(c, held)
            c.shows('committed rereaders', '0')
    finally:
        c.sh('rmdir .state/groups/rereaders')
        delete(c, 'reread')


@story_on('broker9')
def a_cancel_says_which_moves_end(c):
    c.full_topic('called_off')
    c.sh(write_plan('called_off', [9]))
    c.shows('moves', 'called_off-0')
    with previewing(c):
        c.settle()
        held, line = hold(c, f'rm {PLAN}')
        find('cancels the reassignment; .*; ends the running move of called_off-0', line)
        c.shows('moves', 'called_off-0')
        confirm(c, held)
        c.shows('moves', 'none')
    c.shows('replicas called_off', '1')
    delete(c, 'called_off')


@story_on('broker9', 'kraft')
def a_new_target_that_needs_a_second_copy_says_so(c):
    c.full_topic('copied_twice')
    c.sh(write_plan('copied_twice', [2, 9]))
    c.shows('isr copied_twice', '1,2')
    with previewing(c):
        foretold(c, write_plan('copied_twice', [2, 9, 1]), 'copied again')
    c.sh(f'rm {PLAN}')
    c.shows('moves', 'none')
    delete(c, 'copied_twice')
