# The example in docs/ that uses one of Kafka's own tools.
load ../lib/mount
load ../lib/jvm

@test "rehearsing.md: a reassignment with Kafka's tool" {
    topic orders '{"0":[1,2,3]}'
    settle
    cd "$W" # where `mnt` is
    echo '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]}' >move.json
    "$BATS_TEST_DIRNAME/../lib/manual.py" reference/rehearsing.md tests/java/manual.bats \
        "kafka-reassign-partitions.sh=$JVM run org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
    settle
    is "$(assigned orders 0)" 1,2
}
