"""--save and a restore of what only a real cluster stores: a key that Kafka 4 has removed, and a rate that is almost whole."""
import json

import kafka_wire as wire
import random_names
from clusters import LISTENERS, SETTINGS, Real
from repository import Repository
from servers import Kraft
from story import equal, eventually, find
from suite import suite

REMOVED_KEY = 'message.format.version'


def start(run, judge, name, version):
    c = run.cluster(Real, judge, name)
    c.servers = Kraft(c.dir, version, SETTINGS + Kraft.AUTHORIZER, LISTENERS, controller=1)
    c.servers.start(1)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    return c


def port(c):
    return c.servers.port(1, 'PLAINTEXT')


def a_directory_with_the_placeholder_still_works(c):
    r = Repository(c)
    r.topics({'old': {'partitions': 1, 'config': {REMOVED_KEY: '[hidden]', 'flush.ms': '9'}},
              'older': {'partitions': 1, 'config': {REMOVED_KEY: '[hidden]'}}})
    r.put('config/clients/app', '{"version":1,"config":{"producer_byte_rate":"1024.0000001"}}')
    r.run(0, '--diff')
    r.topics({'older': {'partitions': 2, 'config': {REMOVED_KEY: '[hidden]'}}})
    find('^change ', r.deploy())
    # Kafka validates a topic's whole config, so it refuses any change that keeps the key.
    r.topics({'old': {'partitions': 1, 'config': {REMOVED_KEY: '[hidden]', 'flush.ms': '8'}}})
    find(f'Unknown topic config name: {REMOVED_KEY}', r.run(2, '--diff').stderr)


def a_fresh_cluster_takes_the_directory(c, fresh):
    random_names.add(port(c), seed=1)
    c.catch_up()
    r = Repository(c)
    r.c = fresh
    r.deploy()
    equal(fresh.ask('config topics/old'), 'flush.ms=9')
    equal(random_names.listing(port(fresh)), [row.replace('1024.0000001', '1024.0') for row in random_names.listing(port(c))])


def the_removal_is_risky_and_can_be_applied(c):
    r = Repository(c)
    find(f'topics/old, brokers/topics/older: Kafka lists {REMOVED_KEY} without a value', r.warnings)
    equal(json.loads((r.dir / 'topics.json').read_text())['topics']['older']['config'], {})
    r.topics({'old': {'partitions': 1, 'config': {'flush.ms': '7'}}})
    lines = r.deploy().splitlines()
    equal([line.split()[0] for line in lines], ['risky', 'risky'])
    equal(c.ask('config topics/old'), 'flush.ms=7')
    equal(Repository(c).warnings, '')


@suite('saved-upgrade', stage='release')
def from_3_9_to_4_1(run):
    judge = run.judge()
    c = start(run, judge, 'upgraded', '3.9.1')
    r = Repository(c)
    r.topics({'old': {'partitions': 1, 'config': {REMOVED_KEY: '3.0', 'flush.ms': '9'}},
              'older': {'partitions': 1, 'config': {REMOVED_KEY: '2.8'}}})
    r.deploy()
    wire.Broker(port(c)).ask('AlterClientQuotas', 0, Entries=[{'Entity': [{'EntityType': 'client-id', 'EntityName': 'app'}],
                                                              'Ops': [{'Key': 'producer_byte_rate', 'Value': 1024.0000001}]}])
    eventually(lambda: find('1024.0000001', ''.join(random_names.listing(port(c)))))
    c.servers.stop(1)
    c.servers.version = '4.1.0'
    c.servers.start(1)
    c.attach()
    run.test('saved-upgrade: a directory with the placeholder still works', a_directory_with_the_placeholder_still_works, c)
    fresh = start(run, run.judge(), 'fresh', '4.1.0')
    run.test('saved-upgrade: a fresh cluster takes the directory', a_fresh_cluster_takes_the_directory, c, fresh)
    run.test('saved-upgrade: the removal is risky and can be applied', the_removal_is_risky_and_can_be_applied, c)
