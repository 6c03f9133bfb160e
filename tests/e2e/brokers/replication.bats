# .state/brokers/B/replication holds reassignments, so that they can be watched.
# bats file_tags=asan
load ../../lib/mount

# start_move: t-0 moves from brokers 1,2 to 1,3, and broker 3 is paused.
start_move() {
    topic t '{"0":[1,2]}'
    echo paused >"$M/.state/brokers/3/replication"
    put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,3]}]}'
    settle
    is_held
}
is_held() {
    is "$(cat "$M/.state/partitions/reassigning") $(in_sync t 0) $(replicas_on_disk t)" "t-0 1,2 1/t-0 2/t-0 3/t-0"
}
resume_replication() {
    echo running >"$M/.state/brokers/3/replication"
    settle
}

@test "a move to a paused broker stays in progress, and has ended when settled returns after running" {
    is "$(cat "$M/.state/brokers/3/replication")" running
    start_move
    is "$(cat "$M/.state/brokers/3/replication")" paused
    grep -q 'broker 3 replication paused$' "$M/.state/events"
    resume_replication
    is "$(assigned t 0) $(in_sync t 0) $(replicas_on_disk t)" "1,3 1,3 1/t-0 3/t-0"
}

@test "it stays held through a new controller, a new leader and a restart of the paused broker" {
    start_move
    rm "$M/controller"
    kill_broker 1
    start_broker 1
    kill_broker 3
    start_broker 3
    is_held
    resume_replication
    is "$(assigned t 0)" 1,3
}

@test "a held move can be cancelled" {
    start_move
    rm "$M/admin/reassign_partitions"
    settle
    is "$(assigned t 0) $(replicas_on_disk t)" "1,2 1/t-0 2/t-0"
}

@test "a deletion waits for the held move" {
    start_move
    delete_topic t
    settle
    [[ $(cat "$M/.state/topics/t/deletion") == "ineligible: "*reassign* ]]
    is_held
    resume_replication
    gone t
}

@test "a broker that starts paused does not rejoin the ISR; one in the ISR stays there" {
    topic t '{"0":[1,2,3]}'
    settle
    kill_broker 3
    echo paused | tee "$M"/.state/brokers/[23]/replication
    start_broker 3
    is "$(in_sync t 0)" 1,2
    resume_replication
    is "$(in_sync t 0)" 1,2,3
}

@test "other words are refused, and a new mount starts with replication running" {
    start_move
    refused "$EINVAL" put_line "$M/.state/brokers/3/replication" stopped
    reason "'stopped' is neither paused nor running"
    is_held
    stop_kafkafs
    start_kafkafs
    is "$(assigned t 0)" 1,3
}
