# Tests that use kafkafs's bats library. After a build: bats --jobs 4 mnt-example

setup() {
    # These two lines select the checkout. With the package installed, a test does not need them.
    PATH=$BATS_TEST_DIRNAME/../build:$PATH
    BATS_LIB_PATH=$BATS_TEST_DIRNAME/../controller/program/bats:$BATS_LIB_PATH

    bats_load_library kafkafs
    kafkafs_start default.replication.factor=3
    cd "$KAFKAFS_MOUNT" || return
    mkdir -p brokers/topics/orders/partitions/0
    kafkafs_settle
}

teardown() {
    kafkafs_stop
}

@test "a deletion removes each replica from its disk, and waits for a broker that is down" {
    for broker in 1 2 3; do
        [ "$(cat .state/topics/orders/0/replicas/$broker)" = OnlineReplica ]
        [ -d "$KAFKAFS_CLUSTER/broker-$broker/orders-0" ]
    done

    rm brokers/ids/3
    mkdir admin/delete_topics/orders
    kafkafs_settle
    grep '^ineligible: broker 3 is not running' .state/topics/orders/deletion
    for broker in 1 2; do
        [ "$(cat .state/topics/orders/0/replicas/$broker)" = ReplicaDeletionSuccessful ]
        [ ! -e "$KAFKAFS_CLUSTER/broker-$broker/orders-0" ]
    done
    [ "$(cat .state/topics/orders/0/replicas/3)" = OfflineReplica ]
    [ -d "$KAFKAFS_CLUSTER/broker-3/orders-0" ]

    touch brokers/ids/3
    kafkafs_settle
    [ ! -e "$KAFKAFS_CLUSTER/broker-3/orders-0" ]
    [ ! -e brokers/topics/orders ]
    [ ! -e admin/delete_topics/orders ]
}

@test "brokers apply a stored config when config/changes announces it" {
    echo retention.ms=60000 >>config/topics/orders
    kafkafs_settle
    grep -x retention.ms=604800000 .state/brokers/1/config/topics/orders

    echo '{"version":2,"entity_path":"topics/orders"}' >config/changes/config_change_
    kafkafs_settle
    for broker in 1 2 3; do
        grep -x retention.ms=60000 .state/brokers/$broker/config/topics/orders
    done
}

# The script under test. It deletes a topic unless that was written in the last week, or a group has yet to read it.
retire() {
    local topic=$1 last_write lags
    last_write=$(awk -v topic="$topic" '$1 == topic { print $4 }' .state/tables/topics)
    lags=$(awk -v topic="$topic" '$2 == topic && $6 != "0"' .state/tables/offsets) || return
    [[ $last_write == 2* && $last_write < $(date -ud '7 days ago' +%FT%TZ) && -z $lags ]] || return
    mkdir "admin/delete_topics/$topic"
}

@test "a script keeps a topic that is in use, and retires it afterwards" {
    echo "orders 0 0 500 $(date -ud yesterday +%FT%TZ)" >.state/topics/orders/offsets
    run retire orders
    [ "$status" = 1 ]

    echo "orders 0 0 500 $(date -ud 'last month' +%FT%TZ)" >.state/topics/orders/offsets
    mkdir .state/groups/billing
    echo 'orders 0 100' >>.state/groups/billing/offsets
    [ "$(cat .state/groups/billing/lag)" = 400 ]
    run retire orders
    [ "$status" = 1 ]

    echo 'orders 0 latest' >>.state/groups/billing/offsets
    retire orders
    kafkafs_settle
    [ ! -e brokers/topics/orders ]
}
