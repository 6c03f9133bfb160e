"""The exit status, the logs and the cluster agree about each write, and editors' saves leave nothing behind."""
from moves import moving
from story import PLAN, equal, eventually, find, story, story_on, write_acls, write_json, write_plan

SAVES = {
    'gio': 'gio save "$F" < "$W/text"',
    'patch': 'diff -u "$F" "$W/text" > "$W/diff" || patch -s "$F" "$W/diff"',
    'mv': 'cat "$W/text" > "$F.new" && mv "$F.new" "$F"',
    'vscode': 'cat "$W/text" > "$F.vsctmp" && mv "$F.vsctmp" "$F"',
}


def save(how, file, old, new):
    return f'F={file}; sed s/{old}/{new}/ "$F" > "$W/text"; {SAVES[how]}'


def names_like(c, directory, name):
    c.settle()
    return [path.name for path in (c.root / directory).iterdir() if name in path.name or 'goutput' in path.name]


@story_on('primary')
def a_save_through_a_temporary_file_works_and_leaves_nothing(c):
    c.topic('saved_by')
    c.sh('echo segment.ms=800000 >> config/topics/saved_by; echo producer_byte_rate=800000 >> config/clients/saved_by')
    c.sh(write_acls('saved_by', u800000='Allow'))
    for n, how in enumerate(SAVES, 800000):
        for directory in ('config/topics', 'config/clients', 'kafka-acl/Topic'):
            c.sh(save(how, f'{directory}/saved_by', n, n + 1))
            find(str(n + 1), c.read(f'{directory}/saved_by'))
            equal(names_like(c, directory, 'saved_by'), ['saved_by'])
        c.shows('acls saved_by', f'u{n + 1}=ALLOW')
        c.shows('config topics/saved_by', f'segment.ms={n + 1}')


@story_on('primary')
def a_refused_save_leaves_no_temporary_file_but_rm_stays_guarded(c):
    c.sh(write_acls('kept_deny', kim='Allow', eve='Deny'))
    status, errors = c.attempt_with_errors(save('mv', 'kafka-acl/Topic/kept_deny', 'Deny', 'Allow'))
    assert status != 0
    find('EPERM .*drop a Deny', errors)
    c.shows('acls kept_deny', 'eve=DENY kim=ALLOW')
    equal(names_like(c, 'kafka-acl/Topic', 'kept_deny'), ['kept_deny'])
    c.sh(write_acls('just_made', kim='Allow'))
    c.refused('rm kafka-acl/Topic/just_made', 'EPERM')
    c.refused('mv kafka-acl/Topic/just_made kafka-acl/Topic/elsewhere', 'EPERM')


@story
def the_record_names_each_topic_and_partition(c):
    for topic in ('listed_a', 'listed_b', 'listed_move'):
        c.topic(topic)
    deletion = write_json({'version': 1, 'topics': ['listed_a', 'listed_b']}, 'admin/delete_topics/.data')
    line = find(r' user \d+ .*', c.logged('events', lambda: c.attempt(deletion)))
    find('listed_a.*listed_b', line)
    c.shows('topics listed_b', 'none')
    find(r' user \d+ .*\(listed_move-0\)', c.logged('events', lambda: c.sh(write_plan('listed_move', [2]))))
    c.shows('replicas listed_move', '2')
    c.settle()
    assert ' user ' not in c.logged('events', lambda: c.refused('mkdir admin/delete_topics/__consumer_offsets', 'EPERM'))


@story_on('kafka')
def a_refusal_for_stale_data_stays_with_the_open_file(c):
    c.topic('stale_twice')
    c.sh('echo retention.ms=86400000 >> config/topics/stale_twice; echo segment.ms=600000 >> config/topics/stale_twice')
    writers = ('import shutil, sys; shutil.copyfile(*sys.argv[1:])',
               'import sys\nwith open(sys.argv[2], "w") as f: f.write(open(sys.argv[1]).read())')
    with c.mounted_with('refresh=0'):
        for writer in writers:
            c.sh('echo retention.ms=86400000 >> config/topics/stale_twice; sed s/600000/500000/ config/topics/stale_twice > "$W/old"')
            c.ask('set-config topics/stale_twice retention.ms=-1')
            assert c.attempt(f"python3 -c '{writer}' \"$W/old\" config/topics/stale_twice")[0] != 0
            c.shows('config topics/stale_twice', 'retention.ms=-1 segment.ms=600000')
        c.sh('cat "$W/old" > config/topics/stale_twice')  # control: a new open is judged anew
        c.shows('config topics/stale_twice', 'retention.ms=86400000 segment.ms=500000')


@story
def doubtful_writes_succeed_with_a_warning(c):
    def acl(name, principal='User:kim', host='*'):
        entry = {'principal': principal, 'permissionType': 'Allow', 'operation': 'Read', 'host': host}
        return write_json({'version': 1, 'acls': [entry]}, f"'kafka-acl/Topic/{name}'")
    equal(c.warning(acl('doubt', host='10.0.0.1')), '')  # control
    find('WARN .*dropped: Allow Read 10.0.0.1 User:kim', c.warning(acl('doubt', 'User:lee')))
    find('WARN .*wildcard', c.warning(acl('doubt-*')))
    c.refused(acl('doubt_name', 'User:'), 'EINVAL', 'no name')
    c.refused(acl('doubt_type', 'user:kim'), 'EINVAL', 'spelled User')
    c.refused(acl('doubt_host', host='app.example'), 'EINVAL', 'IP addresses')
    c.sh(write_json({'partitions': 1, 'replication_factor': 2, 'config': {'min.insync.replicas': '2'}}, 'brokers/topics/placed_thin'))
    c.settle()
    find('WARN .*min.insync.replicas', c.warning(write_plan('placed_thin', [2])))
    c.sh(': > kafka-acl/Topic/doubt')
    find('/kafka-acl/Topic/doubt: an empty value', c.sh('cat .state/lost_writes; echo none > .state/lost_writes'))
    c.shows('acls doubt', 'lee=ALLOW')


@story
def what_a_file_shows_can_be_written_back(c):
    c.topic('echoed')
    c.sh('printf "%s\\n" controller_mutation_rate=100000000 producer_byte_rate=9223372036854775807 > config/clients/echoed')
    c.sh(write_acls('echoed?', kim='Allow').replace('echoed?', "'echoed?'"))
    for file in ('config/clients/echoed', 'config/topics/echoed', 'brokers/topics/echoed/.data', "'kafka-acl/Topic/echoed?'"):
        if c.exists(file.strip("'")):
            equal(c.warning(f'cat {file} > "$W/shown"; cat "$W/shown" > {file}'), '')
    equal(c.warning('cat config/clients/echoed > config/clients/echoed_too'), '')
    c.sh('rm config/clients/echoed config/clients/echoed_too')


@story
def bad_input_is_refused_as_such(c):
    c.topic('bad_input')
    c.sh('echo segment.ms=700000 >> config/topics/bad_input')
    c.refused('echo leader.replication.throttled.replicas=$(seq -s, -f %g:1 0 5500) >> config/topics/bad_input', 'EINVAL', '32767')
    c.refused('echo \'{"config":{\' | dd conv=fsync of=config/topics/bad_input', 'EINVAL', 'JSON is incomplete')
    for line in ('ssl.key.password: sesame', 'segment.ms=1 ssl.key.password=sesame', 'my.plugin.password sesame'):
        c.refused(f"echo '{line}' >> config/topics/bad_input", 'EINVAL')
    assert 'sesame' not in c.read('.state/errors')
    assert 'delete_topics' not in c.refused('rmdir brokers/topics/bad_input/partitions/0', 'EPERM')


@story_on('zk')
def a_plan_that_the_acl_of_zookeeper_refuses_is_not_recorded(c):
    c.topic('forbidden_move')
    with c.servers.session() as session:
        session.set_writable('/admin', False)
        try:
            assert ' user ' not in c.logged('events', lambda: c.refused(write_plan('forbidden_move', [2]), 'EACCES'))
        finally:
            session.set_writable('/admin', True)
    assert 'forbidden_move' not in c.read('.state/undo')
    c.shows('replicas forbidden_move', '1')
    c.sh(write_plan('forbidden_move', [2]))  # control
    c.shows('replicas forbidden_move', '2')
    moving(c)
    c.given('delete forbidden_move')


@story_on('kraft')  # a znode's name cannot have a slash
def the_hint_for_an_encoded_acl_has_the_name_that_kafka_knows(c):
    c.given('add-acl hinted/name LITERAL kim ALLOW')
    find("--topic='?hinted/name", c.refused('rm kafka-acl/Topic/hinted%2Fname', 'EPERM'))


@story_on('real')
def undo_keeps_a_throttle_until_the_move_back_has_ended(c):
    c.topic('slow_back', '1', 'retention.ms=-1')
    c.produce('slow_back', size=10000)
    c.mount()
    c.sh("printf '%s.replication.throttled.replicas=*\\n' leader follower >> config/topics/slow_back")
    c.sh(write_plan('slow_back', [2]))
    c.settle()
    c.shows('replicas slow_back', '2')
    rates = 'set-config brokers/2 leader.replication.throttled.rate=', 'set-config brokers/1 follower.replication.throttled.rate='
    try:
        c.given(*(f'{rate}1' for rate in rates))
        c.catch_up()
        c.sh('cat .state/undo > "$W/undo"; { dash "$W/undo"; echo "status $?"; } > "$W/undo.log" 2>&1 &')
        eventually(lambda: find('waiting for a move', (c.dir / 'undo.log').read_text()))
        moving(c, slow_back=[1])
        find('throttled', c.ask('config topics/slow_back'))
    finally:
        c.given(*rates)
    equal(eventually(lambda: find(r'^status (\d+)', (c.dir / 'undo.log').read_text())), '0')
    c.shows('replicas slow_back', '1')
    c.intact('slow_back')
    c.given('delete slow_back')


@story_on('kafka4')
def a_cordoned_broker_gets_no_new_replicas(c):
    c.topic('uncordoned')
    c.sh("echo 'cordoned.log.dirs=*' >> config/brokers/2")
    try:
        c.sh('mkdir brokers/topics/uncordoned/partitions/{1,2,3}')
        c.shows('replica-counts uncordoned', '1/1/1/1')
        assert '2' not in c.ask('replicas uncordoned')
    finally:
        c.sh('echo -cordoned.log.dirs >> config/brokers/2')
    assert not c.exists(PLAN)
