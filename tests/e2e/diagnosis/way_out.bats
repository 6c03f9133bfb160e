#!/usr/bin/env bats
# .state/repair, and the sequence that ends the report of the check. tests/golden/way_out tries random sequences, and
# rescues.bats has the rescues.
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster directory.
load ../../lib/mount
load ../../lib/stuck
load ../../lib/way_out

setup() {
    new_cluster
}

@test "if nothing is stuck, the script does nothing, also while a broker is down" {
    start_kafkafs
    topic a '{"0":[1,3]}'
    kill_broker 3
    unchanged way_out
    [ ! -e "$C/set-aside" ]
}

# ---- missing directories ----

@test "a broker that lacks a directory is restarted, and does not lead that partition meanwhile" {
    start_kafkafs
    topic a '{"0":[2,3],"1":[3,2],"2":[2,3],"3":[3,2],"4":[2]}'
    settle
    rm -r "$D"/2/a-[014] "$D"/3/a-[23]
    is "$(findings)" 'log-dir-replica-missing /brokers/topics/a'
    remember_events
    way_out
    is "$(replicas_on_disk a | wc -w) $(cat "$M"/.state/brokers/[23]/replication | xargs)" '9 running running'
    is_healthy
    # Broker 2 restarts first, and has then copied its partitions.
    sed "1,${SEEN}d" "$M/.state/events" >"$W/events"
    run -1 grep 'a-[01] leader 2 ' <(sed '/broker 2 running/q' "$W/events")
    run -1 grep 'a-[23] leader 3 ' <(sed '/broker 3 running/q' "$W/events")
}

@test "a leader without its directory gives way to a stopped replica" {
    start_kafkafs
    topic a '{"0":[2,3]}'
    echo unclean.leader.election.enable=true >"$M/config/topics/a"
    kill_broker 3
    rm -r "$D/2/a-0"
    remember_events
    way_out
    is "$(leaders a 0) $(in_sync a 0)" '3 2,3'
}

@test "the last leader of a stopped cluster does not return without its directory" {
    start_kafkafs
    topic a '{"0":[1,2]}'
    for broker in 3 2 1; do kill_broker $broker; done
    rm -r "$D/1/a-0"
    remember_events
    way_out
    is "$(leaders a 0) $(in_sync a 0)" '2 1,2'
}

# ---- the exit status ----

@test "the steps also start the broker that a partition waits for, and without steps the script names it" {
    start_kafkafs
    topic alone '{"0":[3]}'
    kill_broker 3
    unchanged needs_person 'touch brokers/ids/3'
    removed a '{"0":[1]}'
    way_out
    is "$(leader alone 0)" 3
    for broker in 3 2 1; do kill_broker $broker; done
    unchanged needs_person 'touch brokers/ids/3'
}

@test "an error or a leftover that has no step fails the script, also one that was read earlier" {
    start_kafkafs -o raw
    topic a '{"0":[1]}'
    settle
    cp "$M/.state/repair" "$W/repair"
    store_config topics/a retention.ms=soon
    needs_person /config/topics/a
    cd "$M"
    run -1 sh "$W/repair"
    store_config topics/a retention.ms=5
    store_config topics/orphan retention.ms=5
    needs_person 'topic-config-orphan'
    rm config/topics/orphan
    way_out
}

@test "an injected fault is named, and no controller is elected against it" {
    local fault='StopReplica error=KAFKA_STORAGE_ERROR broker=2'
    start_kafkafs
    topic a '{"0":[1,2]}'
    echo "$fault" >"$M/.state/faults"
    delete_topic a
    unchanged needs_person "$fault"
    removed b '{"0":[1]}'
    unchanged needs_person "$fault"
    echo none >"$M/.state/faults"
    way_out
    gone a
}

@test "a script that stops half way has said how to restore the config" {
    start_kafkafs
    topic a '{"0":[1,3]}'
    echo unclean.leader.election.enable=true >"$M/config/topics/a"
    kill_broker 3
    delete_topic a
    rmdir "$M/admin/delete_topics/a"
    mv "$D/3" "$W/unplugged"
    needs_person 'restore the log dir'
    grep 'unclean.leader.election.enable.*false' "$M/config/topics/a"
    (cd "$M" && sh -c "$(sed -n 's/.*restore this setting[^:]*: //p' <<<"$output")")
    grep 'unclean.leader.election.enable.*true' "$M/config/topics/a"
}

# ---- when it must not go on ----

@test "no election follows a protecting write that has failed unnoticed" {
    start_kafkafs -o raw
    unmarked a '{"0":[1,3]}'
    cd "$M"
    unchanged run -1 sh -c "$(sed 's/^printf %s [^ ]* > [^ ]*/true/' .state/repair)"
    [[ $output == *'brokers/topics/a/partitions/0/state was not written'* ]]
}

@test "a script that was read before a change does nothing" {
    start_kafkafs
    unmarked a '{"0":[1,3]}'
    cp "$M/.state/repair" "$W/repair"
    kill_broker 2
    cd "$M"
    unchanged run -1 sh "$W/repair"
    [[ $output == *'the cluster has changed'* ]]
    cd "$W"
    unchanged run -1 sh "$M/.state/repair"
    [[ $output == *"run this in the mount's root"* ]]
}

@test "with -o adopt, the script changes nothing" {
    start_kafkafs -o adopt
    removed a '{"0":[1]}'
    unchanged run -1 way_out
    [[ $output == *'-o adopt'* ]]
}

@test "no election follows a protecting write that was refused" {
    local epoch
    start_kafkafs -o guard
    topic a '{"0":[2,3]}'
    kill_broker 3
    kill_broker 2
    rm -r "$D/2/a-0"
    epoch=$(<"$M/controller_epoch")
    run -1 way_out
    [[ $output == *'stopped at: printf'* ]]
    is "$(<"$M/controller_epoch") $(leader a 0) $(broker_state 3)" "$epoch -1 stopped"
}

@test "an invalid config stops the script before it stops a broker" {
    start_kafkafs -o raw
    topic kept '{"0":[1]}'
    removed a '{"0":[1]}'
    store_config topics/kept retention.ms=soon
    needs_person /config/topics/kept
    is "$(cd "$M/brokers/ids" && echo *)" '1 2 3'
    store_config topics/kept retention.ms=5
    way_out
    is_usable a
}

@test "a pause of deletions is not ended" {
    start_kafkafs
    removed a '{"0":[1]}'
    echo paused >"$M/.state/brokers/2/deletion"
    needs_person 'pause of its deletions'
    is "$(<"$M/.state/brokers/2/deletion")" paused
}

@test "a broker does not start without one of its disks" {
    start_kafkafs
    unmarked a '{"0":[1,3]}'
    mv "$D/3" "$W/unplugged"
    needs_person "restore the log dir $D/3"
    is "$(leader a 0)" -1
    mv "$W/unplugged" "$D/3"
    remember_events
    start_broker 3
    is "$(leaders a 0)" 3
}

@test "a leftover on another filesystem is named, and neither copied nor removed" {
    mkdir "$C/set-aside"
    mount -t tmpfs tmpfs "$C/set-aside" || skip 'needs the right to mount'
    start_kafkafs
    removed a '{"0":[1]}'
    run -1 way_out
    umount "$C/set-aside"
    [[ $output == *"this needs a person: $D/1/a-0 is on another filesystem"* ]]
    is "$(replicas_on_disk a)" 1/a-0
}

# ---- leftovers and plans ----

@test "the command in the warning after rm -r makes the name usable, and keeps the directories" {
    start_kafkafs
    topic kept '{"0":[1,2]}'
    removed a '{"0":[1,2],"1":[2,3]}'
    echo precious >"$D/3/a-1/precious"
    # shellcheck disable=SC2016
    (cd "$M" && eval "$(sed -n 's/.* WARN .*only the topic.s znode was removed.*`\(.*\)`$/\1/p' .state/errors)")
    gone a
    is "$(cat "$C"/set-aside/*/broker-3/a-1/precious) $(in_sync kept 0)" 'precious 1,2'
    is_healthy
    is_usable a
}

@test "no broker keeps a partition that only the earlier topic of a name had" {
    start_kafkafs
    removed a '{"0":[2],"1":[2]}'
    elect
    refused "$EINVAL" topic a '{"0":[2]}' # The topic stays, although broker 2 could not create its replica.
    is "$(cd "$M/.state/brokers" && echo 1/metadata/a/*)" '1/metadata/a/0 1/metadata/a/1'
    way_out
    is "$(cd "$M/.state/brokers" && echo ?/metadata/a/*)" '1/metadata/a/0 2/metadata/a/0 3/metadata/a/0'
    is_healthy
}

@test "the status and the check name the directory that a move is stuck behind" {
    start_kafkafs
    removed a '{"0":[2]}'
    elect
    topic a '{"0":[1]}'
    plan a 2
    grep -F "$D/2/a-0" "$M/.state/status"
    grep "^error log-dir-other-topic .*$D/2/a-0" "$M/.state/check"
    way_out
    is "$(replicas_on_disk a)" 2/a-0
    is_healthy
}

@test "a plan that has outlived its marked and moving topic is stuck" {
    start_kafkafs
    topic a '{"0":[1]}'
    kill_broker 3
    plan a 3
    delete_topic a
    rm -r "$M/brokers/topics/a"
    start_broker 3
    is "$(findings)" 'reassign-ignored /admin/reassign_partitions'
    is_not_healthy
    way_out
    is "$(ls "$M/admin/delete_topics")" ''
    [ ! -e "$M/admin/reassign_partitions" ]
    is_usable a
}

@test "a move goes on after a state with too high a controller epoch" {
    start_kafkafs
    topic a '{"0":[1,2]}'
    edit "$(state_file a 0)" '.controller_epoch = 90'
    elect
    plan a 3 || true
    way_out
    is "$(replicas_on_disk a)" 3/a-0
    is_healthy
}

@test "a name whose stuck deletion was removed holds the next deletion, and says so" {
    start_kafkafs
    stuck a '{"0":[1,3]}'
    rm -r "$M/brokers/topics/a" "$M/admin/delete_topics/a"
    topic a '{"0":[2]}'
    delete_topic a
    grep 'election' "$M/.state/topics/a/deletion"
    run -1 grep ^Healthy "$M/.state/status"
    way_out
    gone a
    start_broker 3
    way_out
    is_usable a
}

@test "ignored notifications are an error, and apply after the script" {
    local change='{"version":2,"entity_path":"topics/a"}'
    start_kafkafs -o raw
    topic a '{"0":[1,2]}'
    put "$M/config/changes/config_change_12231" "$change"
    store_config topics/a retention.ms=17
    put "$M/config/changes/config_change_" "$change"
    run -1 grep -x retention.ms=17 "$M/.state/brokers/1/config/topics/a"
    is "$(findings)" 'config-changes-copied /config/changes'
    way_out
    grep -x retention.ms=17 "$M/.state/brokers/1/config/topics/a"
    store_config topics/a retention.ms=18
    put "$M/config/changes/config_change_" "$change"
    grep -x retention.ms=18 "$M/.state/brokers/2/config/topics/a"
}

# ---- what is not stuck, and what has no repair ----

@test "work in progress in a sound cluster is no finding" {
    local i writer
    start_kafkafs --wait=none
    for ((i = 0; ; i++)); do
        [ ! -e "$W/enough" ] || break
        topic "t$i" '{"0":[1,2],"1":[2,3]}'
        settle
        plan "t$i" 3,1
        delete_topic "t$i"
    done 3>&- &
    writer=$!
    for _ in {1..20}; do
        cat "$M/.state/check"
        "$KAFKAFS" --check "$M"
    done >"$W/reports"
    touch "$W/enough"
    wait $writer
    is "$(grep -c '^nothing found' "$W/reports")" 40 "$(<"$W/reports")"
}

@test "a disk with another cluster's id names both ids, and gives no repair" {
    local own
    start_kafkafs
    topic a '{"0":[1,2]}'
    own=$(field "$M/cluster/id" .id)
    stop_kafkafs
    "$KAFKAFS" --dump "$C" >"$W/dump"
    mkdir "$D/1/foreign-0"
    sed -i 's/^cluster.id=.*/cluster.id=other/' "$D/1/meta.properties"
    run -1 "$KAFKAFS" --check -b "$C/server-1.properties" "$W/dump"
    [[ $output == *"$own"*other* && $output != *'> cluster/id'* && $output != *log-dir-leftover* ]]
    sed -i 's/^cluster.id=.*/cluster.id=other/' "$D"/[23]/meta.properties
    run -1 "$KAFKAFS" --check "$C"
    [[ $output == *'> cluster/id'* ]]
}

@test "a directory that would stop a broker's start is an error, and no broker is restarted" {
    local name
    start_kafkafs
    removed a '{"0":[1]}'
    for name in a-0.bak lost+found; do
        mkdir "$D/1/$name"
        grep -F "error log-dir-unknown-name /brokers/ids/1: $D/1/$name " "$M/.state/check"
        needs_person "$D/1/$name"
        is "$(broker_state 1)" running
        rmdir "$D/1/$name"
    done
    way_out
    is_healthy
}
