"""What a broker refuses to tell. Before Kafka 3.2, a refused DescribeLogDirs has no results and no error."""
from kafka_users import mount_as
from story import equal, find, story_on
from suite import OUTAGES

ORDER = OUTAGES  # after the comparison with the clone, which lacks these users


def brokers_refuse(c, user, source):
    """Returns the exit status of --check."""
    with mount_as(c, user, 'expiring1', 'READ TOPIC expiring1', source=source) as m:
        equal(m.sh('ls .state/brokers/1/metadata/expiring1'), '0')
        for command in ('ls .state/brokers/1/logs', 'ls .state/brokers/1/log_dirs', 'ls .state/brokers/1/offline_log_dirs',
                        'cat .state/brokers/1/logs/expiring1-0', 'ls .state/brokers/1/metadata/expiring2',
                        'cat .state/brokers/1/metadata/expiring2/0', 'cat .state/topics/expiring1/size'):
            find('Permission denied', f'{command}: {m.attempt(command)[1]}')
        status, output = m.attempt(f'"$KAFKAFS" --check {m.arguments[0]} {m.source}')
        find('broker 1 .*CLUSTER_AUTHORIZATION_FAILED', output)
        find('^not checked: .*settings and log dirs', output)
        return status


@story_on('real')
def what_a_broker_refuses_does_not_look_empty(c):
    if 'kraft' not in c.traits:
        brokers_refuse(c, 'zk_reader', f'zk://{c.servers.zookeeper}')
    if 'kafka' in c.traits:
        equal(brokers_refuse(c, 'kafka_reader', None), 2)


@story_on('real', 'primary')
def hidden_topics_fail_a_clone_with_offsets(c):
    rights = 'DESCRIBE CLUSTER kafka-cluster', 'DESCRIBE_CONFIGS CLUSTER kafka-cluster', 'ALL TOPIC expiring1'
    with mount_as(c, 'cloner', 'expiring1', *rights, source=c.source if 'zk' in c.traits else None) as m:
        status, output = m.attempt(f'"$KAFKAFS" --clone --with-offsets {m.arguments[0]} {m.source} "$W/clone"')
        equal(status, 1)
        find('needs the Describe permission on each topic.*without --with-offsets', output)
        equal(list(m.dir.glob('clone*')), [])
