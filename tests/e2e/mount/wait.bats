# A change returns when its work is done.
# wait_limits.bats has the waits that end early, and tests/live/waits.py the live clusters.
# bats file_tags=early,asan,tsan
# shellcheck disable=SC2016 # Inner shells expand their own variables.
load ../../lib/mount
load ../../lib/proxy

ALL='{"0":[1,2,3]}'
PLAN='{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'

setup() {
    new_cluster
    start_kafkafs
    cd "$M" || return
}
remount() {
    cd / && stop_kafkafs
    start_kafkafs "$@"
    cd "$M" || return
}
has_no_errors() { is "$(cat .state/errors)" '' errors; }

# cycles WRITERS ROUNDS: each writer creates and deletes its topic, and checks the result with its next system calls.
# Another thread keeps filling the kernel's caches.
cycles() {
    python3 - "$D" "$@" <<'P'
import concurrent.futures, os, pathlib, sys, threading
logs, writers, rounds = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])

def check(t, present):
    for path in (f'{logs}/3/{t}-1', f'brokers/topics/{t}/partitions/1/state', f'brokers/topics/{t}', f'config/topics/{t}',
                 f'.state/brokers/2/metadata/{t}'):
        assert os.path.exists(path) == present, f'not done: {path}'
    for _ in range(2):
        assert (t in os.listdir('brokers/topics')) == present, f'not done: the listing, for {t}'
    assert not os.path.exists(f'admin/delete_topics/{t}') and t not in os.listdir('admin/delete_topics'), 'not done: the marker'

def write(t):
    for _ in range(rounds):
        pathlib.Path(f'brokers/topics/{t}').write_text('{"partitions":2,"replication_factor":3,"config":{"flush.ms":"1"}}')
        check(t, True)
        os.mkdir(f'admin/delete_topics/{t}')
        check(t, False)

def read():
    while True:
        list(os.walk('.'))

threading.Thread(target=read, daemon=True).start()
with concurrent.futures.ThreadPoolExecutor(writers) as pool:
    list(pool.map(write, [f't{n}' for n in range(writers)]))
P
}

@test "beside other writers and a reader, the next system call sees each creation and deletion" {
    cycles 4 25
    has_no_errors
}

@test "control: with --wait=none, the same writers see unfinished work" {
    remount --wait=none
    run -1 cycles 4 1000
    [[ $output == *'not done: '* ]]
}

# bats test_tags=kernel
@test "a listing that the kernel has cached shows the work of a change, although no directory is opened by a request" {
    topic t "$ALL"
    python3 - <<'P'
import os
for n in range(1, 100):
    assert len(os.listdir('brokers/topics/t/partitions')) == n
    with open('brokers/topics/t/.data', 'w') as f:
        f.write('{"version":1,"partitions":{%s}}' % ','.join(f'"{p}":[1,2,3]' for p in range(n + 1)))
P
    list_all() { perl -e 'for (0 .. 99) { opendir D, "brokers/topics/t/partitions/$_" or die; print "$_\n" for readdir D }'; }
    list_all >"$W/first"
    local before after
    before=$(awk '/syscr/ { print $2 }' "/proc/$DAEMON/io")
    list_all >"$W/second"
    after=$(awk '/syscr/ { print $2 }' "/proc/$DAEMON/io")
    is "$(grep -c state "$W/second")" 100
    # Each of the 100 directories takes two requests. Opening and closing it would take two more.
    ((after - before < 300))
}

@test "each way to ask for a deletion waits" {
    local command
    for command in 'mkdir -p t' 'touch t' ': >t' 'echo now >t' 'echo "{\"version\":1,\"topics\":[\"t\"]}" >.data' \
        'touch ../../x; mv ../../x t'; do
        topic t "$ALL"
        cd admin/delete_topics
        eval "$command"
        cd "$M"
        gone t
    done
}

@test "a paused or stuck deletion succeeds at once, and the command that frees it waits for its end" {
    topic t "$ALL"
    echo paused >.state/brokers/3/deletion
    delete_topic t
    is "$(replicas_on_disk t)" 3/t-0
    printf running >.state/brokers/3/deletion # Without a newline, the close makes the change.
    [ ! -e brokers/topics/t ]
    topic t "$ALL"
    rm brokers/ids/1
    is "$(leader t 0)" 2
    delete_topic t
    is "$(replicas_on_disk t)" 1/t-0
    touch brokers/ids/1
    gone t
    run -1 grep 'the change was made' .state/errors
}

@test "a touch that lets a deletion end succeeds, although the marker is gone" {
    needs_root 'mount a disk'
    topic t '{"0":[1]}'
    mkdir "$D/1/t-0/in"
    mount -t tmpfs none "$D/1/t-0/in"
    touch admin/delete_topics/t
    grep 'could not delete' .state/topics/t/deletion
    umount "$D/1/t-0/in"
    perl -e 'utime undef, undef, "admin/delete_topics/t" or die $!'
    gone t
}

@test "moves, elections, brokers and new partitions are done when their commands return" {
    topic t "$ALL"
    echo stopped >.state/brokers/1/state
    [ ! -e brokers/ids/1 ]
    echo running >.state/brokers/1/state
    [ -e brokers/ids/1 ]
    cat .state/plans/preferred_leaders >admin/preferred_replica_election
    is "$(leader t 0) $(echo admin/*)" '1 admin/delete_topics'
    echo 1 >.state/admin/max_moves
    echo 1M >.state/admin/throttle
    { printf %s "$PLAN" && echo; } >admin/reassign_partitions
    [ ! -e admin/reassign_partitions ]
    is "$(replicas_on_disk t) $(cat config/*/[t123] | grep -c throttled)" '2/t-0 0'
    mkdir brokers/topics/t/partitions/1
    [ -e brokers/topics/t/partitions/1/state ]
    rm controller
    [ -e controller ]
    has_no_errors
}

@test "a confirmation waits for the write that it applies" {
    remount -o confirm
    topic t "$ALL"
    refused "$EPERM" delete_topic t
    ls .state/held >.state/confirm
    gone t
}

@test "a value that is stored at a close waits there" {
    remount -o raw
    put brokers/topics/t "{\"version\":1,\"partitions\":$ALL}"
    [ -d "$D/3/t-0" ]
    : >admin/delete_topics/t
    [ ! -e brokers/topics/t ]
}

@test "the warnings of the work come before the next command" {
    run -0 "$KAFKAFS" --brokers=1 --run "$W/demo" -- sh -c '
        mkdir -p brokers/topics/t/partitions/0; rm -r brokers/topics/t; echo next >&2' 3>&-
    [[ $output == *"only the topic's znode was removed"*$'\nnext' ]]
}

# bats test_tags=kernel
@test "inotify still reports the end of a deletion" {
    topic t "$ALL"
    timeout 20 inotifywait -e delete_self brokers/topics/t 2>"$W/watcher" 3>&- &
    until_says '*established*' cat "$W/watcher"
    delete_topic t
    gone t
    wait $!
}

@test "inotify reports every deletion while others poll the same name" {
    cat >"$W/watch.py" <<'P'
import ctypes, os, pathlib, select, threading
IN_DELETE_SELF = 0x400
libc = ctypes.CDLL(None)
inotify, topic = libc.inotify_init(), 'brokers/topics/none'

def poll():
    while True:
        os.path.exists(f'{topic}/partitions/0/state')

for _ in range(3):
    threading.Thread(target=poll, daemon=True).start()
for n in range(150):
    topic = f'brokers/topics/t{n}'
    pathlib.Path(topic).write_text('{"partitions":1,"replication_factor":3}')
    pathlib.Path('.state/settled').read_text()
    assert libc.inotify_add_watch(inotify, topic.encode(), IN_DELETE_SELF) > 0
    os.mkdir(f'admin/delete_topics/t{n}')
    assert select.select([inotify], [], [], 10)[0], f'no event for {topic}'
    pathlib.Path('.state/settled').read_text()
    os.read(inotify, 4096)
P
    python3 "$W/watch.py"
    remount
    python3 "$W/watch.py"
}

# delete_through_kafka: runs in the background, and leaves the output in $W/out.
delete_through_kafka() {
    XDG_STATE_HOME=$W/state "$KAFKAFS" -o write --run "kafka://$(cat .state/bootstrap)" -- \
        sh -c 'mkdir admin/delete_topics/t && echo "left: $(ls "$0/3" | grep -c t-0)"' "$D" >"$W/out" 2>&1 3>&- &
}

@test "kafka://: in ZooKeeper mode a deletion waits for the disks, but not for a dead broker" {
    topic t "$ALL"
    echo paused >.state/brokers/3/deletion
    delete_through_kafka
    until_says ReplicaDeletionSuccessful replica_state t 0 1
    until_says '*deletions*' sh -c 'ps -L -o comm= --ppid "$0"' $!
    echo running >.state/brokers/3/deletion
    wait $!
    grep -x 'left: 0' "$W/out"
    run -1 grep WARN "$W/out"
    gone t

    topic t "$ALL"
    rm brokers/ids/3
    delete_through_kafka
    wait $!
    grep 'the deletion finishes when the broker returns' "$W/out"
    run -1 grep 'the change was made' "$W/out"
}

@test "kafka://: a deletion whose end the user may not ask about succeeds with a warning" {
    topic t "$ALL"
    cd "$W"
    H=$M start_proxy
    echo 29 >"$P/error.CreateTopics"
    XDG_STATE_HOME=$W/state run -0 "$KAFKAFS" -o write --run "$C" -- mkdir admin/delete_topics/t
    [[ $output == *'cannot wait for its end: '*TOPIC_AUTHORIZATION_FAILED* ]]
}

@test "a creation that meets a deletion gets a line that says where to look" {
    local command count=0
    topic t "$ALL"
    echo paused >.state/brokers/3/deletion
    delete_topic t
    for command in 'mkdir brokers/topics/t' 'busybox mkdir brokers/topics/t' \
        'busybox mkdir brokers/topics/t/partitions/1' 'echo "$0" >brokers/topics/t/.data' \
        'echo "{\"topics\":{\"t\":$0}}" >.state/admin/create_topics'; do
        run ! bash -c "$command" '{"partitions":1}'
        reasons . | grep 'being deleted.*cat .state/topics/' || fail "no line for $command"
        count=$(grep -c "being deleted" .state/errors)
        settle
    done
    ls -lR brokers/topics
    topic other "$ALL"
    refused "$EEXIST" mkdir brokers/topics/other
    is "$(grep -c "being deleted" .state/errors)" "$count"
}

@test "--run names a hosted cluster in the variables of the bats library, whatever they were" {
    local show='echo "${KAFKAFS_CLUSTER-unset} ${KAFKAFS_BOOTSTRAP-unset}"'
    cd "$W"
    is "$("$KAFKAFS" --run "kafka://$(cat "$M/.state/bootstrap")" -- sh -c "$show")" 'unset unset'
    stop_kafkafs
    export KAFKAFS_CLUSTER=a KAFKAFS_BOOTSTRAP=b
    run -0 "$KAFKAFS" --run cluster -- sh -c "$show; cat .state/bootstrap"
    is "${lines[0]}" "$C ${lines[1]}"
    is "$("$KAFKAFS" -o listen=none --run cluster -- sh -c "$show")" "$C "
    is "$("$KAFKAFS" -o ro --run cluster -- sh -c "$show")" "$C "
    mkdir no-brokers
    run -0 "$KAFKAFS" --run no-brokers -- sh -c "$show"
    is "${lines[-1]}" "$W/no-brokers "
    [[ $output != *bootstrap* ]]
}
