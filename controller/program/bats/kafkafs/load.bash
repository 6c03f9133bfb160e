# shellcheck shell=bash
# Throwaway kafkafs clusters for bats tests: `bats_load_library kafkafs`. See bats.md in kafkafs's documentation.

# kafkafs_start [--wait=none] [--brokers=N | --clone=SOURCE [--with-offsets]] [KEY=VALUE...] [-- OPTION...]
#
# Mounts a new cluster and returns when it has settled. Each KEY=VALUE is a setting of every broker, and each OPTION is
# passed to kafkafs. Exports KAFKAFS_MOUNT, KAFKAFS_CLUSTER (the directory with the log dirs) and KAFKAFS_BOOTSTRAP.
# Each change through the mount returns when the cluster has carried it out, or with --wait=none when it is stored.
kafkafs_start() {
    local brokers=3 source='' cloning=() mounting=() settings=() status=0 dir id file
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        if [[ $1 =~ ^--brokers=([1-9][0-9]*)$ ]]; then
            brokers=${BASH_REMATCH[1]}
        elif [[ $1 == --clone=?* ]]; then
            source=${1#*=}
        elif [ "$1" = --with-offsets ]; then
            cloning+=("$1")
        elif [[ $1 =~ ^--wait(=strict|=none)?$ ]]; then
            mounting+=("$1")
        elif [[ $1 == [!-]*=* ]]; then
            settings+=("$1")
        else
            printf 'kafkafs_start: %q is not --brokers=N, --clone=SOURCE or KEY=VALUE; options for kafkafs follow --\n' "$1" >&2
            return 2
        fi
        shift
    done
    [ $# = 0 ] || shift
    if [ -z "$source" ] && [ ${#cloning[@]} -gt 0 ]; then
        echo 'kafkafs_start: --with-offsets needs --clone=SOURCE' >&2
        return 2
    fi

    dir=$(mktemp -d "${BATS_TEST_TMPDIR:-${BATS_FILE_TMPDIR:?kafkafs_start runs in setup_file, setup or a test}}/kafkafs.XXXXXX") ||
        return
    export KAFKAFS_MOUNT=$dir/mnt KAFKAFS_CLUSTER=$dir/cluster KAFKAFS_BOOTSTRAP=
    mkdir "$KAFKAFS_MOUNT" || return
    if [ -n "$source" ]; then
        "${KAFKAFS:-kafkafs}" --clone "${cloning[@]}" "$source" "$KAFKAFS_CLUSTER" || return
        sed -i /^listeners=/d "$KAFKAFS_CLUSTER"/*.properties || return
    else
        mkdir "$KAFKAFS_CLUSTER" || return
        for ((id = 1; id <= brokers; id++)); do
            printf '%s\n' "broker.id=$id" "log.dirs=broker-$id" >"$KAFKAFS_CLUSTER/server-$id.properties" || return
        done
    fi
    # With port 0, a test takes no port that another program expects.
    for file in "$KAFKAFS_CLUSTER"/*.properties; do
        printf '%s\n' listeners=PLAINTEXT://127.0.0.1:0 "${settings[@]}" >>"$file" || return
    done

    _kafkafs_unmount_at_exit "$KAFKAFS_MOUNT"
    "${KAFKAFS:-kafkafs}" "${mounting[@]}" "$@" "$KAFKAFS_CLUSTER" "$KAFKAFS_MOUNT" || status=$?
    if [ "$status" != 0 ]; then
        _kafkafs_print_remedy "$dir"
        return "$status"
    fi
    _KAFKAFS_STARTED+=("$dir")
    kafkafs_settle || return
    # The mount succeeds with a broker that cannot start; a test should not.
    _kafkafs_no_broker_failed || return
    [[ $* == *listen=none* ]] || KAFKAFS_BOOTSTRAP=$(cat "$KAFKAFS_MOUNT/.state/bootstrap")
}

# _kafkafs_no_broker_failed: a state that cannot be read counts as a failure.
_kafkafs_no_broker_failed() {
    local brokers=$KAFKAFS_MOUNT/.state/brokers ids id state status=0
    ids=$(ls "$brokers") || return
    while read -r id; do
        [ -n "$id" ] || continue
        state=$(cat "$brokers/$id/state") || return
        if [[ $state == failed:* ]]; then
            echo "$brokers/$id/state:$state" >&2
            status=1
        fi
    done <<<"$ids"
    return "$status"
}

# kafkafs_settle [MOUNT]: waits until everything that was asked for so far has happened.
# shellcheck disable=SC2120 # tests pass the argument
kafkafs_settle() {
    cat "${1:-${KAFKAFS_MOUNT:?call kafkafs_start first}}/.state/settled" >/dev/null
}

# kafkafs_errors [MOUNT]: prints `.state/errors`. bats shows the output of teardown only when the test has failed.
kafkafs_errors() {
    local mount=${1:-${KAFKAFS_MOUNT:?call kafkafs_start first}}
    _kafkafs_print_file "$mount/.state/errors"
}

# _kafkafs_print_file FILE: prints the file under a heading, or nothing if it is empty. Fails if it cannot be read.
_kafkafs_print_file() {
    local text status=0
    text=$(timeout 10 cat "$1" 2>&1) || status=$?
    if [ "$status" != 0 ]; then
        echo "--- $1 cannot be read"
        [ "$status" != 124 ] || echo 'kafkafs has not responded for 10 seconds'
    elif [ -n "$text" ]; then
        echo "--- $1"
    fi
    [ -z "$text" ] || printf '%s\n' "$text"
    return "$status"
}

# kafkafs_stop: for teardown. Prints the errors and the problems of every cluster that this shell has started, unmounts
# it, and waits for its daemon. Fails if a write was lost, or a daemon has died or hangs.
kafkafs_stop() {
    local dir status=0
    for dir in "${_KAFKAFS_STARTED[@]}"; do
        _kafkafs_stop "$dir/cluster/metadata/lock" "$dir/mnt" || status=1
    done
    _KAFKAFS_STARTED=()
    return "$status"
}

# _kafkafs_stop LOCK MOUNT: the daemon holds the lock until it ends, and keeps its pid in it.
_kafkafs_stop() {
    local lock=$1 mount=$2 lost status=0
    if findmnt --mountpoint "$mount" >/dev/null; then # the test may have unmounted it
        kafkafs_errors "$mount" || status=1
        # The table only explains a failure, so it must not cause one.
        _kafkafs_print_file "$mount/.state/tables/problems" || true
        lost=$(_kafkafs_print_file "$mount/.state/lost_writes") || status=1
        if [ -n "$lost" ]; then
            printf '%s\n' "$lost"
            status=1
        fi
        _kafkafs_unmount "$mount" || status=1
    fi
    # Unlike the unmount, the signal also ends a daemon whose mount is still in use.
    flock -n "$lock" true || kill "$(<"$lock")" 2>/dev/null || true
    if ! flock -w 30 "$lock" true; then
        echo "kafkafs has not ended after 30 seconds, and is killed" >&2
        kill -9 "$(<"$lock")"
        status=1
    fi
    return "$status"
}

# _kafkafs_unmount MOUNT: root needs no fusermount3, also in a user namespace, and may not have it. For other users,
# fusermount3 fails without /etc/mtab, and a setuid umount does not.
_kafkafs_unmount() {
    umount -l "$1" 2>/dev/null || fusermount3 -uz "$1"
}

# _kafkafs_print_remedy DIR: after a failed mount, says what the machine lacks, if that is the cause. `--run` checks
# the machine and explains its own failure. It enters a user namespace only if that is the one way to mount.
_kafkafs_print_remedy() {
    local probe=$1/probe namespace status=0
    mkdir "$probe" || return 0
    printf '%s\n' broker.id=1 log.dirs=broker-1 listeners=PLAINTEXT://127.0.0.1:0 >"$probe/server-1.properties"
    namespace=$("${KAFKAFS:-kafkafs}" --run "$probe" -- readlink /proc/self/ns/user 2>"$probe/errors") || status=$?
    if [ "$status" = 125 ]; then # This status means that --run itself has failed.
        sed 's/^kafkafs:/kafkafs_start:/' "$probe/errors" >&2
    elif [ "$status" = 0 ] && [ "$namespace" != "$(readlink /proc/self/ns/user)" ]; then
        echo 'kafkafs_start: this user can mount only in a user namespace. Run the tests with: unshare -Urm bats ...' >&2
    fi
}

# A test that is killed runs no teardown. This process reads a pipe, which closes when the test's shell is gone.
_kafkafs_unmount_at_exit() {
    local pipe script
    script="$(declare -f _kafkafs_unmount); read -r _; _kafkafs_unmount \"\$0\""
    # shellcheck disable=SC2034 # the pipe is only held
    exec {pipe}> >(exec setsid -f "$BASH" -c "$script" "$1" >/dev/null 2>&1)
}
