# The cluster directory: what may become one, what a copy of it works on, and which brokers it makes by itself.
load ../../lib/mount

setup() { new_cluster; }

# mounted [OPTION...] DIRECTORY: at $M, in the background
mounted() {
    "$KAFKAFS" "$@" "$M" 3>&- 4>&-
}
unmounted() {
    umount "$M"
    flock "${1-$C}/metadata/lock" true # Waits until the daemon has closed the store, even if it only reads it.
    "$KAFKAFS" --dump "${1-$C}" >/dev/null
}
# start_refused TEXT ARGUMENT...: one line that says so, and no mount
start_refused() {
    local text=$1
    shift
    run ! --separate-stderr timeout 20 "$KAFKAFS" "$@" </dev/null 3>&-
    is "${#stderr_lines[@]}" 1 "lines on stderr of kafkafs $*"
    [[ $stderr == *"$text"* ]] || fail "stderr: $stderr, want $text"
    run ! mountpoint -q "$M"
}
# everything DIRECTORY...: names, sizes and times of all that is in there
everything() {
    find "$@" -printf '%p %s %T@ %C@\n' | sort
}

# bats test_tags=slow
@test "a directory of Kafka's or ZooKeeper's is never made into a cluster" {
    mounted "$C"
    topic t '{"0":[1]}'
    settle
    unmounted
    cp -r "$D/1" "$W/bare"
    rm "$W"/bare/meta.properties
    mkdir -p "$W"/{zookeeper/version-2,saved,kraft/metadata/__cluster_metadata-0}
    touch "$W/saved/snapshot.1a"
    "$KAFKAFS" --dump "$C" >"$W/dump"
    before=$(everything "$D" "$C" "$W"/{bare,zookeeper,saved,kraft})
    while read -r dir what; do
        for options in "" --brokers=1 "-b $C/server-1.properties" "-o ro"; do
            start_refused "$dir: this is $what" $options "$dir" "$M"
        done
        start_refused "$dir: this is $what" --load "$dir"
    done <<EOF
$D/1 a Kafka log dir
$W/bare a Kafka log dir
$D/1/t-0 the log of one partition
$W/zookeeper a ZooKeeper data directory
$W/saved a ZooKeeper data directory
$C/metadata the metadata store
$W/kraft/metadata a Kafka log dir
EOF
    start_refused "$W/kraft/metadata: this is a Kafka log dir" "$W/kraft" "$M"
    is "$(everything "$D" "$C" "$W"/{bare,zookeeper,saved,kraft})" "$before"
}

@test "a copy of a cluster directory works on log dirs of its own, and so does one that was moved" {
    mounted --brokers=2 "$W/prod"
    topic t '{"0":[1,2]}'
    settle
    unmounted "$W/prod"
    cp -a "$W/prod" "$W/trial"
    before=$(everything "$W/prod")
    mounted "$W/trial"
    is "$(readlink "$M/.state/brokers/1/log_dirs/0")" "$W/trial/broker-1"
    delete_topic t
    settle
    [ ! -e "$W/trial/broker-1/t-0" ]
    unmounted "$W/trial"
    is "$(everything "$W/prod")" "$before"
    mv "$W/prod" "$W/moved"
    mounted "$W/moved"
    is "$(in_sync t 0)" 1,2
    is "$(leader_epoch t 0)" 0
    [ ! -e "$W/prod" ]
    unmounted "$W/moved"
}

@test "log dirs outside: a copy is refused until they are its own, a moved one until that is said" {
    mounted "$C"
    topic t '{"0":[1,2,3]}'
    settle
    unmounted
    cp -a "$C" "$W/trial"
    before=$(everything "$C" "$D" "$W/trial" | grep -v /metadata)
    start_refused "$W/trial/server-1.properties: " "$W/trial" "$M"
    start_refused "$C/server-1.properties: " -b "$C/server-1.properties" "$W/trial" "$M"
    is "$(everything "$C" "$D" "$W/trial" | grep -v /metadata)" "$before"
    # the tree can be looked at
    mounted -o ro "$W/trial"
    is "$(leader t 0)" 1
    unmounted "$W/trial"
    for b in 1 2 3; do sed -i "s|^log.dirs=.*|log.dirs=logs-$b|" "$W/trial/server-$b.properties"; done
    mounted "$W/trial"
    # it stays a copy
    rm "$M/brokers/ids/3"
    cp "$C/server-3.properties" "$W/trial"
    refused "$EPERM" touch "$M/brokers/ids/3"
    reason "$W/trial/server-3.properties: log dir $D/3 is outside"
    echo log.dirs=logs-3 >>"$W/trial/server-3.properties"
    touch "$M/brokers/ids/3"
    delete_topic t
    settle
    unmounted "$W/trial"
    is "$(replicas_on_disk t)" "1/t-0 2/t-0 3/t-0"
    # at the end of a link it is the same directory
    ln -s "$C" "$W/link"
    mounted "$W/link"
    unmounted
    mv "$C" "$W/moved"
    start_refused "if not, rm $W/moved/metadata/brokers" "$W/moved" "$M"
    truncate -s 20 "$W/moved/metadata/brokers"
    start_refused "$W/moved/metadata/brokers: the file is damaged" "$W/moved" "$M"
    rm "$W/moved/metadata/brokers"
    mounted "$W/moved"
    is "$(in_sync t 0)" 1,2,3
    unmounted "$W/moved"
}

@test "a copy whose log dir is a link to the outside" {
    mkdir "$W/disk"
    mkdir "$W/prod"
    ln -s "$W/disk" "$W/prod/broker-1"
    mounted --brokers=1 "$W/prod"
    unmounted "$W/prod"
    mounted "$W/prod"
    unmounted "$W/prod"
    cp -a "$W/prod" "$W/trial"
    start_refused "log dir $W/disk is outside" "$W/trial" "$M"
}

@test "absolute log dirs inside, as earlier versions wrote them: a copy, or a moved one, says which to correct" {
    mounted --brokers=1 "$W/prod"
    topic t '{"0":[1]}'
    settle
    unmounted "$W/prod"
    sed -i "s|^log.dirs=|&$W/prod/|" "$W/prod/server-1.properties"
    rm "$W/prod/metadata/brokers"
    cp -a "$W/prod" "$W/trial"
    start_refused "$W/trial/broker-1" "$W/trial" "$M"
    mounted "$W/prod"
    unmounted "$W/prod"
    rm -r "$W/trial"
    mv "$W/prod" "$W/trial"
    start_refused "$W/trial/broker-1" "$W/trial" "$M"
    [ ! -e "$W/prod" ]
    sed -i "s|$W/prod/||" "$W/trial/server-1.properties"
    mounted "$W/trial"
    is "$(leader t 0)" 1
    unmounted "$W/trial"
}

@test "a broker whose properties file is elsewhere is not replaced by an empty one" {
    mv "$C/server-3.properties" "$W/three.properties"
    mounted -b "$W/three.properties" "$C"
    topic t '{"0":[1,3]}'
    settle
    unmounted
    mounted "$C"
    refused "$EPERM" touch "$M/brokers/ids/3"
    reason "EPERM /brokers/ids/3: broker 3 has log dirs outside the cluster directory ($D/3)"
    reason "write $C/server-3.properties, or mount with -b FILE"
    [ ! -e "$C/server-3.properties" ]
    delete_topic t
    settle
    [ -e "$M/admin/delete_topics/t" ]
    is "$(replicas_on_disk t)" 3/t-0
    # the remedy
    cp "$W/three.properties" "$C/server-3.properties"
    touch "$M/brokers/ids/3"
    settle
    gone t
    # a file that is lost while the broker is known is no other case
    rm "$C/server-3.properties" "$M/brokers/ids/3"
    refused "$EPERM" touch "$M/brokers/ids/3"
    [[ $(broker_state 3) == "failed: broker 3 has log dirs outside"* ]]
    unmounted
    start_refused "broker 3 has log dirs outside" --brokers=3 "$C" "$M"
}

@test "a broker that the directory made itself gets its file again; so does one that topics name before it comes" {
    mounted --brokers=1 "$W/own"
    topic t '{"0":[1,2]}'
    settle
    touch "$M/brokers/ids/2"
    settle
    is "$(in_sync t 0)" 1,2
    rm "$M/brokers/ids/2" "$W/own/server-2.properties"
    touch "$M/brokers/ids/2"
    settle
    is "$(in_sync t 0)" 1,2
    unmounted "$W/own"
}

@test "a loaded dump: where its brokers' log dirs are has to be said" {
    mounted "$C"
    topic t '{"0":[1,2]}'
    unmounted
    "$KAFKAFS" --dump "$C" >"$W/dump"
    "$KAFKAFS" --load "$W/new/deep" <"$W/dump"
    mounted "$W/new/deep"
    refused "$EPERM" touch "$M/brokers/ids/1"
    reason "topics have replicas on broker 1, whose log dirs are unknown"
    touch "$M/brokers/ids/3" # nothing is on it
    unmounted "$W/new/deep"
    rm "$W/new/deep/server-3.properties"
    mounted --brokers=2 "$W/new/deep"
    is "$(in_sync t 0)" 1,2
    unmounted "$W/new/deep"
    start_refused "the input is empty" --load "$W/other/deep"
    [ ! -e "$W/other" ]
}

@test "--brokers=N: N brokers, or the reason why not; a new directory with its parents" {
    start_refused "$W/new/one: $ENOENT (--brokers=N" "$W/new/one" "$M"
    start_refused "$W/new/one: $ENOENT" -o ro --brokers=2 "$W/new/one" "$M"
    start_refused "mount point $W/none: $ENOENT" --brokers=2 "$W/new/one" "$W/none"
    start_refused "the mount would hide" --brokers=2 "$M/one" "$M"
    [ ! -e "$W/new" ]
    [ ! -e "$M/one" ]
    cd "$W"
    for n in 2 2 4; do
        mounted --brokers=$n new/one/
        is "$(ls "$M/brokers/ids" | wc -l)" $n
        unmounted "$W/new/one"
    done
    start_refused "--brokers=3: the directory already has properties files for 4 brokers; to mount the cluster as it is, leave out --brokers" \
        --brokers=3 "$W/new/one" "$M"
    mv "$W/new/one/server-4.properties" "$W/new/one/x.properties"
    sed -i s/^broker.id=4/broker.id=7/ "$W/new/one/x.properties"
    start_refused "$W/new/one/x.properties" --brokers=5 "$W/new/one" "$M"
    is "$(cd "$W/new/one"; echo *.properties)" "server-1.properties server-2.properties server-3.properties x.properties"
}

@test "a directory that has only other files becomes a cluster only with --brokers or -b" {
    local name
    mkdir -p "$W"/{text,hidden/.git,java,nested/metadata,disk/lost+found}
    echo text >"$W/text/notes"
    echo org.gradle.caching=true >"$W/java/gradle.properties"
    before=$(everything "$W"/{text,hidden,java,nested})
    for name in text hidden java nested; do
        start_refused 'it has files, but no cluster; --brokers=N' "$W/$name" "$M"
        start_refused 'it has files, but no cluster' --run "$W/$name" -- true
    done
    is "$(everything "$W"/{text,hidden,java,nested})" "$before"
    "$KAFKAFS" --run "$W/disk" -- true 3>&-
    "$KAFKAFS" --brokers=1 --run "$W/text" -- true 3>&-
    "$KAFKAFS" -b "$C/server-1.properties" --run "$W/hidden" -- true 3>&-
    "$KAFKAFS" --run "$W/hidden" -- true 3>&-
}

@test "a mount says why each broker did not start, and fails with --brokers" {
    mounted --brokers=3 "$W/new"
    unmounted "$W/new"
    use_free_ports "$W/new"
    echo num.partitions=x >>"$W/new/server-1.properties"
    start_refused 'broker 1 did not start: ' --brokers=3 "$W/new" "$M"
    [[ $stderr == *num.partitions* ]]
    flock -n "$W/new/metadata/lock" true
    run -125 "$KAFKAFS" --brokers=3 --run "$W/new" -- touch "$W/ran" 3>&-
    [ ! -e "$W/ran" ]

    echo cluster.id=other >>"$W/new/broker-3/meta.properties"
    mounted "$W/new" 2>"$W/said"
    is "$(cut -d: -f1-3 "$W/said" | xargs)" 'kafkafs: warning: broker 1 did not start kafkafs: warning: broker 3 did not start'
    is "$(ls "$M/brokers/ids")" 2
    unmounted "$W/new"
}

@test "a directory without brokers mounts, with one warning that names --brokers=N" {
    local warning='this cluster has no brokers, .* --brokers=N$'
    mkdir "$W/notes"
    mounted "$W/notes" 2>"$W/stderr"
    is "$(grep -c "^kafkafs: warning: $warning" "$W/stderr") $(grep -c "WARN /brokers/ids: $warning" "$M/.state/errors")" '1 1'
    unmounted "$W/notes"
    C=$W/notes start_kafkafs
    stop_kafkafs
    is "$(grep -c "$warning" "$W/daemon.log")" 1
    is "$("$KAFKAFS" --run -o write "$W/notes" -- true 2>&1 | grep -c "$warning")" 1
    mounted -o ro "$W/notes" 2>"$W/stderr"
    unmounted "$W/notes"
    flock "$W/notes/metadata/lock" true # A dump shares the lock with a read-only daemon, so it has not waited for its end.
    mounted -b "$C/server-1.properties" "$W/notes" 2>>"$W/stderr"
    unmounted "$W/notes"
    is "$(cat "$W/stderr")" ''
}

@test "a command on a mounted cluster directory prints a cd that works" {
    local place="$W/it's \$mounted"
    mkdir "$place"
    "$KAFKAFS" "$C" "$place" 3>&- 4>&-
    { "$KAFKAFS" --run "$C" -- true || "$KAFKAFS" "$C" "$M" || "$KAFKAFS" "$C" "$place" || true; } 2>"$W/said"
    fusermount3 -u "$place"
    is "$(sed 's/.*: cd /cd /; s/$/ \&\& pwd/' "$W/said" | sh)" "$(printf '%s\n' "$place"{,,})"
}
