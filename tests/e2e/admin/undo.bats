# The script .state/undo. tests/live runs it on a real Kafka.
# bats file_tags=asan,tsan
# shellcheck disable=SC2129 # Each append must be a write of its own.
load ../../lib/mount

setup() {
    new_cluster
    start_kafkafs -o guard
    export XDG_STATE_HOME=$W/state
    topic t '{"0":[1,2],"1":[2,3]}'
    settle
    cd "$M" || return
}

# begin: the script forgets what the test has prepared.
begin() {
    cd /
    stop_kafkafs
    start_kafkafs -o guard
    cd "$M" || return
}
undo() {
    cat .state/undo >"$W/undo"
    dash -eu "$W/undo" || return
    settle
}
config() {
    jq -cS .config "config/$1"
}
move() {
    echo "{\"partitions\":[{\"topic\":\"t\",\"partition\":$1,\"replicas\":[$2]}]}" >admin/reassign_partitions
    settle
}

@test "random harmless changes are all reverted" {
    local keys=(segment.ms flush.ms max.message.bytes) targets=(1 3 "2,1" "3,1,2" "1,9") key
    printf '%s\n' segment.ms=5 retention.ms=-1 >config/topics/t
    begin
    RANDOM=${SEED:-1}
    for _ in {1..30}; do
        key=${keys[RANDOM % 3]}
        case $((RANDOM % 5)) in
        0) echo "$key=$((RANDOM % 3 + 1))" >>config/topics/t ;;
        1) if grep -qF "$key" config/topics/t; then echo "-$key" >>config/topics/t; fi ;;
        2) echo "$key=$((RANDOM % 3 + 1))" >config/topics/t ;;
        3) printf '{ "config": {\n"%s" : "7", "retention.ms": "-1" }}' "$key" >config/topics/t ;;
        4) move $((RANDOM % 2)) "${targets[RANDOM % 5]}" ;;
        esac
    done
    run -0 undo
    is "$output" "" "skipped steps"
    is "$(config topics/t)" '{"retention.ms":"-1","segment.ms":"5"}'
    is "$(assigned t 0) $(assigned t 1)" "1,2 2,3"
}

@test "an empty value comes back after it was replaced or removed, and other keys stay" {
    local empty='{"follower.replication.throttled.replicas":"","leader.replication.throttled.replicas":""}'
    echo "{\"version\":1,\"config\":$empty}" | tee config/topics/t >config/topics/later
    begin
    echo leader.replication.throttled.replicas=0:1 >>config/topics/t
    echo -follower.replication.throttled.replicas >>config/topics/t
    rm config/topics/later
    cat .state/undo >"$W/undo"
    echo flush.ms=5 >>config/topics/t
    dash -eu "$W/undo"
    is "$(config topics/t) $(config topics/later)" "{\"flush.ms\":\"5\",${empty#\{} $empty"
}

@test "a script that runs twice does not remove a key twice" {
    begin
    echo flush.ms=5 >>config/topics/t
    undo
    run -1 dash "$W/undo"
    is "$output" 'skipped, changed since: echo -flush.ms >> config/topics/t'
}

# steps KEY: the values that the script writes to the key, in its order. A removal shows as a dash.
steps() { sed -n "s/^then echo '\?$1=\([0-9]\+\).*/\1/p; s/^then echo -$1 .*/-/p" .state/undo | xargs; }

@test "consecutive writes of one key are one step, so the script does not pass through a typo" {
    topic u '{"0":[1]}'
    printf '%s\n' flush.ms=1 max.message.bytes=10 | cat >>config/topics/t
    echo max.message.bytes=5 >>config/topics/u
    echo max.message.bytes=20 >>config/topics/t
    echo max.message.bytes=2000000 >>config/topics/t
    echo -max.message.bytes >>config/topics/u
    is "$(steps max.message.bytes) / $(steps flush.ms)" '- / -'
    grep 'what undoes it: echo max.message.bytes=20 >> config/topics/t' .state/events
    run -1 undo # The new topics stay.
    is "$(config topics/t)$(config topics/u)" '{}{}'
    [[ $output != *skipped* ]]
}

@test "writes are not merged across another key, another client, a new topic, or for a throttle" {
    echo segment.ms=1 >>config/topics/t
    echo flush.ms=1 >>config/topics/t
    echo segment.ms=2 >>config/topics/t
    is "$(steps segment.ms)" '1 -'
    echo flush.messages=1 >>config/topics/t
    "$KAFKAFS" -o write --run "kafka://$(<.state/bootstrap)" -- sh -c 'echo flush.ms=7 >>config/topics/t'
    echo flush.messages=2 >>config/topics/t
    is "$(steps flush.messages)" '1 -'
    echo leader.replication.throttled.rate=1 >>config/brokers/1
    echo leader.replication.throttled.rate=2 >>config/brokers/1
    is "$(steps leader.replication.throttled.rate)" '1 -'
    topic u '{"0":[1]}' && settle
    echo index.interval.bytes=1 >>config/topics/u
    mkdir admin/delete_topics/u && settle
    "$KAFKAFS" -o write --run "kafka://$(<.state/bootstrap)" -- sh -c \
        'echo "{\"partitions\":1,\"replication_factor\":1,\"config\":{\"index.interval.bytes\":\"1\"}}" >brokers/topics/u'
    echo index.interval.bytes=2 >>config/topics/u
    is "$(steps index.interval.bytes)" '1 -'
}

@test "the script says if it leaves a throttle in the cluster" {
    echo leader.replication.throttled.rate=1 >>config/brokers/1
    echo leader.replication.throttled.rate=1 >>config/brokers/2
    cat .state/undo >"$W/script"
    echo leader.replication.throttled.rate=2 >>config/brokers/2
    run -1 dash -eu "$W/script"
    is "${lines[-1]}" 'a throttle is still set in the cluster: config/brokers/2'
}

@test "keys that bound each other are restored in an order that Kafka accepts" {
    printf '%s\n' local.retention.ms=500 retention.ms=600 min.compaction.lag.ms=50 max.compaction.lag.ms=60 >config/topics/t
    before=$(config topics/t)
    begin
    sed -i 's/00*"/"/g' config/topics/t
    [ "$(config topics/t)" != "$before" ]
    undo
    is "$(config topics/t)" "$before"
}

@test "an override is removed only while its fallback is what it was" {
    begin
    echo retention.ms=86400000 >>config/topics/t
    cat .state/undo >"$W/early"
    echo log.retention.ms=1000 >>'config/brokers/<default>'
    run -1 dash "$W/early"
    [[ $output == skipped* ]]
    is "$(config topics/t)" '{"retention.ms":"86400000"}'
    undo
    is "$(config topics/t) $(config 'brokers/<default>')" '{} {}'
}

@test "a new topic of the same name is left alone" {
    echo segment.ms=5 >>config/topics/t
    begin
    echo -segment.ms >>config/topics/t
    delete_topic t
    settle
    echo '{"partitions":1}' >brokers/topics/t
    run -1 undo
    [[ $output == skipped* ]]
    is "$(config topics/t)" '{}'
}

@test "names and values stay text" {
    local name="-n it's \$(touch hit) \`touch hit\`" value=$'a\\n\'; touch hit #\ntouch hit\n%s\xff'
    mkdir notes
    printf %s "$value" | tee "./$name" notes/.data >notes/file
    begin
    echo other >"./$name"
    rm -r notes
    mkdir -p new/below
    printf %s '{"config":{"x\ntouch hit\n":"1"}}' >config/brokers/1
    run -1 undo # No line can remove that key.
    is "$output" 'some changes were not undone: read the comments in this script'
    [ ! -e hit ]
    [ ! -e new ]
    is "$(cat "./$name" notes/.data notes/file)" "$value$value$value"
    is "$(stat -c %a .state/undo)" 400
}

@test "the command in each warning can be pasted" {
    printf '%s\n' retention.ms=-1 cleanup.policy=compact >config/topics/t
    echo segment.ms=5 >config/topics/t
    is "$(config topics/t)" '{"cleanup.policy":"compact","retention.ms":"-1","segment.ms":"5"}'
    sed -n 's/.*To remove it: //p' .state/errors | dash -e
    is "$(config topics/t)" '{"segment.ms":"5"}'
}

# bats test_tags=slow
@test "a throttle is removed only after the move back has ended, in either order of the changes" {
    local order pid
    throttle() { echo 'leader.replication.throttled.replicas=*' >>config/topics/t; }
    for order in before during; do
        begin
        echo paused >.state/brokers/3/replication
        [ $order = during ] || throttle
        move 0 3,2
        [ $order = before ] || throttle
        echo running >.state/brokers/3/replication
        settle
        echo paused >.state/brokers/1/replication
        cat .state/undo >"$W/undo"
        mkfifo "$W/$order"
        dash -eu "$W/undo" 2>"$W/$order" 3>&- 4>&- &
        pid=$!
        exec 8<"$W/$order"
        grep -m 1 'waiting for a move' <&8
        grep throttled config/topics/t
        echo running >.state/brokers/1/replication
        wait $pid
        exec 8<&-
        is "$(config topics/t) $(assigned t 0)" '{} 1,2'
    done
}
