"""The tables and offsets in .state, against Kafka's clients. state_matrix.py has them during outages."""
import state_truth as truth
from state_truth import compare, table
from story import equal, eventually, find, story, story_on, write_plan

ORDER = 1


def agrees(c, file, expected, first=None):
    """With `first`, only in the rows that begin with it."""
    def check():
        rows, true = ([row for row in rows if first in (None, row[0])] for rows in (table(c.read(f'.state/{file}')), expected()))
        assert true and compare(rows, true) == 'right', f'{file}: expected {true}, got {rows}'
    eventually(check)


def unknown_lag(c, group, errno, reason):
    c.refused(f'cat .state/groups/{group}/lag', errno, reason)
    c.sh(f'test -s .state/groups/{group}/lag')


@story_on('real')
def sizes_and_offsets_are_what_clients_see(c):
    c.topic('measured', '1,2/2,1/1,2', 'retention.ms=-1')
    c.topic('unwritten', '2')
    c.produce('measured:0', 17)
    c.produce('measured:1', 5, 1000)
    c.given('trim measured:0 4', 'commit first measured 10', 'commit second measured:1 5')
    equal([row[:4] for row in table(c.read('.state/topics/measured/offsets'))],
          table('measured 0 4 17\nmeasured 1 0 5\nmeasured 2 0 0'))
    for topic, groups in ('measured', 2), ('unwritten', 0):
        agrees(c, f'topics/{topic}/offsets', lambda: c.rows(f'offset-rows {topic}'))
        agrees(c, 'tables/topics', lambda: [truth.topic_row(topic, c.rows('log-rows'), c.rows(f'offset-rows {topic}'), groups)], topic)
        agrees(c, 'tables/replicas', lambda: c.rows('log-rows'), topic)
    equal(' '.join(row[0] for row in table(c.read('.state/tables/topics'))), c.ask('topics'))
    for broker in '1', '2':
        agrees(c, 'tables/disks', lambda: truth.disks(c), broker)
    c.given('delete measured', 'delete unwritten')


@story_on('real')
def a_glob_and_the_tables_give_what_clients_see(c):
    names = [f'globbed{n}' for n in range(6)]
    for n, name in enumerate(names):
        c.topic(name, '1,2/2,1')
        c.produce(f'{name}:1', 10)
        c.given(f'commit {name} {name}:1 {n}')
    c.catch_up()
    c.settle()
    agrees(c, 'tables/partitions', lambda: table('globbed0 0 1 1,2 1,2\nglobbed0 1 2 2,1 2,1'), 'globbed0')
    for n, name in enumerate(names):
        agrees(c, 'tables/groups', lambda: [[name, 'Empty', '0', str(10 - n)]], name)
        agrees(c, 'tables/offsets', lambda: [[name, *row] for row in truth.group_offsets(c, name)], name)
    equal(c.sh('cat .state/groups/globbed?/lag').split(), ['10', '9', '8', '7', '6', '5'])
    equal(c.sh('cat .state/topics/globbed?/groups').split(), names)
    equal(table(c.sh('cat .state/topics/globbed?/offsets')), [row for name in names for row in c.rows(f'offset-rows {name}')])
    eventually(lambda: equal(c.sh('cat .state/topics/globbed?/size').split(), [c.ask(f'size {name}') for name in names]))
    equal(c.sh('cat .state/brokers/1/config/topics/globbed?'), '\n'.join([c.sh('cat .state/brokers/1/config/topics/globbed0')] * 6))
    c.sh('cat .state/groups/globbed?/lag')
    c.given('commit globbed5 globbed5:1 10')
    equal(c.sh('cat .state/groups/globbed5/lag'), '0')  # a second open asks again
    c.given(*(f'delete {name}' for name in names))


@story_on('real')
def a_topic_whose_messages_were_deleted_has_none(c):
    c.full_topic('all_trimmed')
    c.given('trim all_trimmed 100')
    find(r'^all_trimmed \d+ 0 \S+ 0$', c.read('.state/tables/topics'))
    agrees(c, 'topics/all_trimmed/offsets', lambda: c.rows('offset-rows all_trimmed'))
    c.given('delete all_trimmed')


@story_on('real', 'broker9')
def a_move_has_a_row_for_each_new_replica(c):
    c.full_topic('tabled')
    c.sh(write_plan('tabled', [2, 9]))
    c.shows('isr tabled', '1,2')
    size = next(row[3] for row in c.rows('log-rows') if row[:3] == ['tabled', '0', '1'])
    agrees(c, 'tables/moves', lambda: table(f'tabled 0 2 {size} {size}\ntabled 0 9 - {size}'))
    c.given('cancel-moves')
    c.shows('replicas tabled', '1')
    eventually(lambda: equal(c.read('.state/tables/moves'), ''))
    c.given('delete tabled')


@story_on('kraft')
def the_quorum_is_what_clients_see(c):
    agrees(c, 'tables/quorum', lambda: truth.quorum(c))

    def end_of_leader():
        return next(int(row[2]) for row in c.rows('quorum-rows') if row[1] == 'leader')
    before, shown, after = end_of_leader(), find(r' leader (\d+) 0 ', c.read('.state/tables/quorum')), end_of_leader()
    assert before <= int(shown) <= after, (before, shown, after)


@story_on('real')
def a_lag_that_is_unknown_is_not_0(c):
    c.full_topic('unknown_lag')
    c.given('join uncommitted app unknown_lag classic', 'commit ahead unknown_lag 130')
    c.shows('members uncommitted', 'app=unknown_lag-0')
    equal(c.read('.state/groups/uncommitted/offsets'), 'unknown_lag 0 - 100 -\n')
    unknown_lag(c, 'uncommitted', 'ENODATA', 'no offset in unknown_lag-0')
    agrees(c, 'groups/ahead/offsets', lambda: truth.group_offsets(c, 'ahead'))
    unknown_lag(c, 'ahead', 'ERANGE', 'offset 130 in unknown_lag-0')
    c.given('leave uncommitted app', 'delete unknown_lag')


@story_on('real')
def a_nul_hides_no_group(c):
    c.full_topic('odd_readers')
    c.given('commit odd%00id odd_readers 1', 'commit odd odd_readers 2', 'commit odd_metadata odd_readers 3 a%00b')
    groups = 'odd', 'odd%00id', 'odd_metadata'
    equal(sorted(c.read('.state/topics/odd_readers/groups').split()), list(groups))
    for group in groups:
        agrees(c, f'groups/{group}/offsets', lambda: truth.group_offsets(c, group))
    equal(c.sh('cat .state/groups/{odd,odd%00id,odd_metadata}/lag').split(), ['98', '99', '97'])
    find(r'^odd_readers .* 3$', c.read('.state/tables/topics'))
    c.given('delete odd_readers')


@story
def the_acls_are_what_clients_see(c):
    c.given('add-acl acl_rows LITERAL kim ALLOW', 'add-acl acl_rows LITERAL lee DENY', 'add-acl acl_rows PREFIXED max ALLOW',
            'allow ned DESCRIBE_CONFIGS TOPIC acl_rows')
    for file in 'kafka-acl/Topic/acl_rows', 'kafka-acl-extended/prefixed/Topic/acl_rows':
        agrees(c, 'tables/acls', lambda: truth.acls(c), file)
    eventually(lambda: equal(len(table(c.read('.state/tables/acls'))), len(c.rows('acl-rows'))))
