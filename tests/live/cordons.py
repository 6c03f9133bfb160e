"""A broker on its way out: its properties file cordons it, which only that broker can tell, and then it is unregistered."""
import json
import subprocess

from clusters import Bootstrap
from story import PLAN, equal, find, write_moves
from suite import suite

DRAIN = 'cat .state/plans/drain/1'


def targets(plan):
    return {broker for entry in json.loads(plan)['partitions'] for broker in entry['replicas']}


def start_broker_9(c, settings):
    c.servers.settings += settings
    c.servers.start(9)
    c.shows('brokers', '1 2 9')
    c.settle()


def a_plan_avoids_it(c):
    start_broker_9(c, '')
    assert 9 in targets(c.sh(DRAIN))  # control
    c.servers.stop(9)
    start_broker_9(c, 'cordoned.log.dirs=*\n')
    equal(targets(c.sh(DRAIN)), {2})
    assert 'may use broker' not in c.read('.state/errors')


def a_written_plan_that_names_it_starts_no_move(c):
    c.refused(write_moves({('drained', 0): [2], ('drained', 1): [9]}), 'EINVAL', 'drained-1: broker 9 is cordoned')
    c.shows('replicas drained', '1/1/1/1')


def a_plan_warns_of_it_after_a_crash(c):
    c.servers.kill(9)
    if 9 in targets(c.sh(DRAIN)):  # it is not fenced yet
        find('WARN .*drain/1: the plan may use broker 9', c.read('.state/errors'))
    c.shows('brokers', '1 2')
    c.sh(f'{DRAIN} > {PLAN}')
    c.shows('replicas drained', '2/2/2/2')


def rmdir_unregisters_it_when_it_is_fenced(c):
    def check():
        return subprocess.run([c.kafkafs, '--check', c.source], capture_output=True, text=True, check=False).stdout
    c.refused('rmdir .state/brokers/2', 'EBUSY', 'it is running')
    find('broker 9 is fenced and has no replica', check())
    assert c.attempt('rm -r .state/brokers/9')[0] != 0
    assert c.attempt('grep -r . config')[0] != 0
    c.sh('rmdir .state/brokers/9; grep -r . config')
    find('^error BrokerIdNotRegistered', c.ask('unregister 9'))  # It is asked once, because it would succeed otherwise.
    assert 'broker 9' not in check()
    c.mount()
    equal(c.sh('ls .state/brokers').split(), ['1', '2'])


@suite('cordons', stage='release')
def cordons(run):
    c = run.cluster(Bootstrap, run.judge('4.4.0'), 'cordons')
    c.start('4.4.0')
    c.topic('drained', '1/1/1/1')
    run.test('cordons: a drain plan avoids a cordoned broker', a_plan_avoids_it, c)
    run.test('cordons: a written plan that names it starts no move', a_written_plan_that_names_it_starts_no_move, c)
    run.test('cordons: a drain plan warns of a broker that has just crashed', a_plan_warns_of_it_after_a_crash, c)
    run.test('cordons: rmdir unregisters it when it is fenced', rmdir_unregisters_it_when_it_is_fenced, c)
