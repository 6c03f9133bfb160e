# .state/brokers/B/deletion holds topic deletions on one broker, so that they can be watched.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    echo "log.dirs=$D/3,$D/spare" >>"$C/server-3.properties"
    start_kafkafs
}

set_deletion() {
    echo "$1" >"$M/.state/brokers/3/deletion"
    settle
}
# start_deletion: topic t has replicas on all brokers, and broker 3 holds its deletion.
start_deletion() {
    topic t '{"0":[1,2,3]}'
    settle
    set_deletion paused
    delete_topic t
    settle
    is_held
}
is_held() {
    is "$(cat "$M"/.state/topics/t/0/replicas/{1,2,3} | xargs)" \
        "ReplicaDeletionSuccessful ReplicaDeletionSuccessful ReplicaDeletionStarted"
    is "$(cat "$M/.state/topics/t/deletion") $(replicas_on_disk t)" "started 3/t-0"
}
# move TOPIC REPLICAS
move() {
    put_line "$M/admin/reassign_partitions" "{\"version\":1,\"partitions\":[{\"topic\":\"$1\",\"partition\":0,\"replicas\":[$2]}]}"
    settle
}

@test "a paused broker keeps its replica and serves later requests; running ends the deletion" {
    is "$(cat "$M/.state/brokers/3/deletion")" running
    start_deletion
    is "$(cat "$M/.state/brokers/3/deletion")" paused
    grep -q 'broker 3 deletion paused$' "$M/.state/events"
    topic u '{"0":[1,2]}'
    settle
    move u 1,3
    is "$(in_sync u 0)" 1,3
    move u 1,2
    is "$(replicas_on_disk u)" "1/u-0 2/u-0"
    touch "$M/admin/delete_topics/t"
    rmdir "$M/admin/delete_topics/t"
    settle
    is_held
    set_deletion running
    gone t
}

@test "it stays held through new controllers, and the old ones' requests are refused as stale" {
    start_deletion
    rm "$M/controller"
    settle
    is_held
    rm "$M/controller"
    settle
    is_held
    set_deletion running
    gone t
    is "$(grep -c 'broker 3 refused a request of controller .*STALE_CONTROLLER_EPOCH' "$M/.state/events")" 2
}

@test "a kill, a controlled shutdown and a new mount each end the pause" {
    local halt
    for halt in kill_broker stop_broker; do
        start_deletion
        "$halt" 3
        is "$(cat "$M/.state/topics/t/deletion")" 'ineligible: broker 3 is not running (replica t-0)'
        start_broker 3
        is "$(cat "$M/.state/brokers/3/deletion")" running
        gone t
    done
    start_deletion
    stop_kafkafs
    is "$(replicas_on_disk t)" 3/t-0
    start_kafkafs
    gone t
}

@test "another broker of the topic is down, and returns during the pause" {
    topic t '{"0":[1,2,3]}'
    settle
    kill_broker 2
    set_deletion paused
    delete_topic t
    settle
    start_broker 2
    is "$(replica_state t 0 3)" ReplicaDeletionStarted
    set_deletion running
    gone t
}

@test "a move that ends while its topic is marked still removes the replica from the paused broker" {
    topic t '{"0":[1,3]}'
    settle
    echo paused >"$M/.state/brokers/2/replication"
    move t 1,2
    set_deletion paused
    delete_topic t
    settle
    echo running >"$M/.state/brokers/2/replication"
    settle
    gone t
}

@test "a request that was set aside does not delete a new topic of the same name" {
    stop_kafkafs
    start_kafkafs -o raw
    start_deletion
    rm -r "$M/brokers/topics/t"
    rm "$M/controller" # The next controller finds no topic, and removes the marker.
    settle
    topic t '{"0":[3]}'
    settle
    touch "$D/3/t-0/precious"
    set_deletion running
    [ -e "$D/3/t-0/precious" ]
    is "$(replica_state t 0 3) $(leader t 0)" "OnlineReplica 3"
}

@test "a log dir fails during the pause: the deletion waits for its repair" {
    start_deletion
    mv "$D/3" "$W/away"
    settle
    set_deletion running
    is "$(replica_state t 0 3)" OfflineReplica
    [[ $(cat "$M/.state/topics/t/deletion") == 'ineligible: '*'broker 3 '* ]]
    mv "$W/away" "$D/3"
    start_broker 3
    gone t
}

@test "other words and a stopped broker are refused" {
    start_deletion
    refused "$EINVAL" put_line "$M/.state/brokers/3/deletion" stopped
    reason "'stopped' is neither paused nor running"
    is_held
    stop_broker 3
    refused 'Resource temporarily unavailable' put_line "$M/.state/brokers/3/deletion" paused
    reason 'broker 3 is not running; start it first: touch brokers/ids/3'
    is "$(cat "$M/.state/brokers/3/deletion")" running
    set_deletion running
    is "$(broker_state 3)" stopped
}

@test "-o confirm does not hold a pause, and a read-only mount has none" {
    stop_kafkafs
    start_kafkafs -o confirm
    set_deletion paused
    is "$(cat "$M/.state/brokers/3/deletion")$(ls "$M/.state/held")" paused
    stop_kafkafs
    start_kafkafs -o ro
    [ -d "$M/.state/brokers" ]
    [ ! -e "$M/.state/brokers/3/deletion" ]
}
