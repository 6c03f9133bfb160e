"""KRaft before 3.3 can carry out a request in spite of ValidateOnly. A preview must change nothing there."""
import itertools
import json

from clusters import Real
from held import confirm, hold
from repository import Repository
from servers import Kraft
from story import equal, find
from suite import suite

WARNING = 'Kafka has not validated the new topics or partitions'
SENTINELS = itertools.count()


def catch_up(c):
    """The broker replays the metadata log in order, so it has all earlier changes once it shows a new topic."""
    name = f'sentinel{next(SENTINELS)}'
    c.given(f'create {name} 1')
    c.shows(f'replicas {name}', '1')


def a_diff_changes_nothing_and_its_apply_works(c):
    c.given('create orders 1')
    catch_up(c)
    r = Repository(c, ignore='kafka-acl*\n')
    r.topics({'orders': {'partitions': 3, 'config': {'flush.ms': 9}}, 'planned': {'partitions': 2}})
    r.put('config/clients/app', 'producer_byte_rate=1000000')
    result = r.review()
    catch_up(c)
    for request, expected in ('replicas orders', '1'), ('topics planned', 'none'), ('config topics/orders', 'none'), ('quotas', 'none'):
        equal(c.ask(request), expected)
    equal(result.stderr.count(WARNING), c.warnings)
    equal({line.split()[0] for line in result.stdout.splitlines()}, {'change'})
    equal(r.apply().stderr.count(WARNING), c.warnings)
    c.shows('replicas orders', '1/1/1')
    c.shows('replicas planned', '1/1')
    c.shows('config topics/orders', 'flush.ms=9')


def a_held_write_changes_nothing_until_it_is_confirmed(c):
    c.given('create grown 1', 'create listed 1')
    catch_up(c)
    writes = {'brokers/topics/grown/.data': {'version': 1, 'partitions': {0: [1], 1: [1]}},
              'brokers/topics/single': {'partitions': 2},
              '.state/admin/topics': {'topics': {'listed': {'partitions': 2}, 'unlisted': {'partitions': 2}}}}
    with c.mounted_with('confirm=all'):
        held = [hold(c, f"echo '{json.dumps(value)}' > {path}") for path, value in writes.items()]
        catch_up(c)
        equal([c.ask(f'replicas {topic}') for topic in ('grown', 'listed')], ['1', '1'])
        equal([c.ask(f'topics {topic}') for topic in ('single', 'unlisted')], ['none', 'none'])
        equal([preview.count(WARNING) for _, preview in held], [c.warnings] * len(writes))
        confirm(c, *(name for name, _ in held))
    for topic in 'grown', 'listed', 'single', 'unlisted':
        c.shows(f'replicas {topic}', '1/1')


def a_write_of_several_topics_with_a_wrong_factor_can_be_repeated(c):
    def write(factor):
        topics = {'first': {'partitions': 1}, 'second': {'partitions': 1, 'replication_factor': factor}}
        return f"echo '{json.dumps({'topics': topics})}' > .state/admin/topics"
    c.settle()
    status, errors = c.attempt_with_errors(write(2))
    equal(status, 1)
    find('EINVAL.*second', errors)
    catch_up(c)
    equal(c.ask('topics first'), 'first' if c.warnings else 'none')  # Only a validation stops the whole write.
    equal(c.ask('topics second'), 'none')
    c.sh(write(1))
    c.shows('replicas first', '1')
    c.shows('replicas second', '1')


def the_check_of_unclean_elections_creates_no_trial_topic(c):
    c.given('create elected 1 unclean.leader.election.enable=false')
    catch_up(c)
    c.settle()
    c.sh("echo '{\"version\":1,\"config\":{}}' > config/topics/elected")
    catch_up(c)
    equal(c.ask('topics kafkafs-validate-only'), 'none')


def run_on(run, judge, version, warnings):
    c = run.cluster(Real, judge, f'kraft-{version}')
    c.warnings = warnings
    c.servers = Kraft(c.dir, version)
    c.servers.start(1)
    c.source = f'kafka://{c.address(1)}'
    c.attach()
    for test in (a_diff_changes_nothing_and_its_apply_works, a_held_write_changes_nothing_until_it_is_confirmed,
                 a_write_of_several_topics_with_a_wrong_factor_can_be_repeated, the_check_of_unclean_elections_creates_no_trial_topic):
        run.test(f'{c.name}: {test.__name__.replace("_", " ")}', test, c)


@suite('early-kraft', stage='release')
def on_old_versions_and_on_one_that_validates(run):
    """3.0.0 ignores ValidateOnly for topics and partitions, and 3.2.0 for partitions."""
    judge = run.judge()
    run_on(run, judge, '3.0.0', warnings=1)
    run_on(run, judge, '3.2.0', warnings=1)
    run_on(run, judge, '3.9.1', warnings=0)
