"""`log_dirs` in a plan, where broker 1 has two log dirs and broker 2 has one."""
from clusters import SETTINGS, Real
from servers import Kraft, ZooKeeperMode
from story import write_plan
from suite import suite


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


@suite('log-dirs')
def log_dirs(run):
    judge = run.judge()
    for scheme, mode, version, options in ('kafka', Kraft, '4.4.0', {'controller': 1}), ('zk', ZooKeeperMode, '3.9.1', {}):
        c = run.cluster(Real, judge, f'log-dirs-{scheme}')
        c.servers = with_second_dir(mode)(c.dir, version, SETTINGS, **options)
        c.servers.start(1, 2)
        c.source = f'{scheme}://{c.servers.zookeeper if scheme == "zk" else c.servers.bootstrap()}'
        c.attach()
        run.test(f'{c.name}: only a log dir that changes nothing is accepted', only_a_dir_that_changes_nothing_is_accepted, c)
        c.close()
