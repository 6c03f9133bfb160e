"""Setting offsets and deleting groups, judged by what a consumer then reads. These run on zk:// and kafka://.

What needs no real broker is in tests/e2e/admin/groups_bootstrap.bats.
"""
import datetime

from held import confirm, confirming, delete, hold
from kafka_users import mount_as
from story import equal, eventually, find, story_on
from suite import OUTAGES

ORDER = OUTAGES  # after the comparison with the clone, which lacks these users


def days_ago(days, hours_east=0):
    zone = datetime.timezone(datetime.timedelta(hours=hours_east))
    return (datetime.datetime.now(zone) - datetime.timedelta(days=days)).isoformat()


def read_topic(c, name, assignment='1/2'):
    """Partition 0 has 10 old and 10 new messages, and partition 1 five old ones. The group of this name has read all."""
    c.topic(name, assignment, 'retention.ms=-1')
    c.produce(name, 10)
    c.produce(name, 10, days=1)
    c.produce(f'{name}:1', 5)
    c.given(f'commit {name} {name} 20', f'commit {name} {name}:1 5')
    return f'.state/groups/{name}/offsets'


def resumes(c, group, topic, counts):
    equal(' '.join(c.ask(f'resume {group} {topic}:{partition}') for partition in (0, 1)), counts)


def run_undo(c):
    return c.sh('cat .state/undo > "$W/undo"; dash "$W/undo"')


@story_on('real', 'recent')
def a_consumer_reads_from_the_position_that_was_written(c):
    file = read_topic(c, 'rewound')
    c.given('trim rewound 3')
    c.sh(f'cp {file} "$W/saved"')
    for lines, counts in (('rewound 0 12', '8 0'), ('rewound * earliest', '17 5'), (f'rewound * {days_ago(2, 9)}', '10 0'),
                          (f'rewound 0 {days_ago(-9)}\nrewound 1 {days_ago(40, -5)}', '0 5')):
        c.sh(f"cat >> {file} <<< '{lines}'")
        resumes(c, 'rewound', 'rewound', counts)
    c.refused(f"echo 'rewond * 1' >> {file}", 'ENOENT', 'topic rewond does not exist')
    equal((c.ask('committed rewound'), c.ask('topics rewond')), ('0 20', 'none'))
    c.sh(f'cp "$W/saved" {file}; echo rewound 1 none >> {file}')
    equal(c.rows('commit-rows rewound'), [['rewound', '0', '20']])
    delete(c, 'rewound')


@story_on('real')
def undo_restores_offsets_with_their_metadata_and_a_deleted_group(c):
    file = read_topic(c, 'restored')
    c.given("commit restored restored 7 it's%20%5C%25%0A", 'commit restored restored:1 1', 'trim restored:1 2')
    c.mount()
    equal(c.warning(f'cat {file} > "$W/saved"; cat "$W/saved" > {file}'), '')
    find('metadata string of 1 offset was cleared', c.warning(f'echo restored 0 2 > {file}'))
    c.sh(f"mkdir .state/groups/a%2Fcopy; grep ' 0 ' {file} > .state/groups/a%2Fcopy/offsets; rmdir .state/groups/restored")
    equal((c.ask('committed restored'), c.ask('resume a/copy restored')), ('none', '18'))
    assert not c.exists('.state/groups/restored')
    find(r'user \d+ removed /.state/groups/restored; ', c.read('.state/events'))
    status, output = c.attempt('cat .state/undo > "$W/undo"; dash "$W/undo"')
    equal(status, 1)
    find('some changes were not undone', output)
    find('# not undone: .* out of range: 1 in restored-1', (c.dir / 'undo').read_text())
    equal([c.ask(request) for request in ('committed restored', 'commit-metadata restored', 'committed a/copy')],
          ['7', 'it%27s+%5C%25%0A', 'none'])
    delete(c, 'restored')


def is_left_alone(c, protocol):
    name = f'active_{protocol}'
    file = read_topic(c, name)
    c.given(f'join {name} app {name} {protocol}')
    c.shows(f'members {name}', f'app={name}-0,{name}-1')
    for command in f'echo {name} 0 1 >> {file}', f'echo {name} 0 none >> {file}', f'rmdir .state/groups/{name}':
        c.refused(command, 'EBUSY', 'has 1 member')
    c.given(f'leave {name} app')
    equal(c.ask(f'committed {name}'), '20 5')
    eventually(lambda: c.sh(f'echo {name} 0 1 >> {file}'))
    resumes(c, name, name, '19 0')
    delete(c, name)


@story_on('real')
def a_group_with_members_is_left_alone(c):
    is_left_alone(c, 'consumer' if 'kafka4' in c.traits else 'classic')


def drops_an_abandoned_topic(c, protocol):
    name, old = f'moved_{protocol}', f'abandoned_{protocol}'
    file = read_topic(c, name)
    c.topic(old, '1', 'retention.ms=-1')
    c.produce(old, 9)
    c.given(f'commit {name} {old} 3', f'join {name} app {name} {protocol}')
    c.shows(f'members {name}', f'app={name}-0,{name}-1')
    with confirming(c):
        eventually(lambda: equal(c.read(f'.state/groups/{name}/state'), 'Stable\n'))
        c.refused(f"cat >> {file} <<< $'{old} 0 none\\n{name} 1 none'", 'EBUSY', f'subscribes to topic {name}')
        held, line = hold(c, f"echo '{old} * none' >> {file}")
        find(f'{old}-0 3 -> none.*only after its consumers stop', line)
        equal(c.ask(f'committed {name}'), '20 3 5')
        confirm(c, held)
        equal(c.rows(f'commit-rows {name}'), [[name, '0', '20'], [name, '1', '5']])
        equal((c.ask(f'members {name}'), c.read(f'.state/groups/{name}/lag')), (f'app={name}-0,{name}-1', '0\n'))
        find('stop its consumers first', c.attempt('cat .state/undo > "$W/undo"; dash "$W/undo"')[1])
        equal(c.ask(f'committed {name}'), '20 5')
    c.given(f'leave {name} app')
    eventually(lambda: c.sh('dash "$W/undo"'))
    equal(c.ask(f'resume {name} {old}'), '6')
    delete(c, name, old)


@story_on('real')
def an_active_group_drops_the_offsets_of_an_abandoned_topic(c):
    drops_an_abandoned_topic(c, 'classic')


@story_on('kafka4')
def a_group_of_the_new_protocol_drops_an_abandoned_topic_too(c):
    drops_an_abandoned_topic(c, 'consumer')


@story_on('kafka')
def a_user_with_few_rights_is_told_what_was_done(c):
    file = read_topic(c, 'half')
    c.topic('half_seen')
    c.given('commit half half_seen 0')
    c.produce('half_seen', 3, days=0)
    rights = 'READ GROUP half', 'ALL TOPIC half', 'DESCRIBE TOPIC half_seen'
    with mount_as(c, 'halfway', 'half half_seen', *rights) as m:
        m.refused(f"cat >> {file} <<< $'half 0 1\\nhalf_seen 0 3'", 'EACCES',
                  'half_seen-0: .*Read permission on the topic.*a part of the change was applied')
        find(r'offsets in part \(half-0\)', m.read('.state/events'))
        equal(c.ask('committed half'), '0 1 5')
        run_undo(m)
        m.refused('rmdir .state/groups/half', 'EACCES', 'Delete permission on the group')
        m.refused('echo half 0 1 > .state/admin/delete_records', 'EBUSY', 'unknown whether all groups have read')
        equal((c.ask('committed half'), c.ask('count half')), ('0 20 5', '20'))
    delete(c, 'half', 'half_seen')
