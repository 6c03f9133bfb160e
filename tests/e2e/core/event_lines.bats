# The lines of .state/events that tell what hosted brokers and their controller have done.
# bats file_tags=asan
load ../../lib/mount

@test "brokers, elections, logs and moves have their lines" {
    local line
    topic t '{"0":[1,2]}'
    settle
    echo follower.replication.throttled.replicas=0:1 >>"$M/config/topics/t"
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/t"}'
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}'
    settle
    kill_broker 3
    start_broker 3
    stop_broker 2
    rm "$M/controller"
    settle
    cut -d' ' -f2- "$M/.state/events" >"$W/events"
    while read -r line; do
        grep -Eqx "$line" "$W/events" || fail "no line '$line'"
    done <<END
broker 3 starting
broker 3 registered, epoch [0-9]+
broker 2 stopping
broker 2 stopped
broker 1 throttle follower t 0 \(was none\)
broker 3 log t-0 created in $D/3
broker 2 log t-0 deleted
controller 1 ready epoch 1: 3 brokers, 0 topics, 0 partitions
controller 1 partition t-0 reassignment to 1,3
controller 1 partition t-0 reassigned to 1,3
controller 1 broker 3 failed
controller 1 broker 3 started epoch [0-9]+
controller 1 broker 2 is shutting down
controller 1 resigned epoch 1
END
}
