"""Planted stories that the checks of isolation.py must fail, and a control for the search in .state/errors."""
from held import hold
from slow_moves import MESSAGES
from story import EXTENDED, Story, find, story, write_json, write_plan
from topics import start_endless_deletion

SECONDS = 0.1  # The planted work never ends, so a longer wait would show nothing more.


def failure_of(action):
    try:
        action()
    except AssertionError as error:
        return str(error)
    raise AssertionError('the check has passed')


def is_reported(isolation, function, *patterns):
    """The story fails with these messages. After the recovery, the check passes."""
    planted = Story(function.__name__, function)
    try:
        message = failure_of(lambda: isolation.run(planted, SECONDS))
    finally:
        isolation.recover(planted)
    for pattern in patterns:
        find(pattern, message)


def a_reused_name_fails_the_second_story(isolation):
    """Each name is changed once through the judge and once through the mount."""
    def first_user(c):
        c.topic('twice')
        c.given('delete twice', 'set-password twice secret', 'add-acl twice_acl LITERAL twice_principal ALLOW')
        c.sh('echo producer_byte_rate=1 >> config/clients/twice')
        if 'real' in c.traits:
            c.sh('mkdir .state/groups/twice; echo cloned 0 0 >> .state/groups/twice/offsets')

    def second_user(c):
        c.sh(write_json({'topics': {'twice': {'partitions': 1}}}, '.state/admin/create_topics'))
        c.sh('echo producer_byte_rate=1 >> config/users/twice/.data')
        c.sh('echo "Allow Write * User:twice_principal" >> kafka-acl/Topic/twice_acl')
        c.given('set-quota client-id=twice producer_byte_rate=2', 'commit twice cloned 1')
        c.given('set-quota client-id=cloned consumer_byte_rate=7000')
    names = ['topic twice', 'user twice', 'client twice', 'topic twice_acl', 'user twice_principal']
    if 'real' in isolation.c.traits:
        names.append('group twice')
    isolation.run(Story('the first user', first_user))
    message = failure_of(lambda: isolation.run(Story('the second user', second_user)))
    for name in names:
        find(f'^the {name} belongs to the first user$', message)
    find("^the client cloned belongs to the cluster's set-up$", message)


def a_move_that_is_left_fails_its_story(isolation):
    def leaves_a_move(c):
        c.topic('left_moving')
        c.sh(write_plan('left_moving', [9]))
    is_reported(isolation, leaves_a_move, '^left behind: the move of left_moving-0$')


def all_other_work_that_is_left_is_named(isolation):
    def leaves_much(c):
        c.topic('left_running', '1', 'retention.ms=-1')
        c.produce('left_running', MESSAGES, 10000)
        c.topic('left_queued')
        c.topic('__transaction_state')
        c.given('set-config brokers/ log.cleaner.backoff.ms=9000', 'set-quota user=<default> producer_byte_rate=1000000000')
        if 'znodes' in c.traits:
            start_endless_deletion(c, 'left_deleting')
        c.mount('confirm')
        hold(c, 'echo retention.ms=1 >> config/topics/left_running')
        if 'real' in c.traits:
            c.given('join left_reading app cloned classic')
        else:
            c.sh('echo paused > .state/brokers/2/replication')
        c.sh('echo 1K > .state/admin/throttle; echo 1 > .state/admin/max_moves')
        c.sh(write_plan('left_running', [2]) + ';' + write_plan('left_queued', [2]))
    patterns = ['the move of left_running-0', 'the pending request admin/reassign_partitions',
                '1K in .state/admin/throttle', '1 in .state/admin/max_moves',
                'leader.replication.throttled.replicas of the topic left_running', 'config brokers/2 is .*throttled.rate=1000',
                'config brokers/ is log.cleaner.backoff.ms=9000', 'quotas user=<default> is producer_byte_rate',
                'topics __transaction_state is', 'a mount with -o confirm', 'the held write .*left_running']
    if 'znodes' in isolation.c.traits:
        patterns.append('the pending request admin/delete_topics/left_deleting')
    if 'real' in isolation.c.traits:
        patterns.append('the running client left_reading/app')
    is_reported(isolation, leaves_much, *(f'^left behind: {pattern}' for pattern in patterns))


def a_stopped_broker_fails_its_story(isolation):
    def stops_a_broker(c):
        c.kill_broker(2)
    is_reported(isolation, stops_a_broker, '^left behind: the stopped node 2$')


def run_controls(run, cluster):
    controls = [a_reused_name_fails_the_second_story, a_move_that_is_left_fails_its_story, all_other_work_that_is_left_is_named]
    if EXTENDED or 'clone' in cluster.traits:  # A real broker takes long to restart.
        controls.append(a_stopped_broker_fails_its_story)
    for control in controls:
        run.test(f'{cluster.name}: {__name__}: {control.__name__.replace("_", " ")}', control, run.isolation(cluster))


@story
def a_reason_counts_only_if_it_is_logged_after_the_command_has_begun(c):
    refusal = 'ln -s cloned brokers/topics/unlinkable'
    later_line = 'echo retention.ms=never >> config/topics/cloned'
    c.refused(f'{refusal} || {later_line}', 'EPERM', 'link')
    c.refused(refusal, 'EPERM', 'link')
    find('expected EPERM', failure_of(lambda: c.refused('false', 'EPERM', 'link')))
    _, errors = c.attempt_with_errors(later_line)
    find('EINVAL .*never', errors)
    assert 'unlinkable' not in errors, errors
