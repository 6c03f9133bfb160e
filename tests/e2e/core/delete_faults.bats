# The controller's requests in .state/requests, and StopReplica in .state/faults.
# bats file_tags=asan
load ../../lib/mount

FAULT='StopReplica error=KAFKA_STORAGE_ERROR broker=3'

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
    topic t '{"0":[1,2,3]}'
    topic u '{"0":[3,1]}'
}

fault() { echo "$*" >>.state/faults; }
hits() { sed 's/.* # hits //' .state/faults | xargs; }
# sent BROKER: the controller's requests to that broker, without their times.
sent() { cut -d' ' -f2- .state/requests | sed -n "s/^$1 controller - //p"; }
# held_by TOPIC BROKER LINE
held_by() {
    is "$(cat ".state/topics/$1/deletion")" \
        "ineligible: broker $2 could not delete $1-0 because of the fault '$3', remove that line from .state/faults"
}

@test "the requests of a deletion have their lines when mkdir returns" {
    delete_topic u
    is "$(sent 3 | tail -n 5)" 'LeaderAndIsr ok topic=u
UpdateMetadata ok topic=u
UpdateMetadata ok topic=u LeaderDuringDelete
StopReplica ok topic=u
StopReplica ok topic=u delete'
    is "$(sent 2 | tail -n 1)" 'UpdateMetadata ok topic=u LeaderDuringDelete'
}

@test "a line lists 20 topics, and tells of a deletion among the others" {
    local i
    for i in {1..60}; do topic "many$i" '{"0":[1],"1":[1]}'; done
    fault "$FAULT"
    delete_topic t
    delete_topic u
    rm controller
    sent 2 | grep -E '^UpdateMetadata ok( topic=[a-z0-9]+){20} more=42 LeaderDuringDelete$'
}

@test "a refusal of the whole request is its result" {
    echo paused >.state/brokers/3/deletion
    delete_topic t
    rm controller
    echo running >.state/brokers/3/deletion
    sent 3 | grep -x 'StopReplica STALE_CONTROLLER_EPOCH topic=t delete'
}

@test "a fault holds a deletion, and each way to remove its line lets it go on" {
    local way
    for way in "fault -$FAULT" 'echo none >.state/faults' "echo 'Metadata drop' >.state/faults" ': >.state/faults'; do
        fault "$FAULT"
        delete_topic t
        held_by t 3 "$FAULT"
        is "$(replicas_on_disk t)" 3/t-0
        is "$(sent 3 | grep fault | tail -n 1)" 'StopReplica KAFKA_STORAGE_ERROR topic=t delete fault'
        eval "$way"
        settle
        gone t
        topic t '{"0":[1,2,3]}'
    done
    is "$(grep -c 'replica t-0 broker 3 ReplicaDeletionStarted -> ReplicaDeletionIneligible' .state/events)" 4
}

@test "the status names the fault, and nothing blames a disk" {
    fault "$FAULT"
    delete_topic t
    grep -F "because of the fault" .state/tables/problems
    grep delete-held .state/check
    run -1 grep -iE 'disk|log dir' .state/errors .state/check .state/tables/problems
    is "$(broker_state 3) $(in_sync u 0)" 'running 1,3'
}

@test "no error makes the controller resign or repeat its request" {
    local error
    for error in STALE_CONTROLLER_EPOCH STALE_BROKER_EPOCH FENCED_LEADER_EPOCH NOT_CONTROLLER; do
        echo "StopReplica error=$error broker=3" >.state/faults
        delete_topic t
        is "$(hits) $(cat controller_epoch) $(replicas_on_disk t)" '1 1 3/t-0'
        echo none >.state/faults
        topic t '{"0":[1,2,3]}'
    done
    refused "$EINVAL" fault StopReplica error=NONE
}

@test "after= and count= count only deletions; a line that is used up waits for a touch, not for other lines" {
    fault "$FAULT after=1 count=1"
    delete_topic u
    gone u
    delete_topic t
    fault Metadata drop
    fault -Metadata drop
    held_by t 3 "$FAULT after=1 count=1"
    touch admin/delete_topics/t
    gone t
    is "$(hits)" 1
}

@test "it outlasts a touch, an election and a restart, and ends with the mount" {
    fault "$FAULT"
    delete_topic t
    touch admin/delete_topics/t
    rm controller
    kill_broker 3
    start_broker 3
    held_by t 3 "$FAULT"
    is "$(hits) $(replicas_on_disk t)" '4 3/t-0'
    cd /
    stop_kafkafs
    start_kafkafs
    gone t
}

@test "topics that share a request each meet their own line, and the others are deleted" {
    topic v '{"0":[3]}'
    fault "$FAULT"
    mkdir admin/delete_topics/{t,u,v}
    echo paused >.state/brokers/3/deletion
    rm controller
    printf '%s\n' "$FAULT topic=t" "$FAULT topic=u" >.state/faults
    echo running >.state/brokers/3/deletion
    sent 3 | grep -E '^StopReplica KAFKA_STORAGE_ERROR( topic=.){3} delete fault$'
    gone v
    held_by t 3 "$FAULT topic=t"
    held_by u 3 "$FAULT topic=u"
    fault "-$FAULT topic=u"
    gone u
    is "$(hits) $(replicas_on_disk t)" '1 3/t-0'
}

@test "two lines hold one topic, and each frees its own replica" {
    fault "$FAULT"
    fault "${FAULT/3/2}"
    delete_topic t
    [[ $(cat .state/topics/t/deletion) == *"broker=2'"*"broker=3'"* ]]
    fault "-${FAULT/3/2}"
    held_by t 3 "$FAULT"
    is "$(replicas_on_disk t)" 3/t-0
    kill_broker 3
    fault "-$FAULT"
    is "$(cat .state/topics/t/deletion)" 'ineligible: broker 3 is not running (replica t-0)'
    start_broker 3
    gone t
}

@test "a move does not wait for its StopReplica, so the replica becomes a leftover" {
    fault "$FAULT"
    echo '{"version":1,"partitions":[{"topic":"u","partition":0,"replicas":[2,1]}]}' >admin/reassign_partitions
    is "$(assigned u 0) $(hits)" '2,1 1'
    fault "-$FAULT"
    is "$(replicas_on_disk u)" '1/u-0 2/u-0 3/u-0'
    grep "$D/3/u-0" .state/check
    sh .state/repair
    is "$(replicas_on_disk u)" '1/u-0 2/u-0'
}
