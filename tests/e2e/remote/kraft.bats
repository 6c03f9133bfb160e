# The metadata log of a KRaft cluster. The logs are those of real controllers (tests/kraft).
load ../../lib/mount

LOGS=$BATS_TEST_DIRNAME/../../kraft

# log_of VERSION: $C is a controller's log dir for the metadata, as it lay there.
log_of() {
    rm -rf "$W/disk"
    C=$W/disk/__cluster_metadata-0
    mkdir -p "$W/disk"
    cp -r "$LOGS/$1" "$C"
    rm "$C/records.txt"
    echo "cluster.id=AAAAAAAAQACAAAAAAAAAAA" >"$W/disk/meta.properties"
}
setup() {
    new_cluster
    log_of 4.4
}
append() { # BYTES OF FROM: as a controller writes
    tail -c "+$(($2 + 1))" "$3" | head -c "$1" >>"$C/00000000000000000000.log"
}

@test "it is shown as the tree of ZooKeeper mode" {
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs)" "moved orders"
    is "$(ls "$M/brokers/ids" | xargs)" "1 2"
    is "$(assigned orders 3) $(leader orders 3) $(isr orders 3)" "2,1 2 2,1"
    is "$(cat "$M/config/topics/orders")" '{"version":1,"config":{"cleanup.policy":"compact","retention.ms":"60000"}}'
    is "$(field "$M/config/users/anna/clients/app" .config.producer_byte_rate)" 1000
    is "$(field "$M/kafka-acl/Topic/orders" '.acls[0].principal')" User:anna
    is "$(field "$M/feature" '.features["metadata.version"].max_version_level')" 33
    is "$(cat "$M/controller_epoch") $(field "$M/cluster/id" .id)" "1 AAAAAAAAQACAAAAAAAAAAA"
    grep -q '"fenced":false' "$M/kraft/brokers/1"
    is "$(wc -l <"$M/kraft/topics/orders")" 1
    # what is answered from the tree alone
    is "$(cat "$M/.state/topics/orders/0/state") $(replica_state orders 0 1)" "OnlinePartition OnlineReplica"
    is "$(cat "$M/.state/partitions/unavailable" "$M/.state/partitions/under_replicated" 2>&1)" ""
    [[ $(cat "$M/.state/source") == "metadata log, offset 201 of 2026-"*", confirmed" ]]
    is "$(cat "$M/.state/errors" 2>&1)" ""
    # nothing can be written, and nothing was
    refused "$EROFS" mkdir "$M/admin/delete_topics/orders"
    refused "$EROFS" rm "$M/brokers/ids/1"
    diff -r -x records.txt "$LOGS/4.4" "$C"
}

# bats test_tags=slow
@test "what a controller writes shows at once, and is said in words" {
    whole=$LOGS/4.4/00000000000000000000.log
    rm "$C"/*
    head -c 2000 "$whole" >"$C/00000000000000000000.log"
    start_kafkafs
    is "$(ls "$M/brokers/topics" 2>&1)" ""
    append 100000 2000 "$whole"
    until_says '*"leader"*' cat "$M/brokers/topics/orders/partitions/3/state"
    settle
    [ ! -e "$M/brokers/topics/gone" ]
    is "$(replica_state orders 0 1)" OnlineReplica
    for words in "broker 2 is there" "orders: a new topic, partitions: 3" "orders: partitions: 3 -> 4" \
        "moved-0: leader 1 -> 2, in sync 2" "gone: the topic is gone" "ACL of Topic orders: + User:anna Allow Read" "configuration of users/anna/clients/app: producer_byte_rate"; do
        grep -q " $words$" "$M/.state/events" || fail "nobody said '$words'"
    done
    # settled: all is shown that was written before
    for _ in $(seq 50); do
        truncate -s 2000 "$C/00000000000000000000.log"
        read -r _ <"$M/.state/settled"
        [ ! -e "$M/brokers/topics/orders" ]
        append 100000 2000 "$whole"
        read -r _ <"$M/.state/settled"
        [ -e "$M/brokers/topics/orders" ]
    done
    # an election: what the quorum had not confirmed goes again
    truncate -s 2000 "$C/00000000000000000000.log"
    until_says "*$ENOENT" ls "$M/brokers/topics/orders"
    until_says "*what had not been confirmed was withdrawn*" cat "$M/.state/events"
    # the controller is formatted anew
    rm -r "$W/disk"
    log_of 3.9
    until_says '*"leader"*' cat "$M/brokers/topics/moved/partitions/1/state"
}

@test "one snapshot; its text is that of the log up to there" {
    set -o pipefail
    snapshot=$(ls "$C"/*0193-*.checkpoint)
    "$KAFKAFS" --dump "$C" | sed 's/ czxid.* data=/ /' | grep -v ^/controller >"$W/log"
    "$KAFKAFS" --dump "$snapshot" | sed 's/ czxid.* data=/ /' >"$W/snapshot"
    grep -q ' {' "$W/log"
    diff <(grep ' {' "$W/log") <(grep ' {' "$W/snapshot")
    C=$snapshot
    start_kafkafs
    is "$(assigned moved 1) $(cat "$M/.state/errors" 2>&1)" "2 "
    [[ $(cat "$M/.state/source") == *", confirmed" ]]
}

@test "a tree for --load, and --check" {
    run -0 "$KAFKAFS" --check "$C"
    "$KAFKAFS" --dump "$C" | "$KAFKAFS" --load "$W/copy"
    C=$W/copy
    start_kafkafs -o ro
    is "$(ls "$M/brokers/topics" | xargs) $(ls "$M/brokers/ids" 2>&1)" "moved orders "
}

@test "a log that is cut or damaged: the rest, and a line that names the place" {
    rm "$C"/*.checkpoint
    truncate -s -10 "$C/00000000000000000000.log"
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs)" "moved orders"
    reason "00000000000000000000.log: the batch at byte"
    reason "it is not complete"
    run -1 "$KAFKAFS" --dump "$C"
    [[ $output == *"it is not complete"* ]]
    run -2 "$KAFKAFS" --check "$C"
}

@test "snapshots belong to Kafka's user: who may read the log alone is told the right, if he needs them" {
    needs_root 'act as another user'
    local dir=$C
    while [ "$dir" != / ]; do
        chmod o+x "$dir"
        dir=$(dirname "$dir")
    done
    chmod o+r "$C"
    chmod 600 "$C"/*.checkpoint
    as_nobody() { setpriv --reuid=65534 --regid=65534 --clear-groups "$KAFKAFS" "$@"; }
    as_nobody --help >/dev/null || skip "nobody cannot run $KAFKAFS"
    as_nobody --dump "$C" | grep -q ^/brokers/topics/orders # the log is whole
    mv "$C/00000000000000000000.log" "$C/00000000000000000193.log"
    run -1 as_nobody --dump "$C"
    [[ $output == *"0193-0000000001.checkpoint: $EACCES"*setfacl* ]]
}

@test "a huge file, a FIFO or a device beside the log is named" {
    local name
    for name in partition.metadata quorum-state ../meta.properties 00000000000000000193-0000000001.checkpoint; do
        log_of 4.4
        rm -f "$C/$name" "$C"/*.log # without the log, only quorum-state names the leader
        truncate -s 4G "$C/$name"
        refused "${name#../}: larger than the limit of" "$KAFKAFS" --check "$C"
        rm "$C/$name"
        mkfifo "$C/$name"
        refused "${name#../}: not a regular file" "$KAFKAFS" --check "$C"
        ln -sf /dev/zero "$C/$name"
        refused "${name#../}: not a regular file" "$KAFKAFS" --dump "$C"
    done
}

@test "what it is not" {
    refused "which is read-only" "$KAFKAFS" --brokers=1 "$C" "$M"
    refused "a cluster needs its own directory" "$KAFKAFS" --load "$C" </dev/null
    printf 'version: 0\ntopic_id: On5p5gupT0K4xUHgktEyzA' >"$C/partition.metadata"
    refused "the log of one partition" "$KAFKAFS" "$C" "$M"
    log_of 4.4
    refused "mount $C" "$KAFKAFS" "$W/disk" "$M"
}
