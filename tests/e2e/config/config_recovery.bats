# The effective configuration stays correct after bad input, removed overrides and broker restarts.
# bats file_tags=asan
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs
    topic t '{"0":[1,2]}'
    settle
}

notify() {
    put "$M/config/changes/config_change_" "{\"version\":2,\"entity_path\":\"$1\"}"
    settle
}
# store ENTITY OBJECT: replaces the overrides. apply also notifies the brokers.
store() {
    local file=$M/config/$1
    [ ! -d "$file" ] || file=$file/.data
    put "$file" "{\"version\":1,\"config\":$2}"
}
apply() {
    store "$1" "$2"
    notify "$1"
}
# effective BROKER TOPIC KEY
effective() {
    sed -n "s/^$3=//p" "$M/.state/brokers/$1/config/topics/$2"
}
# quota USER CLIENT: the producer's byte rate on broker 1, or "none".
quota() {
    awk -F= -v rate=none '$1 == "producer_byte_rate" { rate = $2 } END { print rate }' \
        "$M/.state/brokers/1/quotas/$1/$2"
}
restart_broker() {
    kill_broker "$1"
    start_broker "$1"
    is "$(broker_state "$1")" running
}
# expire FILE: brokers remove expired notifications only when another one arrives.
expire() {
    notify clients/unrelated
    [ -e "$1" ] || echo expired
}

@test "a notification after refused ones is applied, and its value outlasts its expiry" {
    store topics/t '{"retention.ms":"1111"}'
    note=$M/config/changes/config_change_0000000000
    for text in '"t"' t1 '{"version":9}' '{"version":2}' '{"version":2,"entity_path":"nosuch/x"}' \
        '{"version":2,"entity_path":"t"}'; do
        refused "$EINVAL" put "$note" "$text"
    done
    put "$note" ''
    put "$note" '{"version":1,"entity_type":"topics","entity_name":"t"}'
    settle
    is "$(effective 1 t retention.ms)" 1111
    stop_kafkafs
    start_kafkafs -o config_change_expiry=1
    until_says expired expire "$note"
    restart_broker 1
    is "$(effective 1 t retention.ms)" 1111
}

@test "refused topic settings take effect neither at a notification nor at a restart" {
    apply topics/t '{"retention.ms":"5000"}'
    for config in '{"message.timestamp.type":"Foo","retention.ms":"6000"}' '{"retention.ms":"abc"}'; do
        refused "$EINVAL" store topics/t "$config"
        notify topics/t
        is "$(effective 2 t message.timestamp.type) $(effective 2 t retention.ms)" "CreateTime 5000"
    done
    refused "$EINVAL" put "$M/config/topics/t" 'not json'
    notify topics/t
    restart_broker 2
    is "$(effective 2 t retention.ms) $(leader t 0)" "5000 1"
}

@test "a retention below the largest timestamp difference is applied" {
    apply topics/t '{"retention.ms":"1000","message.timestamp.difference.max.ms":"9223372036854775807"}'
    is "$(effective 1 t retention.ms) $(effective 2 t retention.ms)" "1000 1000"
}

@test "emptied default quotas stay removed after a restart, and a user's own quota stays" {
    mkdir -p "$M/config/users/"{u,'<default>'}/clients
    apply 'clients/<default>' '{"producer_byte_rate":"10"}'
    apply clients/c '{"producer_byte_rate":"20"}'
    apply 'users/<default>' '{"producer_byte_rate":"30"}'
    apply users/u '{"producer_byte_rate":"60"}'
    is "$(quota u c) $(quota other c) $(quota other other)" "60 30 30"
    apply 'users/<default>' '{}'
    is "$(quota u c) $(quota other c) $(quota other other)" "60 20 10"
    apply clients/c '{}'
    apply 'clients/<default>' '{}'
    is "$(quota u c) $(quota other c) $(quota other other)" "60 none none"
    restart_broker 1
    is "$(quota u c) $(quota other c) $(quota other other)" "60 none none"
}

@test "a malformed list of throttled replicas leaves the throttle unchanged" {
    apply topics/t '{"leader.replication.throttled.replicas":"*"}'
    for list in none 0-1 '0:1;1:2' a:b 0: :1; do
        refused "$EINVAL" store topics/t "{\"leader.replication.throttled.replicas\":\"$list\"}"
        notify topics/t
        is "$(cat "$M/.state/brokers/1/throttled/leader/t")" '*' "throttle after $list"
    done
}

@test "clearing the throttle of a deleted topic neither recreates it nor blocks later changes" {
    remount_with -o raw
    apply topics/t '{"leader.replication.throttled.replicas":"*"}'
    delete_topic t
    settle
    gone t
    apply topics/t '{"leader.replication.throttled.replicas":""}'
    rm "$M/config/topics/t"
    gone t
    topic u '{"0":[1]}'
    settle
    apply topics/u '{"retention.ms":"5"}'
    is "$(effective 1 u retention.ms)" 5
}
