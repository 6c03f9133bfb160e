# .state/admin/throttle. A move to the paused broker 3 stays in progress. H is the hosted cluster; where M is a
# kafka:// mount of it, the files in P inject faults (tests/lib/kafka_proxy.py).
# bats file_tags=slow,tsan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/moves

setup() {
    new_cluster
    H=$M
}

populate() {
    M=$H topic t '{"0":[1],"1":[2]}'
    other "echo $FOLLOWER.replicas=7:1 >config/topics/t; echo $LEADER.rate=700 >config/brokers/1
        echo paused >.state/brokers/3/replication"
    BEFORE=$(configs)
    cd "$M" || return
}
hosted() {
    start_kafkafs "$@"
    populate
}
bootstrap() {
    start_hosted -o notify
    populate
    start_proxy
    start_kafkafs -o write,refresh=0
    cd "$M" || return
}
# move PARTITION REPLICAS
move() { apply "$1:$2"; }
# throttled RATE: t-0 moves from broker 1 to broker 3.
throttled() { is "$(configs)" "$(rates 1 "$1") $(rates 3 "$1") t follower.replicas=7:1,0:3 leader.replicas=0:1"; }
restored() {
    settle
    is "$(configs)" "$BEFORE"
}
sent() { grep -cx "$1" "$P/requests" || true; }

@test "a move is throttled from its start, follows the rate, and leaves the configs as they were" {
    hosted
    is "$(cat .state/admin/throttle)" none
    throttle 50M
    for wrong in 0 50m 50Mi 1.5G ''; do refused "$EINVAL" throttle "$wrong"; done
    { echo 50M && echo; } >.state/admin/throttle
    is "$(cat .state/admin/throttle)" 50M
    move 0 3
    throttled 50000000
    settle
    is "$(cat .state/brokers/3/throttled/follower/t)" 0
    throttle none
    is "$(configs)" "$BEFORE"
    printf '\xef\xbb\xbf2K\r\n' >.state/admin/throttle
    throttled 2000
    echo running >.state/brokers/3/replication
    restored
    is "$(assigned t 0) $(ls config/brokers)" '3 1'
    grep "throttle changed /config/brokers/1: $LEADER.rate 700 -> 50000000" .state/events
}

@test "a new target, a cancel and a deletion remove their part, and leave what others have changed" {
    hosted -o guard
    throttle 1K
    move 0 3
    move 1 3
    move 1 2
    settle
    throttled 1000
    echo "$LEADER.rate=5" >>config/brokers/1
    echo "$LEADER.replicas=*" >>config/topics/t
    rm admin/reassign_partitions
    settle
    is "$(configs)" '1 leader.rate=5 t follower.replicas=7:1 leader.replicas=*'
    move 0 3
    throttle 1K
    is "$(configs)" "$(rates 1 1000) $(rates 3 1000) t follower.replicas=7:1,0:3 leader.replicas=*"
    mkdir admin/delete_topics/t
    echo running >.state/brokers/3/replication
    settle
    is "$(configs) $(ls config/topics)" '1 leader.rate=5 '
}

@test "the same plan takes over the throttle that an earlier mount of a hosted cluster has left" {
    hosted
    throttle 1K
    move 0 3
    cd / && stop_kafkafs
    start_kafkafs
    cd "$M"
    throttled 1000
    move 0 3
    reason 'removes the rate 1000 from brokers 1, 3'
    settle
    is "$(assigned t 0) $(configs)" '3 t follower.replicas=7:1'
}

@test "confirm=all holds the rate but not its configs, and undo keeps it until the move back has ended" {
    start_kafkafs -o confirm=all
    cd "$M"
    confirmed() {
        refused "$EPERM" "$@"
        is "$(cat .state/admin/throttle) $(configs)" 'none '
        ls .state/held >.state/confirm
    }
    confirmed topic t '{"0":[1]}'
    echo paused >.state/brokers/3/replication
    confirmed move 0 3
    confirmed throttle 1K
    grep ': none -> 1K' .state/errors
    is "$(configs)" "$(rates 1 1000) $(rates 3 1000) t follower.replicas=0:3 leader.replicas=0:1"
    grep 'changed /.state/admin/throttle, confirmed .*: echo none > .state/admin/throttle$' .state/events
    echo running >.state/brokers/3/replication
    settle
    cp .state/undo "$W/undo"
    run -1 grep replication.throttled "$W/undo"
    cd / && stop_kafkafs
    start_kafkafs -o guard
    cd "$M"
    throttle 1K
    echo paused >.state/brokers/1/replication
    sh "$W/undo" >"$W/undo.log" 2>&1 3>&- &
    until_says '*waiting for a move*' cat "$W/undo.log"
    is "$(cat .state/admin/throttle)" 1K
    echo running >.state/brokers/1/replication
    wait $! || is "$(tail -n 1 "$W/undo.log")" 'some changes were not undone: read the comments in this script' # The new topic stays.
    is "$(assigned t 0) $(cat .state/admin/throttle) $(configs)" '1 none '
}

@test "kafka://: only a throttle sends configs, and one that cannot be set stops the move" {
    bootstrap
    move 1 1
    settle
    is "$(sent IncrementalAlterConfigs)" 0
    throttle 1K
    echo 31 >"$P/error.IncrementalAlterConfigs"
    refused "$EACCES" move 0 3
    grep 'no move was started.*AlterConfigs on the cluster' .state/errors
    rm "$P/error.IncrementalAlterConfigs"
    restored
    is "$(sent AlterPartitionReassignments)" 1
    refused "$EINVAL" move 0 9
    restored
    move 0 3
    echo 31 >"$P/error.DescribeConfigs"
    lack_cluster_permissions
    refused "$EACCES" throttle 2K
    other 'echo running >.state/brokers/3/replication; echo paused >.state/brokers/1/replication'
    settle
    throttled 1000
    rm "$P/error.DescribeConfigs"
    restored
    move 0 1
    other 'echo running >.state/brokers/1/replication'
    # with refresh=0, and nobody reading settled
    until_says "$BEFORE" configs
    touch "$P/hangup.IncrementalAlterConfigs"
    refused 'timed out' move 0 3
    rm "$P/hangup.IncrementalAlterConfigs"
    restored
}

@test "kafka://: a broker that is down when the move ends is cleaned when it returns" {
    bootstrap
    throttle 1K
    move 1 3
    other 'rm brokers/ids/3'
    rm admin/reassign_partitions
    settle
    is "$(configs)" "1 leader.rate=700 $(rates 3 1000) t follower.replicas=7:1"
    grep 'broker 3 is not running, so its throttle' .state/errors
    other 'touch brokers/ids/3'
    restored
    is "$(ls config/brokers) $(field config/topics/t '.config | keys')" "1 $FOLLOWER.replicas"
}

@test "kafka://: an unmount leaves a running move throttled and says so, and --check finds what kill -9 leaves" {
    bootstrap
    throttle 1K
    move 0 3
    cd /
    stop_kafkafs
    throttled 1000
    grep "to remove the throttle: echo $LEADER.rate=700 >> config/brokers/1" "$W/daemon.log"
    grep "to remove the throttle: remove 0:3 from $FOLLOWER.replicas in config/topics/t" "$W/daemon.log"
    start_kafkafs -o write,refresh=0
    (cd "$M" && throttle 2K && move 1 3)
    kill_kafkafs
    other 'echo running >.state/brokers/3/replication'
    run "$KAFKAFS" --check "$C"
    [[ $output == *"$LEADER.rate=2000 is still set"* && $output == *"$LEADER.replicas is still set"* ]]
}
