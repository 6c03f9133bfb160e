""".state/undo, and the undo commands in .state/events. Stories mount again to start with an empty history."""
import json

from confirm_rows import DENIED
from held import delete
from moves import hold, move_to_2, moving
from story import equal, eventually, find, story, story_on, write_acls, write_json, write_plan

WARNING = 'some changes were not undone: read the comments in this script'


def run_undo(c, status=0):
    result, output = c.attempt('cat .state/undo > "$W/undo"; dash -e "$W/undo"')
    assert result == status, f'status {result}: {output}'
    c.settle()
    return (c.dir / 'undo').read_text()


@story
def the_script_reverts_configs_quotas_allow_entries_and_moves(c):
    c.full_topic('undone', '1', 'retention.ms=-1 segment.ms=800000')
    c.given('set-config brokers/1 log.cleaner.backoff.ms=9000', 'add-acl undone LITERAL kim ALLOW',
            'set-quota client-id=undone consumer_byte_rate=1000')
    c.mount()
    c.sh('''echo segment.ms=700000 >> config/topics/undone
            echo segment.ms=600000 >> config/topics/undone
            echo flush.ms=5000 >> config/topics/undone
            echo log.cleaner.backoff.ms=8000 >> config/brokers/1
            echo producer_byte_rate=77 >> config/users/undone
            rm config/clients/undone''')
    c.sh(write_acls('undone', kim='Allow', lee='Allow'))
    move_to_2(c, 'undone')
    states = [('config topics/undone', 'flush.ms=5000 retention.ms=-1 segment.ms=600000', 'retention.ms=-1 segment.ms=800000'),
              ('config brokers/1', 'log.cleaner.backoff.ms=8000', 'log.cleaner.backoff.ms=9000'),
              ('quotas user=undone', 'producer_byte_rate=77', 'none'),
              ('quotas client-id=undone', 'none', 'consumer_byte_rate=1000'),
              ('acls undone', 'kim=ALLOW lee=ALLOW', 'kim=ALLOW'),
              ('replicas undone', '2', '1')]
    for request, changed, _ in states:
        c.shows(request, changed)
    run_undo(c)
    for request, _, original in states:
        c.shows(request, original)
    c.has_messages('undone', 100)
    c.given('set-config brokers/1 log.cleaner.backoff.ms=')


@story_on('real')
def the_script_takes_back_a_first_grant(c):
    c.full_topic('granted')
    c.given('set-password grantee secret')
    c.mount()
    c.sh("echo 'Allow Read * User:grantee' >> kafka-acl/Topic/granted; echo 'Allow Read * User:kim' >> kafka-acl/Topic/granted")
    c.reads('grantee', 'granted', '100')
    run_undo(c)
    c.shows('acls granted', 'none')
    c.reads('grantee', 'granted', DENIED)
    delete(c, 'granted')


@story_on('broker9')
def the_script_reverts_a_move_in_progress(c):
    c.mount()
    hold(c, 'undone_early')
    run_undo(c)
    moving(c)
    c.shows('replicas undone_early', '1')
    c.has_messages('undone_early', 100)


@story_on('primary')
def the_script_skips_what_has_changed_since(c):
    c.full_topic('contested')
    c.topic('uncontested')
    c.mount()
    c.sh('echo segment.ms=700000 | tee -a config/topics/{uncontested,contested}')
    move_to_2(c, 'contested')
    c.sh('cat .state/undo > "$W/undo"')
    c.given('set-config topics/contested segment.ms=7000000', 'move contested 2,1')
    moving(c)
    c.settle()
    equal(c.attempt('dash "$W/undo"')[0], 1)
    c.settle()
    c.shows('config topics/uncontested', 'none')
    c.intact('contested', 'retention.ms=-1 segment.ms=7000000')
    c.shows('replicas contested', '2,1')


@story_on('primary')
def the_script_refuses_another_cluster(c):
    c.topic('foreign')
    c.mount()
    c.sh('''echo segment.ms=700000 >> config/topics/foreign
            cat .state/undo > "$W/undo"
            mkdir "$W/other" "$W/other-mnt"
            "$KAFKAFS" --brokers=1 "$W/other" "$W/other-mnt"''')
    try:
        c.sh('mkdir -p "$W/other-mnt/brokers/topics/foreign/partitions/0"; cp {.,"$W/other-mnt"}/config/topics/foreign')
        status, output = c.attempt('cd "$W/other-mnt"; dash "$W/undo"')
        assert status != 0
        find('cluster', output)
        c.sh('grep 700000 "$W/other-mnt/config/topics/foreign"')
    finally:
        c.sh('fusermount3 -u "$W/other-mnt"')
    run_undo(c)
    c.shows('config topics/foreign', 'none')


@story_on('znodes')
def the_script_and_the_logs_hold_no_secret(c):
    file = 'config/users/dora/.data'
    c.given('set-password dora secret')
    c.mount()
    credential = json.loads(c.read(file))['config']['SCRAM-SHA-256']
    c.sh(f'echo producer_byte_rate=77 > {file}; echo -SCRAM-SHA-256 >> {file}')
    text = run_undo(c, status=1) + c.sh('cat .state/events .state/errors "$W/kafkafs.log"')
    for field in 'salt', 'stored_key', 'server_key':
        assert find(f'{field}=([^,=]+)', credential) not in text
    c.shows('quotas user=dora', 'none')


@story
def harmful_steps_are_comments(c):
    c.topic('extended', '1', 'retention.ms=60000')
    c.topic('deleted')
    c.given('add-acl revoked LITERAL kim ALLOW', 'add-acl revoked LITERAL lee ALLOW', 'add-acl barred LITERAL kim ALLOW')
    c.mount()
    c.sh(write_json({'version': 1, 'partitions': {'0': [1]}}, 'brokers/topics/created'))
    c.sh('echo retention.ms=-1 | tee -a config/topics/{extended,created}; mkdir admin/delete_topics/deleted')
    c.sh(write_acls('revoked', kim='Allow'))
    c.sh(write_acls('barred', kim='Allow', lee='Deny'))
    c.catch_up()
    c.produce('extended')
    script = c.sh('tee "$W/undo" < .state/undo')
    # no step is even tried, and then stopped by a guard
    equal(c.logged('errors', lambda: equal(c.changes_nothing('dash -e "$W/undo"'), (1, WARNING))), '')
    for name in 'created', 'extended', 'deleted', 'revoked', 'barred':
        find(rf'^\s*#.*/{name}\b|^\s*#.* {name}\b', script)
    c.intact('extended')


@story_on('primary')
def the_commands_in_the_event_log_work_when_pasted(c):
    c.topic('pasted', '1', 'segment.ms=800000')
    c.given('add-acl pasted LITERAL kim ALLOW', 'set-password pasted@corp secret')
    for command, request in (
            ('echo segment.ms=700000 >> config/topics/pasted', 'config topics/pasted'),
            ('echo retention.ms=-1 >> config/topics/pasted', 'config topics/pasted'),
            ('rm config/topics/pasted', 'config topics/pasted'),
            ('echo log.cleaner.backoff.ms=8000 >> config/brokers/2', 'config brokers/2'),
            ("echo producer_byte_rate=77000 >> 'config/users/<default>'", 'quotas'),
            ('echo producer_byte_rate=77 >> config/users/pasted', 'quotas user=pasted'),
            ('echo producer_byte_rate=77 >> config/users/pasted%40corp/.data', 'quotas user=pasted@corp'),
            (write_acls('pasted', kim='Allow', lee='Allow'), 'acls pasted'),
            (write_plan('pasted', [2]), 'replicas pasted'),
            (write_json({'partitions': 1}, 'brokers/topics/placed_pasted'), 'topics placed_pasted')):
        before = c.ask(request)
        events = c.logged('events', lambda: (c.sh(command), c.settle()))
        eventually(lambda: equal(c.ask(request) != before, True))
        c.sh(find('what undoes it: (.*)', events))
        c.settle()
        c.shows(request, before)
    c.login('pasted@corp', 'none')
