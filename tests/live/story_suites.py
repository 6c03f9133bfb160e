"""The suites that run the stories."""
import paths
from clusters import Bootstrap, Clone, Zk
from isolation_controls import run_controls
from story import EXTENDED, eventually
from suite import all_stories, suite

# KRaft 3 lists no fenced brokers, changes a running move in another way, and has other config keys than Kafka 4.
DIFFER_ON_KRAFT_3 = 'configs', 'moves', 'outages', 'plans', 'problems'
# Kafka 2.8 has no controller that brokers forward to, and lacks some requests and config keys.
DIFFER_ON_KAFKA_2 = ('access', 'configs', 'confirm_counts', 'kafka_outages', 'kafka_reads', 'kafka_writes', 'moves', 'problems',
                     'times', 'topics', 'waits')


def metadata(cluster):
    requests = ['topics', 'moves', 'quotas', 'acls', 'config brokers/', 'config brokers/1', 'config brokers/2']
    for topic in cluster.ask('topics').split():
        # automatic placement starts at a random broker
        requests += [f'{"replica-counts" if topic.startswith("placed") else "replicas"} {topic}', f'config topics/{topic}']
    responses = {request: cluster.ask(request) for request in requests}
    for request, response in responses.items():
        assert not response.startswith('error '), f'{cluster.kind}: {request}: {response}'
    return {f'{request}: {item}' for request, response in responses.items() for item in response.split()}


def alike(real, clone):
    on_real, on_clone = metadata(real), metadata(clone)
    assert on_real == on_clone, '\n'.join(f'only {"real" if item in on_real else "clone"}: {item}'
                                          for item in sorted(on_real ^ on_clone))


def keep_groups_on_broker_1(cluster):
    """Kafka picks the broker of this topic at random, and stories that stop broker 2 still need the groups."""
    cluster.given('move __consumer_offsets 1')
    cluster.shows('moves', 'none')
    cluster.shows('replicas __consumer_offsets', '1')
    cluster.catch_up()  # Both brokers must know the new assignment before isolation.py records it.


@suite('zk')
def zookeeper_and_clone(run):
    run.test('the path table has a row for every pattern of the schema', paths.covers_schema)
    judge = run.judge()
    clusters = real, clone = run.cluster(Zk, judge), run.cluster(Clone, judge)
    real.start()
    keep_groups_on_broker_1(real)
    clone.start(real)
    run.stories(clusters, all_stories())
    run.report.test('both clusters end with the same topics, configs, quotas and ACLs', eventually, lambda: alike(real, clone))
    for cluster in clusters:
        run_controls(run, cluster)
    run.stories(clusters, all_stories(outages=True))


def through_bootstrap_servers(run, version, clients, modules=None):
    """`modules` limits the stories to those of these files."""
    cluster = run.cluster(Bootstrap, run.judge(clients), f'kafka-{version}')
    cluster.start(version)
    keep_groups_on_broker_1(cluster)

    def selected(stories):
        return [story for story in stories if not modules or story.name.partition(':')[0] in modules]
    run.stories([cluster], selected(all_stories()))
    if 'kafka4' in cluster.traits:
        run_controls(run, cluster)
    run.stories([cluster], selected(all_stories(outages=True)))


@suite('kafka-4.4')
def kafka_4(run):
    through_bootstrap_servers(run, '4.4.0', '4.4.0')


@suite('kafka-3.9')
def kafka_3(run):
    through_bootstrap_servers(run, '3.9.1', '3.9.1', None if EXTENDED else DIFFER_ON_KRAFT_3)


@suite('kafka-2.8')
def kafka_2(run):
    through_bootstrap_servers(run, '2.8.2', '3.9.1', None if EXTENDED else DIFFER_ON_KAFKA_2)
