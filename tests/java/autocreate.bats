# Kafka's Java clients create topics on hosted brokers.
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-300}
load ../lib/mount
load ../lib/jvm

setup() {
    new_cluster num.partitions=2
    start_kafkafs
}

@test "a producer brings a deleted topic back, and a consumer that declines creates none" {
    local said result=0
    topic orders '{"0":[1]}'
    delete_topic orders
    settle
    gone orders
    said=$("$JVM" run "$BATS_TEST_DIRNAME/AskForTopics.java" "$(<"$M/.state/bootstrap")") || result=$?
    [ "$result" != 77 ] || skip "${said#skipped: }"
    is "$result $(grep -E '^(declined|orders) ' <<<"$said" | xargs)" '0 declined 0 orders 2'
    is "$(ls "$M/brokers/topics") $(<"$M/.state/errors")" 'orders '
    grep 'auto-created topic orders for client "billing"' "$M/.state/events"
}
