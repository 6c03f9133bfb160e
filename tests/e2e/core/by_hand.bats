#!/usr/bin/env bats
# What edits by hand do, as in Kafka. tests/golden compares the outcomes with Kafka's, and way_out.bats has the rescues.
# bats file_tags=asan
load ../../lib/mount
load ../../lib/stuck

setup() {
    new_cluster
}

# cure RULE: the lines of that rule's first repair.
cure() {
    awk -v rule="$1" '/^[^ ]/ { on = $2 == rule && !seen++; next } on { sub(/^ +/, ""); print }' "$M/.state/check"
}

# repair RULE: runs that repair as it is printed.
repair() {
    local commands
    commands=$(cure "$1")
    [ -n "$commands" ] || fail "no finding $1: $(<"$M/.state/check")"
    (cd "$M" && bash -euc "$commands")
    settle
}

# ---- a removed marker ----

@test "a deletion goes on without its marker, is named, and ends when the broker returns" {
    start_kafkafs
    stuck a '{"0":[1,3]}'
    run -0 rmdir "$M/admin/delete_topics/a"
    # shellcheck disable=SC2016
    reason 'WARN /admin/delete_topics/a: the deletion goes on without its marker. To keep the topic, run `sh .state/repair`'
    settle
    is "$(ls "$M/admin/delete_topics")" ''
    is "$(findings)" 'delete-unmarked /brokers/topics/a'
    is "$(cut -d' ' -f2 "$M/.state/tables/problems" | sort | xargs)" 'broker-down deletion-stuck metadata'
    start_broker 3
    gone a
    is_healthy
}

@test "a paused deletion without its marker is not healthy" {
    start_kafkafs
    topic a '{"0":[1,2]}'
    settle
    echo paused >"$M/.state/brokers/2/deletion"
    delete_topic a
    settle
    rmdir "$M/admin/delete_topics/a"
    settle
    grep '^warning deletion-stuck a .*without a marker' "$M/.state/tables/problems"
    echo running >"$M/.state/brokers/2/deletion"
    settle
    gone a
}

@test "a deletion that waits for a move stays queued without its marker, and says so" {
    start_kafkafs
    topic a '{"0":[1]}'
    settle
    kill_broker 3
    put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[3]}]}'
    settle
    delete_topic a
    settle
    run -0 rmdir "$M/admin/delete_topics/a"
    settle
    reason 'WARN /admin/delete_topics/a: the deletion stays queued without its marker'
    reason 'would already have deleted the replicas on the running brokers'
    start_broker 3
    gone a
}

# ---- a removed topic ----

@test "a deletion ends with its topic's znodes, and the name is free once the marker is removed" {
    start_kafkafs
    stuck a '{"0":[1,3]}'
    run -0 rm -r "$M/brokers/topics/a"
    settle
    reason 'the deletion has ended'
    refused "$EEXIST" topic a '{"0":[1]}'
    grep "^note delete-marker-left /admin/delete_topics/a: " "$M/.state/check"
    repair delete-marker-left
    put_line "$M/brokers/topics/a" '{"version":1,"partitions":{"0":[1]}}'
    echo flush.ms=5 >>"$M/config/topics/a"
    start_broker 3
    elect
    is "$(leader a 0)" 1
    [ -d "$D/1/a-0" ]
    grep flush.ms "$M/config/topics/a"
}

@test "with -o raw, a marker that is left spares the new topic until the next election, and is named" {
    local name
    start_kafkafs -o raw
    topic spared '{"0":[1,3]}'
    stuck deleted '{"0":[1,3]}'
    delete_topic spared
    settle
    for name in deleted spared; do
        rm -r "$M/brokers/topics/$name"
        topic $name '{"0":[2]}'
    done
    start_broker 3
    is "$(leader deleted 0) $(leader spared 0)" '2 2'
    is "$(findings)" $'delete-marker-old /admin/delete_topics/deleted\ndelete-marker-old /admin/delete_topics/spared'
    is_not_healthy
    rm -r "$M/admin/delete_topics/spared"
    elect
    is "$(ls "$M/brokers/topics")" spared
}

@test "a paused broker's late response does not complete the deletion on a later topic" {
    start_kafkafs -o raw
    topic a '{"0":[1]}'
    settle
    echo paused >"$M/.state/brokers/1/deletion"
    delete_topic a
    settle
    rm -r "$M/brokers/topics/a"
    topic a '{"0":[2]}'
    echo running >"$M/.state/brokers/1/deletion"
    settle
    is "$(replicas_on_disk a) $(leader a 0)" '2/a-0 2'
}

# ---- states and assignments ----

@test "a forced leader waits for the election, and is named until then" {
    start_kafkafs
    topic a '{"0":[1,2],"1":[2,3]}'
    settle
    edit "$(state_file a 1)" '.leader = 3 | .leader_epoch += 1'
    is "$(field "$M/.state/brokers/1/metadata/a/1" .leader)" 2
    is "$(findings)" 'state-ignored /brokers/topics/a/partitions/1/state'
    is_not_healthy
    elect
    is "$(field "$M/.state/brokers/1/metadata/a/1" .leader)" 3
    is_healthy
}

@test "each edit that brokers ignore is named after the election, and the way out keeps the leader" {
    local edit n=0
    start_kafkafs -o raw
    for edit in 'partitions/1/state .leader = 3' 'partitions/1/state .isr = [2]' 'partitions/1/state .isr += [1]' \
        '.data .partitions["1"] = [2,1]' '.data .partitions["1"] = [2,3,1]' '.data .partitions["1"] = [2]'; do
        topic "t$((++n))" '{"0":[1,2],"1":[2,3]}'
        settle
        edit "$M/brokers/topics/t$n/${edit%% *}" "${edit#* }"
        elect
        is "$(findings)" "state-ignored /brokers/topics/t$n/partitions/1/state" "findings after $edit"
        is_not_healthy
        way_out
        is "$(findings)" '' "findings after the repair of $edit"
        is "$(leader "t$n" 1) $(in_sync "t$n" 1)" "2 $(field "$M/brokers/topics/t$n/.data" '.partitions["1"] | sort')"
    done
}

@test "a removed state is named before and after the election, and takes a restart to repair" {
    start_kafkafs -o raw
    topic a '{"0":[2,3]}'
    settle
    for _ in 1 2; do
        kill_broker 3
        start_broker 3
    done
    rm "$(state_file a 0)"
    settle
    is "$(findings)" 'state-ignored /brokers/topics/a/partitions/0/state'
    elect
    is "$(leader_epoch a 0) $(findings)" '0 state-ignored /brokers/topics/a/partitions/0/state'
    is_not_healthy
    way_out
    is "$(in_sync a 0)" 2,3
    is_healthy
}

@test "a deletion of a partition without a state waits for an election, and says so" {
    start_kafkafs -o raw
    topic a '{"0":[1],"1":[2]}'
    settle
    rm "$(state_file a 1)"
    delete_topic a
    settle
    is "$(replicas_on_disk a)" 2/a-1
    grep 'the state of a-1 was removed.*new controller' "$M/.state/topics/a/deletion"
    way_out
    gone a
}

@test "an election that would leave Kafka without a controller is named before, and warned of" {
    start_kafkafs -o raw
    topic a '{"0":[1],"1":[1]}'
    settle
    kill_broker 3
    put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"a","partition":1,"replicas":[3]}]}'
    settle
    rm "$(state_file a 0)" "$(state_file a 1)"
    delete_topic a
    settle
    is "$(findings)" 'delete-moving /admin/delete_topics/a'
    begin_command
    elect
    is "$(reasons | grep -o '/brokers/[^:]*: .*every new controller would fail' | cut -d: -f1)" /brokers/topics/a/partitions/1/state
}

@test "a state with a higher controller epoch does not replace the controller" {
    start_kafkafs
    topic a '{"0":[2,3]}'
    settle
    edit "$(state_file a 0)" '.controller_epoch = 9'
    kill_broker 2
    is "$(<"$M/controller_epoch") $(leader a 0)" '1 2'
    findings | grep -E '^(state-controller-epoch-high|controller-epoch-back) '
}

# ---- directories and ids ----

@test "the directory of an earlier topic stays, is named, and its replica joins once it is moved away" {
    start_kafkafs
    stuck a '{"0":[1],"1":[1,3]}'
    rm -r "$M/brokers/topics/a" "$M/admin/delete_topics/a"
    topic a '{"0":[3,1],"1":[1,3]}'
    settle
    start_broker 3
    is "$(in_sync a 0) $(in_sync a 1) $(cd "$D/3" && echo a-*)" '1,3 1 a-0 a-1'
    is "$(findings)" 'log-dir-other-topic /brokers/topics/a'
    is_not_healthy
    way_out
    is "$(in_sync a 1)" 1,3
    is_healthy
}

@test "a running follower that has an earlier topic's directory is dropped from the ISR" {
    start_kafkafs
    topic a '{"0":[2]}'
    settle
    rm -r "$M/brokers/topics/a"
    elect
    refused "$EINVAL" topic a '{"0":[1,2,3]}'
    settle
    is "$(in_sync a 0) $(findings)" '1,3 log-dir-other-topic /brokers/topics/a'
}

@test "a partition whose predecessor was removed by hand is neither created nor moved before an election" {
    start_kafkafs
    topic a '{"0":[3]}'
    settle
    rm -r "$M/brokers/topics/a"
    settle
    refused "$EINVAL" topic a '{"0":[1]}'
    reason 'has skipped a: it still knows an earlier topic of this name'
    refused "$EINVAL" put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[2]}]}'
    settle
    reason 'a-0 was skipped'
    [ ! -e "$M/admin/reassign_partitions" ]
    [ ! -e "$(state_file a 0)" ]
    elect
    is "$(leader a 0) $(in_sync a 0)" '2 2'
}

@test "a topic that was removed by hand stays in the caches until the brokers restart" {
    start_kafkafs
    topic a '{"0":[2]}'
    settle
    rm -r "$M/brokers/topics/a"
    elect
    [ -e "$M/.state/brokers/1/metadata/a" ]
    for broker in 1 2 3; do
        stop_broker $broker
        start_broker $broker
    done
    [ ! -e "$M/.state/brokers/1/metadata/a" ]
}

@test "an assignment that is rewritten without its topic id gets another id, which the brokers refuse" {
    start_kafkafs -o raw
    topic a '{"0":[2]}'
    settle
    edit "$M/brokers/topics/a/.data" 'del(.topic_id)'
    is "$(findings)" 'log-dir-other-topic /brokers/topics/a'
    elect
    is "$(findings)" 'log-dir-other-topic /brokers/topics/a'
}
