#!/usr/bin/env bats
# Edits by hand with -o norepair and without it. tests/golden compares the outcomes with Kafka's, and
# tests/live/rescues.py runs the same repairs on Kafka.
load ../lib/mount

setup() {
    new_cluster
}

state_file() {
    echo "$M/brokers/topics/$1/partitions/$2/state"
}

# edit FILE FILTER: rewrites a JSON znode, and waits for the cluster.
edit() {
    put "$1" "$(gojq -c "$2" "$1")"
    settle
}

elect() {
    rm "$M/controller"
    settle
}

# findings: RULE PATH of each error in .state/check.
findings() {
    sed -n 's/^error \([^ ]* [^:]*\):.*/\1/p' "$M/.state/check"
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

is_healthy() {
    settle
    is "$(<"$M/.state/tables/problems")" '' problems
}

is_not_healthy() {
    grep '^warning metadata ' "$M/.state/tables/problems"
    run -1 grep ^Healthy "$M/.state/status"
}

warnings_of_repairs() {
    grep -c -e '-o norepair' "$M/.state/errors" || true
}

# stuck TOPIC PARTITIONS: broker 3 is dead, and the topic's deletion waits for it.
stuck() {
    topic "$1" "$2"
    settle
    [ ! -e "$M/brokers/ids/3" ] || kill_broker 3
    delete_topic "$1"
    settle
}

# ---- the option ----

@test "the option is refused with -o adopt, and on any source but a cluster directory" {
    local source
    start_kafkafs
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    for source in "$W/dump" zk://127.0.0.1:1 kafka://127.0.0.1:1; do
        refused '-o norepair applies only to a cluster directory' "$KAFKAFS" -o norepair "$source" "$M"
    done
    refused '-o adopt: choose one' "$KAFKAFS" -o norepair,adopt "$C" "$M"
}

# ordinary_life OPTION...: prints the topics' znodes after each of many operations, none of which is an edit.
ordinary_life() {
    local step plan='echo "{\"version\":1,\"partitions\":[{\"topic\":\"a\",\"partition\":0,\"replicas\":[%s]}]}" >admin/reassign_partitions'
    rm -rf "$C/metadata" "${D:?}"/*/{*,.lock}
    start_kafkafs "$@"
    topic a '{"0":[1,2],"1":[2,3]}'
    topic b '{"0":[3]}'
    for step in 'rm brokers/ids/3' "${plan/\%s/3,2}" 'rm controller' 'rm admin/reassign_partitions' "${plan/\%s/2}" \
        'mkdir admin/delete_topics/b' 'rm brokers/ids/1' 'touch brokers/ids/3' 'rm controller' 'touch brokers/ids/1' \
        'echo "{\"version\":1,\"partitions\":{\"0\":[1,3]}}" >brokers/topics/b' 'mkdir brokers/topics/b/partitions/1 && rm controller'; do
        (cd "$M" && eval "$step")
        (cd "$M" && grep -r . brokers/topics/a brokers/topics/b/partitions/0 2>/dev/null | sed 's/"topic_id":"[^"]*"//' | sort)
    done
    is_healthy
    is "$(warnings_of_repairs)" 0 'warnings of repairs'
    stop_kafkafs
}

@test "a cluster that nobody has edited is the same with the option, and warns of no repair" {
    ordinary_life >"$W/repairing"
    ordinary_life -o norepair >"$W/norepair"
    grep -q 'brokers/topics/b/partitions/0/state' "$W/norepair"
    diff "$W/repairing" "$W/norepair"
}

# ---- a removed marker ----

@test "a deletion goes on without its marker, is named, and ends when the broker returns" {
    start_kafkafs -o norepair
    stuck a '{"0":[1,3]}'
    run -0 rmdir "$M/admin/delete_topics/a"
    reason 'WARN /admin/delete_topics/a: the deletion goes on until the next controller election'
    reason "copy the stopped brokers' directories first"
    settle
    is "$(ls "$M/admin/delete_topics")" ''
    is "$(findings)" 'delete-unmarked /brokers/topics/a'
    is "$(cut -d' ' -f2 "$M/.state/tables/problems" | sort | xargs)" 'broker-down deletion-stuck metadata'
    start_broker 3
    gone a
    is_healthy
}

@test "the printed rescue keeps every emptied replica from leading, and leaves another deletion alone" {
    start_kafkafs -o norepair
    topic other '{"0":[2,3]}'
    stuck a '{"0":[3],"1":[1,3],"2":[3,2]}'
    delete_topic other
    rmdir "$M/admin/delete_topics/a"
    settle
    cure delete-unmarked | grep 'only if no emptied replica becomes its leader'
    repair delete-unmarked
    is "$(leader a 0) $(leader a 1) $(leader a 2)" '-1 -1 -1'
    start_broker 3
    is "$(leader a 0) $(leader a 1) $(leader a 2)" '3 3 3'
    is "$(in_sync a 1) $(in_sync a 2)" '1,3 2,3'
    gone other
    is_healthy
}

@test "the printed rescue also passes over a replica that was emptied before its broker stopped" {
    start_kafkafs -o norepair
    stuck a '{"0":[2,3]}'
    kill_broker 2
    rmdir "$M/admin/delete_topics/a"
    settle
    (cd "$M" && cure delete-unmarked | sed 's/^# only if broker 2 has no directory a-0: //' | sh -e)
    start_broker 2
    is "$(leader a 0)" -1
    start_broker 3
    is "$(leader a 0) $(in_sync a 0)" '3 2,3'
}

@test "control: with only an election, the emptied replica leads" {
    start_kafkafs -o norepair
    stuck a '{"0":[1,3]}'
    rmdir "$M/admin/delete_topics/a"
    elect
    is "$(leader a 0)" 1
}

@test "a paused deletion without its marker is not healthy" {
    start_kafkafs -o norepair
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
    start_kafkafs -o norepair
    topic a '{"0":[1]}'
    settle
    kill_broker 3
    put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[3]}]}'
    settle
    delete_topic a
    settle
    run -0 rmdir "$M/admin/delete_topics/a"
    settle
    reason 'WARN /admin/delete_topics/a: the deletion stays queued until the next controller election'
    reason 'Kafka would already have deleted the replicas on the running brokers'
    start_broker 3
    gone a
}

# ---- a removed topic, in every mode ----

@test "a deletion ends with its topic's znodes, and the name is free once the marker is removed" {
    local name
    for name in notify norepair; do
        start_kafkafs -o $name
        stuck $name '{"0":[1,3]}'
        run -0 rm -r "$M/brokers/topics/$name"
        settle
        reason 'the deletion has ended'
        refused "$EEXIST" topic $name '{"0":[1]}'
        grep "^note delete-marker-left /admin/delete_topics/$name: " "$M/.state/check"
        repair delete-marker-left
        put_line "$M/brokers/topics/$name" '{"version":1,"partitions":{"0":[1]}}'
        echo flush.ms=5 >>"$M/config/topics/$name"
        start_broker 3
        elect
        is "$(leader $name 0)" 1
        [ -d "$D/1/$name-0" ]
        grep flush.ms "$M/config/topics/$name"
        stop_kafkafs
    done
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
    start_kafkafs -o norepair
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

@test "each edit that brokers ignore is named after the election, and its printed repair keeps the leader" {
    local edit n=0
    start_kafkafs -o raw,norepair
    for edit in 'partitions/1/state .leader = 3' 'partitions/1/state .isr = [2]' 'partitions/1/state .isr += [1]' \
        '.data .partitions["1"] = [2,1]' '.data .partitions["1"] = [2,3,1]' '.data .partitions["1"] = [2]'; do
        topic "t$((++n))" '{"0":[1,2],"1":[2,3]}'
        settle
        edit "$M/brokers/topics/t$n/${edit%% *}" "${edit#* }"
        elect
        is "$(findings)" "state-ignored /brokers/topics/t$n/partitions/1/state" "findings after $edit"
        is_not_healthy
        repair state-ignored
        is "$(findings)" '' "findings after the repair of $edit"
        is "$(leader "t$n" 1) $(in_sync "t$n" 1)" "2 $(field "$M/brokers/topics/t$n/.data" '.partitions["1"] | sort')"
    done
}

@test "a removed state is named before and after the election, and takes a restart to repair" {
    start_kafkafs -o raw,norepair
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
    repair state-ignored
    is_not_healthy
    cure state-ignored | grep 'restart the brokers'
    for broker in 2 3; do
        stop_broker $broker
        start_broker $broker
    done
    is "$(leader a 0) $(in_sync a 0)" '2 2,3'
    is_healthy
}

@test "a deletion of a partition without a state waits for an election, and says so" {
    start_kafkafs -o raw,norepair
    topic a '{"0":[1],"1":[2]}'
    settle
    rm "$(state_file a 1)"
    delete_topic a
    settle
    is "$(replicas_on_disk a)" 2/a-1
    grep 'the state of a-1 was removed.*rm controller' "$M/.state/topics/a/deletion"
    (cd "$M" && cure delete-state-missing | sed 's/^#.* and then: //' | sh -e)
    settle
    gone a
}

@test "an election that would leave Kafka without a controller is named before, and warned of" {
    start_kafkafs -o raw,norepair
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
    start_kafkafs -o norepair
    topic a '{"0":[2,3]}'
    settle
    edit "$(state_file a 0)" '.controller_epoch = 9'
    kill_broker 2
    is "$(<"$M/controller_epoch") $(leader a 0)" '1 2'
    findings | grep -E '^(state-controller-epoch-high|controller-epoch-back) '
}

# ---- directories and ids ----

@test "the directory of an earlier topic stays, is named, and its replica joins once it is moved away" {
    start_kafkafs -o norepair
    stuck a '{"0":[1],"1":[1,3]}'
    rm -r "$M/brokers/topics/a" "$M/admin/delete_topics/a"
    topic a '{"0":[3,1],"1":[1,3]}'
    settle
    start_broker 3
    is "$(in_sync a 0) $(in_sync a 1) $(cd "$D/3" && echo a-*)" '1,3 1 a-0 a-1'
    is "$(findings)" 'log-dir-other-topic /brokers/topics/a'
    is_not_healthy
    cure log-dir-other-topic | grep -F "mv $D/3/a-1 BACKUP"
    stop_broker 3
    mv "$D/3/a-1" "$W/backup"
    start_broker 3
    is "$(in_sync a 1)" 1,3
    is_healthy
}

@test "a running follower that has an earlier topic's directory is dropped from the ISR" {
    start_kafkafs -o norepair
    topic a '{"0":[2]}'
    settle
    rm -r "$M/brokers/topics/a"
    elect
    topic a '{"0":[1,2,3]}'
    settle
    is "$(in_sync a 0) $(findings)" '1,3 log-dir-other-topic /brokers/topics/a'
}

@test "a partition whose predecessor was removed by hand is neither created nor moved before an election" {
    start_kafkafs -o norepair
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
    start_kafkafs -o norepair
    topic a '{"0":[2]}'
    settle
    rm -r "$M/brokers/topics/a"
    elect
    [ -e "$M/.state/brokers/1/metadata/a" ]
    cure topic-cache-leftover | grep '^# restart brokers 1,2,3'
}

@test "an assignment that is rewritten without its topic id gets another id, which the brokers refuse" {
    start_kafkafs -o raw,norepair
    topic a '{"0":[2]}'
    settle
    edit "$M/brokers/topics/a/.data" 'del(.topic_id)'
    is "$(findings)" '' 'findings while no topic has an id'
    elect
    is "$(findings)" 'log-dir-other-topic /brokers/topics/a'
}

# ---- without the option ----

# warns TEXT COMMAND...: the command causes a warning that has the text, and says what Kafka does and how to get that.
warns() {
    begin_command
    "${@:2}"
    settle
    reasons | grep -E " WARN .*$1.* Kafka.*-o norepair" || fail "no warning '$1' after ${*:2}: $(reasons)"
}

@test "each repair warns, says what Kafka would do, and names the option" {
    start_kafkafs -o raw
    topic a '{"0":[1,2]}'
    topic b '{"0":[1,2]}'
    topic c '{"0":[1]}'
    settle
    warns 'applied this state at once' edit "$(state_file a 0)" '.leader = 2 | .leader_epoch += 1'
    is "$(field "$M/.state/brokers/1/metadata/a/0" .leader)" 2
    warns 'not replicas from the ISR' edit "$(state_file a 0)" '.isr += [3]'
    edit "$M/brokers/topics/b/.data" '.partitions["0"] += [3]'
    warns 'raised the leader epoch' elect
    is "$(in_sync a 0) $(in_sync b 0)" '1,2 1,2,3'
    topic e '{"0":[1]}'
    settle
    edit "$M/brokers/topics/e/.data" '.partitions["0"] = [2]'
    warns 'broker 1 has stopped leading' elect
    warns 'id was restored' edit "$M/brokers/topics/b/.data" 'del(.topic_id)'
    warns 'elected with a higher epoch' edit "$(state_file a 0)" '.controller_epoch = 9'
    rm -r "$M/brokers/topics/c"
    warns 'predecessors were removed by hand' topic c '{"0":[1]}'
    reason '-stray. Kafka would keep the directory'
    rm "$(state_file c 0)"
    warns 'although its state was removed' delete_topic c
    stuck d '{"0":[1,3]}'
    warns 'the delete marker was restored' rmdir "$M/admin/delete_topics/d"
    reason "copy the stopped brokers' directories first"
    rm -r "$M/brokers/topics/d" "$M/admin/delete_topics/d"
    topic d '{"0":[1,3]}'
    warns 'renamed with the suffix -stray' start_broker 3
    echo paused >"$M/.state/brokers/3/replication"
    put "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[3]}]}'
    settle
    delete_topic a
    settle
    warns 'the deletion was cancelled' rmdir "$M/admin/delete_topics/a"
    warns 'taken out of the plan' rm -r "$M/brokers/topics/a"
    [ ! -e "$M/admin/reassign_partitions" ]
}
