# --run without a terminal. run_terminal.bats has the rest.
# bats file_tags=asan,tsan,static,old-kernel,old-libraries
# shellcheck disable=SC2016,SC2154 # The commands expand their own variables, and `run` sets stderr.
load ../../lib/mount
load ../../lib/run
load ../../lib/proxy

# within OPTIONS SCRIPT
within() { "$KAFKAFS" -o "$1" --run "$LIVE" -- bash -c "$2"; }
# start_waiting OPTIONS SCRIPT: returns when the script has run, and is waiting. PID is that of kafkafs.
start_waiting() {
    # Bash runs no trap for a signal that comes just before `read` blocks, so that call has to return now and then.
    local waits='echo $$ >"$W/started"; while :; do read -r -t 0.1 <>"$W/never"; done'
    mkfifo "$W/started" "$W/never"
    "$KAFKAFS" -o "$1" --run "$LIVE" -- bash -c "$2; $waits" 2>"$W/stderr" 3>&- 4>&- &
    PID=$!
    read -r CHILD <"$W/started"
}
move='echo "{\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[1,3]}]}" >admin/reassign_partitions'

@test "the command has its input, output, descriptors and directories, in a private mount" {
    printf '%s\n' 'cat; ls brokers/topics; echo "$OLDPWD ${PWD##*/} $1" >&5; [ "$KAFKAFS_MOUNT" = "$(pwd -P)" ]' \
        'stat -c %a ..' >script
    chmod +x script
    run -0 --separate-stderr sh -c 'echo in | "$KAFKAFS" --run "$LIVE" -- ./script -f 5>five'
    is "$output$stderr" $'in\norders\n700'
    is "$(cat five)" "$W 127.0.0.1-$(field "$M/brokers/ids/1" .port) -f"
    is "$(echo 'echo $0' | SHELL=/bin/dash "$KAFKAFS" --run "$LIVE")" /bin/dash
    PATH=.:$PATH "$KAFKAFS" --run "$LIVE" -- script </dev/null 5>five
    is_tidy
    [ ! -e "$XDG_STATE_HOME" ]
}

@test "the exit status is the command's, or that of env" {
    run -7 within ro 'exit 7'
    run -137 within ro 'kill -9 $$'
    run -127 "$KAFKAFS" --run "$LIVE" -- no-such-command
    run -126 "$KAFKAFS" --run "$LIVE" -- /dev/null
    run -125 "$KAFKAFS" --run "kafka://127.0.0.1:$(reserve_ports 1)" -- touch "$W/ran"
    run -125 "$KAFKAFS" -o nonsense --run "$LIVE" -- touch "$W/ran"
    run -125 "$KAFKAFS" --run "$LIVE" touch -f "$W/ran"
    [[ $output == *'Put -- before the command' && ! -e $W/ran ]]
    is_tidy
}

@test "a reason is printed before the call returns" {
    run -0 within write 'for n in 1 2 3; do echo flush.ms=soon$n >>config/topics/orders; echo after$n; done'
    is "$(grep -oE 'soon.|after.' <<<"$output" | uniq | xargs)" 'soon1 after1 soon2 after2 soon3 after3'
}

@test "a write that fails at its close gives status 1, and one that the command saw fail does not" {
    for write in 'printf segment.ms=900000 >config/topics/orders' 'printf segment.ms=900000 >>config/topics/orders' \
        'printf "{" >config/topics/orders' 'printf "orders 0 0\norders 0 0" >.state/admin/delete_records' 'printf abcdef >.state/confirm'; do
        echo "$write"
        run -1 within confirm=all "$write; true"
        [[ $output == *'kafkafs: lost write: /'* ]]
    done
    run -0 within confirm=all 'echo segment.ms=900000 >>config/topics/orders; true'
    [[ $output == *'To apply it: echo '*'held and not applied: '??????' config/topics/orders: segment.ms'* ]]
    [ ! -e "$M/config/topics/orders" ]
    [ ! -e "$XDG_STATE_HOME" ]
}

@test "the undo script is saved for its owner alone, and works" {
    run -0 within write 'echo segment.ms=900000 >>config/topics/orders'
    script=${output##* sh }
    is "$(stat -c %a "$script" "$XDG_STATE_HOME/kafkafs" | xargs)" '600 700'
    grep 900000 "$M/config/topics/orders"
    "$KAFKAFS" -o write --run "$LIVE" -- sh "$script"
    run -1 grep 900000 "$M/config/topics/orders"
    XDG_STATE_HOME=/dev/null/state TMPDIR=$W run -0 within write 'echo segment.ms=800000 >>config/topics/orders'
    [[ $output == *'cannot save the undo script in /dev/null/state'* ]]
    grep 800000 "$W"/undo-*.sh
}

@test "the printed undo command works as it is, from any directory" {
    mkdir "it's here"
    echo "bootstrap.servers=${LIVE//127.0.0.1/127.0.0.2}" | sed s,kafka://,, >"it's here/client"
    XDG_STATE_HOME="$W/it's here" run -0 "$KAFKAFS" -o confirm --command-config="it's here/client" --connect-to=127.0.0.2::127.0.0.1: \
        --run kafka:// -- bash -c 'echo flush.ms=1 >>config/topics/orders; echo flush.ms=2 >>config/topics/orders'
    cd /
    sh -c "${output##*To undo that: }"
    is "$(field "$M/config/topics/orders" .config)" '{}'
}

@test "the cluster is called changed only if it was" {
    echo flush.ms=1 >>"$M/config/topics/orders"
    run -0 within write 'echo flush.ms=1 >>config/topics/orders; echo 1M >.state/admin/throttle; echo 2 >.state/admin/max_moves
        cat config/topics/orders >$W/same; cat $W/same >config/topics/orders; mkdir brokers/topics/bare admin/delete_topics/bare
        '"${move/1,3/1,2}"
    [[ $output != *changed* && ! -e $XDG_STATE_HOME ]]
    H=$M start_proxy
    touch "$P/hangup.CreatePartitions"
    LIVE=$C run -1 within write 'mkdir brokers/topics/orders/partitions/1'
    [[ $output == *'the cluster may have been changed'* ]]
}

@test "a running move and its throttle are named, and an ended one is not" {
    echo paused >"$M/.state/brokers/3/replication"
    run -1 interrupted -o write --run "$LIVE" -- bash -c "echo 1M >.state/admin/throttle; $move"
    [[ $output == *'still running: orders-0'*'the throttle stays'*'to remove the throttle: '* ]]
    echo running >"$M/.state/brokers/3/replication"
    settle
    run -0 within write "${move/1,3/1,2}; cat .state/settled"
    [[ $output != *running* && $output != *throttle* ]]
}

# bats test_tags=kernel
@test "kill -9 unmounts, saves the undo script, and hangs up on the command" {
    start_waiting write 'echo segment.ms=900000 >>config/topics/orders'
    kill -9 "$PID"
    is_tidy
    grep 900000 "$XDG_STATE_HOME"/kafkafs/*
    until_says '' grep -s '^State:.[^Z]' "/proc/$CHILD/status"
}

@test "SIGTERM reaches the command, whose trap still has the mount" {
    start_waiting ro 'trap "ls brokers/topics >$W/trap; exit 3" TERM'
    kill "$PID"
    wait "$PID" || status=$?
    is "$status $(cat trap)" '3 orders'
    is_tidy
}

# bats test_tags=slow
@test "a command that ignores SIGTERM does not keep the mount" {
    start_waiting ro 'trap "" TERM'
    kill "$PID"
    wait "$PID" || status=$?
    is "$status" 143
    is_tidy
}

@test "the death of the mount's process is a failure" {
    run -125 within ro 'kill -9 $(pgrep -P $PPID | grep -vx $$); while ls >/dev/null 2>&1; do :; done'
    [[ $output == *'has died: Killed'* ]]
    is_tidy
}

@test "a hosted cluster is created and kept" {
    "$KAFKAFS" --brokers=1 --run new -- mkdir -p brokers/topics/t/partitions/0
    is "$("$KAFKAFS" --run new -- ls brokers/topics)" t
}

@test "the command's status stays, also if a write has failed at its close" {
    run -7 within confirm=all 'printf segment.ms=900000 >config/topics/orders; exit 7'
    [[ $output == *'kafkafs: lost write: /'* ]]
}

@test "kafkafs stops with the command, and goes on when only the command is continued or killed" {
    local signal
    state() { grep -o '^State:..' "/proc/$PID/status" | cut -f2; }
    start_waiting ro true
    for signal in CONT CONT KILL; do
        until_says '' pgrep -P "$PID" -x kafkafs-watch
        kill -STOP "$CHILD"
        until_says T state
        kill "-$signal" "$CHILD"
        [ $signal = KILL ] || until_says S state
    done
    wait "$PID" || status=$?
    is "$status" 137
    is_tidy
}
