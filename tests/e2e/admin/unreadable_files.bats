# The undo script and the manual's loops, when a file disappears just before it is opened or cannot be read. strace
# makes the system calls on that one file fail, whichever program makes them.
load ../../lib/mount
load ../../lib/moves

setup() {
    new_cluster
    needs_ptrace
    start_kafkafs -o guard
    topic t '{"0":[1]}'
    settle
    cd "$M" || return
}

# failing CALLS ERROR FILE COMMAND...: runs the command, in which these calls fail for the file.
failing() {
    strace -f --quiet=all -o "$W/trace" -P "$3" -P "$3/" -e "inject=$1:error=$2" "${@:4}"
}
# undo_without FILE: runs the saved script. A test such as [ -e FILE ] succeeds, but the file is gone when it is opened.
undo_without() {
    run -1 failing openat ENOENT "$1" dash -eu "$W/undo"
    grep -q INJECTED "$W/trace"
    [[ $output == 'skipped, changed since'* && $output != *failed* && $output != *"$ENOENT"* ]]
}
# undo_cannot_read FILE: the script must fail, change nothing, and not even try to write the file.
undo_cannot_read() {
    cat .state/undo >"$W/undo"
    unchanged run -1 failing %file EIO "$1" dash -eu "$W/undo"
    diff "$W/undo" .state/undo
    run -1 grep O_WRONLY "$W/trace"
}
# The undo script of the new mount has no steps.
remount() {
    cd /
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M" || return
}

@test "undo: a plan that ends just before it is read is no error" {
    echo '{"version":1,"partitions":{"0":[1]}}' >brokers/topics/slow
    settle
    TOPIC=slow apply 0:3
    remount
    echo paused >.state/brokers/3/replication
    apply 0:3
    settle
    cp .state/undo "$W/undo"
    # The fault would also hit a write to the plan. With this other target, the script only reads it.
    apply 0:2,3
    settle
    [ -e "$PLAN" ]
    undo_without "$PLAN"
}

@test "undo: a group that disappears just before it is read is no error" {
    mkdir .state/groups/g
    echo 't 0 0' >.state/groups/g/offsets
    cp .state/undo "$W/undo"
    undo_without .state/groups/g/offsets
}

@test "undo: an unreadable config does not count as one without the key" {
    echo flush.ms=1 >>config/topics/t
    remount
    echo -flush.ms >>config/topics/t
    undo_cannot_read config/topics/t
}

@test "undo: an unreadable plan or assignment does not count as a finished or changed move" {
    apply 0:2
    settle
    undo_cannot_read "$PLAN"
    undo_cannot_read brokers/topics/t/.data
}

@test "undo: an unreadable limit does not count as changed" {
    max_moves 2
    undo_cannot_read .state/admin/max_moves
}

@test "undo: a group with unreadable offsets does not count as empty" {
    mkdir .state/groups/g
    echo 't 0 0' >.state/groups/g/offsets
    undo_cannot_read .state/groups/g/offsets
}

@test "undo: an unreadable znode does not count as absent, changed or empty" {
    printf old >note
    remount
    rm note
    undo_cannot_read note
    remount
    printf new >note
    undo_cannot_read note
    remount
    mkdir notes
    undo_cannot_read notes
}

# goes_on_waiting PAGE PATTERN FILE: the loop that begins with this pattern ends at once, unless the file is unreadable.
goes_on_waiting() {
    {
        echo 'TOPIC=t; sleep() { exit 7; }'
        awk -v start="$2" '$0 ~ "^ *(while|until) .*" start { inside = 1 } inside { print } inside && /done$/ { exit }' \
            "$BATS_TEST_DIRNAME/../../../docs/$1"
    } >"$W/loop"
    run -0 dash "$W/loop"
    run -7 failing %file EIO "$3" dash "$W/loop"
}

@test "the manual's loops do not take an unreadable list for an empty one" {
    goes_on_waiting guide/recipes.md under_replicated .state/partitions/under_replicated
    mkdir -p "$W"/zk/{brokers/ids,admin/delete_topics/t2}
    cd "$W"
    goes_on_waiting recovery.md brokers/ids zk/brokers/ids
    goes_on_waiting recovery.md delete_topics zk/admin/delete_topics
    mkdir zk/admin/delete_topics/t
    run -7 dash loop
}
