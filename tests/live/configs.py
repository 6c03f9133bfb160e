"""Topic and broker configuration: deliberate changes, validation and protected keys."""
from held import confirm, confirming, hold
from story import equal, find, printed_command, story, story_on, write_json


@story
def a_change_reaches_the_partition_leader(c):
    c.full_topic('limited')
    c.sh('echo max.message.bytes=500 >> config/topics/limited')
    c.intact('limited', 'max.message.bytes=500 retention.ms=-1')
    if 'real' in c.traits:  # DescribeConfigs reads ZooKeeper, so only a producer shows what the leader applies
        find('RecordTooLarge', c.ask('produce limited 1 1000'))


@story_on('znodes')
def a_change_makes_one_notification(c):
    c.topic('notified')
    count = 'grep -rl topics/notified config/changes | wc -l'
    before = int(c.sh(count))
    c.sh('echo segment.ms=800000 >> config/topics/notified')
    equal(int(c.sh(count)), before + 1)
    c.given('set-config topics/notified segment.ms=700000')
    equal(int(c.sh(count)), before + 2)


@story
def a_value_that_the_broker_rejects_is_refused(c):
    c.refused('echo retention.ms=forever >> config/topics/cloned', 'EINVAL', 'forever')
    for redirection in '>>', '>':
        c.refused(f'echo num.io.threads=100 {redirection} config/brokers/2', 'EINVAL', 'double')
    c.sh('echo num.io.threads=9 >> config/brokers/2')
    c.shows('config brokers/2', 'num.io.threads=9')
    c.given('set-config brokers/2 num.io.threads=')


@story_on('znodes')
def only_a_document_is_stored_for_an_unknown_topic(c):
    c.refused('echo segment.ms=800000 >> config/topics/ordres', 'ENOENT', 'ordres')
    find('ordres', c.warning('''echo '{"version":1,"config":{"segment.ms":"800000"}}' > config/topics/ordres'''))
    c.sh('rm config/topics/ordres')


@story
def a_protected_key_is_dropped_only_by_the_printed_command(c):
    file = 'config/topics/protected'
    c.topic('protected', '1,2')
    for setting in 'retention.ms=-1', 'cleanup.policy=compact', 'min.compaction.lag.ms=60000', 'min.insync.replicas=2':
        key = setting.split('=')[0]
        c.sh(f'echo {setting} >> {file}')
        c.refused(f'mv {file} config/topics/elsewhere', 'EPERM', key if 'znodes' in c.traits else '')
        c.refused(write_json({'version': 1, 'config': {}}, file), 'EPERM', key)
        reason = c.refused(f'rm {file}', 'EPERM', key)
        c.shows('config topics/protected', setting)
        c.sh(printed_command(reason))
        c.shows('config topics/protected', 'none')


@story
def an_unset_variable_drops_neither_messages_nor_a_password(c):
    topic, user = 'config/topics/unset', 'config/users/unset/.data'
    c.full_topic('unset')
    c.given('set-password unset secret')
    reasons = [c.refused(f'echo {key}=${{UNSET-}} >> {file}', 'EINVAL', f'echo -{key} >> {file}')
               for key, file in (('retention.ms', topic), ('SCRAM-SHA-256', user))]
    for key, file in ('segment.ms', topic), ('SCRAM-SHA-512', user), ('log.cleaner.threads', 'config/brokers/1'):
        c.refused(f'echo -{key} >> {file}', 'ENOENT', f'{key} is not set')
    c.intact('unset')
    c.login('unset', 'none')
    for reason in reasons:  # As a control, the printed commands do the harm.
        c.sh(printed_command(reason))
    c.has_messages('unset', 0)
    c.shows('scram unset', 'none')
    c.login('unset', 'error SaslAuthenticationException')


@story
def three_held_revocations_are_all_applied(c):
    users = 'kim', 'lee', 'dismissed'
    c.topic('dismissed')
    c.given('set-password dismissed secret', *(f'add-acl dismissed LITERAL {user} ALLOW' for user in (*users, 'max')))
    with confirming(c):
        held = [hold(c, f'echo "-Allow Read * User:{user}" >> kafka-acl/Topic/dismissed')[0] for user in users]
        c.login('dismissed', 'dismissed')
        confirm(c, *held)
    c.shows('acls dismissed', 'max=ALLOW')
    c.login('dismissed', 'none')


@story_on('real')
def the_offsets_topic_stays_compacted(c):
    file, request = 'config/topics/__consumer_offsets', 'config topics/__consumer_offsets'
    before = c.ask(request)
    find('cleanup.policy=compact( |$)', before)
    config = dict(pair.split('=') for pair in before.split()) | {'cleanup.policy': 'compact,delete'}
    topics = {'version': 1, 'topics': {'__consumer_offsets': {'config': config}}}
    for command in (f'echo cleanup.policy=delete >> {file}', f'echo -cleanup.policy >> {file}',
                    f'sed -i s/compact/delete/ {file}', write_json(topics, '.state/admin/topics')):
        c.refused(command, 'EPERM', 'must stay compact')
    c.catch_up()
    equal(c.ask(request), before)
    try:
        with c.mounted_with('noguard'):
            c.sh(f'echo cleanup.policy=compact,delete >> {file}')
        c.shows(request, before.replace('=compact', '=compact,delete'))
    finally:
        c.given('set-config topics/__consumer_offsets cleanup.policy=compact')


@story
def a_protected_key_takes_any_valid_value(c):
    c.full_topic('shortened')
    c.sh('echo retention.ms=60000 > config/topics/shortened')
    c.shows('config topics/shortened', 'retention.ms=60000')
    c.has_messages('shortened', 0)


@story
def the_fallback_decides_whether_a_key_is_protected(c):
    c.topic('fallback')
    for setting, default in (('retention.bytes=-1', 'log.retention.bytes=1000000000'),
                             ('retention.ms=86400000', 'log.retention.ms=3600000'),
                             ('unclean.leader.election.enable=false', 'unclean.leader.election.enable=true')):
        c.given(f'set-config topics/fallback {setting}', f'set-config brokers/ {default}')
        try:
            c.catch_up()
            c.refused('rm config/topics/fallback', 'EPERM', setting.split('=')[0])
        finally:
            c.given(f'set-config brokers/ {default.split("=")[0]}=')
        c.catch_up()
        c.sh('rm config/topics/fallback')
        c.shows('config topics/fallback', 'none')


@story
def a_broker_level_synonym_is_protected(c):
    for file, resource in ('config/brokers/1', 'brokers/1'), ("'config/brokers/<default>'", 'brokers/'):
        before = c.ask(f'config {resource}')  # Kafka 4 has a default for min.insync.replicas
        c.sh(f'echo log.retention.ms=-1 >> {file}')
        try:
            c.shows(f'config {resource}', f'log.retention.ms=-1 {before}'.removesuffix(' none'))
            c.sh(printed_command(c.refused(f'rm {file}', 'EPERM', 'log.retention.ms')))
            c.shows(f'config {resource}', before)
        finally:
            c.given(f'set-config {resource} log.retention.ms=')


@story
def editors_save_a_config_and_their_other_files_never_reach_the_cluster(c):
    c.full_topic('edited', '1', 'retention.ms=-1 segment.ms=800000')
    vim = "vim -u NONE -i NONE -N -es -c 'set backupskip= updatecount=200 {}' -c %{{}} -c wq -c cq"
    editors = [vim.format(''), vim.format('backupcopy=yes'), 'sed -i {}', 'perl -pi -e {}']
    others = "grep -rh topics/ config/changes | grep -vc 'topics/edited\"' || true; ls -A config/topics"
    before = c.sh(others)
    for value, editor in enumerate(editors, 800001):
        c.sh(editor.format(f's/{value - 1}/{value}/') + ' config/topics/edited')
        c.shows('config topics/edited', f'retention.ms=-1 segment.ms={value}')
    c.intact('edited', f'retention.ms=-1 segment.ms={value}')
    equal(c.sh(others), before)


@story
def each_thread_count_is_validated_against_the_one_before(c):
    c.sh('for line in num.io.threads={16,32,16} -num.io.threads; do echo $line >> config/brokers/2 || exit; done')
    c.shows('config brokers/2', 'none')
