# Kafka's own tools at a reassignment that hosted brokers hold.
load ../lib/mount
load ../lib/jvm

reassign() {
    "$JVM" run org.apache.kafka.tools.reassign.ReassignPartitionsCommand --bootstrap-server "$(cat "$M/.state/bootstrap")" "$@"
}

@test "kafka-reassign-partitions.sh lists, verifies and cancels a held move" {
    topic t '{"0":[1,2]}'
    settle
    echo paused >"$M/.state/brokers/3/replication"
    echo '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}' >"$W/plan.json"
    reassign --reassignment-json-file "$W/plan.json" --execute
    settle
    run -0 reassign --list
    [[ $output == *"t-0: replicas: 1,3,2. adding: 3. removing: 2."* ]]
    run -0 reassign --reassignment-json-file "$W/plan.json" --verify
    [[ $output == *"Reassignment of partition t-0 is still in progress."* ]]
    run -0 reassign --reassignment-json-file "$W/plan.json" --cancel
    [[ $output == *"Successfully cancelled partition reassignment for: t-0"* ]]
    settle
    is "$(assigned t 0) $(replicas_on_disk t)" "1,2 1/t-0 2/t-0"
    run -0 reassign --list
    [[ $output == *"No partition reassignments found."* ]]
}
