"""Stories that kill brokers or wreck the cluster. They run last, after the two clusters have been compared."""
import json

from story import PLAN, equal, story_on, write_plan
from suite import WRECKING

ORDER = WRECKING


@story_on('clone')
def brokers_can_be_killed_stopped_and_started(c):
    c.connect([1])
    for command, brokers in (('rm brokers/ids/2', '1'), ('touch brokers/ids/2', '1 2'),
                             ('echo stopped > .state/brokers/2/state', '1'), ('echo running > .state/brokers/2/state', '1 2')):
        c.sh(command)
        c.shows('brokers', brokers)


@story_on('broker9')
def the_only_live_in_sync_replica_is_not_dropped(c):
    c.full_topic('rescued', '2')
    c.sh(write_plan('rescued', [1, 9]))
    c.shows('isr rescued', '1,2')
    c.kill_broker(2)
    c.shows('isr rescued', '1')
    c.shows('moves', 'rescued-0')
    c.refused(f'rm {PLAN}', 'EBUSY', 'rescued')
    c.refused(write_plan('rescued', [2, 9]), 'EBUSY', 'rescued')
    if 'kafka4' in c.traits:  # it would wait for broker 9 forever, unless the target has a new broker
        c.refused(write_plan('rescued', [1]), 'EBUSY', 'adds a new broker')
        c.servers.start(4)
        c.shows('brokers', '1 4')
        c.sh(write_plan('rescued', [1, 4]))
        c.shows('replicas rescued', '1,4')
    c.sh(write_plan('rescued', [1]))
    c.shows('replicas rescued', '1')
    c.intact('rescued')


@story_on('zk')
def without_a_broker_configs_are_validated_locally_and_moves_cannot_change(c):
    c.topic('orphaned', '1', 'retention.ms=60000')
    c.sh(write_plan('orphaned', [9]))
    c.shows('moves', 'orphaned-0')
    for broker in list(c.brokers):
        c.kill_broker(broker)
    c.mount()
    c.refused(f'rm {PLAN}', 'EBUSY', 'broker|controller')
    c.refused(write_plan('orphaned', [1, 9]), 'EBUSY', 'broker|controller')
    c.refused('echo segment.ms=soon >> config/topics/orphaned', 'EINVAL', 'soon')
    c.refused('rm config/topics/orphaned', 'EPERM', 'retention.ms')  # its fallback is unknown
    c.sh('echo segment.ms=800000 >> config/topics/orphaned')
    equal(json.loads(c.znode('config/topics/orphaned'))['config'], {'retention.ms': '60000', 'segment.ms': '800000'})


@story_on('znodes')
def a_marker_is_refused_if_topic_deletion_is_disabled(c):
    c.restart_with('delete.topic.enable=false')
    c.ask('moves')  # the controller answers this after its election
    c.refused('mkdir admin/delete_topics/cloned', 'EPERM', 'delete.topic.enable')


@story_on('znodes')
def control_noguard_lets_a_recursive_removal_drop_retention_and_quotas(c):
    c.mount('noguard')
    c.attempt('rm -rf "$W/parent"')
    equal(c.znode('config/topics/cloned'), None)
    equal(c.znode('config/clients/cloned'), None)
