# A request that the cluster would drop is refused before anything is stored.
# bats file_tags=asan
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster in C.
load ../../lib/mount
load ../../lib/proxy

PLAN=admin/reassign_partitions ELECTION=admin/preferred_replica_election NOTIFICATION=config/changes/config_change_

setup() { new_cluster; }
start() {
    start_kafkafs "$@"
    cd "$M" || return
    topic orders '{"0":[1,2]}'
}
# list TOPIC PARTITION [FIELD]: a document with a valid entry, followed by this one.
list() {
    echo "{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0${3-}},{\"topic\":\"$1\",\"partition\":$2${3-}}]}"
}
moves() { list "$1" "$2" ',"replicas":[3]'; }
notification() { echo "{\"version\":2,\"entity_path\":\"topics/$1\"}"; }

# each_dropped_request COMMAND: calls it with the expected error and the request.
each_dropped_request() {
    "$1" "$ENOENT" mkdir admin/delete_topics/ordres
    "$1" "$ENOENT" mkdir -p admin/delete_topics/ordres
    "$1" "$ENOENT" touch admin/delete_topics/ordres
    "$1" "$ENOENT" put admin/delete_topics/ordres ''
    "$1" "$ENOENT" put $PLAN "$(moves ordres 0)"
    "$1" "$EINVAL" put $PLAN "$(moves orders 1)"
    "$1" "$ENOENT" put $ELECTION "$(list ordres 0)"
    "$1" "$ENOENT" put $ELECTION "$(list orders 1)"
    "$1" "$ENOENT" put $NOTIFICATION "$(notification ordres)"
    "$1" "$ENOENT" put $NOTIFICATION '{"version":1,"entity_type":"topics","entity_name":"ordres"}'
    "$1" "$ENOENT" put admin/delete_topics/.data '{"version":1,"topics":["orders","ordres"]}'
}
succeeds() { "${@:2}"; }

# only_real_requests_pass HOSTED_MOUNT
only_real_requests_pass() {
    local zxid
    zxid=$(<"$1/.state/settled")
    each_dropped_request refused
    reason 'topic ordres does not exist'
    is "$(<"$1/.state/settled")" "$zxid" 'the last zxid'
    M=$1 topic new '{"0":[1]}' # A kafka:// mount does not show it yet.
    M=$1 settle
    put $ELECTION "$(list new 0)"
    put $NOTIFICATION "$(notification new)"
    put $PLAN "$(moves new 0)"
    settle
    is "$(assigned orders 0)" 3
    delete_topic orders
    M=$1 gone orders
}

@test "a request for an unknown topic or partition is refused whole" {
    start
    only_real_requests_pass "$M"
}

@test "the same holds with --wait=none" {
    start --wait=none
    settle
    each_dropped_request refused
}

@test "the same holds with -o guard and a limit on moves" {
    start -o guard
    echo 1 >.state/admin/max_moves
    only_real_requests_pass "$M"
}

@test "kafka:// gives the same errors" {
    start_hosted
    C=kafka://$(<"$H/.state/bootstrap")
    start -o write,refresh=0
    only_real_requests_pass "$H"
}

@test "control: with -o raw, all those requests succeed" {
    start -o raw
    each_dropped_request succeeds
    reason 'the deletion request was removed'
}

@test "a request that arrives by a rename or a copy is refused too" {
    start
    notification ordres | tee "$W/file" >draft
    refused "$ENOENT" mv draft $NOTIFICATION
    reason 'did you mean orders?'
    refused "$ENOENT" mv draft admin/delete_topics/ordres
    [ -s draft ]
    refused "$ENOENT" rsync -t "$W/file" $NOTIFICATION
}

@test "a deletion is refused while it is disabled, also without a controller" {
    new_cluster delete.topic.enable=False
    start
    refused "$EPERM" delete_topic orders
    reason 'delete.topic.enable=false'
    rm brokers/ids/*
    refused "$EPERM" delete_topic orders
    echo delete.topic.enable=true >>"$C/server-2.properties"
    touch brokers/ids/2 brokers/ids/1 # Only the controller's setting counts.
    delete_topic orders
    gone orders
}

@test "a paused or stuck deletion succeeds, and its topic takes no plan or election" {
    start
    topic stuck '{"0":[3]}'
    rm brokers/ids/3
    echo paused >.state/brokers/2/deletion
    mkdir admin/delete_topics/{orders,stuck}
    touch admin/delete_topics/stuck
    refused "$EBUSY" put $PLAN "$(moves stuck 0)"
    refused "$EBUSY" put $ELECTION "$(list stuck 0)"
    echo running >.state/brokers/2/deletion
    touch brokers/ids/3
    gone orders
    gone stuck
}

@test "a list is refused whole if only its second topic is being deleted" {
    local zxid
    start
    topic stuck '{"0":[2]}'
    echo paused >.state/brokers/2/deletion
    delete_topic stuck
    zxid=$(<.state/settled)
    refused "$EBUSY" put $PLAN "$(moves stuck 0)"
    reason 'topic stuck is being deleted'
    refused "$EBUSY" put $ELECTION "$(list stuck 0)"
    reason 'topic stuck is being deleted'
    is "$(<.state/settled)" "$zxid" 'the last zxid'
}

@test "the words that named the defaults are refused" {
    refused 'takes only =none' "$KAFKAFS" --wait "$C" "$M"
    refused 'takes only =none' "$KAFKAFS" --wait=strict "$C" "$M"
    refused 'expected none' "$KAFKAFS" -o wait=strict "$C" "$M"
    for option in wait norepair autocreate; do
        refused "unknown option -o $option" "$KAFKAFS" -o $option "$C" "$M"
    done
}
