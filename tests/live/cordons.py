"""Drain plans beside a broker that its properties file cordons. Only that broker can tell."""
import json

from clusters import Bootstrap
from story import PLAN, equal, find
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


def a_plan_warns_of_it_after_a_crash(c):
    c.servers.kill(9)
    if 9 in targets(c.sh(DRAIN)):  # it is not fenced yet
        find('WARN .*drain/1: the plan may use broker 9', c.read('.state/errors'))
    c.shows('brokers', '1 2')
    c.sh(f'{DRAIN} > {PLAN}')
    c.shows('replicas drained', '2/2/2/2')


@suite('cordons')
def cordons(run):
    c = run.cluster(Bootstrap, run.judge('4.4.0'), 'cordons')
    c.start('4.4.0')
    c.topic('drained', '1/1/1/1')
    run.test('cordons: a drain plan avoids a cordoned broker', a_plan_avoids_it, c)
    run.test('cordons: a drain plan warns of a broker that has just crashed', a_plan_warns_of_it_after_a_crash, c)
