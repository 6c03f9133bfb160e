#!/usr/bin/env bats
# The rescue of a topic whose deletion has lost its marker. tests/live/rescues.py runs the same steps on Kafka.
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster directory.
load ../../lib/mount
load ../../lib/stuck
load ../../lib/way_out

setup() {
    new_cluster
}

@test "one run rescues two topics, finishes a third deletion, and says that the offsets are gone" {
    start_kafkafs
    topic other '{"0":[2,3]}'
    topic b '{"0":[2,3]}'
    unmarked a '{"0":[3],"1":[1,3],"2":[3,2]}'
    delete_topic other
    delete_topic b
    rmdir "$M/admin/delete_topics/b"
    echo precious >"$D/3/a-1/precious"
    is "$(grep -c 'rm -f controller' "$M/.state/check")" 1
    remember_events
    run -0 way_out
    [[ $output == *'offsets'*'before consumers start'* ]]
    is "$(leaders a 0) $(leaders a 1) $(leaders a 2) $(leaders b 0)" '3 3 3 3'
    is "$(in_sync a 1) $(in_sync a 2) $(in_sync b 0)" '1,3 2,3 2,3'
    cmp "$D/3/a-1/precious" "$C"/set-aside/*/copy-of-3/a-1/precious
    gone other
    is_healthy
}

@test "control: with only an election, the emptied replica leads" {
    start_kafkafs
    unmarked a '{"0":[1,3]}'
    remember_events
    elect
    is "$(leaders a 0)" 1
}

@test "the sequence at the end of the report works as it is printed" {
    start_kafkafs
    unmarked a '{"0":[1,3]}'
    remember_events
    (cd "$M" && sh -c "$(sed -n '/^ *($/,/^ *)$/p' .state/check)")
    is "$(leaders a 0) $(in_sync a 0)" '3 1,3'
    is_healthy
}

@test "a replica that was emptied before its broker stopped does not lead" {
    start_kafkafs
    unmarked a '{"0":[2,3]}'
    kill_broker 2
    remember_events
    way_out
    is "$(leaders a 0) $(in_sync a 0)" '3 2,3'
}

@test "a replica that an election made again, empty, does not lead" {
    start_kafkafs
    stuck a '{"0":[2,3]}'
    elect
    is "$(replicas_on_disk a) $(in_sync a 0)" '2/a-0 3/a-0 2'
    kill_broker 2
    rmdir "$M/admin/delete_topics/a"
    remember_events
    way_out
    is "$(leaders a 0) $(in_sync a 0)" '3 2,3'
}

@test "a partition whose state was removed waits for the stopped broker that has its directory" {
    start_kafkafs
    topic a '{"0":[3]}'
    kill_broker 3
    topic new '{"0":[3]}'
    rm "$(state_file a 0)"
    is "$(findings | grep emptied)" 'state-isr-emptied /brokers/topics/a'
    way_out
    is "$(leader a 0) $(leader new 0)" '3 3'
    is_healthy
}

@test "a leader that an edit has taken out of the assignment gets back in, also if no broker runs" {
    start_kafkafs -o raw
    topic a '{"0":[1]}'
    kill_broker 2
    kill_broker 3
    kill_broker 1
    edit "$M/brokers/topics/a/.data" '.partitions."0" = [2]'
    remember_events
    way_out
    is "$(leaders a 0) $(in_sync a 0)" '1 1,2'
}

@test "the restart of a leader lets no replica lead that is out of sync" {
    start_kafkafs
    removed old '{"0":[1]}'
    echo paused >"$M/.state/brokers/2/replication"
    topic a '{"0":[1,2]}'
    echo unclean.leader.election.enable=true >"$M/config/topics/a"
    kill_broker 2
    start_broker 2
    is "$(in_sync a 0)" 1
    remember_events
    way_out
    is "$(leaders a 0)" 1
}

@test "a replica that a move was still adding stays out of the rescue's ISR" {
    broker_file 4 >"$C/server-4.properties"
    start_kafkafs
    topic a '{"0":[3,1]}'
    echo paused >"$M/.state/brokers/2/replication"
    plan a 3,2
    kill_broker 2
    kill_broker 3
    kill_broker 1
    is "$(replicas_on_disk a) $(in_sync a 0)" '1/a-0 2/a-0 3/a-0 1'
    rm -r "$D/1/a-0"
    is "$(findings)" 'state-isr-emptied /brokers/topics/a'
    grep -F '"isr":[3]}' "$M/.state/repair"
    remember_events
    way_out
    is "$(leaders a 0)" 3
}

@test "a deletion that waits for a move is rescued too, and the move ends" {
    start_kafkafs
    topic a '{"0":[1]}'
    kill_broker 3
    plan a 3
    delete_topic a
    rmdir "$M/admin/delete_topics/a"
    reason 'Kafka does not wait for a move'
    is_not_healthy
    way_out
    is "$(replicas_on_disk a) $(leader a 0)" '3/a-0 3'
    is_healthy
}

@test "an unclean election is off during the rescue, and the config is restored" {
    start_kafkafs
    topic a '{"0":[1,3]}'
    echo unclean.leader.election.enable=true >"$M/config/topics/a"
    kill_broker 3
    delete_topic a
    rmdir "$M/admin/delete_topics/a"
    remember_events
    way_out
    is "$(leaders a 0)" 3
    grep 'unclean.leader.election.enable.*true' "$M/config/topics/a"
}

# log BROKER REPLICA EPOCH END: the replica gets one batch that ends there, and that last leader epoch.
log() {
    python3 -c 'import struct, sys; epoch, end = map(int, sys.argv[1:])
sys.stdout.buffer.write(struct.pack(">qiibIhi", 0, 49, epoch, 2, 0, 0, end - 1) + bytes(34))' "$3" "$4" \
        >"$D/$1/$2/00000000000000000000.log"
    printf '0\n2\n0 0\n%d 1\n' "$3" >"$D/$1/$2/leader-epoch-checkpoint"
}

# chosen TOPIC: the ISR that the steps write for each partition.
chosen() {
    sed -n "s|^ *printf .*\"isr\":\[\(.*\)\]}' > brokers/topics/$1/.*|\1|p" "$M/.state/check" | xargs
}

# both_stopped FIRST LAST PARTITIONS: topic a has lost its marker, and broker 1 was the last in sync.
both_stopped() {
    topic a "$3"
    kill_broker "$1"
    kill_broker "$2"
    delete_topic a
    rmdir "$M/admin/delete_topics/a"
    settle
}

@test "of two stopped replicas with equal logs, the one that stopped last leads, whatever its id" {
    local last
    start_kafkafs
    for last in 2 3; do
        both_stopped $((5 - last)) $last '{"0":[1,2,3],"1":[3,2,1]}'
        is "$(chosen a)" "$last $last"
        remember_events
        way_out
        is "$(leaders a 0) $(leaders a 1) $(in_sync a 0)" "$last $last 1,2,3"
        delete_topic a
    done
}

@test "the last leader epoch in a log counts before its end, and that before the order of the stops" {
    start_kafkafs
    both_stopped 2 3 '{"0":[1,2,3],"1":[1,2,3],"2":[1,2,3],"3":[1,2,3],"4":[1,2,3],"5":[1,2,3]}'
    log 2 a-0 10 5 && log 3 a-0 9 90
    log 2 a-1 9 90 && log 3 a-1 10 5
    log 2 a-2 4 100 && log 3 a-2 4 99
    log 2 a-3 4 99 && log 3 a-3 4 100
    log 2 a-4 4 100 && log 3 a-4 4 100
    log 2 a-5 1 2 && printf '0\n1\n7 0\n' >"$D/3/a-5/leader-epoch-checkpoint" # An emptied replica has led.
    is "$(chosen a)" '2 3 2 3 3 2'
}

@test "a person names the leader if a stopped replica's log cannot be read" {
    start_kafkafs
    both_stopped 2 3 '{"0":[1,2,3]}'
    rm "$D/2/a-0/leader-epoch-checkpoint"
    mkdir "$D/2/a-0/leader-epoch-checkpoint"
    unchanged needs_person 'leader-epoch-checkpoint'
    LEADER_a_0=1 unchanged needs_person 'LEADER_a_0=BROKER'
    remember_events
    LEADER_a_0=2 way_out
    is "$(leaders a 0)" 2
}

@test "the steps encode a topic's name, and run under dash in a directory with any name" {
    C=$W/$'it\'s $(a) \\c %s\n\001\xff'
    start_kafkafs --brokers=3
    topic %2Edata '{"0":[1,3]}'
    topic %2Estate '{"0":[2]}'
    echo unclean.leader.election.enable=true | tee "$M/config/topics/%2Edata" >"$M/config/topics/%2Estate"
    kill_broker 3
    delete_topic %2Edata
    rmdir "$M/admin/delete_topics/%2Edata"
    rm -r "$M/brokers/topics/%2Estate"
    settle
    (cd "$M" && dash .state/repair)
    is "$(leader %2Edata 0)" 3
    grep 'unclean.leader.election.enable.*true' "$M/config/topics/%2Edata"
    ls -d "$C"/set-aside/*/{copy-of-3/.data-0,broker-2/.state-0,config/topics/%2Estate}
    grep '^nothing found' "$M/.state/check"
}
