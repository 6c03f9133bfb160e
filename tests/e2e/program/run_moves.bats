# What --run leaves of an unfinished plan, and what the next shell learns. Broker 3 of the hosted cluster is paused.
# shellcheck disable=SC2016 # --run and the shell in the terminal expand their commands.
# bats file_tags=slow
load ../../lib/mount
load ../../lib/moves
load ../../lib/proxy
load ../../lib/run
load ../../lib/terminal

prepare() {
    H=$M
    topic t '{"0":[1],"1":[1],"2":[1]}'
    other 'echo paused >.state/brokers/3/replication'
    plan 0:3 1:3 2:3 >"$W/plan"
}
finish() { other 'echo running >.state/brokers/3/replication'; }
replicas() { gojq -r '[.partitions[] | join(",")] | join(" ")' "$H/brokers/topics/t/.data"; }
START='echo 1K >.state/admin/throttle; echo 1 >.state/admin/max_moves; cat $W/plan >admin/reassign_partitions'

@test "--run stays until its throttled or waiting moves have ended, and keeps the command's status" {
    prepare
    local limit broker=3 expected=0 status
    for limit in '1K >.state/admin/throttle' '1 >.state/admin/max_moves'; do
        other "echo paused >.state/brokers/$broker/replication"
        plan {0..2}:$broker >"$W/plan"
        staying -o write,refresh=0 --run "$LIVE" -- sh -c "echo $limit; cat \$W/plan >$PLAN; exit $expected"
        other "echo running >.state/brokers/$broker/replication"
        wait "$PID" && status=0 || status=$?
        is "$status/$(replicas)/$(configs)" "$expected/$broker $broker $broker/"
        grep -x 'kafkafs: the moves have ended' "$W/said"
        broker=2 expected=7
    done
    is_tidy
}

@test "-i stays too, and Ctrl-C then lists what is left" {
    prepare
    open_terminal
    enter '"$KAFKAFS" -i -o confirm $LIVE -- sh -c "echo 1K >.state/admin/throttle; cat $W/plan >admin/reassign_partitions"'
    sees 'waiting until these throttled or waiting moves have ended: t-*'
    terminal send-keys C-c
    sees 'a signal has ended the wait*still running: t-0 t-1 t-2*to remove the throttle*outer 1>'
}

@test "--run does not stay for a move whose kept replica is down, nor after a signal that its command has handled" {
    prepare
    topic u '{"0":[1,2]}'
    other 'echo stopped >.state/brokers/2/state'
    TOPIC=u plan 0:2,3 >"$W/kept"
    run -1 "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'echo 1K >.state/admin/throttle; cat $W/kept >admin/reassign_partitions'
    [[ $output == *'brokers that are down (2): u-0'*'still running: u-0'* ]]
    run -1 "$KAFKAFS" -o write --run "$LIVE" -- sh -c "$START"'; trap "exit 0" TERM; kill $PPID; while sleep 0.1; do :; done'
    [[ $output == *'were dropped: t-1, t-2'* && $output != *'waiting until'* ]]
}

@test "a closed terminal leaves a report, the next shell says so, and the report's command ends the plan" {
    prepare
    open_terminal
    enter '"$KAFKAFS" -o write --run $LIVE'
    sees 'is writable*inner 0>'
    [[ $(screen) != *moves* && $(screen) != *throttle* ]]
    enter "$START; echo sta''rted"
    sees $'started\ninner 0>'
    terminal kill-server
    until_says '*/undo-*.sh' find "$XDG_STATE_HOME" -name 'undo-*'
    is_tidy
    report=$(cat "$XDG_STATE_HOME"/kafkafs/report-*.txt)
    [[ $report == *'still running: t-0'*'the throttle stays'*'were dropped: t-1, t-2.'* ]]
    is "$(stat -c %a "$XDG_STATE_HOME"/kafkafs/* | xargs)" '600 600 600'

    open_terminal
    enter '"$KAFKAFS" --run $LIVE'
    sees 'these moves are running: t-0.*some of its moves (2) have not been made*inner 0>'
    [[ $(screen) != *'no running move uses'* ]]
    finish
    enter 'exit'
    sees 'outer 0>'
    enter 'clear; "$KAFKAFS" --run $LIVE'
    sees 'no running move uses: config/brokers/1, config/brokers/3, config/topics/t*inner 0>'

    eval "${report##*to continue the moves: }"
    is "$(replicas)/$(configs)" '3 3 3/'
    enter 'exit'
    sees 'outer 0>'
    enter 'clear; "$KAFKAFS" --run $LIVE'
    sees 'is read-only*inner 0>'
    [[ $(screen) != *moves* && $(screen) != *throttle* ]]
}

@test "no greeting offers a plan that has been undone, and the script removes the throttle that the first mount left" {
    prepare
    run -1 interrupted -o write --run "$LIVE" -- sh -c "$START"
    [[ $(configs) == *rate*replicas* ]]
    run -0 "$KAFKAFS" -o write --run "$LIVE" -- sh "$XDG_STATE_HOME"/kafkafs/undo-*
    is "$(replicas)/$(configs)" '1 1 1/'
    open_terminal
    enter '"$KAFKAFS" --run $LIVE'
    sees 'is read-only*inner 0>'
    [[ $(screen) != *'have not been made'* ]]
}

@test "a script that has only comments is saved, but not offered" {
    run -0 "$KAFKAFS" -o write --run "$LIVE" -- mkdir admin/delete_topics/orders
    [[ $output == *"It has only comments: cat $XDG_STATE_HOME/kafkafs/undo-"* && $output != *'To undo that'* ]]
}

@test "no report is saved for a finished plan, or for running moves without a throttle" {
    prepare
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'cat $W/plan >admin/reassign_partitions'
    finish
    plan 0:2 1:2 >"$W/plan"
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c "$START; cat .state/settled"
    is "$(find "$XDG_STATE_HOME" -type f -not -name 'undo-*')" ''
}

@test "the saved undo script borrows the plan's limits, unless the mount has its own" {
    prepare
    finish
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c "$START; cat .state/settled"
    other 'echo paused >.state/brokers/1/replication'
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'echo 5K >.state/admin/throttle; sh "$0" && cat .state/admin/throttle .state/admin/max_moves' \
        "$XDG_STATE_HOME"/kafkafs/undo-* >"$W/limits" 2>"$W/undo.log" 3>&- &
    until_says '*waiting for a move*' cat "$W/undo.log"
    until_says '1,3 3 3' replicas
    is "$(configs)" "$(rates 1 5000) $(rates 3 5000) t follower.replicas=0:1 leader.replicas=0:3"
    other 'echo running >.state/brokers/1/replication'
    wait $!
    is "$(replicas)/$(configs)/$(xargs <"$W/limits")" '1 1 1//5K none'
}

@test "the undo script uses a throttle that was set during the plan, and moves nothing if it cannot set it" {
    prepare
    "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'cat $W/plan >admin/reassign_partitions; echo 2K >.state/admin/throttle; echo none >.state/admin/throttle'
    finish
    grep -v '^restore ' "$XDG_STATE_HOME"/kafkafs/undo-* >"$W/undo"
    run -1 "$KAFKAFS" -o write --run "$LIVE" -- sh <(sed 's/^late_throttle=2K/late_throttle=0/' "$W/undo")
    is "$(replicas)" '3 3 3'
    run -1 "$KAFKAFS" -o confirm=all --run "$LIVE" -- sh "$W/undo"
    [[ $output == *'throttle: none -> 2K'*'still held, and not in force: throttle 2K'* ]]
    run -0 "$KAFKAFS" -o write --run "$LIVE" -- sh -c 'sh "$0"; cat .state/admin/throttle; grep -c "rate unset -> 2000" .state/events' "$W/undo"
    [[ $output == *$'none\n2'* && $output != *skipped* ]]
    is "$(replicas)/$(configs)" '1 1 1/'
}

@test "the shell does not wait for a slow first poll, and an unused throttle is named after it" {
    seq 150 | jq -sc '{topics: map({key: "t\(.)", value: {partitions: 1, replication_factor: 1}}) | from_entries}' >"$M/.state/admin/create_topics"
    echo 'leader.replication.throttled.replicas=*' >>"$M/config/topics/t99" # The poll reads this one last.
    settle
    H=$M start_proxy
    touch "$P/held.DescribeAcls"
    open_terminal
    enter "\"\$KAFKAFS\" -o refresh=0 --run $C"
    sees 'is read-only*inner 0>'
    [[ $(screen) != *throttle* ]]
    rm "$P/held.DescribeAcls"
    sees 'no running move uses: config/topics/t99*'
}
