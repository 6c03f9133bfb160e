# Several mounts throttle moves on one cluster, and take over each other's. H is the hosted cluster, M and b are
# kafka:// mounts of it. Moves go from broker 1 to the paused broker 3.
# shellcheck disable=SC2016 # `at` and `other` expand their commands.
# bats file_tags=slow,tsan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/moves

setup() {
    new_cluster
    start_hosted -o notify
    M=$H topic t '{"0":[1],"1":[1],"2":[1]}'
    M=$H topic u '{"0":[1]}'
    other 'echo paused >.state/brokers/3/replication'
    start_proxy
    start_kafkafs -o write,refresh=0
    cd "$M" || return
}

# For a change that `settled` does not wait for.
shows() { until_says "$1" configs; }
finish() { other 'echo running >.state/brokers/3/replication'; }
# both MINE THEIRS: t-0 moves through M, then u-0 through b.
both() {
    mount_again b
    throttle "$1"
    apply 0:3
    at b "throttle $2; TOPIC=u apply 0:3"
}
T='t follower.replicas=0:3 leader.replicas=0:1' U='u follower.replicas=0:3 leader.replicas=0:1'

@test "a rate stays until the last throttled move has ended, and settled waits only for this mount's" {
    both 1K 1K
    apply 0:1
    settle
    is "$(configs)" "$(rates 1 1000) $(rates 3 1000) $U"
    at b 'TOPIC=u apply 0:1; cat .state/settled >/dev/null'
    is "$(configs)" ''
}

@test "the rate of another move is not restored, whichever move ends first" {
    both 1K 2K
    at b 'TOPIC=u apply 0:1; cat .state/settled >/dev/null'
    is "$(configs)" "$(rates 1 2000) $(rates 3 2000) $T"
    at b 'TOPIC=u apply 0:3'
    apply 0:1
    settle
    finish
    at b 'cat .state/settled >/dev/null'
    settle
    is "$(configs)" ''
}

@test "a standing rate returns after the last move, also if that is another mount's" {
    other "echo $LEADER.rate=700 >config/brokers/1"
    both 1K 2K
    apply 0:1
    settle
    is "$(configs)" "$(rates 1 2000) $(rates 3 2000) $U"
    finish
    at b 'cat .state/settled >/dev/null'
    shows '1 leader.rate=700'
}

@test "a mount that ends leaves the broker to the owner of the running move" {
    mount_again b
    at b 'throttle 2K; TOPIC=u apply 0:3'
    throttle 1K
    apply 0:3
    apply 0:1
    settle
    cd / && stop_kafkafs
    is "$(configs)" "$(rates 1 2000) $(rates 3 2000) $U"
    run -1 grep 'to remove the throttle' "$W/daemon.log"
    finish
    at b 'cat .state/settled >/dev/null'
    is "$(configs)" ''
}

@test "a move whose topic cannot be read keeps the rate" {
    both 1K 1K
    echo 'own u' >"$P/spoil.DescribeConfigs"
    apply 0:1
    shows "$(rates 1 1000) $(rates 3 1000) $U"
}

@test "a new rate names the moves that it does not reach, and the same plan takes them over" {
    other "echo $LEADER.replicas=2:1 >config/topics/t; echo $FOLLOWER.replicas=2:1 >>config/topics/t"
    throttle 1K
    run -1 grep 'did not start' .state/errors
    apply 0:3
    kill_kafkafs
    mount_again b
    cd "$W/b"
    throttle 2K
    M=$W/b reason 'did not start: t-0. To take them over, write their plan'
    apply 0:3 2:1
    M=$W/b reason 'removes the rate 1000 from brokers 1, 3'
    is "$(configs)" "$(rates 1 2000) $(rates 3 2000) t follower.replicas=2:1,0:3 leader.replicas=2:1,0:1"
    finish
    cat .state/settled
    is "$(configs)" 't follower.replicas=2:1 leader.replicas=2:1'
}

@test "a mount without a rate keeps the throttle that it takes over until the move has ended, and never removes *" {
    other "echo '$LEADER.replicas=*' >config/topics/t; throttle 1K; apply 0:3"
    apply 0:3 1:2
    until_says '[[]2]' gojq -c '.partitions."1"' "$H/brokers/topics/t/.data"
    is "$(configs)" "$(rates 1 1000) $(rates 3 1000) t follower.replicas=0:3 leader.replicas=*"
    throttle none
    is "$(configs)" 't leader.replicas=*'
}

@test "the same plan removes the throttle of moves that ended after their mount" {
    throttle 1K
    apply 0:3 1:2
    kill_kafkafs
    finish
    [[ $(configs) == *rate=1000*0:3* ]]
    mount_again b
    before=$(wc -l <"$H/.state/events")
    at b 'apply 0:3 1:2 2:2; cat .state/settled >/dev/null'
    is "$(configs)" ''
    M=$W/b reason 'its other moves start without one'
    is "$(tail -n "+$((before + 1))" "$H/.state/events" | grep -o 't-[0-9]' | sort -u)" t-2
}

# by_hand: a throttle for the moves of t-0 and t-2 to broker 3, and of t-1 to broker 2.
by_hand() {
    other "printf '%s\n' $LEADER.replicas=0:1,1:1,2:1 $FOLLOWER.replicas=0:3,1:2,2:3 >config/topics/t
        for b in 1 2 3; do echo $LEADER.rate=700 >config/brokers/\$b; done"
}

@test "a throttle that was set by hand stays if the plan is written once" {
    by_hand
    before=$(configs)
    touch .
    apply 0:3 1:2 2:3
    finish
    settle
    is "$(configs)" "$before"
}

@test "a plan that is taken over without a rate keeps the throttle of its waiting moves until they end or are dropped" {
    by_hand
    other 'apply 1:2'
    max_moves 1
    TOPIC=u apply 0:3
    apply 0:3 1:2 2:3
    reason 'removes the rate 700 from brokers 1, 2, 3'
    shows '1 leader.rate=700 3 leader.rate=700 t follower.replicas=0:3,2:3 leader.replicas=0:1,2:1'
    apply 2:1
    TOPIC=u apply 0:1
    until_says '[[]"0"]' gojq -c '.adding_replicas | keys' "$H/brokers/topics/t/.data"
    shows '1 leader.rate=700 3 leader.rate=700 t follower.replicas=0:3 leader.replicas=0:1'
    finish
    settle
    is "$(configs)" ''
}

@test "a cancel names the moves of others, in a warning or its held line" {
    apply 0:3
    rm "$PLAN"
    run -1 grep 'did not start' .state/errors
    settle
    apply 0:3
    other 'apply 0:3 1:3'
    mount_again b -o confirm=all
    refused "$EPERM" rm "$W/b/$PLAN"
    M=$W/b reason 'would warn: this cancels moves that this mount did not start: t-0, t-1'
    touch .
    rm "$PLAN"
    grep 'cancels moves that this mount did not start: t-1$' .state/errors
}

@test "a cancel removes a throttle that was set by hand, also on a hosted cluster, and its undo has that rate" {
    by_hand
    apply 0:3
    rm "$PLAN"
    settle
    grep -x 'reassign 700 .*' .state/undo
    is "$(configs)" '2 leader.rate=700 t follower.replicas=1:2,2:3 leader.replicas=1:1,2:1'
    other "apply 2:3; echo $LEADER.rate=700 >config/brokers/3"
    other "rm $PLAN"
    is "$(configs)" '2 leader.rate=700 t follower.replicas=1:2 leader.replicas=1:1'
}
