# The names, types and values of .state/metrics, which dashboards and alerts depend on.
load ../../lib/mount

# Broker 3 is down. It holds up a deletion and a move, and has the only replica of orders-2.
# Broker 1 pauses its part of the deletion, so that the replica on broker 3 stays ineligible.
setup() {
    new_cluster
    start_kafkafs
    topic orders '{"0":[1,2],"1":[3,1],"2":[3]}'
    topic payments '{"0":[1,3]}'
    topic moving '{"0":[1,2]}'
    settle
    kill_broker 3
    echo paused >"$M/.state/brokers/1/deletion"
    delete_topic payments
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"moving","partition":0,"replicas":[3]}]}'
    settle
}

# has_samples FILE: it has each sample on stdin, whose lines are TYPE SAMPLE VALUE. VALUE is a regular expression.
has_samples() {
    local type sample want name
    while read -r type sample want; do
        name=${sample%%\{*}
        [ "$type" != summary ] || name=${name%_*}
        grep -qx "# TYPE $name $type" "$1" || fail "$name is no $type"
        [[ $(awk -v sample="$sample" '$1 == sample { print $2 }' "$1") =~ ^($want)$ ]] ||
            fail "want $sample $want: $(grep "^$name" "$1")"
    done
}

@test "a hosted cluster has the gauges of its state, and the counters and times of its controller" {
    cat "$M/.state/metrics" >"$W/metrics"
    has_samples "$W/metrics" <<'END'
gauge kafkafs_up 1
gauge kafkafs_data_age_seconds [0-9.]+
gauge kafka_controller_kafkacontroller_activecontrollercount 1
gauge kafka_controller_kafkacontroller_globaltopiccount 3
gauge kafka_controller_kafkacontroller_globalpartitioncount 5
gauge kafka_controller_kafkacontroller_offlinepartitionscount 1
gauge kafka_server_replicamanager_underreplicatedpartitions 1
gauge kafka_controller_kafkacontroller_preferredreplicaimbalancecount 3
gauge kafka_controller_kafkacontroller_leaderimbalance_ratio{broker="1"} 0
gauge kafka_controller_kafkacontroller_leaderimbalance_ratio{broker="3"} 1
gauge kafka_controller_kafkacontroller_reassigningpartitionscount 1
gauge kafka_controller_kafkacontroller_topicstodeletecount 1
gauge kafka_controller_kafkacontroller_topicsineligibletodeletecount 1
gauge kafka_controller_kafkacontroller_replicastodeletecount 2
gauge kafka_controller_kafkacontroller_replicasineligibletodeletecount 1
counter kafka_controller_controllerstats_leaderelections_total [1-9][0-9]*
counter kafka_controller_controllerstats_uncleanleaderelections_total 0
summary kafka_controller_controllereventmanager_eventqueuetime_seconds_count{kind="BrokerChange"} [1-9][0-9]*
summary kafka_controller_controllereventmanager_eventqueuetime_seconds_sum{kind="BrokerChange"} [0-9.e-]+
summary kafka_controller_controllerstats_processingtime_seconds_count{kind="BrokerChange"} [1-9][0-9]*
summary kafka_controller_controllerstats_processingtime_seconds_sum{kind="BrokerChange"} [0-9.e-]+
END
}

@test "kafka:// has the same metrics, but nothing about deletions or a controller that it cannot see" {
    "$KAFKAFS" --run "kafka://$(<"$M/.state/bootstrap")" -- cat .state/settled .state/metrics >"$W/metrics" 3>&- 4>&-
    local of_controller='activecontrollercount|controllerstats|controllereventmanager|todeletecount'
    diff <(grep '^# TYPE' "$M/.state/metrics" | grep -Ev "$of_controller") <(grep '^# TYPE' "$W/metrics")
    has_samples "$W/metrics" <<'END'
gauge kafka_controller_kafkacontroller_globaltopiccount 2
gauge kafka_controller_kafkacontroller_globalpartitioncount 4
gauge kafka_controller_kafkacontroller_reassigningpartitionscount 1
END
}

@test "a dump has the deletion gauges only if its source shows deletions" {
    "$KAFKAFS" --dump "kafka://$(<"$M/.state/bootstrap")" >"$W/of_responses"
    "$KAFKAFS" --dump "$M" >"$W/of_znodes"
    count() { "$KAFKAFS" --run "$W/$1" -- cat .state/metrics 3>&- 4>&- | grep -c "^kafka_.*$2"; }
    is "$(count of_responses globaltopiccount) $(count of_responses todeletecount) $(count of_znodes todeletecount)" '1 0 4'
}
