#!/usr/bin/env bats
# Scripts that use -o confirm: what is held, and what passes. See README.md.
# bats file_tags=slow
load ../lib/mount
load ../lib/ensemble
load ../lib/proxy
load released

# begin SOURCE OPTIONS: enters a mount of the source, hosted or kafka. H is the hosted cluster.
begin() {
    SOURCE=$1 H=$M
    start_kafkafs -o notify
    topic t '{"0":[1,2]}'
    mkdir -p "$M"/{consumers/g/offsets/t,config/users/u,kafka-acl/Topic,kafka-acl-extended/prefixed/Topic}
    echo 5 >"$M/consumers/g/offsets/t/0"
    echo producer_byte_rate=5 >>"$M/config/users/u/.data"
    settle
    if [ "$SOURCE" = kafka ]; then proxy_cluster; else stop_kafkafs; fi
    start_kafkafs -o "$2"
    echo paused >"$H/.state/brokers/3/replication" # A move to this broker lasts until it is cancelled.
    cd "$M" || return
}

# begin_without BROKER: enters a kafka:// mount of the mounted cluster, with -o confirm, that cannot reach this broker.
begin_without() {
    # shellcheck disable=SC2034 # teardown reads HOSTED, and start_kafkafs reads C.
    HOSTED=$DAEMON DAEMON='' H=$M M=$W/live C=kafka://$(<"$H/.state/bootstrap")
    mkdir "$M"
    start_kafkafs -o confirm --connect-to="127.0.0.1:$(field "$H/brokers/ids/$1" .port):127.0.0.1:$(reserve_ports 1)"
    cd "$M" || return
}

# These state the effects in writes.txt.
sets() { matches "$(field "config/$1" ".config[\"$2\"]")" "$3"; }
replicas() { is "$(assigned t 0)" "$1"; }
principals() { is "$(field kafka-acl/Topic/t '[.acls[].principal] | sort')" "$1"; }

# shows EFFECT
shows() {
    M=$H settle && (cd "$H" && M=$H eval "$1")
}

# write PATH WRITE
write() {
    case $2 in
    '>> '*) echo "${2#* }" >>"$1" ;;
    '> '*) echo "${2#* }" >"$1" ;;
    *) "$2" "$1" ;;
    esac
}

# hold PATH WRITE: the write is held. ID is then its id.
hold() {
    refused "$EPERM" write "$@"
    [[ $(reasons .) =~ \ EPERM\ /.*:\ held\ as\ ([0-9a-f]{6}) ]]
    ID=${BASH_REMATCH[1]}
    is "$(wc -l <".state/held/$ID")" 1
    has_line ".state/held/$ID" "$ID ${1%/.data}: .+"
}

# check_writes [VERDICT]: makes the writes of writes.txt. VERDICT replaces the table's.
check_writes() {
    local verdicts verdict kafka path how effect count=0
    while IFS='|' read -r verdicts path how effect; do
        read -r verdict kafka <<<"$verdicts"
        [ "$SOURCE" = hosted ] || verdict=$kafka
        [ "$verdict" != - ] || continue
        echo "--- $path $how"
        if [ "${1:-$verdict}" = held ]; then
            hold "$path" "$how"
            refused '' shows "$effect"
            echo "$ID" >.state/confirm
        else
            refused '' shows "$effect"
            write "$path" "$how"
        fi
        shows "$effect"
        is "$(echo .state/held/*)" '.state/held/*' 'held writes'
        count=$((count + 1))
    done < <(sed -E '/^(#|$)/d; s/ +\| /|/g' "$BATS_TEST_DIRNAME/writes.txt")
    [ $count -ge 35 ]
}

@test "hosted, -o guard: every write passes" {
    begin hosted guard
    check_writes pass
}

@test "hosted, -o confirm: only the writes that take something away are held" {
    begin hosted confirm
    check_writes
}

@test "hosted, -o confirm=all: every write is held" {
    begin hosted confirm=all
    check_writes held
}

@test "kafka://, -o write: every write passes" {
    begin kafka write
    check_writes pass
}

@test "kafka://, -o confirm: only the writes that take something away are held" {
    begin kafka confirm
    check_writes
}

@test "kafka://, -o confirm=all: every write is held" {
    begin kafka confirm=all
    check_writes held
}

@test "kafka:// holds a write whose effect is unknown, and the deletion of a topic that has a group" {
    begin kafka confirm
    topic orders '{"0":[1]}'
    echo 29 >"$P/error.ListOffsets"
    hold config/topics/t '>> retention.ms=7'
    rm "$P/error.ListOffsets"
    (cd "$W" && invent_group)
    hold admin/delete_topics/orders mkdir
    echo "$ID" >.state/confirm
    shows 'gone orders'
}

@test "a new topic is held if it inherits a harmful config that this mount did not write" {
    start_kafkafs
    echo retention.ms=7 >>"$M/config/topics/harmful"
    echo retention.ms=-1 >>"$M/config/topics/harmless"
    stop_kafkafs
    begin hosted confirm
    echo retention.ms=7 >>config/topics/own
    write brokers/topics/own '> {"partitions":1}'
    write brokers/topics/harmless '> {"partitions":1}'
    hold brokers/topics/harmful '> {"partitions":1}'
    refused "$ENOENT" shows 'ls brokers/topics/harmful/partitions/0'
    echo "$ID" >.state/confirm
    shows 'ls brokers/topics/{own,harmless,harmful}/partitions/0'
    sets topics/harmful retention.ms 7
}

@test "a Kafka Streams topic is used by its group, so its deletion is held" {
    local name
    begin hosted confirm
    for name in g-store-{changelog,repartition} nobody-store-changelog; do
        topic "$name" '{"0":[1]}'
        settle
        echo "$name 0 0 0 -" >".state/topics/$name/offsets"
    done
    delete_topic nobody-store-changelog
    for name in g-store-{changelog,repartition}; do
        is "$(<".state/topics/$name/groups")" g
        has_line .state/tables/topics "$name .* 1"
        hold "admin/delete_topics/$name" mkdir
        echo "$ID" >.state/confirm
        shows "gone $name"
    done
}

@test "a plan or cancel is held if it can delete the only reachable copy" {
    local plan='> {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[TARGET]}]}'
    start_kafkafs
    topic t '{"0":[2]}'
    settle
    echo paused >"$M/.state/brokers/3/replication"
    write "$M/admin/reassign_partitions" "${plan/TARGET/1,3}"
    settle
    is "$(in_sync t 0)" 1,2
    begin_without 2
    hold admin/reassign_partitions "${plan/TARGET/2,3}"
    hold admin/reassign_partitions rm
    shows 'replicas 1,3,2'
    echo "$ID" >.state/confirm
    shows 'replicas 2'
}

@test "a lower retention fails with EBUSY if the topic has gained its first group" {
    begin hosted confirm
    topic unread '{"0":[1]}'
    settle
    hold config/topics/unread '>> retention.ms=7'
    echo 'unread 0 earliest' >>.state/groups/g/offsets
    refused "$EBUSY" put_line .state/confirm "$ID"
    sets topics/unread retention.ms null
}

@test "writes that stop clients pass with a warning" {
    begin hosted confirm
    echo min.insync.replicas=3 >>config/topics/t
    echo max.connections=0 >>config/brokers/3
    sets topics/t min.insync.replicas 3
    sets brokers/3 max.connections 0
    has_line .state/errors "$TIME WARN /config/topics/t: .*min.insync.replicas.*"
    has_line .state/errors "$TIME WARN /config/brokers/3: .*max.connections.*"
}

@test "zk:// with -o confirm and -o confirm=all" {
    start_kafkafs
    topic t '{"0":[1,2]}'
    mkdir -p "$M"/{kafka-acl/Topic,kafka-acl-changes}
    echo 'Allow Read * User:a' >>"$M/kafka-acl/Topic/t"
    settle
    publish_cluster
    start_kafkafs -o confirm
    cd "$M"
    echo retention.ms=-1 >>config/topics/t
    hold admin/reassign_partitions '> {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}'
    [ ! -e admin/reassign_partitions ]
    echo 'Allow Read * User:b' >>kafka-acl/Topic/t
    hold kafka-acl/Topic/t '>> -Allow Read * User:a'
    principals User:a,User:b
    echo "$ID" >.state/confirm
    cd "$W"
    stop_kafkafs
    start_kafkafs -o confirm=all
    cd "$M"
    principals User:b
    sets topics/t retention.ms -1
    hold config/topics/t '>> segment.ms=900000'
    echo "$ID" >.state/confirm
    sets topics/t segment.ms 900000
}

@test "a repetition keeps its id, rm discards it, an unknown id applies nothing, and a listing confirms all" {
    local first
    begin hosted confirm
    hold admin/delete_topics/t mkdir
    first=$ID
    hold admin/delete_topics/t mkdir
    is "$(ls .state/held)" "$first"
    rm ".state/held/$first"
    hold config/topics/t '>> retention.ms=7'
    hold config/topics/t '>> retention.bytes=8'
    refused "$ENOENT" tee .state/confirm <<<"$ID"$'\n'"$first"
    refused "$EINVAL" put_line .state/confirm yes
    [ ! -e config/topics/t ]
    ls .state/held >.state/confirm
    has_json config/topics/t '.config == {"retention.ms": "7", "retention.bytes": "8"}'
    has_line .state/events "$TIME user $EUID changed /config/topics/t, confirmed by user $EUID.*"
}

@test "a confirmation fails with EBUSY after another client's change" {
    begin kafka confirm=all
    hold config/topics/t '>> retention.ms=7'
    echo retention.ms=8 >>"$H/config/topics/t"
    M=$H settle
    refused "$EBUSY" put_line .state/confirm "$ID"
    is "$(ls .state/held)" ''
    shows 'sets topics/t retention.ms 8'
}

@test "-o confirm holds delete_records, even for messages that every group has read" {
    begin hosted confirm
    hold .state/admin/delete_records '> t 0 5'
    echo "$ID" >.state/confirm
    is "$(ls .state/held)" ''
}

@test "-o confirm implies the guards" {
    begin hosted confirm
    echo retention.ms=-1 >>config/topics/t
    refused "$EPERM" rm config/topics/t
    refused "$EBUSY" put_line .state/admin/delete_records 't 0 6'
    is "$(ls .state/held)" ''
}

@test "-o confirm,noguard holds those writes instead" {
    begin hosted confirm,noguard
    echo retention.ms=-1 >>config/topics/t
    hold config/topics/t rm
    hold .state/admin/delete_records '> t 0 6'
}

@test "-o confirm=all passes a write that changes nothing, a new group's directory, and stopping a broker" {
    begin hosted confirm=all
    echo producer_byte_rate=5 >>config/users/u/.data
    mkdir .state/groups/new
    stop_broker 3
    is "$(ls .state/held)" ''
}
