# Programs that remove admin/reassign_partitions in order to replace it, while t-0 moves to the paused broker 3.
load ../../lib/mount
load ../../lib/moves

REPLACE=$BATS_TEST_DIRNAME/../../lib/replace

setup() { new_cluster; }

# moving OPTIONS
moving() {
    start_kafkafs -o "$1"
    cd "$M" || return
    topic t '{"0":[1],"1":[1]}'
    echo paused >.state/brokers/3/replication
    apply 0:3
    settle
    plan 1:3 >"$W/plan"
}
moves() { settle && field brokers/topics/t/.data '.adding_replicas // {} | keys'; }

@test "a program that removes the plan in order to replace it cancels nothing" {
    moving guard
    for tool in mv install tar git-{apply,checkout} busybox-{mv,tar}; do
        echo "$tool"
        begin_command
        run ! "$REPLACE" "$tool" "$PLAN" "$(plan 1:3)"
        reason 'in order to replace'
        is "$(moves)" 0
    done
    refused "$EPERM" cp --remove-destination "$W/plan" "$PLAN"
    refused "$EPERM" mv "$PLAN" "$W/saved"
    is "$(moves)" 0
}

@test "a program that overwrites the plan, or renames a file over it, adds its moves" {
    moving guard
    for tool in cp busybox-cp rsync sed vim python-{move,replace}; do
        echo "$tool"
        "$REPLACE" "$tool" "$PLAN" "$(plan 1:3)"
        is "$(moves)" 0,1
        apply 1:1
        is "$(moves)" 0
    done
}

@test "a program that only removes the plan cancels the moves" {
    moving guard
    for command in "rm $PLAN" "busybox rm $PLAN" "find $PLAN -delete" "python3 -c 'import os; os.remove(\"$PLAN\")'"; do
        apply 0:3
        is "$(moves)" 0
        eval "$command"
        is "$(moves)" ''
    done
}

@test "a hosted cluster refuses them by default too, but tar adds its plan" {
    moving rw
    for tool in mv install git-{apply,checkout}; do
        refused "$EPERM" "$REPLACE" "$tool" "$PLAN" "$(plan 1:3)"
        is "$(moves)" 0
    done
    "$REPLACE" tar "$PLAN" "$(plan 1:3)"
    is "$(moves)" 0,1
}

@test "control: with -o noguard, a replacement cancels the moves" {
    moving noguard
    install "$W/plan" "$PLAN"
    is "$(moves)" 1
}
