# Backups as people have them: chroots, layouts, missing logs, archives and limits. docs/reference/backups.md has the rules.
# bats file_tags=slow
load ../../lib/mount

SAVED=$BATS_TEST_DIRNAME/../../saved
TREE=$SAVED/3.9/tree.txt
KAFKA=/brokers,/brokers/ids,/brokers/topics

setup() {
    new_cluster
    set -o pipefail
    cd "$W" || return
}

zookeeper_files() { "$SAVED/write.py" "$@"; }
# below CHROOT: the sample tree, moved there
below() { sed -E "s,^/ ,$1 ,; t; s,^/,$1/," "$TREE"; }
# split DATA LOGS: the sample with dataDir and dataLogDir apart
split() {
    mkdir -p "$1" "$2"
    cp "$SAVED"/3.9/snapshot.* "$1"
    cp "$SAVED"/3.9/log.* "$2"
}
# no_cluster TEXT ARGUMENT...: --check and --clone fail with this cause
no_cluster() {
    run -2 "$KAFKAFS" --check "${@:2}"
    [[ $output == *"$1"* && $output != *"nothing found"* ]] || fail "$output"
    refused "$1" "$KAFKAFS" --clone "${@:2}" clone
    [ ! -e clone ]
}
# incomplete TEXT SOURCE: every command names the cause
incomplete() {
    run -2 "$KAFKAFS" --check "$2"
    [[ $output == *"$1"* ]] || fail "$output"
    refused "$1" "$KAFKAFS" --dump "$2"
    refused "$1" "$KAFKAFS" --clone "$2" clone
    logged "$1" "$2"
}
# logged TEXT SOURCE: a mount has it in .state/errors
logged() {
    C=$2 start_kafkafs
    grep -qF "$1" "$M/.state/errors" || fail "$(cat "$M/.state/errors")"
    stop_kafkafs
}
# capped ARGUMENT...: kafkafs with 400 MB of memory. Sanitizers reserve more than that.
capped() (
    if (ulimit -d 400000 && "$KAFKAFS" --version) &>/dev/null; then ulimit -d 400000; else rm -f "$W"/sanitizer.*; fi
    "$KAFKAFS" "$@"
)

@test "several clusters need --chroot, in a dump and in a cluster directory loaded from it" {
    { echo /; below /prod; below /test | grep -v /topics/late; } >two
    "$KAFKAFS" --load loaded <two
    for source in two loaded; do
        "$KAFKAFS" --dump $source | grep -c '^/test/brokers/topics/orders '
        logged "several Kafka clusters" $source # the mount of a directory adds an empty /brokers
        no_cluster "/prod /test): select one with --chroot" $source
        no_cluster "/other does not exist; Kafka's nodes are below" --chroot=/other $source
        no_cluster "no Kafka cluster at /prod/admin" --chroot=/prod/admin $source
        refused "does not exist" "$KAFKAFS" --dump --chroot=/other $source
        run -1 "$KAFKAFS" --check --chroot=/prod $source
        [[ $output == *"2 topics"* ]]
        "$KAFKAFS" --clone --chroot=test/ $source $source.clone
        is "$("$KAFKAFS" --dump $source.clone | grep -cE '^/brokers/topics/[^/]* czxid')" 1
    done
    "$KAFKAFS" --dump --chroot=/prod two | diff - "$TREE"
    C=two start_kafkafs -o chroot=/prod
    is "$(cd "$M/brokers/topics" && echo *) $(cat "$M/.state/errors")" "late orders "
    stop_kafkafs
    refused "does not exist" "$KAFKAFS" --chroot=/other two "$M"
    refused "--chroot is not supported" "$KAFKAFS" --chroot=/prod loaded "$M"
    refused "--chroot is not supported" "$KAFKAFS" --chroot=/prod --load new <two
    refused "zk://HOST:PORT/CHROOT" "$KAFKAFS" --chroot=/prod --dump "$SAVED/../kraft/4.4"
    refused "expected a znode path" "$KAFKAFS" --chroot=/a//b --dump two
}

@test "a cluster at the root is used unless it is empty, and the others are named" {
    { cat "$TREE"; below /prod; } >both
    run -1 "$KAFKAFS" --check both
    [[ $output == *"several Kafka clusters (/ /prod): using the one at /"* ]]
    { printf '%s\n' / /brokers /brokers/ids; below /prod; } >leftover
    no_cluster "several Kafka clusters (/ /prod)" leftover
    { echo /; below /prod; } | "$KAFKAFS" --load loaded
    run -1 "$KAFKAFS" --check loaded
    [[ $output == *"below /prod"*"2 topics"* ]]
}

@test "a tree without a cluster can be dumped, but passes no check" {
    printf '%s\n' / /hbase >foreign
    echo / >empty
    zookeeper_files data snapshot.0 log.1=/hbase
    "$KAFKAFS" --load loaded <foreign
    for source in foreign empty data loaded; do
        no_cluster "found no Kafka cluster" $source
        "$KAFKAFS" --dump $source
        logged "found no Kafka cluster" $source
    done
    "$KAFKAFS" --load "$C" <empty # its brokers have not started yet
    "$KAFKAFS" --check "$C"
}

@test "a young dataDir without its dataLogDir is incomplete" {
    zookeeper_files data/version-2 snapshot.0
    incomplete "dataLogDir" data
}

@test "missing transactions are found across leader changes" {
    zookeeper_files start snapshot.0 log.100000001=$KAFKA log.2000000af=/brokers/topics/t
    incomplete "log.2000000af: transactions are missing before this file, starting at zxid 0x200000001" start
    zookeeper_files inside snapshot.0 log.100000001=$KAFKA,200000005,/brokers/topics/t
    incomplete "log.100000001: transactions are missing in this file" inside
    zookeeper_files blank snapshot.0 log.100000001=$KAFKA log.200000009
    incomplete "log.200000009: transactions are missing before this file" blank
    zookeeper_files parent snapshot.0 log.100000001=$KAFKA log.200000001=/brokers/topics/t/partitions
    incomplete "transactions of an earlier epoch are missing" parent
    zookeeper_files version snapshot.0 log.100000001=$KAFKA log.200000001=/brokers@3
    incomplete "transactions of an earlier epoch are missing" version
    zookeeper_files short snapshot.0 log.100000001=$KAFKA
    echo damaged >short/snapshot.200000007
    incomplete "snapshot.200000007 cannot be read, and the logs end before it" short
}

@test "several epochs, empty epochs, a follower synced by a snapshot, and no snapshot are complete" {
    local source t=/brokers/topics/t
    zookeeper_files epochs snapshot.0 log.1=/a log.100000001=$KAFKA,200000001,/brokers@1 log.500000001=$t
    zookeeper_files new-leader snapshot.300000000=$KAFKA log.100000001=/a log.400000001=$t
    zookeeper_files synced snapshot.0 snapshot.2000000ae=$KAFKA log.100000001=/a,2000000af,$t
    zookeeper_files fuzzy snapshot.200000001=$KAFKA log.200000002=/deleted/later,$t
    zookeeper_files standalone log.1=$KAFKA,$t
    zookeeper_files ensemble log.100000001=$KAFKA,$t
    for source in epochs new-leader synced fuzzy standalone ensemble; do
        "$KAFKAFS" --dump $source >dump 2>said
        grep -q "^$t " dump
        is "$(cat said)" "" $source
    done
}

@test "the directory above dataDir and dataLogDir is read, and gets no store" {
    local data logs before
    while read -r data logs; do
        rm -rf backup
        split "backup/$data" "backup/$logs"
        mkdir backup/logs
        echo "a server's log" >backup/logs/log.1
        before=$(find backup)
        "$KAFKAFS" --dump backup | diff - "$TREE"
        C=backup start_kafkafs
        is "$(cd "$M/brokers/topics" && echo *)" "late orders"
        stop_kafkafs
        refused "which is read-only" "$KAFKAFS" --brokers=1 backup "$M"
        refused "a cluster needs its own directory" "$KAFKAFS" --load backup <"$TREE"
        refused "new or empty" "$KAFKAFS" --clone "$TREE" backup
        is "$(find backup)" "$before"
    done <<END
data/version-2 log/version-2
data/version-2 datalog/version-2
z a
version-2 txn/version-2
data/version-2 data/version-2
var/lib/zookeeper/version-2 mnt/fast/version-2
END
}

@test "a search that ends at its limit says so, and makes no store" {
    split backup/1/data backup/1/logs
    (cd backup && seq 2 19997 | xargs mkdir)
    is "$("$KAFKAFS" --dump backup 2>&1 >/dev/null)" ''
    mkdir backup/1/data/one-more
    "$KAFKAFS" --dump backup 2>&1 >/dev/null | grep -F 'there may be more, because the search ends after 20,000 directories'
    mkdir backup/{19998..20000}
    no_cluster 'the search ends after 20,000 directories' backup
    refused 'the search ends after 20,000 directories' "$KAFKAFS" backup "$M"
    [ ! -e backup/metadata ]
}

@test "the files of several servers are not mixed" {
    split backup/zk1/data backup/zk1/log
    split backup/zk2/data backup/zk2/log
    no_cluster "several ZooKeeper servers or backups ($W/backup/zk1/data, " backup
    rm -r backup/zk2/data
    refused "several ZooKeeper servers" "$KAFKAFS" backup "$M"
    split own/version-2 own/version-2
    cp -r own/version-2 own/version-2.bak
    "$KAFKAFS" --dump own | diff - "$TREE"
}

@test "an empty store that an earlier release left in a backup does not hide it" {
    printf '%s\n' / /brokers /brokers/ids | "$KAFKAFS" --load backup
    split backup/data backup/log
    no_cluster "hides the ZooKeeper data" backup
    logged "hides the ZooKeeper data" backup
}

@test "no store is made above or inside Kafka's data, except above the cluster's own log dirs" {
    local dir
    mkdir -p broker/disks/1/t-0 kraft/data
    touch broker/disks/1/t-0/00000000000000000000.log
    cp -r "$SAVED/../kraft/4.4" kraft/data/__cluster_metadata-0
    for dir in broker kraft broker/disks/1/new/cluster; do
        refused "a cluster needs its own directory" "$KAFKAFS" --brokers=1 $dir "$M"
        refused "a cluster needs its own directory" "$KAFKAFS" --load $dir <"$TREE"
    done
    refused "a Kafka log dir ($W/broker/disks/1)" "$KAFKAFS" broker "$M"
    refused "mount $W/kraft/data/__cluster_metadata-0" "$KAFKAFS" kraft "$M"
    is "$(find broker kraft -name metadata -o -name new)" ""
    "$KAFKAFS" --clone "$TREE" beside

    C=own start_kafkafs --brokers=1
    topic t '{"0":[1]}'
    settle
    stop_kafkafs
    "$KAFKAFS" --dump own >dump
    rm -r own/metadata
    "$KAFKAFS" --load own <dump
    C=own start_kafkafs
    is "$(broker_state 1)" running
}

@test "a znode above ZooKeeper's default limit is loaded, cloned and updated" {
    with_node() { cat "$TREE"; printf '/consumers/big data=%*s\n' "$1" x; }
    with_node $((16 << 20)) >large
    "$KAFKAFS" --load loaded <large
    "$KAFKAFS" --clone large clone
    for source in loaded clone; do
        C=$source start_kafkafs
        is "$(wc -c <"$M/consumers/big/.data")" $((16 << 20))
        stop_kafkafs
        "$KAFKAFS" --check --fail-on= $source >report
    done
    with_node $(((16 << 20) + 1)) >larger
    refused "limit of 16 MiB" "$KAFKAFS" --load other <larger
    refused "/consumers/big: data over the limit of 16 MiB" "$KAFKAFS" --clone larger other
    [ ! -e other ]
    # the controller adds the missing topic id
    { cat "$TREE"; printf '/brokers/topics/wide data={"version":1,"partitions":{"0":[1]},"note":"%*s"}\n' 1260000 x; } >large
    "$KAFKAFS" --clone large wide
    C=wide start_kafkafs
    is "$(leader wide 0)" 1
}

@test "an archive is named as one, and a gzipped dump is read" {
    local what
    tar -C "$SAVED" -cf tar 3.9
    tar -C "$SAVED" --format=posix -czf tar.gz 3.9
    python3 -m zipfile -c zip "$TREE"
    printf '\x28\xb5\x2f\xfd\x04' >zstd
    printf '\xfd7zXZ\0\0' >xz
    printf 'BZh91AY&SY' >bzip2
    for what in tar tar.gz zip zstd xz bzip2; do
        no_cluster "${what%.gz} archive: " $what
        refused "${what%.gz} archive: " "$KAFKAFS" $what "$M"
        refused "${what%.gz} archive: " "$KAFKAFS" --load new <$what
    done
    { head -n 9 "$TREE" | gzip; tail -n +10 "$TREE" | gzip; } >dump.gz
    "$KAFKAFS" --dump dump.gz | diff - "$TREE"
    "$KAFKAFS" --load loaded <dump.gz
    head -c -4 dump.gz >cut.gz
    no_cluster "it is truncated" cut.gz
    refused "it is truncated" "$KAFKAFS" --load new <cut.gz
    [ ! -e new ]
}

@test "a dump is read as editors save it" {
    { printf '\xef\xbb\xbf'; sed 's/$/\r\n\r/' "$TREE"; } | "$KAFKAFS" --dump - | diff - "$TREE"
}

@test "huge files and endless streams are refused in bounded memory" {
    local name header='ZKSN\0\0\0\2\0\0\0\0\0\0\0\0'
    truncate -s 4G huge
    run -2 capped --check huge
    [[ $output == *"huge: larger than the limit of 2 GiB" ]]
    refused "limit of 2 GiB" capped --check - <huge
    refused "longer than the limit" capped --check - </dev/zero
    refused "duplicate path" capped --check <(printf %b "$header"; cat /dev/zero)
    refused "limit of 128 MiB" capped --check <(printf %b "$header\x7f\xff\xff\xff"; cat /dev/zero)
    for name in snapshot.30 log.32; do
        split $name $name
        truncate -s 4G $name/$name
        refused "$name: larger than the limit of 2 GiB" capped --dump $name
    done
    split bomb bomb
    head -c 16M /dev/zero | gzip >zeros.gz
    { gzip <bomb/log.32; for _ in {1..200}; do cat zeros.gz; done; } >bomb/log.32.gz
    rm bomb/log.32
    refused "limit of 200 times its compressed size" capped --dump bomb
}

@test "pipes are read, but devices and FIFOs without a writer are refused" {
    "$KAFKAFS" --dump <(cat "$TREE") | diff - "$TREE"
    "$KAFKAFS" --dump <(cat "$SAVED/3.8-gz/snapshot.24.gz") >dump
    mkfifo fifo
    refused "no process writes to" "$KAFKAFS" --check fifo
    refused "not a regular file" "$KAFKAFS" --check /dev/zero
    for name in snapshot.30 log.32; do
        split $name $name
        ln -f fifo $name/$name
        refused "$name: not a regular file" "$KAFKAFS" --dump $name
    done
}
