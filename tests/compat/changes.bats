#!/usr/bin/env bats
# The released forms of --wait, of the topics file, and of replacements that fail. See README.md.
# shellcheck disable=SC2016 # The commands of --run expand their own variables.
load ../lib/mount
load ../lib/ensemble
load ../lib/proxy
load released

TOPICS=.state/admin/topics

# config TOPIC: its overrides in the hosted cluster.
config() {
    field "$M/config/topics/$1" .config
}

# ---- --wait ----

# Only builtins follow a write, because starting a process could give the cluster enough time.
@test "--wait and -o wait: the next command sees a creation, a move, a stopped broker and a deletion" {
    local option
    for option in --wait -owait; do
        start_kafkafs "$option"
        topic t '{"0":[1]}'
        [ -d "$D/1/t-0" ]
        put_line "$M/admin/reassign_partitions" '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2,3]}]}'
        [[ ! -e $M/admin/reassign_partitions && ! -e $D/1/t-0 && -d $D/2/t-0 ]]
        put_line "$M/.state/brokers/1/state" stopped
        [ ! -e "$M/brokers/ids/1" ]
        : >"$M/admin/delete_topics/t"
        [[ ! -e $M/brokers/topics/t && ! -e $M/admin/delete_topics/t && ! -e $D/2/t-0 ]]
        stop_kafkafs
    done
}

@test "--wait: a deletion that is paused or stuck succeeds, and so does a request for a topic that does not exist" {
    start_kafkafs --wait
    topic paused '{"0":[2]}'
    topic stuck '{"0":[3]}'
    echo paused >"$M/.state/brokers/2/deletion"
    rm "$M/brokers/ids/3"
    mkdir "$M"/admin/delete_topics/{paused,stuck,missing}
    is "$(cd "$M/admin/delete_topics" && echo *)" 'paused stuck'
    put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/missing"}'
    has_line "$M/.state/errors" "$TIME WARN /config/changes/.*"
}

@test "--wait on kafka://: a deleted topic can be created again at once" {
    start_kafkafs --wait
    topic t '{"0":[1]}'
    XDG_STATE_HOME=$W/state exits 0 --wait -o write --run "kafka://$(<"$M/.state/bootstrap")" -- \
        sh -ec 'mkdir admin/delete_topics/t; echo "$0" >brokers/topics/t' '{"partitions":2}'
    has_json "$M/brokers/topics/t/.data" '.partitions | length == 2'
}

@test "a new hosted topic gets its stored config without a notification" {
    start_kafkafs --wait
    echo flush.ms=5 >>"$M/config/topics/t"
    topic t '{"0":[1]}'
    has_line "$M/.state/brokers/1/config/topics/t" flush.ms=5
}

# ---- --wait=strict ----

# entries TOPIC PARTITION [FIELD]: a plan or an election with a valid entry for t, followed by this one.
entries() {
    echo "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0${3-}},{\"topic\":\"$1\",\"partition\":$2${3-}}]}"
}

# The cluster of M has the topic t, with one partition on broker 1.
refuses_dropped_requests() {
    refused "$ENOENT" delete_topic typo
    refused "$ENOENT" put_line "$M/admin/reassign_partitions" "$(entries typo 0 ',"replicas":[2]')"
    refused "$EINVAL" put_line "$M/admin/reassign_partitions" "$(entries t 1 ',"replicas":[2]')"
    refused "$ENOENT" put_line "$M/admin/preferred_replica_election" "$(entries typo 0)"
    refused "$ENOENT" put_line "$M/admin/preferred_replica_election" "$(entries t 1)"
    refused "$ENOENT" put_line "$M/config/changes/config_change_" '{"version":2,"entity_path":"topics/typo"}'
    settle
    is "$(assigned t 0)" 1
}

@test "--wait=strict and -o wait=strict wait, and refuse a request for a topic or partition that does not exist" {
    local option
    for option in --wait=strict -owait=strict; do
        start_kafkafs "$option"
        topic t '{"0":[1]}'
        [ -d "$D/1/t-0" ]
        refuses_dropped_requests
        : >"$M/admin/delete_topics/t"
        [[ ! -e $M/brokers/topics/t && ! -e $D/1/t-0 ]]
        stop_kafkafs
    done
}

@test "--wait=strict gives the same errors on kafka://" {
    start_hosted --wait
    M=$H topic t '{"0":[1]}'
    XDG_STATE_HOME=$W/state C=kafka://$(<"$H/.state/bootstrap") start_kafkafs --wait=strict -o write
    refuses_dropped_requests
}

@test "--wait=strict: a paused or stuck deletion succeeds, and its topic takes no plan or election" {
    start_kafkafs --wait=strict
    topic t '{"0":[1]}'
    topic paused '{"0":[2]}'
    topic stuck '{"0":[3]}'
    echo paused >"$M/.state/brokers/2/deletion"
    rm "$M/brokers/ids/3"
    mkdir "$M"/admin/delete_topics/{paused,stuck}
    refused "$EBUSY" put_line "$M/admin/reassign_partitions" "$(entries stuck 0 ',"replicas":[2]')"
    refused "$EBUSY" put_line "$M/admin/preferred_replica_election" "$(entries stuck 0)"
}

@test "--wait=strict refuses a deletion while deletions are disabled, and cannot be combined with -o raw" {
    new_cluster delete.topic.enable=false
    exits 125 --wait=strict -o raw --run "$C" -- true
    start_kafkafs --wait=strict
    topic t '{"0":[1]}'
    refused "$EPERM" delete_topic t
}

# ---- the topics file; stored_data.bats has the forms of its entries ----

@test "the topics file is the same on each source, without internal topics, deletions and throttled replicas" {
    local source
    busy_cluster
    topic __consumer_offsets '{"0":[1]}'
    settle
    printf '%s\n' '{"topics":{' '"moving":{"partitions":1,"replication_factor":1,"config":{}},' \
        '"orders":{"partitions":3,"replication_factor":2,"config":{"min.insync.replicas":"2"}}' '}}' >want
    diff want "$M/$TOPICS"
    source=kafka://$(<"$M/.state/bootstrap")
    "$KAFKAFS" --dump "$source" >tree
    publish_cluster
    for source in "$source" tree "$C"; do
        exits 0 --cat "$source" $TOPICS
        diff want out
    done
}

@test "a write of the topics file notifies the brokers, keeps throttled replicas, and is refused whole" {
    local entry
    start_kafkafs --wait -o guard
    topic t '{"0":[1],"1":[1]}'
    printf '%s\n' leader.replication.throttled.replicas=0:1 flush.ms=5 >>"$M/config/topics/t"
    put_line "$M/$TOPICS" '{"topics":{"t":{"config":{"retention.ms":"-1"}}}}'
    is "$(config t)" '{"leader.replication.throttled.replicas":"0:1","retention.ms":"-1"}'
    has_line "$M/.state/brokers/1/config/topics/t" retention.ms=-1
    for entry in '"partitions":1' '"replication_factor":2' '"config":{"retention.ms":"soon"}'; do
        refused "$EINVAL" put_line "$M/$TOPICS" "{\"topics\":{\"new\":{\"partitions\":1},\"t\":{$entry}}}"
    done
    refused "$EPERM" put_line "$M/$TOPICS" '{"topics":{"new":{"partitions":1},"t":{"config":{}}}}'
    is "$(ls "$M/brokers/topics")" t
}

@test "-o confirm=all with the topics file checks for drift, and .state/undo restores its configs" {
    local live
    export XDG_STATE_HOME=$W/state
    start_kafkafs --wait -o notify
    topic t '{"0":[1]}'
    echo min.cleanable.dirty.ratio=0.5 >>"$M/config/topics/t"
    live=kafka://$(<"$M/.state/bootstrap")
    echo '{"topics":{"t":{"partitions":1,"config":{"min.cleanable.dirty.ratio":"0.50"}}}}' >same
    echo '{"topics":{"t":{"partitions":1,"config":{"flush.ms":"5"}}}}' >other
    exits 0 -o confirm=all --run "$live" -- cp "$W/same" $TOPICS
    is "$(cat out err)" ''
    exits 1 -o confirm=all --run "$live" -- cp "$W/other" $TOPICS
    is "$(config t)" '{"min.cleanable.dirty.ratio":"0.5"}'
    exits 0 -o write --run "$live" -- sh -ec 'cp "$0/other" "$1"; cat .state/undo >"$0/undo"' "$W" $TOPICS
    is "$(config t)" '{"flush.ms":"5"}'
    exits 0 -o write --run "$live" -- sh "$W/undo"
    is "$(config t)" '{"min.cleanable.dirty.ratio":"0.5"}'
}

@test "both files of topics take bare values, quoted counts and a last comma, but config/topics/T does not" {
    local file
    start_kafkafs --wait
    for file in topics create_topics; do
        put_line "$M/.state/admin/$file" \
            "{\"topics\":{\"$file\":{\"partitions\":\"2\",\"config\":{\"min.cleanable.dirty.ratio\":0.50,\"preallocate\":true}},}}"
        has_json "$M/brokers/topics/$file/.data" '.partitions | length == 2'
        is "$(config "$file")" '{"min.cleanable.dirty.ratio":"0.50","preallocate":"true"}'
    done
    refused "$EINVAL" put_line "$M/config/topics/topics" '{"version":1,"config":{"flush.ms":5}}'
}

@test "zk:// takes the topics file" {
    start_kafkafs
    topic t '{"0":[1]}'
    settle
    publish_cluster
    start_kafkafs -o write
    put_line "$M/$TOPICS" '{"topics":{"t":{"partitions":2,"config":{"flush.ms":"5"}},"new":{"partitions":1,"replication_factor":2}}}'
    has_json "$M/$TOPICS" '[.topics[] | .partitions, .replication_factor, .config[]] == [1, 2, 2, 1, "5"]'
}

# ---- programs that remove a file before they write it ----

@test "a refused mv, install or tar leaves the old config or quota, and an accepted one replaces it" {
    local pair file key command count=0
    start_kafkafs --wait
    topic t '{"0":[1]}'
    mkdir -p new/config/{topics,clients}
    for pair in config/topics/t:flush.ms config/clients/app:producer_byte_rate; do
        file=${pair%:*} key=${pair#*:}
        echo "$key=$count" >>"$M/$file"
        for command in 'mv "new/$1" "$0/$1"' 'install -m 644 "new/$1" "$0/$1"' 'tar -C new -c "$1" | tar -C "$0" -x'; do
            echo "{\"version\":1,\"config\":{\"$key\":\"soon\"}}" >"new/$file"
            run ! sh -c "$command" "$M" "$file"
            is "$(field "$M/$file" .config)" "{\"$key\":\"$count\"}" "$file after a refused $command"
            sed -i "s/soon/$((++count))/" "new/$file"
            sh -c "$command" "$M" "$file"
            is "$(field "$M/$file" .config)" "{\"$key\":\"$count\"}" "$file after $command"
        done
    done
}

@test "a refused write also restores the other files that its process has removed, but not those of another process" {
    start_kafkafs --wait
    for name in a b c; do put_line "$M/brokers/topics/$name" '{"partitions":1,"config":{"flush.ms":"5"}}'; done
    cd "$M/config/topics"
    rm c
    run -22 perl -e 'unlink("a", "b") == 2 && open(F, ">", "b") or exit 1; syswrite(F, "invalid\n") or exit $!'
    is "$(echo *) $(config a) $(config b)" 'a b {"flush.ms":"5"} {"flush.ms":"5"}'
}

@test "a refused link restores the old value, and a program's cleanup after a refused write does not remove it" {
    start_kafkafs --wait
    put_line "$M/brokers/topics/t" '{"partitions":1,"config":{"flush.ms":"5"}}'
    run -3 perl -e 'unlink($ARGV[0]) or exit 1; symlink("other", $ARGV[0]) or exit 3' "$M/config/topics/t"
    is "$(config t)" '{"flush.ms":"5"}'
    XDG_STATE_HOME=$W/state exits 1 -o write --run "kafka://$(<"$M/.state/bootstrap")" -- perl -e '$_ = "config/topics/t";
        unlink && open(F, ">", $_) && !syswrite(F, "invalid\n") or exit 3; close(F); unlink or exit 4'
    is "$(config t)" '{"flush.ms":"5"}'
}

@test "a held replacement leaves the old value until it is confirmed" {
    start_kafkafs --wait -o confirm
    put_line "$M/brokers/topics/t" '{"partitions":1,"config":{"flush.ms":"5"}}'
    echo '{"version":1,"config":{"retention.ms":"7"}}' >new
    run ! mv new "$M/config/topics/t"
    is "$(config t)" '{"flush.ms":"5"}'
    ls "$M/.state/held" >"$M/.state/confirm"
    is "$(config t)" '{"retention.ms":"7"}'
}

@test "kafka:// restores the old value too, and --run exits with 1" {
    start_kafkafs --wait -o notify
    put_line "$M/brokers/topics/t" '{"partitions":1,"config":{"flush.ms":"5"}}'
    echo '{"version":1,"config":{"flush.ms":"soon"}}' >new
    XDG_STATE_HOME=$W/state exits 1 -o write --run "kafka://$(<"$M/.state/bootstrap")" -- mv "$W/new" config/topics/t
    is "$(config t)" '{"flush.ms":"5"}'
}
