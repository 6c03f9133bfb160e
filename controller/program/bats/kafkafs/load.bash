# shellcheck shell=bash
# Throwaway kafkafs clusters for bats tests: `bats_load_library kafkafs`. See bats.md in kafkafs's documentation.

# kafkafs_start [--wait=none] [--brokers=N | --clone=SOURCE [--with-offsets]] [--user=NAME...] [KEY=VALUE...] [-- OPTION...]
#
# Mounts a new cluster and returns when it has settled. Each KEY=VALUE is a setting of every broker, and each OPTION is
# passed to kafkafs. Exports KAFKAFS_MOUNT, KAFKAFS_CLUSTER (the directory with the log dirs) and KAFKAFS_BOOTSTRAP.
# Each change through the mount returns when the cluster has carried it out, or with --wait=none when it is stored.
# --user turns on the authorizer, and exports KAFKAFS_LOGINS, a directory with NAME.properties for each user.
kafkafs_start() {
    local brokers=3 source='' cloning=() mounting=() settings=() users=() status=0 dir id file
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        if [[ $1 =~ ^--brokers=([1-9][0-9]*)$ ]]; then
            brokers=${BASH_REMATCH[1]}
        elif [[ $1 == --clone=?* ]]; then
            source=${1#*=}
        elif [ "$1" = --with-offsets ]; then
            cloning+=("$1")
        elif [[ $1 == --user=* ]]; then
            _kafkafs_check_user "${1#*=}" || return
            users+=("${1#*=}")
        elif [ "$1" = --wait=none ]; then
            mounting+=("$1")
        elif [[ $1 == [!-]*=* ]]; then
            settings+=("$1")
        else
            printf 'kafkafs_start: %q is not --brokers=N, --clone=SOURCE, --user=NAME or KEY=VALUE; options for kafkafs follow --\n' \
                "$1" >&2
            return 2
        fi
        shift
    done
    [ $# = 0 ] || shift
    if [ -z "$source" ] && [ ${#cloning[@]} -gt 0 ]; then
        echo 'kafkafs_start: --with-offsets needs --clone=SOURCE' >&2
        return 2
    fi
    if [ ${#users[@]} -gt 0 ] && [[ $* == *listen=none* ]]; then
        echo 'kafkafs_start: --user needs a port, but -o listen=none opens none' >&2
        return 2
    fi

    dir=$(mktemp -d "${BATS_TEST_TMPDIR:-${BATS_FILE_TMPDIR:?kafkafs_start runs in setup_file, setup or a test}}/kafkafs.XXXXXX") ||
        return
    export KAFKAFS_MOUNT=$dir/mnt KAFKAFS_CLUSTER=$dir/cluster KAFKAFS_BOOTSTRAP=
    unset KAFKAFS_LOGINS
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
        printf '%s\n' "listeners=PLAINTEXT://127.0.0.1:0${users:+,SASL_PLAINTEXT://127.0.0.1:0}" "${settings[@]}" >>"$file" ||
            return
    done
    [ ${#users[@]} = 0 ] || _kafkafs_add_users "$dir/logins" "${users[@]}" || return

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
    [[ $* == *listen=none* ]] || KAFKAFS_BOOTSTRAP=$(cat "$KAFKAFS_MOUNT/.state/bootstrap") || return
    [ ${#users[@]} = 0 ] || _kafkafs_export_logins "$dir/logins"
}

# _kafkafs_check_user NAME: the name becomes a file name, a JAAS option and a principal, so it must need no escapes.
_kafkafs_check_user() {
    local LC_ALL=C
    if [ "$1" = ANONYMOUS ]; then
        echo 'kafkafs_start: ANONYMOUS is the super user of KAFKAFS_BOOTSTRAP; give --user another name' >&2
        return 2
    elif [[ ! $1 =~ ^[A-Za-z0-9_][A-Za-z0-9_.@-]{0,199}$ ]]; then
        printf 'kafkafs_start: --user=%q: a name has 1 to 200 of A-Z a-z 0-9 _ . @ -, and begins with none of . @ -\n' "$1" >&2
        return 2
    fi
}

# _kafkafs_add_users DIR NAME...: gives each user a random password, in its file in DIR and in the brokers' files.
_kafkafs_add_users() (
    local module='org.apache.kafka.common.security.plain.PlainLoginModule required' options='' name password file supers
    umask 077
    mkdir "$1" || return
    for name in "${@:2}"; do
        [ ! -e "$1/$name.properties" ] || continue
        password=$(od -An -N16 -tx1 /dev/urandom) || return
        password=${password// /}
        options+=" \"user_$name\"=\"$password\""
        printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN \
            "sasl.jaas.config=$module username=\"$name\" password=\"$password\";" >"$1/$name.properties" || return
    done
    for file in "$KAFKAFS_CLUSTER"/*.properties; do
        # The super users of a setting or of a clone stay.
        supers=$(sed -n 's/^super\.users *= *//p' "$file" | tail -n 1)
        chmod 600 "$file" || return
        printf '%s\n' authorizer.class.name=kafka.security.authorizer.AclAuthorizer "super.users=${supers:+$supers;}User:ANONYMOUS" \
            sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512 \
            "listener.name.sasl_plaintext.plain.sasl.jaas.config=$module$options;" >>"$file" || return
    done
)

# _kafkafs_export_logins DIR: adds the brokers' addresses to each login, and makes the directories for the users' ACLs.
# A broker keeps its ports when it restarts.
_kafkafs_export_logins() {
    local servers file
    servers=$(grep -ho '"SASL_PLAINTEXT://[^"]*' "$KAFKAFS_MOUNT"/brokers/ids/* | sed 's,.*//,,' | paste -sd,) || true
    if [ -z "$servers" ]; then
        echo 'kafkafs_start: --user needs the listener SASL_PLAINTEXT, but no broker has it; remove the setting listeners' >&2
        return 1
    fi
    for file in "$1"/*.properties; do
        echo "bootstrap.servers=$servers" >>"$file" || return
    done
    mkdir -p "$KAFKAFS_MOUNT"/kafka-acl{,-extended/prefixed}/{Topic,Group,Cluster,TransactionalId} || return
    export KAFKAFS_LOGINS=$1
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

# _kafkafs_print_file FILE [FILTER]: prints the file, or what the function FILTER leaves of it, under a heading. Prints
# nothing if that is empty. Fails if the file cannot be read.
_kafkafs_print_file() {
    local text status=0
    text=$(timeout 10 cat "$1" 2>&1) || status=$?
    [ "$status" != 0 ] || [ $# = 1 ] || text=$("$2" <<<"$text")
    if [ "$status" != 0 ]; then
        echo "--- $1 cannot be read"
        [ "$status" != 124 ] || echo 'kafkafs has not responded for 10 seconds'
    elif [ -n "$text" ]; then
        echo "--- $1"
    fi
    [ -z "$text" ] || printf '%s\n' "$text"
    return "$status"
}

# The sixth field of a request is its result. A client's retries are shown once, so that they hide no earlier failure.
_kafkafs_last_failures() {
    sed -E '/^([^ ]+ ){5}ok |^lost /d' | uniq -f 2 | tail -n 20
}

# kafkafs_stop: for teardown. Prints the errors, problems, faults and failed requests of every cluster that this shell has
# started, unmounts it, and waits for its daemon. Fails if a write was lost, or a daemon has died or hangs.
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
        # These files only explain a failure, so they must not cause one.
        _kafkafs_print_file "$mount/.state/tables/problems" || true
        _kafkafs_print_file "$mount/.state/faults" || true
        _kafkafs_print_file "$mount/.state/requests" _kafkafs_last_failures || true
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
