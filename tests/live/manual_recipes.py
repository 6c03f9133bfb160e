"""The README's second example, the guide's reads and the recipes, as printed, on three brokers that hold only what these pages name."""
import os
import subprocess
import threading
from collections import Counter

import jvm
from clusters import LISTENERS, SETTINGS, Real
from manual_tasks import examples
from servers import Kraft, ZooKeeperMode
from story import EXTENDED, equal, eventually, find
from suite import suite

ORDERS = '1,2,3/2,3,1/3,1,2/1,3,2'
MORE_SETTINGS = '''\
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
min.insync.replicas=2
offsets.topic.replication.factor=3
log.retention.ms=-1
'''
# the recipes' user has the ACLs that connecting.md lists
RIGHTS = {'TOPIC *': 'DESCRIBE DESCRIBE_CONFIGS CREATE ALTER DELETE ALTER_CONFIGS READ', 'GROUP *': 'DESCRIBE READ DELETE',
          'CLUSTER kafka-cluster': 'DESCRIBE DESCRIBE_CONFIGS ALTER ALTER_CONFIGS CREATE'}
# `ssh` and `sleep` tell the test how they were called, and return when it has acted
STAND_IN = '#!/bin/sh\necho "${0##*/} $1" >~/calls && read -r _ <~/returns\n'


def login(user, mechanism):
    return (f'security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config='
            f'org.apache.kafka.common.security.scram.ScramLoginModule required username={user} password=secret;\n')


class Site(Real):
    """The user's home is $W. Each recipe runs in the shell that its page opens."""
    kind = 'kafka'

    def start(self, mode, version):
        self.servers = mode(self.dir, version, f'{SETTINGS}{mode.AUTHORIZER}{MORE_SETTINGS}', LISTENERS, ['-Xmx256m'])
        self.servers.start(1, 2, 3)
        self.source = f'kafka://{self.servers.bootstrap()}' if mode is Kraft else f'zk://{self.servers.zookeeper}'
        self.attach()
        self.topic('orders', ORDERS)
        self.topic('users', '1,2,3', 'cleanup.policy=compact')
        self.produce('orders:0')
        self.given('commit billing orders:0 60', 'set-password operator secret',
                   *(f'allow operator {operation} {resource}' for resource in RIGHTS for operation in RIGHTS[resource].split()))
        self.catch_up()
        self.users_source = self.source.replace(self.servers.bootstrap(), self.servers.bootstrap('SASL_PLAINTEXT'))
        (self.dir / 'client.properties').write_text(login('operator', 'SCRAM-SHA-256'))
        self.env.update(HOME=str(self.dir), PATH=f'{self.dir}:{os.environ["PATH"]}', PASSWORD='secret',
                        XDG_STATE_HOME=str(self.dir / 'state'))

    def follow(self, address, *replacements, directory='~'):
        command = examples(address, 'manual_recipes.py', f'kafka://broker:9093={self.users_source}', *replacements)
        status, output = self.attempt(f'cd {directory}; {command}', 2 * jvm.LIMIT)
        assert status == 0, output

    def recipes(self, *headings):
        """Follows these recipes in one `-i` shell, and saves its events in ~/events."""
        lists = 'cat .state/partitions/{reassigning,under_replicated}'
        self.follow('#'.join(['guide/recipes.md#', *headings]), f'{lists}={lists}; cat .state/events >~/events')

    def balance_leaders(self):
        if 'topic' in self.sh('cd .state; cat settled plans/preferred_leaders'):
            self.recipes('Balance the leaders')
        self.shows('leaders orders', '/'.join(replicas[0] for replicas in self.ask('replicas orders').split('/')))


def readme(c):
    """The example shows a KRaft cluster whose broker 3 is down, and whose consumers keep up."""
    c.given('commit billing orders:0 100')
    c.servers.stop(3)
    try:
        c.connect(c.brokers)
        c.shows('brokers', '1 2')
        c.follow('../README.md')
    finally:
        c.servers.start(3)
        c.connect(c.brokers)
    eventually(lambda: equal(c.sh('cat .state/settled >/dev/null; cat .state/partitions/under_replicated').strip(), ''))
    c.given('commit billing orders:0 60')
    c.catch_up()
    c.shows('config topics/orders', 'none')
    c.shows('count orders:0', '100')


def reading(c):
    c.settle()
    c.follow('guide/reading.md', directory='.')


def unused_topics(c):
    for topic in 'campaign-2025', 'scratch', 'recent':
        c.topic(topic, '1,2,3')
    c.topic('connect-offsets', '1,2,3', 'cleanup.policy=compact')
    c.produce('campaign-2025')
    c.produce('connect-offsets')
    c.produce('recent', days=13)
    c.follow('guide/recipes.md#Delete unused topics')
    c.shows('topics', '__consumer_offsets connect-offsets orders recent users')
    c.given('delete connect-offsets')
    c.shows('topics connect-offsets', 'none')


def what_recipes_get_wrong(c):
    """The warnings of the page are true: an expired topic looks unused, and one that cannot spare a broker is listed."""
    c.topic('expired', '1,2', 'retention.ms=1000')
    c.produce('expired')
    eventually(lambda: find(r'(?m)^expired \d+ 0 \S+ 0$', c.sh('cat .state/settled >/dev/null; cat .state/tables/topics')))
    equal(c.sh('cat .state/settled >/dev/null; cat .state/partitions/at_min_isr').strip(), 'expired-0')
    find('^no: .*expired-0', c.sh('cat .state/settled >/dev/null; cat .state/brokers/1/safe_to_stop'))
    c.given('delete expired')
    c.shows('topics expired', 'none')
    c.catch_up()


def rewind(c):
    c.produce('orders:0', 20, days=0)
    c.given('commit billing orders:0 120')
    c.recipes('Rewind a group')
    c.shows('resume billing orders:0', '20')
    c.recipes('Take a rewind back')
    c.shows('resume billing orders:0', '0')


def rolling_restart(c):
    """A stopped broker returns only when the recipe waits, so one that does not wait stops two."""
    def serve():
        while call := (c.dir / 'calls').read_text().split():
            if call[0] == 'ssh':
                stops.append((call[1], c.brokers))
                c.servers.stop(int(call[1].removeprefix('kafka')))
            else:
                c.servers.start(*{1, 2, 3} - set(c.brokers))
            (c.dir / 'returns').write_text('\n')

    stops = []
    for name in 'calls', 'returns':
        os.mkfifo(c.dir / name)
    for name in 'ssh', 'sleep':
        (c.dir / name).write_text(STAND_IN)
        (c.dir / name).chmod(0o755)
    server = threading.Thread(target=serve, daemon=True)
    server.start()
    try:
        c.recipes('Restart all brokers')
    finally:
        c.attempt('echo >~/calls', jvm.LIMIT)
        server.join()
    equal(stops, [(f'kafka{broker}', [1, 2, 3]) for broker in (1, 2, 3)])
    equal(c.brokers, [1, 2, 3])
    assert '3' not in c.ask('leaders orders')
    c.balance_leaders()
    c.shows('count orders:0', '120')


def rebalance(c):
    c.servers.start(4)
    c.shows('brokers', '1 2 3 4')
    c.recipes('Add a broker and rebalance', 'Apply a plan')
    c.shows('moves', 'none')
    counts = Counter(broker for topic in c.ask('topics').split() for broker in c.ask(f'replicas {topic}') if broker.isdigit())
    assert len(counts) == 4 and max(counts.values()) - min(counts.values()) <= 1, counts
    find('changed /config/brokers/4', c.sh('cat ~/events'))  # the throttle was set
    c.shows('config brokers/4', 'none')
    c.shows('config topics/orders', 'none')
    c.balance_leaders()
    c.shows('count orders:0', '120')


def removal(c):
    c.servers.start(5)
    c.shows('brokers', '1 2 3 4 5')
    c.topic('late', '5,4,1/4,5,2')
    c.produce('late:0')
    c.recipes('Remove brokers', 'Apply a plan')
    equal(c.sh('cat .state/settled >/dev/null; cat .state/plans/drain/4,5').strip(), '{"version":1,"partitions":[]}')
    c.shows('moves', 'none')
    c.catch_up()
    equal({broker for topic in c.ask('topics').split() for broker in c.ask(f'replicas {topic}') if broker.isdigit()}, set('123'))
    c.shows('config brokers/5', 'none')
    c.servers.stop(4)
    c.servers.stop(5)
    c.connect(c.brokers)
    if c.users_source.startswith('kafka://'):
        c.shows('brokers', '1 2 3')
        for broker in 4, 5:
            eventually(lambda: c.sh(f'cat .state/settled; rmdir .state/brokers/{broker}'))
    c.shows('count late:0', '100')
    c.shows('count orders:0', '120')


def onboarding(c):
    def client(*words, text=''):
        command = jvm.command(str(c.dir / 'client'), *words, '--bootstrap-server', c.address(1, 'SASL_PLAINTEXT'), '--topic', 'carts')
        return subprocess.run(command, input=text, capture_output=True, text=True, cwd=c.dir, timeout=jvm.LIMIT).stdout

    c.recipes('Onboard an application')
    c.shows('replica-counts carts', '3/3/3/3/3/3')
    c.shows('quotas user=shop', 'producer_byte_rate=1048576')
    c.catch_up()
    (c.dir / 'shop').write_text(login('shop', 'SCRAM-SHA-512'))
    client('kafka.tools.ConsoleProducer', '--producer.config', 'shop', text='a full cart\n')
    find('^a full cart$', client('org.apache.kafka.tools.consumer.ConsoleConsumer', '--consumer.config', 'shop', '--group', 'shop',
                                 '--from-beginning', '--max-messages', '1'))


RECIPES = reading, unused_topics, what_recipes_get_wrong, rewind, rolling_restart, rebalance, removal, onboarding


def run_on(run, mode, version, *tests):
    c = run.cluster(Site, run.judge(version), f'recipes-{version}')
    c.start(mode, version)
    for test in tests:
        run.test(f'{c.name}: {test.__name__.replace("_", " ")}', test, c)


@suite('recipes')
def recipes(run):
    # Three restarts take long, and state_matrix.py also checks safe_to_stop during a restart.
    selected = [recipe for recipe in RECIPES if EXTENDED or recipe is not rolling_restart]
    run_on(run, Kraft, '4.4.0', readme, *selected)


@suite('recipes-zk', stage='release')
def recipes_on_zookeeper(run):
    run_on(run, ZooKeeperMode, '3.9.1', *RECIPES)
