"""`log_dirs` in a plan, a clone with offsets, and leftovers, where broker 1 has two log dirs and broker 2 has one."""
from clone_offsets import clone_of
from clusters import SETTINGS, Real
from leftovers import a_topic_that_was_removed_by_hand_is_found_and_its_repairs_work, topics_that_come_meanwhile_are_no_leftovers
from servers import Kraft, ZooKeeperMode
from share_groups import a_share_group_that_has_processed_all_does_not_keep_the_messages
from story import equal, eventually, find, write_plan
from suite import suite

SHARE_STATE = 'share.coordinator.state.topic.replication.factor=2\nshare.coordinator.state.topic.num.partitions=1\n'


def with_second_dir(mode):
    class TwoDirs(mode):
        def properties(self, node):
            dirs = [self.log_dir(node), *([self.dir / 'second'] if node == 1 else [])]
            return {**super().properties(node), 'log.dirs': ','.join(map(str, dirs))}
    return TwoDirs


def only_a_dir_that_changes_nothing_is_accepted(c):
    c.full_topic('placed')
    dirs = [str(c.log_dir(1)), str(c.dir / 'second')]
    holder, other = dirs if (c.log_dir(1) / 'placed-0').exists() else reversed(dirs)
    c.refused(write_plan('placed', [1, 2], log_dirs=[other, 'any']), 'EINVAL', 'does not hold placed-0')
    c.sh(write_plan('placed', [1, 2], log_dirs=[holder, str(c.log_dir(2))]))
    c.settle()
    c.shows('isr placed', '1,2')
    c.sh(write_plan('placed', [2]))
    c.settle()
    c.shows('replicas placed', '2')
    for path in dirs:  # Broker 1 would choose one itself.
        c.refused(write_plan('placed', [1], log_dirs=[path]), 'EINVAL', 'not the only log dir of broker 1')
    c.shows('count placed', '100')


def disks(c):
    """The broker, the bytes of its replicas and the capacity of each log dir."""
    return sorted(tuple(map(int, row.split())) for row in c.sh("cut -d' ' -f1,2,4 .state/tables/disks").splitlines())


def has_disks_between(before, copied, c):
    """A running consumer makes the internal topics grow while the cluster is cloned."""
    for old, (broker, used, capacity), now in zip(before, copied, disks(c), strict=True):
        equal((broker, capacity), (now[0], now[2]))
        assert old[1] <= used <= now[1], f'broker {broker}: expected {old[1]} to {now[1]} bytes, got {used}'


def a_clone_with_offsets_has_the_same_log_dirs_and_groups(c):
    c.topic('spread', '1/1/1')
    for partition in range(3):
        c.produce(f'spread:{partition}', 10 ** partition)
    c.given('commit a%2Fb spread 1', 'commit a%252Fb spread:1 2')
    has_share_groups = c.source.startswith('kafka')
    if has_share_groups:
        c.given('share workers spread')
        eventually(lambda: c.sh('grep . .state/groups/workers/members'))
    before = disks(c)
    with clone_of(c, 'with-offsets', '--with-offsets') as (clone, report):
        eventually(lambda: has_disks_between(before, disks(clone), c))
        # The encoded name of a/b is the id of the other group.
        rows = 'grep ^a% .state/tables/offsets'
        equal(clone.sh(rows), 'a%252Fb spread 1 2 10 8\na%2Fb spread 0 1 1 0')
        equal(clone.sh(rows), c.sh(rows))
        if has_share_groups:
            find('^share and streams groups.*: workers$', report)
            members = "cut -d' ' -f1 .state/groups/workers/members | grep ."
            equal(clone.sh(members), c.sh(members))


@suite('log-dirs')
def log_dirs(run):
    judge = run.judge('4.4.0')
    for scheme, mode, version, options in ('kafka', Kraft, '4.4.0', {'controller': 1}), ('zk', ZooKeeperMode, '3.9.1', {}):
        c = run.cluster(Real, judge, f'log-dirs-{scheme}')
        c.servers = with_second_dir(mode)(c.dir, version, SETTINGS + SHARE_STATE, **options)
        c.servers.start(1, 2)
        c.source = f'{scheme}://{c.servers.zookeeper if scheme == "zk" else c.servers.bootstrap()}'
        c.attach()
        run.test(f'{c.name}: only a log dir that changes nothing is accepted', only_a_dir_that_changes_nothing_is_accepted, c)
        run.test(f'{c.name}: a clone with offsets has the same log dirs and groups',
                 a_clone_with_offsets_has_the_same_log_dirs_and_groups, c)
        run.test(f'{c.name}: topics that come meanwhile are no leftovers', topics_that_come_meanwhile_are_no_leftovers, c)
        if scheme == 'kafka':
            run.test(f'{c.name}: a share group that has processed all does not keep the messages',
                     a_share_group_that_has_processed_all_does_not_keep_the_messages, c)
        if scheme == 'zk':
            run.test(f'{c.name}: a topic that was removed by hand is found, and its repairs work',
                     a_topic_that_was_removed_by_hand_is_found_and_its_repairs_work, c)
        c.close()
