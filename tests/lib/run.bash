# shellcheck shell=bash
# For tests of --run. Loaded after mount.bash. M is a hosted cluster with the topic `orders`, and LIVE its address.

setup() {
    new_cluster
    start_kafkafs -o notify,listen=127.0.0.1 # Some tests connect as another user.
    topic orders '{"0":[1,2]}'
    settle
    LIVE=kafka://$(cat "$M/.state/bootstrap")
    export LIVE W KAFKAFS XDG_STATE_HOME=$W/state XDG_RUNTIME_DIR=$W/runtime
    mkdir "$XDG_RUNTIME_DIR"
    cd "$W" || return
}

# No mount and no directory is left.
is_tidy() {
    until_says '' ls -A "$XDG_RUNTIME_DIR"
    ! grep -F "$XDG_RUNTIME_DIR" /proc/self/mountinfo
}

# staying ARGUMENT...: starts kafkafs, and returns when it stays for its moves. PID is its pid, and $W/said its stderr.
staying() {
    "$KAFKAFS" "$@" 2>"$W/said" 3>&- 4>&- &
    PID=$!
    until_says '*waiting until these throttled or waiting moves have ended*' cat "$W/said"
}
# interrupted ARGUMENT...: like kafkafs with these arguments, but it gets SIGTERM when it stays for its moves.
interrupted() {
    local status=0
    staying "$@"
    kill "$PID"
    wait "$PID" || status=$?
    cat "$W/said"
    return $status
}
