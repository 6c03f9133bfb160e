"""A kafka:// mount with dead nodes, and its agreement with the metadata log. Each story restarts what it kills."""
import json

from story import PLAN, equal, eventually, find, printed_command, story_on, write_json, write_plan
from suite import OUTAGES

ORDER = OUTAGES
WRITE_LIMIT = 35  # the promised 30 seconds, and some for a busy machine


def facts(mount):
    """Without what admin requests do not tell: epochs, times and secrets."""
    mount.settle()
    found = set()
    for top in 'brokers/topics', 'config', 'kafka-acl', 'kafka-acl-extended':
        for file in (mount.root / top).rglob('*'):
            path = str(file.relative_to(mount.root))
            dead_broker = file.parent.match('config/brokers') and file.name.isdigit() and not mount.exists(f'brokers/ids/{file.name}')
            if dead_broker or file.is_dir():
                continue
            text = file.read_text()
            fields = json.loads(text)
            if file.name == 'state':
                text = fields['leader'], fields['leader_epoch'], sorted(fields['isr'])
            elif 'SCRAM' in text:
                text = {key: 'SCRAM' in key or value for key, value in fields['config'].items()}
            if fields.get('config') != {}:
                found.add(f'{path} {text}'.strip())
    return found | set(mount.sh('ls -d brokers/ids/*; grep -r . .state/partitions .state/topics/*/*/state').splitlines())


def agree(c, log):
    requested, logged = facts(c), facts(log)
    assert requested == logged, '\n'.join(f'only {"kafka://" if fact in requested else "the log"}: {fact}'
                                          for fact in sorted(requested ^ logged)[:20])
    for path in 'brokers/topics/cloned/partitions/0/state', 'config/topics/cloned', 'config/clients/cloned', 'kafka-acl/Topic/cloned':
        find(f'^{path} ', '\n'.join(logged))


def agrees_with_the_log(c):
    with c.second_mount('log', c.log_dir(c.servers.controller) / '__cluster_metadata-0') as log:
        eventually(lambda: agree(c, log))


@story_on('kraft')
def the_mount_agrees_with_the_mount_of_the_metadata_log(c):
    agrees_with_the_log(c)


@story_on('kraft')
def a_dead_broker_is_shown_and_keeps_the_data_of_a_deleted_topic(c):
    c.full_topic('held', '1,2')
    c.full_topic('alone', '2')
    c.kill_broker(2)
    c.shows('brokers', '1')
    c.settle()
    equal(c.sh('ls brokers/ids'), '1')
    equal(c.sh('cat .state/topics/alone/0/state'), 'OfflinePartition')
    find('^alone-0$', c.read('.state/partitions/unavailable'))
    find('^held-0$', c.read('.state/partitions/under_replicated'))
    find(r'^\w*offlinepartitionscount [1-9]', c.read('.state/metrics'))
    if 'kafka4' in c.traits:  # earlier versions do not list fenced brokers
        assert c.exists('.state/brokers/2')
    c.sh('"$KAFKAFS" --dump $SOURCE')
    agrees_with_the_log(c)
    find(r'broker.* 2\b.*-stray', c.warning('mkdir admin/delete_topics/held'))
    c.shows('topics held', 'none')
    c.revive()
    eventually(lambda: c.sh(f'ls -d {c.log_dir(2)}/held-0.*-stray'))
    c.intact('alone')
    c.settle()
    equal(c.warning('mkdir admin/delete_topics/alone'), '')


@story_on('kraft')
def an_offline_partition_keeps_the_added_replica_that_led_it_last(c):
    """Kafka 4 empties the ISR. If unclean elections are allowed, it accepts a cancel that drops the only full copy."""
    c.servers.start(3)
    c.topic('offline', '3', 'retention.ms=-1 unclean.leader.election.enable=true')
    c.sh(write_plan('offline', [2, 9]))
    c.shows('isr offline', '2,3')
    c.kill_broker(3)
    c.shows('isr offline', '2')
    c.produce('offline')
    c.kill_broker(2)
    c.shows('leaders offline', '-1')
    c.refused(f'rm {PLAN}', 'EBUSY', 'offline-0')
    c.refused(write_plan('offline', [3, 9]), 'EBUSY', 'offline-0')
    c.refused(write_plan('offline', [2, 9, 3]), 'EBUSY', 'only after a cancel')
    c.sh(write_plan('offline', [9, 2]))
    c.revive()
    c.shows('leaders offline', '2')
    c.has_messages('offline', 100)
    c.given('delete offline')


@story_on('kafka')
def an_offline_partition_gets_no_empty_leader(c):
    for topic, unclean in ('unclean', 'true'), ('given_up', 'true'), ('clean', 'false'):
        c.full_topic(topic, '2', f'retention.ms=-1 unclean.leader.election.enable={unclean}')
    c.given('set-config topics/clean unclean.leader.election.enable=')
    c.kill_broker(2)
    c.shows('leaders unclean', '-1')
    c.sh(write_plan('clean', [1]))
    c.shows('replicas clean', '1,2')  # or this change could arrive during the refusal
    c.sh(printed_command(c.refused(write_plan('unclean', [1]), 'EBUSY', 'unclean election')))
    c.sh(write_plan('unclean', [1]))
    with c.mounted_with('noguard'):
        c.sh(write_plan('given_up', [1]))
    c.revive()
    for topic in 'clean', 'unclean', 'given_up':
        c.shows(f'replicas {topic}', '1')
    c.has_messages('clean', 100)
    c.has_messages('unclean', 100)
    if 'kafka4' in c.traits:  # the control; earlier versions hold that election at other times
        c.has_messages('given_up', 0)


@story_on('kraft', 'primary')
def without_a_controller_a_write_times_out_and_never_hits_a_later_topic(c):
    c.topic('undecided')
    c.servers.kill(c.servers.controller)
    errors = c.logged('errors', lambda: find('timed out', c.attempt('mkdir admin/delete_topics/undecided', WRITE_LIMIT)[1]))
    find('ETIMEDOUT.*unknown', errors)
    # the kernel queues the writers of one file
    output = c.attempt('for n in {1..8}; do echo flush.ms=$n >> config/topics/undecided & done; wait', WRITE_LIMIT)[1]
    equal(output.count('timed out'), 8)
    c.sh('grep retention.ms config/topics/cloned')
    c.revive()
    c.ask('delete undecided')  # unless the broker has forwarded the old request by now
    c.full_topic('undecided')
    c.settle()  # The mount asks the controller now, even if no poll has noticed the outage.
    eventually(lambda: find('^kafkafs_up 1', c.read('.state/metrics')))  # the broker that is read has found the controller
    c.sh('echo segment.ms=800000 >> config/topics/undecided')
    c.intact('undecided', 'retention.ms=-1 segment.ms=800000')


@story_on('kafka')
def writes_go_on_after_the_controller_has_changed(c):
    c.mount('refresh=0')
    c.kill_broker(c.servers.controller)
    c.revive()
    c.shows('moves', 'none')
    c.sh(write_json({'partitions': 1}, 'brokers/topics/placed_after_election'))
    c.shows('replica-counts placed_after_election', '1')
    c.mount()


@story_on('kafka', 'primary')
def without_brokers_reads_fail_until_they_are_back(c):
    c.mount('refresh=1')
    for broker in c.brokers:
        c.kill_broker(broker)
    eventually(lambda: find('^disconnected', c.read('.state/source')))
    eventually(lambda: find('timed out', c.attempt('cat config/topics/cloned')[1]))
    find('^/config/topics/cloned ', c.read('.state/last'))
    c.revive()
    eventually(lambda: c.sh('grep retention.ms config/topics/cloned'))
    c.mount()
