# --status gives a true verdict in time, whatever is silent, and whatever this machine runs out of.
# shellcheck disable=SC2030,SC2031 # setup() gives each test its own C.
load ../../lib/mount
load ../../lib/proxy

setup() {
    new_cluster
}

healthy() {
    start_kafkafs
    echo '* - 8000000 10000000' >"$M/.state/tables/disks"
    LIVE=$(<"$M/.state/bootstrap")
}

# verdict NAME ARGUMENT...: the file NAME gets the exit status and the screen. The guide advises this timeout.
verdict() {
    local screen status=0
    screen=$(timeout 30 "$KAFKAFS" --status "${@:2}" 2>&1) || status=$?
    printf '%s\n' "$status $screen" | tee "$W/$1"
}

# The commands run side by side, because most of them wait for the whole time limit.
# bats test_tags=slow
@test "a stopped daemon is unreachable, silent addresses hide no other, and what is not read in time is unknown" {
    local frozen=$C silent commands=()
    healthy
    silent=$LIVE,${LIVE//127.0.0.1/localhost},${LIVE//127.0.0.1/127.1}
    C=$W/other
    mkdir "$C"
    start_hosted --brokers=1
    echo '* - 8000000 10000000' >"$H/.state/tables/disks"
    start_proxy
    touch "$P/lost.DescribeLogDirs"
    mkfifo "$W/never"
    echo request.timeout.ms=60000 >"$W/patient"
    in_background() { verdict "$@" 3>&- & commands+=($!); }
    kill -STOP "$DAEMON"
    in_background directory "$frozen"
    in_background all "kafka://$silent"
    in_background some "kafka://$silent,$(<"$H/.state/bootstrap")"
    in_background late "$C"
    in_background longer --command-config="$W/patient" "$C"
    in_background blocked --ignore="$W/never" "$C"
    wait "${commands[@]}"
    kill -CONT "$DAEMON"
    [[ $(<"$W/directory") == '2 CRITICAL'*'the cluster is unreachable'* ]]
    [[ $(<"$W/all") == '2 CRITICAL'*'the cluster is unreachable'* ]]
    [[ $(<"$W/some") == '0 Healthy'* ]]
    [[ $(<"$W/late") == '3 UNKNOWN'*'1 broker'*'limit'* ]]
    [[ $(<"$W/blocked") == '3 '*UNKNOWN*'time limit'* ]]
    is "$(<"$W/longer")" '124 '
}

@test "too few descriptors give the status 3" {
    local source limit
    healthy
    for source in "kafka://$LIVE" "kafka://${LIVE//127.0.0.1/localhost}" "$C"; do
        for limit in {8..40}; do
            run prlimit --nofile="$limit" "$KAFKAFS" --status "$source"
            [[ $status == [03] ]] || fail "$limit descriptors: $status $output"
            echo "$status" >>"$W/statuses"
        done
        is "$status" 0
    done
    grep -q 3 "$W/statuses"
}

@test "each thread that cannot start gives the status 3" {
    local shim=${KAFKAFS%/*}/tests/shim.so thread
    [ -e "$shim" ] || skip 'this build has no libraries to preload'
    healthy
    for ((thread = 1; ; thread++)); do
        # This is struct shim with the kind NO_THREAD.
        python3 -c "import struct, sys; sys.stdout.buffer.write(struct.pack('3Q232x', 256, 0, $thread))" >"$W/shim"
        run env KAFKAFS_SHIM="$W/shim" LD_PRELOAD="$shim" "$KAFKAFS" --status "kafka://localhost:${LIVE##*:}"
        grep -q pthread_create "$W/shim" || break
        [[ $status == 3 && $output != *'time limit'* ]] || fail "thread $thread: $status $output"
    done
    is "$status" 0
    [ $thread -gt 3 ]
}
