# The tables of .state, groups and safe_to_stop on a hosted cluster. tests/unit/mount/state has their live counterparts.
load ../../lib/mount

table() { tr '\n' '|' <"$M/.state/$1"; }
segment() { echo "$M/.state/brokers/$1/logs/$2/00000000000000000000.log"; }

@test "sizes come from the log dirs, and a stopped broker's are unknown" {
    topic t '{"0":[1,2],"1":[3]}'
    topic u '{"0":[1]}'
    settle
    is "$(table tables/topics) $(table topics/t/offsets)" 't 0 0 - 0|u 0 0 - 0| t 0 0 0 -|t 1 0 0 -|'
    truncate -s 70 "$(segment 1 t-0)"
    truncate -s 5 "$(segment 3 t-1)"
    is "$(table topics/t/size) $(table tables/replicas)" '75| t 0 1 70|t 0 2 0|t 1 3 5|u 0 1 0|'
    is "$(table tables/topics) $(table topics/t/offsets)" 't 75 - - 0|u 0 0 - 0| t 0 - - -|t 1 - - -|'
    grep -Ex "1 70 [1-9][0-9]* [1-9][0-9]* $(readlink "$M/.state/brokers/1/log_dirs/0")" "$M/.state/tables/disks"
    stop_broker 2
    is "$(table tables/topics) $(table tables/replicas)" 't - - - 0|u 0 0 - 0| t 0 1 70|t 0 2 -|t 1 3 5|u 0 1 0|'
    grep -x '2 - - - -' "$M/.state/tables/disks"
    refused 'timed out' cat "$M/.state/topics/t/size"
    grep 'ETIMEDOUT /.state/topics/t/size: broker 2 is not running' "$M/.state/errors"
}

@test "groups come from consumers/" {
    topic t '{"0":[1],"1":[2]}'
    topic u '{"0":[1]}'
    mkdir -p "$M"/consumers/g/{ids,owners/t,offsets/t}
    echo 0 >"$M/consumers/g/offsets/t/0"
    settle
    is "$(ls "$M/.state/groups") $(table groups/g/state) $(table groups/g/lag) $(table topics/u/groups)" 'g Empty| 0| '
    echo '{"version":1,"subscription":{"u":1}}' >"$M/consumers/g/ids/c"
    echo c-0 >"$M/consumers/g/owners/t/1"
    is "$(table groups/g/state) $(table groups/g/members) $(table topics/u/groups)" 'Stable| c - - t-1| g|'
    is "$(table tables/topics)" 't 0 0 - 1|u 0 0 - 1|'
    echo 3 >"$M/consumers/g/offsets/t/0"
    is "$(table groups/g/offsets)" 't 0 3 0 -3|t 1 - 0 -|'
    refused 'out of range' cat "$M/.state/groups/g/lag"
    stop_broker 2
    is "$(table groups/g/offsets)" 't 0 3 0 -3|t 1 - - -|'
    [ ! -e "$M/.state/groups/h" ]
}

@test "safe_to_stop leaves out a topic whose deletion has started, also under a new controller" {
    topic t '{"0":[1,2,3]}'
    settle
    kill_broker 3
    delete_topic t
    settle
    is "$(table brokers/1/safe_to_stop)" 'yes|'
    rm "$M/controller"
    settle
    is "$(table brokers/1/safe_to_stop)" 'yes|'
    topic u '{"0":[1]}'
    settle
    is "$(table brokers/1/safe_to_stop)" 'no: u-0 would have no leader|'
}

@test "safe_to_stop counts a marked topic whose deletion has not started" {
    topic t '{"0":[1],"1":[3]}'
    settle
    echo paused >"$M/.state/brokers/2/replication"
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    settle
    delete_topic t
    settle
    is "$(table brokers/1/safe_to_stop)" 'no: t-0 would have no leader|'
    kill_broker 3
    is "$(table brokers/3/safe_to_stop)" 'no: t-1 would have no leader|'
}

@test "safe_to_stop follows a rolling restart" {
    topic t '{"0":[1,2,3]}'
    echo min.insync.replicas=2 >>"$M/config/topics/t"
    echo '{"version":2,"entity_path":"topics/t"}' >"$M/config/changes/config_change_"
    settle
    is "$(cat "$M"/.state/brokers/*/safe_to_stop | xargs)" 'yes yes yes'
    stop_broker 1
    is "$(table brokers/2/safe_to_stop)" 'no: t-0 would have 1 in-sync replica, and min.insync.replicas is 2|'
    echo paused >"$M/.state/brokers/1/replication"
    stop_broker 3
    is "$(table brokers/2/safe_to_stop)" 'no: t-0 would have no leader|'
    echo running >"$M/.state/brokers/1/replication"
    start_broker 1
    start_broker 3
    is "$(table brokers/2/safe_to_stop)" 'yes|'
}

@test "a move has a line for each replica that it adds" {
    topic t '{"0":[1]}'
    settle
    echo paused >"$M/.state/brokers/2/replication"
    is "$(table tables/moves)" ''
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}' >"$M/admin/reassign_partitions"
    settle
    is "$(table tables/moves)" 't 0 2 0 0|'
    echo running >"$M/.state/brokers/2/replication"
    settle
    is "$(table tables/moves)" ''
}

@test "tables/acls names the file of each entry" {
    local acls='{"version":1,"acls":[{"principal":"User:CN=a b","permissionType":"Allow","operation":"Read","host":"*"}]}'
    mkdir -p "$M/kafka-acl/Group" "$M/kafka-acl-extended/prefixed/Topic"
    echo "$acls" >"$M/kafka-acl/Group/a 1%"
    echo "$acls" >"$M/kafka-acl-extended/prefixed/Topic/t"
    is "$(table tables/acls)" \
        'kafka-acl/Group/a%201%25 Allow Read * User:CN=a b|kafka-acl-extended/prefixed/Topic/t Allow Read * User:CN=a b|'
}
