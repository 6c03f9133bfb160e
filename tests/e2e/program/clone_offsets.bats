# --clone --with-offsets. The original is the hosted cluster at H, which is read through a proxy that injects faults
# (tests/lib/kafka_proxy.py). The clone is mounted at M. tests/live/clone_offsets.py has the same on real Kafka.
# bats file_tags=slow,early
load ../../lib/mount
load ../../lib/ensemble
load ../../lib/held
load ../../lib/proxy

# Broker 3 has two log dirs, and would not put all its replicas into the second one by itself.
setup() {
    new_cluster "${AUTHORIZER[@]}"
    mkdir -p "$D"/3b/{orders-1,orders-2}
    broker_file 3 "log.dirs=$D/3,$D/3b" "${AUTHORIZER[@]}" >"$C/server-3.properties"
    start_hosted -o notify
    M=$H topic orders '{"0":[1,2],"1":[3,1],"2":[2,3]}'
    M=$H topic empty '{"0":[1]}'
    M=$H settle
    there "printf '%s\n' 'orders * 0 500 2026-01-02T03:04:05Z' 'orders 1 20 70 -' >.state/topics/orders/offsets"
    there "printf '%s\n' 'orders * * 1000' 'orders 1 3 777' >.state/tables/replicas"
    there "mkdir .state/groups/billing; echo 'orders 0 100' >>.state/groups/billing/offsets"
    start_proxy
    echo '{"TotalBytes":1000000,"UsableBytes":400000}' >"$P/set.DescribeLogDirs"
    SOURCE=$C C=$W/clone
}

# there COMMAND: changes the original.
there() { (cd "$H" && eval "$1" && cat .state/settled >/dev/null); }
# znode PATH DATA: creates one in the original, with its parents.
znode() {
    mkdir -p "$(dirname "$H/$1")"
    put "$H/$1" "$2"
}
clone() {
    run -0 "$KAFKAFS" --clone --with-offsets "$SOURCE" "$C"
}
mount_clone() {
    use_free_ports "$C"
    start_kafkafs "$@"
}
says() {
    [[ $output == *"$1"* ]] || fail "expected '$1' in: $output"
}
same_tables() {
    local file
    for file in tables/topics tables/replicas tables/offsets topics/orders/offsets; do
        diff "$H/.state/$file" "$M/.state/$file"
    done
}
# fails TEXT: with this cause, and nothing is left.
fails() {
    run -1 "$KAFKAFS" --clone --with-offsets "$SOURCE" "$C"
    [[ ${lines[-1]} == "kafkafs: "*"$1"*"(a clone without --with-offsets is possible)" ]] || fail "expected '$1' in: $output"
    is "$(find "$W" -maxdepth 1 -name 'clone*')" ""
}
# zk_source: an ensemble gets the tree of the original, so that the two can differ afterwards.
zk_source() {
    local path
    start_ensemble
    while read -r path; do
        if [ -f "$H/$path" ]; then
            zk create "/$path" "$(<"$H/$path")"
        elif [ -f "$H/$path/.data" ] && [ -s "$H/$path/.data" ]; then
            zk create "/$path" "$(<"$H/$path/.data")"
        else
            zk create "/$path"
        fi
    done < <(cd "$H" && find controller controller_epoch cluster brokers/ids/* brokers/topics/* ! -name .data)
    SOURCE=zk://$Z
}

@test "the clone has the offsets, sizes, log dirs, capacities and groups of the original" {
    clone
    says "copied: the offsets and sizes of 4 partitions, the capacity of 4 log dirs, and 1 group"$'\n'
    says "left out: the messages themselves"
    [[ $output != *"all messages"* && $output != *members* ]]
    mount_clone -o confirm
    same_tables
    is "$(grep ^orders "$M/.state/tables/topics")" "orders 5777 1050 - 1"
    is "$(cut -d' ' -f1-4 "$M/.state/tables/disks" | xargs -d'\n')" \
        "1 2000 400000 1000000 2 2000 400000 1000000 3 0 400000 1000000 3 1777 400000 1000000"
    is "$(cat "$M/.state/errors")" ""
    run -1 grep -E 'staged|consumers' "$M/.state/check"
    # A topic that is known to be empty is judged as on a live cluster.
    delete_topic empty
    refused "$EPERM" delete_topic orders
    [[ $(cat "$M"/.state/held/*) == *"1050 messages"*billing* ]]
}

@test "groups come with their members, also those without offsets" {
    znode consumers/billing/ids/one '{"version":1,"subscription":{"orders":1}}'
    znode consumers/idle/ids/two '{"version":1,"subscription":{"orders":1}}'
    clone
    mount_clone
    is "$(cd "$M/.state/groups" && echo *) $(cut -d ' ' -f 1 "$M"/.state/groups/*/members | xargs)" "billing idle one two"
    is "$(cat "$M/.state/groups/billing/offsets")" "orders 0 100 500 400"
}

@test "groups keep their ids and metadata, and their offsets go with the topic" {
    there "mkdir .state/groups/a%{,25}2Fb; echo 'orders 0 1 metadata=note' >>.state/groups/a%2Fb/offsets"
    there "echo 'orders 0 2' >>.state/groups/a%252Fb/offsets"
    clone
    mount_clone -o guard
    same_tables
    echo 'orders 0 3' >>"$M/.state/groups/a%2Fb/offsets"
    grep 'orders 0 1 metadata=note' "$M/.state/undo"
    delete_topic orders
    settle
    is "$(ls "$M/.state/groups")" ''
}

# The messages of orders-0 and orders-2 may be older than BEFORE, although their last write is not.
BEFORE=2026-01-01T00:00:00Z
times_are_bounds() {
    held '*up to 1050 of 1050 messages expire*the real cluster may count fewer*' \
        'echo retention.ms=9000000000000 >>config/topics/orders'
    held '*billing can skip up to 400 messages*is a guess*offset 0 for that time*any from 0 to 500*' \
        "echo 'orders 0 $BEFORE' >>.state/groups/billing/offsets"
    confirm "$ID"
    held '*billing can skip up to 500 messages*' "echo 'orders 0 $BEFORE' >>.state/groups/billing/offsets"
    confirm "$ID"
    held '*billing*' "echo 'orders 0 latest' >>.state/groups/billing/offsets"
    confirm "$ID"
    held '*deletes up to 500 messages of 1050*is a guess*' "echo 'orders 0 $BEFORE' >.state/admin/delete_records"
    confirm "$ID"
    is "$(<.state/groups/billing/offsets) $(head -n 1 .state/topics/orders/offsets | cut -d' ' -f3)" 'orders 0 500 500 0 0'
}
clone_without_retention() {
    there 'echo retention.ms=-1 >>config/topics/orders'
    clone
    mount_clone "$@"
    cd "$M" || return
}

@test "a count by time is an upper bound, and a position by time has a warning" {
    clone_without_retention -o confirm
    times_are_bounds
}

@test "so it is in a kafka:// mount of the clone" {
    clone_without_retention
    export -f times_are_bounds held is_held refused names_error begin_command reasons confirm at_once is fail
    BEFORE=$BEFORE EPERM=$EPERM XDG_STATE_HOME=$W/state \
        "$KAFKAFS" -o confirm --run "kafka://$(<.state/bootstrap)" -- bash -ec times_are_bounds
    reason 'a client has looked up an offset by time, and the answer is a guess'
}

@test "the guard of delete_records takes a guessed time for the partition's end" {
    clone_without_retention -o guard
    refused "$EBUSY" put_line .state/admin/delete_records "orders 0 $BEFORE"
    reason 'billing has not read up to 400 of these messages'
    echo 'orders 0 latest' >>.state/groups/billing/offsets
    echo "orders 0 $BEFORE" >.state/admin/delete_records
}

@test "a time after the last write is exact, and so is one that was staged by hand" {
    clone_without_retention -o guard
    echo 'orders 0 2026-02-01T00:00:00Z' >>.state/groups/billing/offsets
    is "$(<.state/groups/billing/offsets) $(<.state/errors)" 'orders 0 500 500 0 '
    # Neither a new start nor the file's own lines tell the clone more.
    echo 'orders 0 10' >.state/admin/delete_records
    cp .state/topics/orders/offsets "$W/offsets"
    cp "$W/offsets" .state/topics/orders/offsets
    echo "orders * $BEFORE" >>.state/groups/billing/offsets
    reason 'in orders-0 it takes offset 10 for that time, and the real cluster may find any from 10 to 500. The same holds for 2 more'
    echo 'orders * 0 500 2026-01-03T00:00:00Z' >.state/topics/orders/offsets
    cd /
    stop_kafkafs
    start_kafkafs -o confirm
    cd "$M"
    settle
    echo "orders * $BEFORE" >.state/admin/delete_records
    is "$(<.state/errors)" ''
    held '*up to 0 of 1500 messages expire*read by billing' 'echo retention.ms=9000000000000 >>config/topics/orders'
}

@test "what an old Kafka cannot tell is left out, with a line" {
    echo '{"ListOffsets":6,"DescribeLogDirs":3}' >"$P/max.ApiVersions"
    clone
    says "left out: the times of last writes, which Kafka tells since version 3.0 (orders-0 and 2 more)"
    says "left out: disk capacities, which Kafka tells since version 3.3 (broker 1 and 2 more)"
    mount_clone
    is "$(head -n 1 "$M/.state/topics/orders/offsets")" "orders 0 0 500 -"
    diff "$H/.state/tables/replicas" "$M/.state/tables/replicas"
}

@test "what cannot be read fails the clone" {
    local request
    for request in ListOffsets DescribeLogDirs ListGroups OffsetFetch; do
        echo 31 >"$P/error.$request"
        fails "${request}Request to broker"
        rm "$P/error.$request"
    done
    echo Metadata DescribeConfigs DescribeCluster DescribeLogDirs ListGroups DescribeGroups OffsetFetch ApiVersions >"$P/only.ApiVersions"
    fails "ListOffsetsRequest to broker"
    rm "$P/only.ApiVersions"
    mv "$D/3" "$W/away"
    M=$H settle
    fails "broker 3 has an offline log dir: $D/3"
}

@test "a dead broker fails the clone only if it has a replica" {
    M=$H kill_broker 2
    fails "broker 2 is down, so the size of its replica of orders-0 is unknown"
    "$KAFKAFS" --clone "$SOURCE" "$W/plain"
    M=$H start_broker 2
    there "echo '{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[1]},
        {\"topic\":\"orders\",\"partition\":2,\"replicas\":[3]}]}' >admin/reassign_partitions"
    M=$H kill_broker 2
    # The move cannot end, and its new replica has no size of its own.
    there "echo '{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[1,2]}]}' >admin/reassign_partitions"
    clone
    says "left out: the disk capacities of dead brokers (broker 2)"
    mount_clone
    is "$(cat "$M/brokers/topics/orders/staged/sizes/0")" 1:1000
    start_broker 2
    grep -qx 'orders 0 2 1000' "$M/.state/tables/replicas"
}

@test "a topic that is replaced during the reading makes it begin again" {
    touch "$P/slow.ListGroups"
    "$KAFKAFS" --clone --with-offsets "$SOURCE" "$C" 3>&- &
    local pid=$!
    until_says ListGroups grep -sm1 -x ListGroups "$P/requests"
    pause "$pid"
    rm "$P/slow.ListGroups"
    there 'mkdir admin/delete_topics/empty'
    M=$H topic empty '{"0":[2]}'
    there "cat .state/settled; echo 'empty 0 0 9 -' >.state/topics/empty/offsets"
    resume
    wait "$pid"
    mount_clone
    same_tables
}

@test "zk://: old groups and staged values are replaced, and the tree decides which topics there are" {
    zk_source
    zk create /consumers
    zk create /consumers/billing
    zk create /consumers/billing/ids
    zk create /consumers/billing/ids/old '{}'
    zk create /consumers/older
    there "echo 'orders 0 0 600 -' >.state/topics/orders/offsets"
    M=$H topic newer '{"0":[1]}'
    there "cat .state/settled; echo 'newer 0 0' >>.state/groups/billing/offsets"
    there 'mkdir admin/delete_topics/empty'
    fails "the brokers do not know all partitions of topic empty"
    M=$H topic empty '{"0":[1]}'
    M=$H settle
    fails "topic empty was deleted or replaced while the cluster was read"
    there 'mkdir admin/delete_topics/empty'
    zk create /admin/delete_topics/empty
    clone
    says "left out: the offsets and sizes of topics that are being deleted (empty)"
    says "left out: topics that were created while the cluster was read (newer)"
    says "left out: the groups of old consumers in ZooKeeper (/consumers/"
    mount_clone
    is "$(cat "$M/.state/tables/offsets")" "billing orders 0 100 600 500"
    is "$(ls "$M/.state/groups") $(cat "$M/.state/groups/billing/members")" "billing "
}

@test "zk://: a partition without a leader fails the clone" {
    zk_source
    zk create /brokers/topics/unplaced '{"version":1,"partitions":{"0":[9]}}'
    fails "unplaced-0 has no leader"
}

@test "every clone of a cluster directory or its dump keeps the staged values, and other files have none" {
    "$KAFKAFS" --clone "$SOURCE" "$W/first" --with-offsets
    "$KAFKAFS" --clone "$W/first" "$W/second"
    "$KAFKAFS" --clone --with-offsets "$W/second" "$W/third"
    "$KAFKAFS" --dump "$SOURCE" >"$W/dump"
    SOURCE=$W/dump fails "has no offsets"
    SOURCE=$BATS_TEST_DIRNAME/../../saved/3.9 fails "has no offsets"
    touch "$W/second/metadata/adopted"
    SOURCE=$W/second fails "-o adopt"
    "$KAFKAFS" --clone --with-offsets "$W/third" "$C"
    mount_clone
    same_tables
    is "$(grep '^1 ' "$M/.state/tables/disks" | cut -d' ' -f2-4)" "2000 400000 1000000"
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    SOURCE=$W/dump C=$W/last clone
    C=$W/last mount_clone
    same_tables
}

@test "the number of requests does not depend on the number of topics and groups" {
    local few n
    clone
    few=$(sort "$P/requests" | uniq -c | grep -E 'Offset|Group|LogDirs')
    for n in $(seq 20); do
        M=$H topic "t$n" '{"0":[1,2]}'
        znode "consumers/g$n/offsets/orders/0" 5
    done
    M=$H settle
    rm -r "$P/requests" "$C"
    clone
    says "24 partitions"
    is "$(sort "$P/requests" | uniq -c | grep -E 'Offset|Group|LogDirs')" "$few"
}
