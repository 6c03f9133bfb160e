"""--diff calls a new topic risky if a producer with acks=all then fails on it. Broker 3, alone in its rack, is stopped."""
from clusters import Real
from repository import Repository
from servers import Kraft
from story import equal, eventually, find
from suite import suite

MIN_ISR = 'min.insync.replicas'


class TwoRacks(Kraft):
    third_rack = 'b'

    def properties(self, node):
        return {**super().properties(node), 'broker.rack': self.third_rack if node == 3 else 'a'}


def deploy(c, name, kind, **entry):
    r = Repository(c, ignore='kafka-acl*\n')
    r.topics({name: {'partitions': 1, **entry}})
    line = r.deploy()
    equal(line.split()[0], kind)
    return line


def takes_messages(c, name, **entry):
    deploy(c, name, 'change', **entry)
    eventually(lambda: equal(c.ask(f'produce-once {name}'), 'none'))


def refuses_messages(c, name, **entry):
    find('may get only . running broker', deploy(c, name, 'risky', **entry))
    eventually(lambda: find('^error NotEnoughReplicas', c.ask(f'produce-once {name}')))


def a_replica_on_a_fenced_broker_is_no_risk_by_itself(c):
    takes_messages(c, 'enough', replication_factor=3, config={MIN_ISR: 2})
    takes_messages(c, 'defaults')


def the_minimum_of_the_topic_is_above_the_running_brokers(c):
    refuses_messages(c, 'own', replication_factor=3, config={MIN_ISR: 3})
    refuses_messages(c, 'default-factor', config={MIN_ISR: 3})


def a_rack_without_a_running_broker_still_gets_a_replica(c):
    refuses_messages(c, 'racks', replication_factor=2, config={MIN_ISR: 2})


def the_minimum_of_the_brokers_is_above_the_running_brokers(c):
    c.given(f'set-config brokers/ {MIN_ISR}=3')
    refuses_messages(c, 'inherited')
    takes_messages(c, 'overridden', config={MIN_ISR: 2})


def a_fenced_broker_takes_the_place_of_a_cordoned_one(c):
    c.servers.third_rack = 'a'
    c.servers.start(3)
    c.shows('brokers', '1 2 3')
    c.servers.stop(3)
    c.shows('brokers', '1 2')
    takes_messages(c, 'uncordoned', replication_factor=2, config={MIN_ISR: 2})
    c.given('set-config brokers/2 cordoned.log.dirs=*')
    eventually(lambda: find('^error', c.ask('move uncordoned 2,1')))  # The controller learns of it by a heartbeat.
    refuses_messages(c, 'cordoned', replication_factor=2, config={MIN_ISR: 2})


@suite('new-topic-risks', stage='release')
def with_a_stopped_broker(run):
    c = run.cluster(Real, run.judge('4.4.0'), 'new-topic-risks')
    c.servers = TwoRacks(c.dir, '4.4.0', 'default.replication.factor=3\n', controller=1)
    c.servers.start(1, 2, 3)
    c.servers.stop(3)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    for test in (a_replica_on_a_fenced_broker_is_no_risk_by_itself, the_minimum_of_the_topic_is_above_the_running_brokers,
                 a_rack_without_a_running_broker_still_gets_a_replica, the_minimum_of_the_brokers_is_above_the_running_brokers,
                 a_fenced_broker_takes_the_place_of_a_cordoned_one):
        run.test(f'{c.name}: {test.__name__.replace("_", " ")}', test, c)
