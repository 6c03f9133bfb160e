"""A rolling upgrade from Kafka 3.9 to 4.4 that is not finalized, so that metadata.version does not tell the release."""
from clusters import Bootstrap
from moves import moving
from story import write_plan
from suite import suite


def a_new_target_is_reached(c, topic):
    """Kafka 4 would wait forever for broker 9, which the first target added."""
    c.full_topic(topic)
    c.sh(write_plan(topic, [1, 2, 9]))
    c.shows(f'isr {topic}', '1,2')
    c.settle()
    c.sh(write_plan(topic, [1, 2]))
    moving(c)
    c.shows(f'replicas {topic}', '1,2')
    c.shows(f'count {topic}', '100')


def upgrade(c, *nodes):
    for node in nodes:
        c.servers.stop(node)
    c.servers.version = '4.4.0'
    c.servers.start(*nodes)
    c.revive()


@suite('upgrade', stage='release')
def rolling_upgrade(run):
    c = run.cluster(Bootstrap, run.judge(), 'upgrade')
    c.start('3.9.1')
    upgrade(c, c.servers.controller)
    run.test('upgrade: a new target is reached when only the controller runs Kafka 4', a_new_target_is_reached, c, 'early')
    c.recover()
    upgrade(c, 1, 2)
    run.test('upgrade: a new target is reached when all nodes run Kafka 4', a_new_target_is_reached, c, 'late')
