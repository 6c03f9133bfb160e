#!/usr/bin/env bats
# The released functions, arguments and variables of the bats library. See README.md.
bats_require_minimum_version 1.5.0

setup() {
    export KAFKAFS=${KAFKAFS:-$BATS_TEST_DIRNAME/../../build/kafkafs}
    BATS_LIB_PATH=$BATS_TEST_DIRNAME/../../controller/program/bats bats_load_library kafkafs
}

teardown() {
    kafkafs_stop
}

@test "kafkafs_start, its three variables, and kafkafs_stop" {
    kafkafs_start
    [ "$(cd "$KAFKAFS_MOUNT/brokers/ids" && echo *)" = "1 2 3" ]
    [ -f "$KAFKAFS_CLUSTER/broker-3/meta.properties" ]
    kcat -L -J -m 30 -b "$KAFKAFS_BOOTSTRAP" | jq -e '.brokers | length == 3'
    kafkafs_stop
    run -1 findmnt "$KAFKAFS_MOUNT"
}

@test "--brokers, KEY=VALUE and options after --; kafkafs_settle" {
    kafkafs_start --brokers=2 default.replication.factor=2 -- -o umask=077
    [ "$(cd "$KAFKAFS_MOUNT/brokers/ids" && echo *) $(stat -c %a "$KAFKAFS_MOUNT")" = "1 2 700" ]
    mkdir -p "$KAFKAFS_MOUNT/brokers/topics/t/partitions/0"
    kafkafs_settle
    ls -d "$KAFKAFS_CLUSTER"/broker-{1,2}/t-0
    run -2 kafkafs_start --no-such-argument
}

@test "--wait" {
    kafkafs_start --wait --brokers=1
    echo '{"partitions":1}' >"$KAFKAFS_MOUNT/brokers/topics/t"
    [ -d "$KAFKAFS_CLUSTER/broker-1/t-0" ]
    : >"$KAFKAFS_MOUNT/admin/delete_topics/t"
    [ ! -e "$KAFKAFS_CLUSTER/broker-1/t-0" ]
}

@test "--wait=strict, and an empty KAFKAFS_BOOTSTRAP with -o listen=none" {
    kafkafs_start --wait=strict --brokers=1 -- -o listen=none
    [ -z "$KAFKAFS_BOOTSTRAP" ]
    echo '{"partitions":1}' >"$KAFKAFS_MOUNT/brokers/topics/t"
    [ -d "$KAFKAFS_CLUSTER/broker-1/t-0" ]
    run -1 mkdir "$KAFKAFS_MOUNT/admin/delete_topics/typo"
    mkdir "$KAFKAFS_MOUNT/admin/delete_topics/t"
}

@test "--clone" {
    tar -C "$BATS_TEST_TMPDIR" -xf "$BATS_TEST_DIRNAME/data/4f8e332.tar.gz" kafka.dump
    kafkafs_start --clone="$BATS_TEST_TMPDIR/kafka.dump"
    [ -d "$KAFKAFS_CLUSTER/broker-1/orders-0" ]
}

@test "--with-offsets" {
    kafkafs_start
    mkdir -p "$KAFKAFS_MOUNT/brokers/topics/t/partitions/0"
    kafkafs_settle
    echo 't 0 0 5 -' >"$KAFKAFS_MOUNT/.state/topics/t/offsets"
    kafkafs_start --clone="kafka://$KAFKAFS_BOOTSTRAP" --with-offsets
    [ "$(cat "$KAFKAFS_MOUNT/.state/topics/t/offsets")" = 't 0 0 5 -' ]
}

@test "kafkafs_errors and kafkafs_settle take another mount" {
    kafkafs_start
    local first=$KAFKAFS_MOUNT
    run -1 tee "$first/config/topics/t" <<<invalid
    [[ $(kafkafs_errors) == *'EINVAL /config/topics/t'* ]]
    kafkafs_start
    [[ $(kafkafs_errors) != *EINVAL* ]]
    [[ $(kafkafs_errors "$first") == *'EINVAL /config/topics/t'* ]]
    kafkafs_settle "$first"
    run -1 kafkafs_settle "$BATS_TEST_TMPDIR"
}
