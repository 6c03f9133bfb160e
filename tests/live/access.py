"""Users, quotas and ACLs."""
import jvm
from story import equal, find, printed_command, story, story_on, write_acls, write_json


def can_log_in(c, user):
    c.catch_up()
    c.shows(f'scram {user}', 'SCRAM-SHA-256')
    c.login(user, 'none')


def cannot_log_in(c, user):
    c.shows(f'scram {user}', 'none')
    c.login(user, 'error SaslAuthenticationException')


@story
def an_unencoded_name_is_refused_with_the_encoded_spelling(c):
    c.given('set-password app@corp secret')
    c.refused('mkdir config/users/app@corp', 'EINVAL', 'app%40corp')
    c.refused('echo producer_byte_rate=1000 >> config/users/app@corp', 'EINVAL', 'app%40corp')
    c.sh('echo producer_byte_rate=1000 >> config/users/app%40corp/.data')
    c.shows('quotas user=app@corp', 'producer_byte_rate=1000')
    c.sh('mkdir config/users/app%40corp/clients')
    for directory, user in ('config/clients', ''), ('config/users/app%40corp/clients', 'user=app@corp/'):
        c.refused(f'echo consumer_byte_rate=2000 >> {directory}/etl:1', 'EINVAL', 'etl%3A1')
        c.sh(f'echo consumer_byte_rate=2000 >> {directory}/etl%3A1')
        c.shows(f'quotas {user}client-id=etl:1', 'consumer_byte_rate=2000')
    can_log_in(c, 'app@corp')


@story_on('znodes')
def check_reports_an_unencoded_user_name(c):
    with c.mounted_with('raw'):
        c.sh(write_json({'version': 1, 'config': {'producer_byte_rate': '1000'}}, 'config/users/old@corp'))
        c.settle()
        findings = c.read('.state/check')
        c.sh('rm -r config/users/old@corp')
    find('old%40corp', findings)


@story
def a_password_is_dropped_only_by_the_printed_command(c):
    file = 'config/users/anna/.data'
    c.given('set-password anna secret')
    find('SCRAM-SHA-256', c.warning(f'echo producer_byte_rate=5000 > {file}'))
    c.shows('quotas user=anna', 'producer_byte_rate=5000')
    reason = c.refused(write_json({'version': 1, 'config': {}}, file), 'EPERM', 'SCRAM-SHA-256')
    c.refused('rm -r config/users/anna', 'EPERM')
    can_log_in(c, 'anna')
    c.sh(printed_command(reason))
    cannot_log_in(c, 'anna')


@story
def control_noguard_lets_an_overwrite_drop_a_password(c):
    c.given('set-password ben secret')
    can_log_in(c, 'ben')
    with c.mounted_with('noguard'):
        c.sh('echo producer_byte_rate=5000 > config/users/ben/.data')
    cannot_log_in(c, 'ben')


@story
def an_acl_edit_reaches_the_brokers(c):
    c.topic('private')
    c.given('set-password reader secret', 'add-acl private LITERAL reader ALLOW')
    c.login('reader', 'private')
    c.sh('sed -i s/Allow/Deny/ kafka-acl/Topic/private')
    c.shows('acls private', 'reader=DENY')
    c.login('reader', 'none')


@story
def an_acl_edit_removes_only_the_dropped_entry(c):
    c.given('add-acl exact LITERAL kim ALLOW', 'add-acl exact LITERAL lee ALLOW', 'add-acl exact PREFIXED lee ALLOW')
    c.sh(write_acls('exact', kim='Allow', max='Allow'))
    c.shows('acls exact', 'kim=ALLOW lee=ALLOW max=ALLOW')


@story
def a_deny_or_the_last_entry_is_dropped_only_with_noguard(c):
    c.given('add-acl denied LITERAL kim ALLOW', 'add-acl denied LITERAL lee DENY', 'add-acl last LITERAL kim ALLOW')
    edits = write_acls('denied', kim='Allow'), write_acls('last')
    for edit in *edits, 'sed -i s/Deny/Allow/ kafka-acl/Topic/denied':
        c.refused(edit, 'EPERM', 'kafka-acls|noguard')
    c.shows('acls denied', 'kim=ALLOW lee=DENY')
    with c.mounted_with('noguard'):
        c.sh('\n'.join(edits))
        c.shows('acls denied', 'kim=ALLOW')
        c.shows('acls last', 'none')
        c.sh('rm -f kafka-acl/Topic/last')  # A clone keeps the empty file, which a later copy of the whole tree would remove.


@story
def removing_an_acl_file_prints_the_kafka_command_that_removes_it(c):
    c.given("add-acl it's LITERAL kim ALLOW", "add-acl it's PREFIXED lee ALLOW")
    command = find(r'kafka-acls\.sh .*', c.refused('rm "kafka-acl/Topic/it\'s"', 'EPERM'))
    c.sh(f'kafka-acls.sh() {{ "{jvm.__file__}" run kafka.admin.AclCommand "$@"; }}; {command}')
    c.shows("acls it's", 'lee=ALLOW')


# With -o noguard, a clone is an ordinary cluster directory.
@story_on('zk')
def users_and_acl_files_cannot_be_removed_even_with_noguard(c):
    c.given('set-password cleo secret')
    with c.mounted_with('noguard'):
        c.refused('rm -r config/users/cleo', 'EPERM')
        c.refused('rm kafka-acl/Topic/cloned', 'EPERM', 'kafka-acls')
    can_log_in(c, 'cleo')


def logs_in_with(c, user, password, expected):
    for broker in c.brokers if 'real' in c.traits else ():
        c.shows(f'login {user} {password} {c.address(broker, "SASL_PLAINTEXT")}', expected)


@story_on('primary')
def a_password_line_replaces_the_password(c):
    file, wrong = 'config/users/dora%40corp/.data', 'error SaslAuthenticationException'
    old, new = 'hunter2-old', 'hunter2,=]\u00e4'
    c.sh(f"mkdir config/users/dora%40corp; echo 'SCRAM-SHA-256=[password={old}]' >> {file}")
    logs_in_with(c, 'dora@corp', old, 'none')
    lines = f'SCRAM-SHA-256=[password={new}]\nSCRAM-SHA-512=[iterations=8192,password={new}]'
    equal(c.warning(f"cat <<< '{lines}' >> {file}"), '')
    c.shows('scram dora@corp', 'SCRAM-SHA-256 SCRAM-SHA-512')
    logs_in_with(c, 'dora@corp', new, 'none')
    logs_in_with(c, 'dora@corp', old, wrong)
    c.refused(f"echo 'SCRAM-SHA-256=[password={old}]' >> config/topics/cloned", 'EINVAL', 'looks like a password')
    equal(c.attempt(f'grep -rl hunter2 .state/errors .state/events .state/undo {file} "{c.dir}/kafkafs.log"'), (1, ''))
    c.sh(f"printf -- '-SCRAM-SHA-%s\\n' 256 512 >> {file}")
    c.shows('scram dora@corp', 'none')


@story_on('primary')
def an_acl_line_changes_what_a_client_may_see(c):
    file = 'kafka-acl/Topic/by_line'
    c.topic('by_line')
    c.given('set-password liner secret')
    c.sh(f"echo 'Allow Read * User:liner' >> {file}")
    c.login('liner', 'by_line')
    c.sh(f"echo 'Deny All * User:liner' >> {file}")
    c.login('liner', 'none')
    c.refused(f"echo '-Deny Read * User:liner' >> {file}", 'ENOENT', 'has no entry')
    c.sh(f"echo '-Deny All * User:liner' >> {file}")
    c.login('liner', 'by_line')
    c.sh(f"echo '-Allow Read * User:liner' >> {file}")
    c.shows('acls by_line', 'none')
    c.login('liner', 'none')
