# What ZooKeeper saved, and texts that --dump made: to be looked at. The data directories are real ones (tests/saved).
# bats file_tags=asan
load ../../lib/mount

SAVED=$BATS_TEST_DIRNAME/../../saved

# saved VERSION: $C is a data directory, as it lay there.
saved() {
    rm -rf "$C"
    mkdir -p "$C"
    cp -r "$SAVED/$1" "$C/version-2"
    mv "$C/version-2/tree.txt" "$W/tree.txt"
}
setup() {
    new_cluster
    saved 3.9
}

@test "a data directory is the cluster as its last transaction left it" {
    set -o pipefail
    for version in 3.4 3.5 3.8-gz 3.9-snappy 3.9; do
        saved "$version"
        "$KAFKAFS" --dump "$C" | diff - "$W/tree.txt"
        "$KAFKAFS" --dump "$C/version-2" | diff - "$W/tree.txt"
    done
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs) $(ls "$M/brokers/ids" | xargs)" "late orders 1 2"
    is "$(field "$M/controller" .brokerid) $(cat "$M/controller_epoch")" "1 30"
    is "$(leader orders 1) $(isr orders 1)" "2 2"
    is "$(cat "$M/.state/topics/orders/0/state") $(replica_state orders 0 1)" "OnlinePartition OnlineReplica"
    is "$(cat "$M/.state/partitions/under_replicated")" orders-1
    is "$(cat "$M/.state/source")" "snapshot 75 2026-12-17T10:14:57Z"
    is "$(cat "$M/.state/settled") $(cat "$M/.state/errors" 2>&1)" "75 "
    # nothing can be written, and nothing was
    refused "$EROFS" mkdir "$M/admin/delete_topics/orders"
    refused "$EROFS" rm "$M/brokers/ids/1"
    diff -r -x tree.txt "$SAVED/3.9" "$C/version-2"
}

@test "one snapshot, a text, stdin" {
    start_kafkafs
    cp -r "$M" "$W/whole"
    stop_kafkafs
    for C in "$W/tree.txt" <(gzip <"$W/tree.txt"); do
        "$KAFKAFS" "$C" "$M" 3>&- 4>&-
        diff -r "$W/whole" "$M"
        [[ $(cat "$M/.state/source") == "snapshot 75 "* ]]
        umount "$M"
    done
    "$KAFKAFS" - "$M" <"$W/tree.txt" 3>&- 4>&-
    diff -r "$W/whole" "$M"
    umount "$M"
    C=$SAVED/3.8-gz/snapshot.24.gz
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs) $(ls "$M/brokers/ids" | xargs)" "gone orders 1 2"
}

@test "a tree for --load, and --check" {
    run -1 "$KAFKAFS" --check "$C"
    [[ $output == *"producer-ids-missing"* ]]
    "$KAFKAFS" --dump "$C" | "$KAFKAFS" --load "$W/copy"
    C=$W/copy
    start_kafkafs -o ro
    is "$(ls "$M/brokers/topics" | xargs) $(ls "$M/brokers/ids" 2>&1)" "late orders "
}

@test "Kafka's nodes below another one are the tree" {
    {
        echo "/"
        echo "/prod"
        echo "/prod/eu"
        sed 1d "$W/tree.txt" | sed 's,^,/prod/eu,'
    } >"$W/below.txt"
    diff <("$KAFKAFS" --dump "$W/below.txt" 2>"$W/said" | sed 1d) <(sed 1d "$W/tree.txt")
    grep -q "Kafka's nodes are below /prod/eu" "$W/said"
    C=$W/below.txt
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs)" "late orders"
    reason "Kafka's nodes are below /prod/eu, which is shown as the root"
    # two clusters: both, as they are
    stop_kafkafs
    { cat "$W/below.txt"; sed '1s,/,/test,; 2,$s,^,/test,' "$W/tree.txt"; } >"$W/two.txt"
    C=$W/two.txt "$KAFKAFS" --dump "$W/two.txt" | grep -q ^/prod/eu/brokers/ids/1
}

@test "a snapshot that is cut: the one before it, and all transactions" {
    saved 3.5
    truncate -s 3000 "$C"/version-2/snapshot.47
    diff <("$KAFKAFS" --dump "$C") "$W/tree.txt"
    "$KAFKAFS" --dump "$C" >"$W/out"
    start_kafkafs
    is "$(ls "$M/brokers/topics" | xargs)" "late orders"
    reason "snapshot.47: it is truncated; using an earlier snapshot"
}

@test "a log that is damaged: the tree up to there, and a line that names the place" {
    printf X | dd of="$C/version-2/log.32" bs=1 seek=1500 conv=notrunc status=none
    start_kafkafs
    is "$(cat "$M/controller_epoch")" 25 # the last was 30
    reason "log.32: the transaction at byte"
    run -1 "$KAFKAFS" --dump "$C"
    [[ $output == *"its checksum is wrong; it and all later ones are missing"* ]]
    run -2 "$KAFKAFS" --check "$C"
}

@test "logs in a directory of their own" {
    set -o pipefail
    mkdir -p "$W"/{logs,both}
    mv "$C"/version-2/log.* "$W/logs"
    run -1 "$KAFKAFS" --dump "$C"
    [[ $output == *"link the files of both into one directory"* ]]
    mkdir "$W/purged"
    cp "$W/logs/log.32" "$W/purged"
    refused "link the files of both into one directory" "$KAFKAFS" "$W/purged" "$M"
    run -2 --separate-stderr "$KAFKAFS" --check "$W/purged"
    is "$output" ""
    ln -s "$C"/version-2/* "$W"/logs/* "$W/both"
    "$KAFKAFS" --dump "$W/both" | diff - "$W/tree.txt"
}

@test "a cluster directory stays one, whatever else lies in it" {
    C=$W/new
    mkdir "$C"
    echo "a log of somebody's" >"$C/log.1"
    "$KAFKAFS" --brokers=1 "$C" "$M" 3>&- 4>&-
    umount "$M"
    touch "$C/snapshot.1"
    start_kafkafs
    is "$(ls "$M/brokers/ids") $(cat "$M/.state/source")" "1 directory"
}

@test "what it is not" {
    refused "which is read-only" "$KAFKAFS" --brokers=1 "$C" "$M"
    refused "a cluster needs its own directory" "$KAFKAFS" --load "$C" </dev/null
    refused "cannot be read without its snapshot" "$KAFKAFS" "$C/version-2/log.1" "$M"
    refused "not a dump written by --dump" "$KAFKAFS" "$KAFKAFS" "$M"
    refused "$ENOENT" "$KAFKAFS" "$W/absent" "$M"
    refused "the input is empty" "$KAFKAFS" - "$M" </dev/null
}

@test "only a source that hosts brokers has broker and network threads" {
    hosting_threads() { grep -shxE 'brokers|network|watcher' /proc/"$DAEMON"/task/*/comm | sort | xargs; }
    C=$W/hosted start_kafkafs --brokers=1
    is "$(hosting_threads)" "brokers network watcher"
    stop_kafkafs
    for C in "$C" "$W/tree.txt" "$W/hosted"; do
        if [ "$C" = "$W/hosted" ]; then start_kafkafs -o ro; else start_kafkafs; fi
        is "$(hosting_threads)" ""
        is "$(ls "$M/.state/brokers" 2>&1)" ""
        refused "$ENOENT" ls "$M/.state/brokers/1"
        stop_kafkafs
    done
}
