# log_dirs in a plan. Broker 1 has two log dirs, the others have one.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
    mkdir "$D/1b"
    echo "log.dirs=$D/1,$D/1b" >>"$C/server-1.properties"
    start_hosted -o guard
    M=$H topic t '{"0":[1]}'
    M=$H settle
    HOLDS=$(dirname "$(readlink "$H/.state/brokers/1/logs/t-0")") OTHER=$D/1b
    [ "$HOLDS" != "$OTHER" ] || OTHER=$D/1
}

# apply REPLICAS LOG_DIRS
apply() {
    echo "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[$1],\"log_dirs\":$2}]}" >"$M/admin/reassign_partitions"
}

accepts_what_changes_nothing() {
    refused "$EINVAL" apply 1 "[\"$OTHER\"]"
    reason 'is not the only log dir of broker 1, and does not hold t-0'
    refused "$EINVAL" apply 2 "[\"$D/1\"]"
    refused "$EINVAL" apply 1,2 "[\"$HOLDS\"]"
    refused "$EINVAL" apply 2 '[2]'
    refused "$EINVAL" apply 2 '"any"'
    M=$H kill_broker 3
    refused "$EINVAL" apply 3 "[\"$D/3\"]"
    reason 'the log dirs of broker 3 are unknown'
    apply 2,1 "[\"$D/2/\",\"$HOLDS\"]"
    settle
    is "$(assigned t 0)" 2,1
    apply 2 '["any"]'
    settle
    refused "$EINVAL" apply 1 "[\"$HOLDS\"]"
    is "$(assigned t 0)" 2
}

@test "a hosted cluster accepts log_dirs that change nothing" {
    M=$H accepts_what_changes_nothing
}

# bats test_tags=slow
@test "kafka:// accepts log_dirs that change nothing" {
    start_proxy
    start_kafkafs -o write,refresh=0
    accepts_what_changes_nothing
}

@test "a leftover log does not count, because the broker may be about to delete it" {
    M=$H
    apply 2,1 '["any","any"]'
    kill_broker 1
    apply 2 '["any"]'
    start_broker 1
    [ -d "$HOLDS/t-0" ]
    refused "$EINVAL" apply 1 "[\"$HOLDS\"]"
    reason 'is not the only log dir of broker 1'
}
