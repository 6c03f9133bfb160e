"""What a kafka:// mount shows, and the commands that read such a source."""
import json
import time

from story import equal, eventually, find, printed_command, story_on

ORDER = -1  # before other stories leave findings for --check


def document(c, path):
    return json.loads(c.read(path))


@story_on('kafka')
def the_tree_shows_what_clients_have_set(c):
    c.topic('shown', '1,2/2,1', 'retention.ms=604800000')  # an override that equals the default
    c.given('set-quota user=shown@corp/client-id=app producer_byte_rate=1000', 'add-acl shown PREFIXED kim DENY',
            'set-password shown secret')
    equal(c.sh('ls brokers/ids').split(), ['1', '2'])
    equal(document(c, 'brokers/ids/2')['endpoints'], [f'PLAINTEXT://{c.address(2)}'])
    topic, state = document(c, 'brokers/topics/shown/.data'), document(c, 'brokers/topics/shown/partitions/1/state')
    equal((topic['partitions'], topic['topic_id']), ({'0': [1, 2], '1': [2, 1]}, c.ask('topic-id shown')))
    equal((state['leader'], sorted(state['isr'])), (2, [1, 2]))
    equal(document(c, 'config/topics/shown')['config'], {'retention.ms': '604800000'})
    equal(document(c, 'config/users/shown%40corp/clients/app')['config'], {'producer_byte_rate': '1000'})
    equal(document(c, 'config/users/shown/.data')['config'], {'SCRAM-SHA-256': 'iterations=4096'})
    equal(document(c, 'kafka-acl-extended/prefixed/Topic/shown')['acls'],
          [{'principal': 'User:kim', 'permissionType': 'Deny', 'operation': 'Read', 'host': '*'}])
    equal(document(c, 'controller')['brokerid'], c.servers.controller)
    equal(c.exists('kraft'), 'kraft' in c.traits)
    equal(c.read('.state/bootstrap').strip(), c.servers.bootstrap())


@story_on('kafka')
def reading_creates_no_topic(c):
    before = c.ask('topics').split()
    for directory in 'brokers/topics', 'config/topics', '.state/topics', '.state/brokers/1/metadata', '.state/brokers/1/config/topics':
        find('No such file', c.attempt(f'ls {directory}/.git {directory}/missing')[1])
    c.attempt('grep -r x . .state/groups .state/topics')
    c.attempt('cat .state/topics/missing/{size,groups} .state/groups/nobody/lag')
    c.produce('placed_on_request', 1)  # the control: these brokers do create topics, in the order of the requests
    c.shows('topics', ' '.join(sorted([*before, 'placed_on_request'])))


@story_on('kafka', 'primary')
def the_mount_follows_other_clients_by_itself(c):
    with c.mounted_with('refresh=1'):
        c.shows('create followed 1 segment.ms=800000', 'none')
        eventually(lambda: c.sh('grep 800000 config/topics/followed; grep followed .state/events'))
        c.shows('set-config topics/followed segment.ms=700000', 'none')
        eventually(lambda: c.sh('grep 700000 config/topics/followed'))
        c.shows('delete followed', 'none')
        eventually(lambda: c.sh('test ! -e brokers/topics/followed; test ! -e config/topics/followed'))


@story_on('kafka')
def equal_settings_give_equal_bytes(c):
    c.topic('same_a', '1', 'segment.ms=800000 flush.ms=5000')
    c.topic('same_b')
    c.sh('echo segment.ms=0800000 >> config/topics/same_b; echo flush.ms=5000 >> config/topics/same_b')
    c.sh('cmp config/topics/same_{a,b}')
    c.given(*(f'add-acl same_{name} LITERAL {user} ALLOW' for name, users in (('a', 'xyz'), ('b', 'zxy')) for user in users))
    c.sh('cmp kafka-acl/Topic/same_{a,b}')
    with c.second_mount('same', f'kafka://{c.address(2)}') as other:
        c.sh(f'for d in brokers config/{{topics,users,clients}} kafka-acl*; do diff -r $d {other.root}/$d; done')


@story_on('kafka')
def dump_check_and_clone_read_the_cluster(c):
    c.settle()
    c.sh('"$KAFKAFS" --dump $SOURCE > "$W/dump"; "$KAFKAFS" --clone $SOURCE "$W/copy"')
    find('^/config/topics/cloned .*retention.ms', (c.dir / 'dump').read_text())
    for source in '$SOURCE', '"$W/dump"', '"$W/copy"':
        c.sh(f'"$KAFKAFS" --check {source}')
    c.sh(r'''sed -i -E 's/^(listeners=.*:)[0-9]+/\10/' "$W"/copy/*.properties''')  # other clones get the same ports
    with c.second_mount('copy-mount', c.dir / 'copy', 'guard') as clone:
        clone.settle()
        c.sh(f'for d in config/{{topics,clients}} kafka-acl/Topic brokers/topics/*/.data; do diff -r $d {clone.root}/$d; done')


@story_on('kafka')
def a_mount_is_read_only_by_default_and_checks_the_cluster_id(c):
    with c.second_mount('reader', c.source, f'cluster_id={document(c, "cluster/id")["id"]}') as reader:
        for command in 'mkdir admin/delete_topics/cloned', 'echo retention.ms=1 >> config/topics/cloned':
            find('Read-only file system', reader.attempt(command)[1])
    for option, reason in ('cluster_id=AAAAAAAAAAAAAAAAAAAAAg', 'AAAAAAAAAAAAAAAAAAAAAg'), ('write,raw', 'raw'):
        status, output = c.attempt(f'"$KAFKAFS" -f -o {option} $SOURCE {reader.root}')
        assert status != 0
        find(reason, output)
    c.intact('cloned')


@story_on('kafka', 'primary')
def an_opened_config_is_fresh_and_a_revert_is_reported(c):
    c.topic('fresh', '1', 'segment.ms=900000')
    with c.mounted_with('refresh=0.5'):
        for value in 7, 8:
            c.shows(f'set-config topics/fresh flush.ms={value}', 'none')  # given() would read the mount again.
            c.catch_up()
            time.sleep(0.6)  # Only time makes the copy older than the interval. A poll takes up to three seconds.
            equal(document(c, 'config/topics/fresh')['config']['flush.ms'], str(value))
        c.sh('cp config/topics/fresh $W/saved')
        c.given('set-config topics/fresh flush.messages=5')
        warning = c.warning('cp $W/saved config/topics/fresh')
        c.shows('config topics/fresh', 'flush.ms=8 segment.ms=900000')
        c.sh(printed_command(find('reverts flush.messages.*', warning)))
        c.shows('config topics/fresh', 'flush.messages=5 flush.ms=8 segment.ms=900000')
