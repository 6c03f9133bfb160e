"""A kafka:// mount of a user who is no superuser."""
from story import equal, eventually, find, story_on, write_acls, write_json, write_plan


def mount_as(c, user, visible, *rights, source=None):
    c.given(f'set-password {user} secret', *(f'allow {user} {right}' for right in rights))
    c.catch_up()
    c.login(user, visible)
    file = c.dir / f'{user}.properties'
    file.touch(0o600)
    file.write_text('security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config='
                    f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" password="secret";\n')
    return c.second_mount(user, source or f'kafka://{c.servers.bootstrap("SASL_PLAINTEXT")}', 'write', f'--command-config={file}')


@story_on('kafka')
def what_a_user_may_not_read_does_not_look_empty(c):
    c.topic('team_own', '1', 'segment.ms=800000')
    c.topic('team_read', '1', 'retention.ms=-1')
    with mount_as(c, 'team', 'team_own team_read', 'ALL TOPIC team_own', 'READ TOPIC team_read') as m:
        equal(m.sh('ls brokers/topics').split(), ['team_own', 'team_read'])
        find('800000', m.read('config/topics/team_own'))
        for command in ('cat config/topics/team_read', 'cat config/brokers/1', 'ls config/clients', 'ls config/users',
                        'ls kafka-acl/Topic', 'cat admin/reassign_partitions', 'cat .state/topics/team_own/size'):
            find('Permission denied', f'{command}: {m.attempt(command)[1]}')
        assert m.attempt('cat .state/plans/drain/1')[0] != 0, 'the drain plan omits the hidden topics'
        status, output = m.attempt(f'"$KAFKAFS" --check {m.arguments[0]} {m.source}')
        equal(status, 2)
        find('team_read', output)


@story_on('kafka')
def a_user_changes_only_what_the_acls_allow(c):
    c.topic('app_own')
    c.full_topic('app_read')
    with mount_as(c, 'app', 'app_own app_read', 'ALL TOPIC app_own', 'READ TOPIC app_read') as m:
        for command in ('echo retention.ms=1 >> config/topics/app_read', 'mkdir admin/delete_topics/app_read',
                        write_json({'partitions': 1}, 'brokers/topics/app_new'), 'echo producer_byte_rate=1 >> config/clients/app'):
            find('Permission denied', f'{command}: {m.attempt(command)[1]}')
        c.intact('app_read')
        m.sh('for n in {900001..900010}; do echo segment.ms=$n >> config/topics/app_own; grep $n config/topics/app_own; done')
        m.sh('echo retention.ms=-1 >> config/topics/app_own')
        m.refused('rm config/topics/app_own', 'EPERM', 'retention.ms')
        c.shows('config topics/app_own', 'retention.ms=-1 segment.ms=900010')
        m.sh('mkdir admin/delete_topics/app_own')
        c.shows('topics app_own', 'none')


@story_on('kafka')
def each_write_works_with_the_acls_that_the_manual_lists(c):
    """docs/guide/connecting.md. Each user has only the ACLs of one row."""
    cluster = 'CLUSTER kafka-cluster'
    c.topic('least')
    writes = [
        ([f'ALTER {cluster}'], write_plan('least', [2]), 'replicas least', '2'),
        (['ALTER TOPIC least'], 'mkdir brokers/topics/least/partitions/1', 'replica-counts least', '1/1'),
        (['DESCRIBE_CONFIGS TOPIC least', 'ALTER_CONFIGS TOPIC least'],
         'echo retention.ms=-1 >> config/topics/least', 'config topics/least', 'retention.ms=-1'),
        ([f'DESCRIBE_CONFIGS {cluster}', f'ALTER_CONFIGS {cluster}'],
         'echo producer_byte_rate=7 >> config/clients/least', 'quotas client-id=least', 'producer_byte_rate=7'),
        ([f'ALTER {cluster}'], write_acls('least_acl', kim='Allow'), 'acls least_acl', 'kim=ALLOW'),
        (['DELETE TOPIC least'], 'mkdir admin/delete_topics/least', 'topics least', 'none'),
        (['CREATE TOPIC least'], write_json({'partitions': 1}, 'brokers/topics/least'), 'topics least', 'least')]
    for n, (rights, command, request, expected) in enumerate(writes):
        with mount_as(c, f'least{n}', c.ask('topics least'), 'DESCRIBE TOPIC least', *rights) as m:
            m.sh(command)
            c.shows(request, expected)
    c.given('delete least')  # After a restart, a KRaft broker can give this topic the configs of its deleted namesake.


@story_on('kafka')
def undo_works_with_the_acls_that_the_manual_lists(c):
    c.topic('least_undone')
    rights = [f'{operation} TOPIC least_undone' for operation in ('DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS')]
    with mount_as(c, 'undoer', 'least_undone', *rights, 'DESCRIBE_CONFIGS CLUSTER kafka-cluster') as m:
        m.sh('echo retention.ms=259200000 >> config/topics/least_undone')
        c.shows('config topics/least_undone', 'retention.ms=259200000')
        equal(m.sh('dash -c "$(cat .state/undo)"'), '')
        c.shows('config topics/least_undone', 'none')


@story_on('kafka')
def a_throttled_write_is_carried_out_or_refused_with_the_reason(c):
    c.given('set-quota user=hasty controller_mutation_rate=1')
    with mount_as(c, 'hasty', 'none', 'ALL TOPIC placed_burst', 'ALL TOPIC placed_next') as m:
        # the quota allows a burst of 11 partitions, so the next write must wait for 6 seconds
        m.sh(write_json({'partitions': 17}, 'brokers/topics/placed_burst'))
        status, errors = m.attempt_with_errors(write_json({'partitions': 1}, 'brokers/topics/placed_next'))
        if status != 0:
            find('(?i)throttl|quota', errors)
        c.catch_up()
        c.shows('topics placed_next', 'none' if status else 'placed_next')
        m.settle()
        find('^connected', m.read('.state/source'))
        eventually(lambda: m.sh('mkdir admin/delete_topics/placed_burst'))
        c.shows('topics placed_burst', 'none')
