# A store that cannot keep a change acknowledges none, and is not healthy.
# shellcheck disable=SC2030,SC2031 # Each test has its own cluster in C.
load ../../lib/mount

setup() { new_cluster; }
thaw() {
    [ -z "${FROZEN-}" ] || fsfreeze -u "$FROZEN"
    FROZEN=
}
teardown() {
    thaw
    end_cluster
}
start() {
    start_kafkafs
    topic kept '{"0":[1]}'
    store_is_healthy
}
store_is_healthy() {
    run -0 cat "$M/.state/tables/problems"
    [[ $output != *store-failed* ]]
}
# store_has_failed TEXT
store_has_failed() {
    grep "^critical store-failed - .*$1" "$M/.state/tables/problems"
    grep ^CRITICAL "$M/.state/status"
}
# is_lost TEXT: the status says so even before a write.
is_lost() {
    store_has_failed "$1"
    refused 'Input/output error' topic new '{"0":[1]}'
    reason "$1"
    refused "$EROFS" delete_topic kept
    is "$(ls "$M/brokers/topics")" kept
    is "$(replicas_on_disk kept)" 1/kept-0
    store_has_failed "$1"
}
# own_disk MOUNT_ARGUMENT...: mounts that disk as the store's directory.
own_disk() {
    mkdir "$C/metadata"
    mount "$@" "$C/metadata"
    chmod 700 "$C/metadata"
}

@test "a removed store acknowledges no change, also not to a Kafka client" {
    start
    rm -r "$C/metadata"
    is_lost 'was removed'
    run -2 "$KAFKAFS" --status "$C"
    run -1 env XDG_STATE_HOME="$W" "$KAFKAFS" -o write --run "kafka://$(<"$M/.state/bootstrap")" -- mkdir admin/delete_topics/kept
    refused "$EROFS" rm "$M/brokers/ids/2"
}

@test "a store that was renamed gets no refused change, and works again at the next mount" {
    start
    mv "$C/metadata" "$C/away"
    is_lost 'moved away'
    mv "$C/away" "$C/metadata"
    store_has_failed 'until the next mount'
    stop_kafkafs
    start_kafkafs
    is "$(ls "$M/brokers/topics")" kept
    store_is_healthy
}

@test "a replaced store is noticed, although its old file still has a name" {
    start
    ln "$C/metadata/data.mdb" "$W/link"
    cp -p "$W/link" "$W/copy"
    mv "$W/copy" "$C/metadata/data.mdb"
    is_lost 'was replaced'
}

@test "a backup that is copied over the store is noticed, and stays as it is" {
    start
    cp "$C/metadata/data.mdb" "$W/backup"
    put "$M/later" 1
    cp "$W/backup" "$C/metadata/data.mdb"
    is_lost 'was overwritten'
    stop_kafkafs
    cmp "$W/backup" "$C/metadata/data.mdb"
}

@test "an emptied store is noticed" {
    start
    : >"$C/metadata/data.mdb"
    is_lost 'was overwritten'
}

@test "another store with the same number of commits is noticed" {
    rm "$C"/*.properties # Without brokers, the number of commits does not depend on timing.
    mkdir "$W/other"
    "$KAFKAFS" --run "$W/other" -- sh -c 'echo theirs >note'
    # shellcheck disable=SC2016 # The inner shell expands it.
    run -1 "$KAFKAFS" --run "$C" -- sh -c 'echo ours >note; cp "$0" "$1"; mkdir more' {"$W/other","$C"}/metadata/data.mdb
    [[ $output == *'was overwritten'* ]]
}

@test "control: a cluster directory that is moved, touched or linked keeps working" {
    sed -i "s,^log.dirs=$D/,log.dirs=broker-," "$C"/*.properties
    start
    touch "$C/metadata/data.mdb"
    ln "$C/metadata/data.mdb" "$W/link"
    mv "$C" "$W/moved"
    C=$W/moved
    settle
    topic new '{"0":[1]}'
    [ -d "$C/broker-1/new-0" ]
    kill_broker 1
    start_broker 1
    [ ! -e "$W/cluster" ]
    mv "$C" "$W/again"
    C=$W/again
    settle
    is "$(readlink "$M/.state/brokers/1/logs/new-0")" "$C/broker-1/new-0"
    run -1 grep -v disk-full "$M/.state/tables/problems"
    is "$(cat "$M/.state/topics/new/size")" 0
    stop_kafkafs
    start_kafkafs
    is "$(leader new 0)" 1
}

@test "a full store is critical until there is space again" {
    needs_root 'fill a disk'
    own_disk -t tmpfs -o size=8m none
    start
    run ! cp /dev/zero "$C/metadata/filler"
    store_has_failed 'No space left'
    rm "$C/metadata/filler"
    store_is_healthy
    topic new '{"0":[1]}'
}

@test "a store that has reached a limit which df does not show is critical too" {
    start
    printf '%0900000d' 0 >"$W/large"
    prlimit --pid "$DAEMON" --fsize="$(stat -c %s "$C/metadata/data.mdb"):"
    run exact_dd if="$W/large" of="$M/large" bs=1M
    reason 'no space left'
    store_has_failed 'No space left'
    prlimit --pid "$DAEMON" --fsize=unlimited:
    store_is_healthy
}

@test "a store whose disk has turned read-only is critical" {
    needs_loop_device
    mkfs.ext4 -q "$W/image" 16M
    own_disk -o loop,errors=remount-ro "$W/image"
    start
    mount -o remount,abort "$C/metadata"
    store_has_failed ''
    run ! topic new '{"0":[1]}'
    store_has_failed 'until the next mount'
}

# bats test_tags=slow
@test "a store whose disk hangs is unknown at first, and then fails each write that needs it" {
    needs_loop_device
    mkfs.ext4 -q "$W/image" 16M
    own_disk -o loop "$W/image"
    start
    fsfreeze -f "$C/metadata"
    FROZEN=$C/metadata
    refused 'timed out' topic new '{"0":[1]}' 3>&- &
    local first=$!
    refused 'timed out' rm "$M/brokers/ids/2" 3>&- &
    until_says '*unknown store-failed - *' cat "$M/.state/tables/problems"
    wait "$first"
    wait $!
    grep 'ETIMEDOUT /brokers/topics/new: .* its change may still be made' "$M/.state/errors"
    store_has_failed 'has not responded for 10 seconds'
    refused 'timed out' mkdir "$M/admin/delete_topics/kept"
    reason 'this change was not made'
    echo paused >"$M/.state/brokers/3/replication"
    thaw
    settle
    is "$(cd "$M/brokers/topics" && echo *) $(replicas_on_disk new) $(broker_state 2)" 'kept new 1/new-0 stopped'
    mkdir "$M/admin/delete_topics/kept"
    store_is_healthy
}
