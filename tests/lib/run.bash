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
