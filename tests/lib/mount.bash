# Loaded by every file of tests/e2e. A test gets a cluster of three brokers on real log directories:
#   W  its scratch directory        M  the mount point
#   C  the cluster directory        D  the parent of the brokers' log dirs, $D/1 to $D/3
# The default setup mounts it, the default teardown unmounts it and looks at the daemon's exit status and at the
# reports of the sanitizers. A file with other needs defines setup of its own, from the same pieces.
bats_require_minimum_version 1.5.0
# shellcheck source=tests/lib/untraced.bash
. "${BASH_SOURCE[0]%/*}/untraced.bash"
# shellcheck source=tests/lib/machine.bash
. "${BASH_SOURCE[0]%/*}/machine.bash"
export LC_ALL=C
export TEST_LIB=${BASH_SOURCE[0]%/*}
: "${KAFKAFS:=$(realpath "$TEST_LIB/../../build/kafkafs")}"
export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-60}

setup() {
    new_cluster
    start_kafkafs
}
teardown() {
    end_cluster
}

# nap SECONDS: sleep for polling loops. Starting a process would cost more than the poll, so this reads from a silent FIFO.
nap() {
    local fifo=$BATS_RUN_TMPDIR/silent
    [ -p "$fifo" ] || mkfifo "$fifo" 2>/dev/null || true # Another test may have been faster.
    read -r -t "$1" _ <>"$fifo" || true
}

# ---- a cluster -------------------------------------------------------------------------------------------------------

# The settings of a broker that stores ACLs, and applies none to a client without a login.
# shellcheck disable=SC2034
AUTHORIZER=(authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users=User:ANONYMOUS)

# new_cluster [KEY=VALUE...]: three server.properties files with these settings beside the usual ones; nothing runs yet.
new_cluster() {
    local b
    W=$BATS_TEST_TMPDIR M=$W/mnt C=$W/cluster D=$W/logs DAEMON=
    mkdir -p "$M" "$C" "$D"/{1,2,3}
    for b in 1 2 3; do
        broker_file "$b" "$@" >"$C/server-$b.properties"
    done
    log_sanitizers
}

# log_sanitizers: their reports go to files, where end_cluster looks for them: a daemonized kafkafs has no stderr.
log_sanitizers() {
    export ASAN_OPTIONS=log_path=$W/sanitizer UBSAN_OPTIONS=print_stacktrace=1:log_path=$W/sanitizer
    export TSAN_OPTIONS=log_path=$W/sanitizer:halt_on_error=0
}

# broker_file ID [KEY=VALUE...]: a server.properties on stdout. The broker takes a free port, so tests can run at once.
broker_file() {
    local b=$1
    shift
    printf '%s\n' "broker.id=$b" "log.dirs=$D/$b" listeners=PLAINTEXT://127.0.0.1:0 \
        auto.leader.rebalance.enable=false unclean.leader.election.enable=false \
        controlled.shutdown.retry.backoff.ms=100 "$@"
}

# reserve_ports COUNT: prints unused ports that no other test gets until this test, or this file in setup_file, has ended.
reserve_ports() {
    "$TEST_LIB/ports.py" reserve $$ "$1"
}

# use_free_ports DIR: the brokers of this clone take free ports. Their own are the same in every clone.
use_free_ports() {
    sed -i 's,^listeners=.*,listeners=PLAINTEXT://127.0.0.1:0,' "$1"/server-*.properties
}

# start_kafkafs [OPTION...]: mounts $C at $M in the foreground and returns when the controller is ready.
start_kafkafs() {
    local limit=$((SECONDS + 50))
    "${KAFKAFS_WRAPPER[@]}" "$KAFKAFS" -f "$@" "$C" "$M" >>"$W/daemon.log" 2>&1 </dev/null 3>&- 4>&- &
    DAEMON=$!
    until [ -e "$M/.state/controller/epoch" ]; do
        kill -0 "$DAEMON" 2>/dev/null || fail "kafkafs ended: $(tail -n 5 "$W/daemon.log")"
        [ $SECONDS -lt $limit ] || fail "kafkafs is not ready after 50 s: $(tail -n 5 "$W/daemon.log")"
        nap 0.01
    done
    settle
}
KAFKAFS_WRAPPER=()

# stop_kafkafs: unmounts, and fails unless the daemon ends with status 0.
stop_kafkafs() {
    local status=0
    fusermount3 -u "$M" || { fuser -vm "$M"; return 1; }
    daemon_ends 0
}

# remount_with [OPTION...]: mounts the same source again, and keeps the working directory.
remount_with() {
    local here=$PWD
    cd / && stop_kafkafs
    start_kafkafs "$@"
    cd "$here" || return
}

# daemon_ends STATUS: waits until the daemon has ended by itself, with this status.
daemon_ends() {
    local status=0 polls=0 limit=$((SECONDS + 30))
    while kill -0 "$DAEMON" 2>/dev/null; do
        [ $SECONDS -lt $limit ] || { where_it_hangs; kill -9 "$DAEMON"; fail "kafkafs does not end"; break; }
        nap 0.005
        # bash can miss the end of a child. That child then remains a zombie until bash waits for another process.
        [ $((++polls % 100)) != 0 ] || env true
    done
    wait "$DAEMON" || status=$?
    DAEMON=
    is "$status" "$1" "exit status of kafkafs"
}
where_it_hangs() {
    local task
    for task in /proc/"$DAEMON"/task/*; do
        echo "$(cat "$task/comm"): $(cat "$task/wchan")"
    done
    # A copy of the mount in another mount namespace keeps the daemon running after the unmount.
    { grep -lsF " $M " /proc/[0-9]*/mountinfo || true; } | while read -r task; do
        echo "still mounted for ${task%/*}: $(cat "${task%/*}/comm")"
    done
}

# kill_kafkafs: kill -9; the mount stays, dead.
kill_kafkafs() {
    kill -9 "$DAEMON"
    wait "$DAEMON" || true
    DAEMON=
}

# pause PID...: they stand still when it returns: a busy machine lets some threads go on for a moment. resume: all go on.
PAUSED=()
pause() {
    local pid
    PAUSED+=("$@")
    kill -STOP "$@"
    for pid; do
        while grep -h ^State: "/proc/$pid"/task/*/status | grep -qv 'T (stopped)'; do :; done
    done
}
resume() {
    kill -CONT "${PAUSED[@]}"
    PAUSED=()
}

end_cluster() {
    local status=0 mounted
    [ ${#PAUSED[@]} -eq 0 ] || resume
    if [ -z "${BATS_TEST_COMPLETED-}${BATS_TEST_SKIPPED-}" ]; then
        echo "--- daemon.log"
        tail -n 20 "$W/daemon.log" 2>/dev/null
        [ -z "$DAEMON" ] || { echo "--- .state/errors"; timeout 5 tail -n 10 "$M/.state/errors"; }
    fi
    cd /
    if [ -n "$DAEMON" ]; then
        if timeout 30 fusermount3 -u "$M"; then
            daemon_ends 0 || status=1
        else
            where_it_hangs
            kill -9 "$DAEMON"
            wait "$DAEMON"
            status=1
        fi
    fi
    # innermost first; a path holds no white space here. W is unset if the test was skipped before its setup.
    for mounted in $(awk -v w="${BATS_TEST_TMPDIR:?}/" 'index($5, w) == 1 { all = $5 " " all } END { print all }' /proc/self/mountinfo); do
        umount -l "$mounted"
    done
    if compgen -G "$W/sanitizer.*" >/dev/null; then
        head -n 60 "$W"/sanitizer.*
        status=1
    fi
    return $status
}

# ---- asserting -------------------------------------------------------------------------------------------------------

fail() {
    echo "$*" >&2
    return 1
}

# is GOT WANT [WHAT]
is() {
    [ "$1" = "$2" ] || fail "${3:-value}: got '$1', want '$2'"
}

# refused TEXT COMMAND...: the command must fail, saying TEXT (strerror, mostly).
refused() {
    local text=$1 said
    shift
    begin_command
    if said=$("$@" 2>&1); then fail "succeeded: $*"; else
        names_error "$said" "$text" || fail "$*: said '$said', want '$text'"
    fi
}
# names_error MESSAGE TEXT: Rust's coreutils have their own words for some errors, and the same for EPERM as for EACCES.
names_error() {
    [[ $1 != *"$2"* ]] || return 0
    has_rust_coreutils || return 1
    case $2 in
    "$EINVAL") [[ $1 == *'Invalid input'* ]] ;;
    "$EPERM") [[ $1 == *[Pp]'ermission denied'* ]] ;;
    *'timed out') [[ $1 == *'Timed out'* ]] ;;
    *) return 1 ;;
    esac
}
EINVAL='Invalid argument' EEXIST='File exists' EPERM='Operation not permitted' ENOENT='No such file or directory'
EBUSY='Device or resource busy' EFBIG='File too large' EROFS='Read-only file system' EACCES='Permission denied' ENAMETOOLONG='File name too long'

# put FILE TEXT: writes with one write(2), without a newline; put_line: with one.
put() {
    printf '%s' "$2" >"$1"
}
put_line() {
    printf '%s\n' "$2" >"$1"
}

# exact_dd OPERAND...: makes one write(2) for each block and no other change, and fails if the close does. Not every dd or cat
# does that, so a test of these calls must not use the one on PATH.
exact_dd() {
    busybox dd status=none "$@"
}

# Timers also write to .state/errors, so a command's reason need not be the last line. `refused` and `run` therefore note
# when their command begins. Before any other command whose lines matter, call begin_command.
begin_command() {
    COMMAND_BEGAN=$EPOCHREALTIME
}
begin_command
eval "bats_own_$(declare -f run)"
run() {
    begin_command
    bats_own_run "$@"
}

# reasons [MOUNT]: the lines that .state/errors has got since the command began. Each line begins with its time.
reasons() {
    local began=${COMMAND_BEGAN/,/.} since
    TZ=UTC0 printf -v since '%(%FT%T)T.%.3s' "${began%.*}" "${began#*.}"
    awk -v since="$since" '/^[0-9]/ && $1 >= since' "${1-$M}/.state/errors"
}
# reason TEXT: one of these lines has the text.
reason() {
    local lines
    lines=$(reasons) || return
    [[ $lines == *"$1"* ]] || fail "since the command, .state/errors has got '$lines', want '$1'"
}

# until_says PATTERN COMMAND...: waits until the command's output is such.
until_says() {
    local limit=$((SECONDS + BATS_TEST_TIMEOUT * 3 / 4)) pattern=$1
    shift
    # shellcheck disable=SC2053
    until [[ $("$@" 2>&1) == $pattern ]]; do
        [ $SECONDS -lt $limit ] || fail "$* does not say '$pattern': $("$@" 2>&1)"
        nap 0.05
    done
}

# until_in_call PID PATTERN: waits until this child has ended, or sleeps in a system call whose arguments match. The shell
# itself reads the file, because Yama may allow that only to an ancestor.
until_in_call() {
    local call limit=$((SECONDS + BATS_TEST_TIMEOUT * 3 / 4))
    # shellcheck disable=SC2053
    while read -r call 2>/dev/null <"/proc/$1/syscall" && [[ ${call#* } != $2 ]]; do
        [ $SECONDS -lt $limit ] || fail "process $1 is in the call '$call', want '$2'"
        nap 0.01
    done
}

# unchanged COMMAND...: the command makes no state change: nothing is added to .state/events.
unchanged() {
    local before after
    settle
    before=$(wc -l <"$M/.state/events")
    "$@"
    settle
    after=$(wc -l <"$M/.state/events")
    is "$after" "$before" "lines of .state/events after $*"
}

# ---- the tree --------------------------------------------------------------------------------------------------------

settle() {
    cat "$M/.state/settled" >/dev/null
}

# topic NAME PARTITIONS: creates a topic with an assignment, such as '{"0":[1,2]}'.
topic() {
    put_line "$M/brokers/topics/$1" "{\"version\":1,\"partitions\":$2}"
}
# store_config ENTITY KEY=VALUE...: writes a JSON config. Unlike lines, that also works before its topic, and with -o raw.
store_config() {
    local pair pairs=
    for pair in "${@:2}"; do pairs+=,\"${pair%%=*}\":\"${pair#*=}\"; done
    put_line "$M/config/$1" "{\"version\":1,\"config\":{${pairs#,}}}"
}
# delete_topic NAME: asks for it.
delete_topic() {
    mkdir "$M/admin/delete_topics/$1"
}
# field FILE FILTER: one value of a JSON file; lists without brackets, objects with sorted keys.
# Debian 12's jq takes ten times as long to start as gojq.
field() {
    gojq -r "$2 | if type == \"array\" then map(tostring) | join(\",\") else tostring end" "$1"
}
partition() {
    field "$M/brokers/topics/$1/partitions/$2/state" ".$3"
}
leader() {
    partition "$1" "$2" leader
}
isr() {
    partition "$1" "$2" isr
}
# in_sync T P: the in-sync set in ascending order, since its order has no meaning.
in_sync() {
    field "$M/brokers/topics/$1/partitions/$2/state" '.isr | sort'
}
leader_epoch() {
    partition "$1" "$2" leader_epoch
}
assigned() {
    field "$M/brokers/topics/$1/.data" ".partitions[\"$2\"]"
}
replica_state() {
    cat "$M/.state/topics/$1/$2/replicas/$3"
}
broker_state() {
    cat "$M/.state/brokers/$1/state"
}
# replicas_on_disk T: every replica directory of the topic in the log dirs, such as "1/t-0 2/t-0".
replicas_on_disk() {
    (cd "$D" && find . -mindepth 2 -maxdepth 2 -type d -regex "\./[0-9]+/$1-[0-9]+" | sed 's/^..//' | sort | xargs)
}
# cpu_seconds: what the daemon has used so far; on a busy machine, too, this is its own.
cpu_seconds() {
    awk -v hz="$(getconf CLK_TCK)" '{ sub(/.*\) /, ""); print int(($12 + $13) / hz) }' "/proc/$DAEMON/stat"
}
# gone T: nothing of the topic is left: tree, request, configuration, directories, metadata caches.
gone() {
    local b
    for b in "$M/brokers/topics/$1" "$M/admin/delete_topics/$1" "$M/config/topics/$1" "$M"/.state/brokers/[123]/metadata/"$1"; do
        [ ! -e "$b" ] || fail "$b is still there" || return 1
    done
    is "$(cd "$D" && find . -mindepth 2 -maxdepth 2 -name "$1-*" | xargs)" "" "directories of $1"
}

# ---- brokers ---------------------------------------------------------------------------------------------------------

start_broker() {
    touch "$M/brokers/ids/$1"
    settle
}
kill_broker() {
    rm "$M/brokers/ids/$1"
    settle
}
# stop_broker ID: controlled shutdown; returns when it is down.
stop_broker() {
    echo stopped >"$M/.state/brokers/$1/state"
    settle
    is "$(broker_state "$1")" stopped "state of broker $1"
}
