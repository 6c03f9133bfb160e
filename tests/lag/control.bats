# The part `lag` proves nothing if lag.c misses its threads, for example after one is renamed.
load ../lib/mount

@test "control: a deletion is delayed by the controller, the disk and the controller again" {
    topic t '{"0":[1]}'
    settle
    begun=${EPOCHREALTIME/./}
    delete_topic t
    settle
    [ $((${EPOCHREALTIME/./} - begun)) -ge 180000 ]
    gone t
}

@test "every delayed thread of a hosted cluster exists" {
    for thread in controller brokers disk watcher log; do
        grep -qx $thread "/proc/$DAEMON"/task/*/comm
    done
}
