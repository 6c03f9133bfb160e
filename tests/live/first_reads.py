"""The first requests of --run, which has not read the configs, quotas and ACLs yet, on a real broker with an authorizer."""
import subprocess
import time

from clusters import LISTENERS, SETTINGS, Real
from manual_recipes import login
from servers import Kraft
from story import PATIENCE, equal, find
from suite import suite

REQUESTS = (
    'cat config/topics/team.a config/topics/team.b', 'stat -c "%s %a" config/topics/team.a kafka-acl config/users', 'ls config',
    'find . -type f -size +0 | sort', 'grep -r . config kafka-acl kafka-acl-extended | sort', 'cat config/groups/billing',
    'cat .state/admin/topics', 'cat .state/tables/acls', 'cat .state/check', 'cat .state/topics/team.a/access',
    'grep -v ^kafkafs_data_age .state/metrics', 'cat .state/plans/balance', 'cat .state/brokers/1/safe_to_stop',
    'echo retention.ms=7 >>config/topics/team.a', 'echo -retention.ms >>config/topics/team.a', 'echo flush.ms=7 >>config/topics/team.b',
    'mkdir admin/delete_topics/team.a', 'echo "team.a 0 50" >.state/admin/delete_records', 'echo "team.a 0 90" >.state/groups/billing/offsets',
    'echo "Deny Read * User:team" >>kafka-acl/Topic/team.a', 'echo -producer_byte_rate >>config/users/team/.data')
# This prints what the request says, its status, and the preview of a held write without its id.
OUTCOME = '({}) 2>&1; echo "status $?"; cat .state/held/* 2>/dev/null | cut -d" " -f2-; rm -f .state/held/*'


def source(c, user):
    if not user:
        return [f'kafka://{c.address(1)}']
    (c.dir / user).write_text(login(user, 'SCRAM-SHA-256'))
    return [f'--command-config={c.dir / user}', f'kafka://{c.address(1, "SASL_PLAINTEXT")}']


def first(c, script, options='write', user=None):
    """Without polls, nothing but the script makes the mount read."""
    command = ['env', f'XDG_STATE_HOME={c.dir}/state', c.kafkafs, '-o', f'refresh=0,{options}', '--run', *source(c, user), '--', 'bash', '-c', script]
    return subprocess.run(command, capture_output=True, text=True, timeout=5 * PATIENCE)


def stop(pid):
    """A command that returns when all threads stand still, which can be a moment after the signal."""
    return f'kill -STOP {pid}; while grep -h ^State: /proc/{pid}/task/*/status | grep -qv stopped; do :; done'


def agrees_with_a_plain_mount(c, user):
    *arguments, address = source(c, user)
    with c.second_mount(f'plain-{user}', address, 'write,confirm=all,refresh=0', *arguments) as plain:
        for request in REQUESTS:
            script = OUTCOME.format(request)
            expected = subprocess.run(['bash', '-c', script], cwd=plain.root, capture_output=True, text=True, timeout=PATIENCE).stdout
            equal((request, first(c, script, 'write,confirm=all', user).stdout), (request, expected))
    c.intact('team.a')


def each_first_request_gives_what_a_plain_mount_gives(c):
    agrees_with_a_plain_mount(c, None)
    find('share.record.lock.duration.ms', first(c, 'cat config/groups/billing').stdout)
    find('up to 100 of 100 messages expire', first(c, 'echo retention.ms=7 >>config/topics/team.a', 'write,confirm').stderr)


def so_does_each_for_a_user_with_few_rights(c):
    agrees_with_a_plain_mount(c, 'team')
    result = first(c, 'ls -l . config/topics >/dev/null; cat config/topics/team.a config/topics/team.b', 'ro', 'team')
    find('"retention.ms":"-1"', result.stdout)
    equal(result.stderr, 'cat: config/topics/team.b: Permission denied\n')


def a_first_request_waits_for_a_broker_that_pauses(c):
    pid = c.servers.processes[1].pid
    pause = f'{stop(pid)}; (until grep -q disconnected .state/events; do sleep 0.1; done; kill -CONT {pid}) &'
    find('"retention.ms":"-1"', first(c, f'{pause} cat config/topics/team.a; wait').stdout)
    c.catch_up()
    find('team.a', first(c, f'{pause} ls kafka-acl/Topic; wait').stdout)
    c.catch_up()
    equal(first(c, f'{pause} echo flush.ms=7 >>config/topics/team.b && wait').returncode, 0)
    c.shows('config topics/team.b', 'flush.ms=7 retention.ms=-1')


def a_walk_fails_in_time_if_the_broker_stays_silent(c):
    pid, began = c.servers.processes[1].pid, time.monotonic()
    result = first(c, f'trap "kill -CONT {pid}" EXIT; {stop(pid)}; grep -rc . config/topics kafka-acl')
    equal((result.returncode, result.stdout), (2, ''))
    find('(?s)team.a: Connection timed out.*kafka-acl: Connection timed out', result.stderr)
    assert time.monotonic() - began < 3 * PATIENCE, 'each file has waited for a timeout of its own'


@suite('first-reads', stage='release')
def with_an_authorizer(run):
    c = run.cluster(Real, run.judge('4.4.0'), 'first-reads')
    # A pause must not fence the only broker, because the next --run could not start then.
    c.servers = Kraft(c.dir, '4.4.0', f'{SETTINGS}{Kraft.AUTHORIZER}broker.session.timeout.ms=600000\n', LISTENERS)
    c.servers.start(1)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    for topic in 'team.a', 'team.b':
        c.full_topic(topic)
    c.given('set-password team secret', 'set-quota user=team producer_byte_rate=1000000', 'commit billing team.a 42',
            'set-config groups/billing share.record.lock.duration.ms=20000', 'allow team ALL TOPIC team.a',
            'allow team DESCRIBE TOPIC team.b')
    c.catch_up()
    c.sh('cat .state/settled')
    for test in (each_first_request_gives_what_a_plain_mount_gives, so_does_each_for_a_user_with_few_rights,
                 a_first_request_waits_for_a_broker_that_pauses, a_walk_fails_in_time_if_the_broker_stays_silent):
        run.test(f'first reads: {test.__name__.replace("_", " ")}', test, c)
