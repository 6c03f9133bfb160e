"""A question names the whole harm. Each test is an accident that a question once let through, and Kafka's clients judge it.

The second suite has a real Kafka Streams application and Tiered Storage.
"""
import contextlib
from pathlib import Path

import jvm
import manual
from clusters import LISTENERS, SETTINGS, Real
from manual_recipes import login
from servers import Kraft
from story import equal, eventually, find, write_json, write_moves, write_plan
from suite import suite

WITH_EXTRAS = '4.4.0+extras'
MORE_SETTINGS = '''\
allow.everyone.if.no.acl.found=true
auto.create.topics.enable=false
default.replication.factor=2
'''
TIERED_STORAGE = '''\
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage
remote.log.metadata.manager.listener.name=PLAINTEXT
rlmm.config.remote.log.metadata.topic.replication.factor=1
rlmm.config.remote.log.metadata.topic.min.isr=1
rlmm.config.remote.log.metadata.topic.num.partitions=1
remote.log.manager.task.interval.ms=200
'''


class Site(Real):
    kind = 'kafka'

    def start(self, version, brokers, settings=''):
        self.servers = Kraft(self.dir, version, f'{SETTINGS}{Kraft.AUTHORIZER}{MORE_SETTINGS}{settings}', LISTENERS, ['-Xmx256m'])
        self.servers.start(*brokers)
        self.source = f'kafka://{self.servers.address(1)}'
        self.attach()
        self.topic('expiring1')
        self.given('commit first expiring1 0')  # This creates __consumer_offsets.
        self.given('move __consumer_offsets 1')  # Other brokers get killed.
        self.shows('replicas __consumer_offsets', '1')

    def interact(self, script, *answers):
        """Runs the script under -i, and returns the screen. An answer can be a function, which runs during its question."""
        left = list(answers)
        screen = manual.run_in_terminal(['env', f'XDG_STATE_HOME={self.dir}/state', self.kafkafs, '-i', self.source, '--',
                                         'bash', '-c', script], left)
        equal((screen.count('Apply to '), screen), (len(answers), screen))
        return screen


def yes_after(action):
    def answer():
        action()
        return 'y'
    return answer


def a_first_group_makes_a_lower_retention_stale(c):
    c.full_topic('unread')
    screen = c.interact('echo retention.ms=7 >> config/topics/unread', yes_after(lambda: c.given('commit late unread 0')), 'n')
    find(r'the last message expires at once; read by no group(.|\n)*whether groups use topic unread\n.*read by late', screen)
    c.intact('unread')


def the_answer_a_does_not_reach_an_internal_topic(c):
    c.topic('small')
    screen = c.interact('for t in small __consumer_offsets; do echo max.message.bytes=50 >> config/topics/$t; done', 'a', 'n')
    find(r'in which all consumer groups keep their offsets\n.*\[y/N\] ', screen)
    c.shows('config topics/small', 'max.message.bytes=50')
    c.catch_up()
    equal(c.ask('commit first expiring1 0'), 'none')


def the_answer_a_does_not_reach_the_default_user(c):
    c.interact('for u in anna bert "<default>"; do mkdir -p "config/users/$u"; '
               'echo producer_byte_rate=10 >> "config/users/$u/.data"; done', 'a', 'n')
    c.shows('quotas', 'user=anna:producer_byte_rate=10 user=bert:producer_byte_rate=10')


def each_cordon_asks_and_the_one_too_many_warns(c):
    screen = c.interact('for b in 3 2 1; do echo "cordoned.log.dirs=*" >> config/brokers/$b || break; done', 'y', 'n')
    assert '[y/N/a]' not in screen, screen
    equal(screen.count('would warn'), 1)
    find('config/brokers/2: .*would warn: only 1 running broker is not cordoned', screen)
    c.given('create still_possible 1,2')


def a_plan_that_names_a_stopped_cordoned_broker_starts_no_move(c):
    c.topic('halves', '1/1')
    c.shows('config brokers/3', 'cordoned.log.dirs=*')
    c.servers.stop(3)
    c.attach()
    c.refused(write_moves({('halves', 0): [2], ('halves', 1): [3]}), 'EINVAL', 'halves-1.*the other 1 were not sent')
    c.catch_up()
    equal((c.ask('moves'), c.ask('replicas halves')), ('none', '1/1'))
    c.servers.start(3)
    c.given('set-config brokers/3 cordoned.log.dirs=')
    c.attach()


def a_broker_that_dies_during_the_question_makes_the_plan_stale(c):
    c.given('set-password operator secret')
    c.topic('three', '1,2,3', 'min.insync.replicas=2')
    c.topic('kept', '1,3')
    c.topic('secret', '3')
    c.full_topic('last_copy', '3,1')
    c.shows('isr last_copy', '1,3')
    screen = c.interact(f'{write_plan("last_copy", [3])}', yes_after(lambda: c.kill_broker(3)), 'n')
    find('has changed since the question', screen)
    c.shows('brokers', '1 2')
    c.shows('leaders last_copy', '1')
    c.intact('last_copy')


def a_minimum_that_stops_producers_warns(c):
    screen = c.interact('echo min.insync.replicas=3 >> config/topics/three', 'y')
    find(r'would warn: min.insync.replicas \(3\) is above the in-sync replicas of three-0.*\n.*\[y/N\] ', screen)
    assert 'less safe' not in screen, screen
    c.catch_up()
    find('NotEnoughReplicas', c.ask('produce-once three'))
    c.given('set-config topics/three min.insync.replicas=2')
    c.shows('produce-once three', 'none')


def a_move_that_only_keeps_a_fenced_broker_ends(c):
    find('broker 3 is fenced, so the replicas that stay on it are offline', c.warning(write_plan('kept', [2, 3])))
    c.shows('replicas kept', '2,3')


def a_broker_whose_topic_is_hidden_stays_registered(c):
    c.given('delete three', 'delete kept', 'delete last_copy', 'add-acl secret LITERAL owner ALLOW')
    c.catch_up()
    (c.dir / 'operator.properties').write_text(login('operator', 'SCRAM-SHA-256'))
    source = f'kafka://{c.address(1, "SASL_PLAINTEXT")}'
    with c.second_mount('operator', source, 'write', f'--command-config={c.dir}/operator.properties') as operator:
        assert not operator.exists('brokers/topics/secret')
        operator.refused('rmdir .state/brokers/3', 'EBUSY', 'topics may be hidden.*secret')
        operator.refused('cat .state/plans/drain/3', 'EACCES', 'topics may be hidden')
        operator.refused('cat .state/partitions/unavailable', 'EACCES', 'topics may be hidden')
        c.given('delete secret', 'allow operator DESCRIBE TOPIC secret')  # control
        c.catch_up()
        operator.sh('rmdir .state/brokers/3')
    find('^error BrokerIdNotRegistered', c.ask('unregister 3'))


@contextlib.contextmanager
def streams_application(c):
    log = str(c.dir / 'streams.log')
    process = jvm.start(log, str(Path(__file__).with_name('Counter.java')), c.address(1), str(c.dir / 'streams'), kafka=WITH_EXTRAS)
    try:
        yield
    finally:
        process.kill()
        process.wait()


def the_recipe_for_unused_topics_spares_kafka_streams(c):
    changelog, repartition = 'counter-totals-changelog', 'counter-totals-repartition'
    c.topic('clicks')
    c.topic('unused')
    c.topic('connect-offsets', '1', 'cleanup.policy=compact')
    c.produce('clicks', days=0)
    with streams_application(c):
        c.shows(f'count {changelog}', '100', jvm.LIMIT)
        c.sh('cat .state/settled')
        equal(c.sh(f'cat .state/topics/{{{changelog},{repartition}}}/groups').split(), ['counter', 'counter'])
        page = manual.sections('guide/recipes.md#Delete unused topics')
        listing = '\n'.join(find(rf'^\$ ({start}.*)', page) for start in ('old=', 'awk ', r'\(cd '))
        equal(c.sh(f'HOME=$W; {listing}').split(), ['unused'])
        find(r'read by counter \(active\); Kafka Streams keeps its state', c.interact(f'mkdir admin/delete_topics/{changelog}', 'n'))
        find('Kafka Streams reads clicks, as counter', c.interact('mkdir brokers/topics/clicks/partitions/1', 'n'))
    c.sh('mkdir $W/repository; ' + write_json({'topics': {'clicks': {'partitions': 2}}}, '$W/repository/topics.json'))
    find('risky .*Kafka Streams reads clicks, as counter', c.attempt(f'"$KAFKAFS" --diff {c.source} $W/repository')[1])


def a_deletion_names_the_data_in_tiered_storage(c):
    c.topic('tiered', '1', 'remote.storage.enable=true local.retention.ms=1 retention.ms=-1 internal.segment.bytes=10000')
    for _ in range(5):
        c.produce('tiered', 8, 1000, days=0)
    eventually(lambda: equal(list((c.log_dir(1) / 'tiered-0').glob(f'{0:020}.log')), []), jvm.LIMIT)
    c.shows('count tiered', '40')
    find('up to 40 messages.*it also has data in Tiered Storage', c.interact('mkdir admin/delete_topics/tiered', 'n'))
    assert 'Tiered' not in c.interact('mkdir admin/delete_topics/clicks', 'n')


def run_in_order(run, c, *tests):
    for test in tests:
        run.test(f'harm: {test.__name__.replace("_", " ")}', test, c)


@suite('harm')
def harm(run):
    judge = run.judge('4.4.0')
    c = run.cluster(Site, judge, 'harm')
    c.start('4.4.0', (1, 2, 3))
    run_in_order(run, c, a_first_group_makes_a_lower_retention_stale, the_answer_a_does_not_reach_an_internal_topic,
                 the_answer_a_does_not_reach_the_default_user, each_cordon_asks_and_the_one_too_many_warns,
                 a_plan_that_names_a_stopped_cordoned_broker_starts_no_move,
                 a_broker_that_dies_during_the_question_makes_the_plan_stale, a_minimum_that_stops_producers_warns,
                 a_move_that_only_keeps_a_fenced_broker_ends, a_broker_whose_topic_is_hidden_stays_registered)


@suite('streams')
def streams_and_tiered_storage(run):
    c = run.cluster(Site, run.judge('4.4.0'), 'harm-extras')
    c.start(WITH_EXTRAS, (1,), f'{TIERED_STORAGE}default.replication.factor=1\nrsm.config.dir={c.dir}/remote\n')
    run_in_order(run, c, the_recipe_for_unused_topics_spares_kafka_streams, a_deletion_names_the_data_in_tiered_storage)
