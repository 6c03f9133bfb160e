# Waiting where the work does not end: the disk of broker 3 is frozen.
# bats file_tags=asan,tsan
load ../../lib/mount

# mount_disk DIRECTORY: an empty filesystem that can be frozen.
mount_disk() {
    local image=$BATS_TEST_TMPDIR/${1##*/}.ext4
    mkdir -p "$1"
    truncate -s 64M "$image"
    mkfs.ext4 -q "$image"
    mount -o loop "$image" "$1"
    rmdir "$1/lost+found"
}
setup() {
    needs_loop_device
    mount_disk "$BATS_TEST_TMPDIR/cluster"
    new_cluster
    mount_disk "$D/3"
    start_kafkafs
    topic t '{"0":[1,3]}'
    freeze "$D/3"
}
TIMED_OUT='timed out'
FROZEN=()
freeze() {
    fsfreeze -f "$1"
    FROZEN+=("$1")
}
thaw_last() {
    fsfreeze -u "${FROZEN[-1]}"
    unset 'FROZEN[-1]'
}
thaw() {
    while [ ${#FROZEN[@]} -gt 0 ]; do thaw_last; done
}
teardown() {
    thaw
    end_cluster
}

# start_deletion: WRITER deletes t, and handles SIGCHLD and SIGALRM. This returns when only the frozen disk is left.
start_deletion() {
    perl -e '$SIG{CHLD} = $SIG{ALRM} = sub {}; mkdir shift or die $!' "$M/admin/delete_topics/t" 3>&- &
    WRITER=$!
    until_says ReplicaDeletionSuccessful replica_state t 0 1
}
# Prints the name and the state of each of the daemon's threads.
threads() { ps -L -o comm=,state= -p "$DAEMON" | tr -s ' '; }
early_ends() { grep -c 'the change was made' "$M/.state/errors" || true; }

# bats test_tags=slow
@test "a hanging disk fails each change that needs it, and SIGCHLD does not end that wait" {
    local status=0 other
    start_deletion
    topic other '{"0":[1,2]}' 3>&- &
    other=$!
    kill -CHLD "$WRITER"
    wait "$WRITER" || status=$?
    is "$status" 110 'the errno, ETIMEDOUT'
    reason 'ETIMEDOUT /admin/delete_topics/t: the change stays stored, but its work has made no progress for 10 seconds'
    reason 'cat .state/settled'

    # Later changes fail too if they need that disk, after the other brokers have done their work.
    for name in a b; do
        refused "$TIMED_OUT" topic $name '{"0":[1,3]}'
        reason "the disk of $D/3 hangs (broker 3)"
        [ -d "$D/1/$name-0" ]
    done
    refused "$TIMED_OUT" mkdir "$M/admin/delete_topics/a"
    grep "^critical broker-unreachable 3 .*$D/3 hangs" "$M/.state/tables/problems"

    # The others succeed, whether they began before or after that failure.
    wait "$other"
    topic c '{"0":[2,1]}'
    mkdir "$M/admin/delete_topics/c"
    gone c
    is "$(grep -c ETIMEDOUT "$M/.state/errors") $(early_ends)" '4 0'

    # settled still waits for everything.
    { settle && replicas_on_disk b; } >"$W/settled" 3>&- &
    topic d '{"0":[2]}'
    thaw
    wait $!
    is "$(<"$W/settled")" '1/b-0 3/b-0'
    gone t
    gone a
    is "$(grep -c broker-unreachable "$M/.state/tables/problems")" 0
    topic e '{"0":[3]}'
    [ -d "$D/3/e-0" ]
}

@test "a handled signal ends the wait, and the call succeeds" {
    start_deletion
    kill -ALRM "$WRITER"
    wait "$WRITER"
    reason 'a signal has ended the wait'
}

# bats test_tags=kernel
@test "a writer can be killed, also after a harmless signal, and its change goes on" {
    local status=0
    start_deletion
    kill -CHLD "$WRITER"
    replica_state t 0 3
    kill -KILL "$WRITER"
    wait "$WRITER" || status=$?
    is $status 137
    reason 'a signal has ended the wait'
    thaw
    settle
    gone t
}

@test "a refused change and a read do not wait for another writer's work" {
    start_deletion
    refused "$EINVAL" put_line "$M/brokers/topics/u" '{"partitions":0}'
    grep -r leader "$M/brokers/topics"
    thaw
    wait "$WRITER"
    is "$(early_ends)" 0
    gone t
}

@test "at an unmount, waiting writes to the tree and to .state succeed, and the next mount finishes the work" {
    start_deletion
    echo paused >"$M/.state/brokers/2/replication" 3>&- &
    until_says '*broker 2 replication paused*' cat "$M/.state/events"
    until_says paused cat "$M/.state/brokers/2/replication"
    kill "$DAEMON"
    wait "$WRITER"
    wait $!
    thaw
    daemon_ends 0
    grep 'delete_topics/t: the change was made, but kafkafs is shutting down' "$W/daemon.log"
    start_kafkafs
    gone t
}

@test "a change that commits during the shutdown gets the warning too" {
    freeze "$C"
    delete_topic t 3>&- &
    until_says '*store D*' threads
    kill "$DAEMON"
    until_says '!(*wait *)' threads
    thaw_last
    wait $!
    thaw
    daemon_ends 0
    grep 'delete_topics/t: the change was made, but kafkafs is shutting down' "$W/daemon.log"
}
