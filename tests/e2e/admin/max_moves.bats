# .state/admin/max_moves. Topic t has six partitions on broker 1, and broker 3 is paused. H is the hosted cluster; where
# M is a kafka:// mount of it, the files in P inject faults.
# shellcheck disable=SC2016 # `other` and --run expand their commands.
# bats file_tags=slow,tsan
load ../../lib/mount
load ../../lib/proxy
load ../../lib/moves

setup() {
    new_cluster
    H=$M
}

populate() {
    (cd "$H" && echo '{"version":1,"partitions":{"0":[1],"1":[1],"2":[1],"3":[1],"4":[1],"5":[1]}}' >brokers/topics/t)
    other 'echo paused >.state/brokers/3/replication'
}
hosted() {
    start_kafkafs "$@"
    populate
    cd "$M" || return
}
bootstrap() {
    start_hosted -o notify
    populate
    start_proxy
    start_kafkafs -o write,refresh=0
    cd "$M" || return
}
finish() { other 'echo running >.state/brokers/3/replication'; }
# The partitions of t that the cluster is moving, those that the file lists, and the replicas of all.
running() { gojq -r '.adding_replicas // {} | keys | join(" ")' "$H/brokers/topics/t/.data"; }
listed() { gojq -r '[.partitions[].partition] | sort | join(" ")' "$PLAN"; }
replicas() { gojq -r '[.partitions[] | join(",")] | join(" ")' "$H/brokers/topics/t/.data"; }
ALL=(0:3 1:3 2:3 3:3 4:3 5:3)
ECANCELED='Operation canceled'

@test "the limit is a number or none" {
    hosted
    is "$(cat .state/admin/max_moves)" none
    printf '\xef\xbb\xbf 5\r\n' >.state/admin/max_moves
    for wrong in 0 -1 1.5 5K '1 2' 2147483648 None ''; do refused "$EINVAL" max_moves "$wrong"; done
    refused "$EINVAL" exact_dd of=.state/admin/max_moves <<<$'1\n2'
    is "$(cat .state/admin/max_moves)" 5
    printf 7 >.state/admin/max_moves
    printf 50M >.state/admin/throttle
    refused "$EINVAL" eval 'printf 5x | exact_dd >.state/admin/max_moves'
    is "$(cat .state/admin/throttle)" 50M
    run -137 python3 -c 'import os; os.write(os.open(".state/admin/max_moves", os.O_WRONLY), b"1"); os.kill(os.getpid(), 9)'
    is "$(cat .state/admin/max_moves)" 7
    max_moves none
    is "$(cat .state/admin/max_moves)" none
    cd / && stop_kafkafs
    start_kafkafs -o raw
    cd "$M"
    refused "$EPERM" max_moves 5
}

@test "waiting moves count as moves, each broker has its own places, and a new limit applies at once" {
    hosted
    max_moves 2
    apply 0:3 1:3 2:3 3:3 4:2,3 5:2
    is "$(listed | cut -c1-9)" '0 1 2 3 4'
    settle
    is "$(running)/$(listed)/$(xargs <.state/partitions/reassigning)" '0 1/0 1 2 3 4/t-0 t-1 t-2 t-3 t-4'
    is "$(cut -d' ' -f2-4 .state/tables/moves | paste -sd,)" '0 3 0,1 3 0,2 3 0,3 3 0,4 2 0,4 3 0'
    is "$(stat -c %s "$PLAN")" "$(wc -c <"$PLAN")"
    refused "$EBUSY" cat .state/plans/drain/2
    max_moves 3
    settle
    is "$(running)" '0 1 2'
    max_moves none
    settle
    is "$(running)" '0 1 2 3 4'
    finish
    is "$(replicas) $(cd admin && echo *)" '3 3 3 3 2,3 2 delete_topics'
    [ ! -s .state/partitions/reassigning ]
}

@test "the file exists until the last move has ended, and the throttle goes with it" {
    hosted -o guard
    topic many "$(gojq -nc '[range(60) | {key: tostring, value: [1]}] | from_entries')"
    settle
    max_moves 1
    throttle 1K
    TOPIC=many apply {0..59}:2
    while [ -e "$PLAN" ]; do :; done
    is "$(gojq -c '[.partitions[][]] | unique' brokers/topics/many/.data)" '[2]'
    settle
    is "$(configs)" ''
}

@test "a move to a broker that is down waits in the mount, although nothing runs" {
    hosted -o guard
    max_moves 1
    apply 0:3 1:3,2
    kill_broker 2
    finish
    is "$(running)/$(listed)/$(cd admin && echo *)" '/1/delete_topics reassign_partitions'
    apply 2:2
    is "$(listed)" '1 2'
    apply 2:1
    settle
    start_broker 2
    is "$(replicas)" '3 3,2 1 1 1 1'
    apply 3:3 4:3,2
    settle
    other 'echo paused >.state/brokers/3/replication'
    apply 2:3 5:2,3
    kill_broker 2
    finish
    rm "$PLAN"
    [ ! -e "$PLAN" ]
    start_broker 2
    is "$(replicas)" '3 3,2 3 3 3,2 1'
}

@test "settled warns of a dead broker, and fails for a waiting move whose topic is being deleted" {
    hosted
    max_moves 1
    apply 0:3 1:3
    settle
    run -1 grep 'have not ended' .state/errors
    kill_broker 3
    reason 'they wait for brokers that are down (3): t-0, t-1'
    mkdir admin/delete_topics/t
    refused "$ECANCELED" settle
    grep 't-1 was skipped: its topic is being deleted' .state/errors
}

@test "rm drops the waiting moves, also when it was held while they started" {
    start_kafkafs
    populate
    stop_kafkafs
    start_kafkafs -o confirm=all
    cd "$M"
    echo paused >.state/brokers/3/replication
    confirmed() {
        refused "$EPERM" "$@"
        ls .state/held >.state/confirm
        settle
    }
    confirmed max_moves 1
    confirmed apply "${ALL[@]}"
    is "$(running)" 0
    refused "$EPERM" rm "$PLAN"
    reason 'drops the waiting moves of t-1, t-2, t-3, t-4 and 1 more'
    cancel=$(ls .state/held)
    refused "$EPERM" max_moves 2
    basename -a .state/held/* | grep -v "$cancel" >.state/confirm
    settle
    is "$(running)/$(listed)" '0 1/0 1 2 3 4 5'
    echo "$cancel" >.state/confirm
    finish
    is "$(replicas)" '1 1 1 1 1 1'
    [ ! -e "$PLAN" ]
}

@test "undo takes back the started and the waiting moves, under the limit" {
    hosted -o guard
    max_moves 1
    apply 0:2 1:3 2:3
    settle
    cp .state/undo "$W/undo"
    run -1 sh "$W/undo"
    is "$(grep -v waiting <<<"$output")" 'some changes were not undone: read the comments in this script' # The new topic stays.
    finish
    is "$(replicas) $(cat .state/admin/max_moves)" '1 1 1 1 1 1 none'
}

@test "kafka://: a changed or deleted partition is skipped, and settled fails once" {
    bootstrap
    M=$H topic u '{"0":[1]}'
    M=$H topic v '{"0":[1]}'
    other true
    max_moves 1
    apply 0:3 1:3 2:3 3:3
    TOPIC=u apply 0:3
    TOPIC=v apply 0:3
    other 'apply 0:3 1:2 3:3; mkdir admin/delete_topics/{u,v}'
    M=$H topic v '{"0":[1]}'
    finish
    refused "$ECANCELED" settle
    settle
    is "$(replicas) $(M=$H assigned v 0)" '3 2 3 3 1 1 1'
    is "$(grep -o '[tuv]-. was skipped.*' .state/errors)" 't-1 was skipped: its assignment has changed since the plan was written
u-0 was skipped: it no longer exists
v-0 was skipped: its topic was deleted and created again'
}

@test "a waiting move meets the guards again, and the others of its batch start" {
    hosted -o guard
    topic u '{"0":[2]}'
    echo unclean.leader.election.enable=true >>config/topics/u
    max_moves 3
    apply 0:3 1:3 2:3 3:3
    TOPIC=u apply 0:3
    apply 4:3
    kill_broker 2
    echo running >.state/brokers/3/replication
    refused "$ECANCELED" settle
    grep 'u-0 was skipped: u-0 is offline, and an unclean election' .state/errors
    is "$(replicas) $(assigned u 0)" '3 3 3 3 3 1 2'
}

@test "-o confirm: a risk that has come up since the write stops a waiting move" {
    hosted -o confirm
    topic u '{"0":[2]}'
    settle
    max_moves 1
    apply 0:3
    TOPIC=u apply 0:3
    truncate -s 1T "$D/2/u-0/00000000000000000000.log" || skip 'no large sparse files'
    echo running >.state/brokers/3/replication
    refused "$ECANCELED" settle
    grep 'u-0 was skipped: it needs a confirmation now' .state/errors
    is "$(assigned u 0)" 2
}

@test "kafka://: a start that fails is repeated, and a cancel that fails still drops the waiting moves" {
    bootstrap
    max_moves 1
    apply 0:3 1:3 2:3
    touch "$P/hangup.AlterPartitionReassignments"
    finish
    until_says '*cannot start the waiting moves, and will try again*' cat .state/errors
    rm "$P/hangup.AlterPartitionReassignments"
    settle
    is "$(replicas)" '3 3 3 1 1 1'
    other 'echo paused >.state/brokers/3/replication'
    echo 31 >"$P/error.AlterPartitionReassignments"
    refused "$EACCES" apply 3:3 4:3
    reason 'would have waited were not queued'
    rm "$P/error.AlterPartitionReassignments"
    apply 3:3 4:3
    echo 31 >"$P/error.AlterPartitionReassignments"
    refused "$EACCES" rm "$PLAN"
    reason 'waiting moves were dropped all the same'
    rm "$P/error.AlterPartitionReassignments"
    finish
    settle
    is "$(M=$H assigned t 4)" 1
}

@test "kafka://: an unmount drops the waiting moves, and the same plan continues under the limit" {
    bootstrap
    max_moves 2
    throttle 1K
    apply 5:2 "${ALL[@]:0:5}"
    until_says '0 1 2 3 4' listed
    cd / && stop_kafkafs
    grep 'the waiting moves were dropped: t-2, t-3, t-4\.' "$W/daemon.log"
    start_kafkafs -o write,refresh=0
    cd "$M"
    max_moves 3
    throttle 1K
    apply 2:3 3:3 4:3 5:2 0:3 1:3
    other true
    is "$(running)/$(listed)" '0 1 2/0 1 2 3 4'
    finish
    settle
    is "$(replicas)/$(configs)" '3 3 3 3 3 2/'
    [ ! -e "$PLAN" ]
}

@test "--run fails if it drops or skips a waiting move, but not if the command does" {
    hosted -o notify
    export XDG_STATE_HOME=$W/state
    within() { "$KAFKAFS" -o write --run "kafka://$(cat "$H/.state/bootstrap")" -- bash -ec "echo 1 >.state/admin/max_moves; $1"; }
    export -f plan apply other
    export PLAN H
    run -0 within 'apply 0:3 1:3; rm $PLAN'
    settle
    run -1 within 'apply 0:3 1:3; other "echo stopped >.state/brokers/3/state"'
    [[ $output == *'brokers that are down (3): t-0, t-1'* ]]
    other 'echo running >.state/brokers/3/state'
    [[ $output == *'still running: t-0'*'were dropped: t-1.'* ]]
    run -1 within 'apply 0:3 1:3; other "apply 0:3 1:2"; other "echo running >.state/brokers/3/replication"; cat .state/settled || true'
    [[ $output == *'t-1 was skipped'*'moves that were skipped, for the reasons above: 1'* ]]
}
