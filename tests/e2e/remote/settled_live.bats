# `settled` on zk://, with the test as the controller. Timeouts are tested in tests/unit/program/source.
load ../../lib/mount
load ../../lib/ensemble

setup() {
    W=$BATS_TEST_TMPDIR
    M=$W/mnt
    mkdir "$M"
    log_sanitizers
    start_ensemble
    zk create /brokers/ids/1 '{}'
    zk create /controller '{"version":1,"brokerid":1,"timestamp":"1"}'
    zk create /controller_epoch 1
    C=zk://$Z start_kafkafs -o write,wait=none
}
teardown() {
    local result=0
    end_cluster || result=1
    kill "$ENSEMBLE_PID"
    return $result
}

@test "settled waits for the states of new partitions that have a live replica" {
    local partitions=/brokers/topics/t/partitions
    topic t '{"0":[1],"1":[9]}'
    read_settled
    zk create $partitions
    zk create $partitions/0
    zk create $partitions/0/state '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1]}'
    settled_was_last
    is "$(leader t 0)" 1
    run -1 grep "stops waiting" "$M/.state/errors"
}

@test "a read that waits can be interrupted" {
    topic t '{"0":[1]}'
    read_settled
    kill "$READER"
    wait "$READER" || is $? 143 status
    is "$(<"$W/settled")" ''
    run -1 grep "stops waiting" "$M/.state/errors"
}

@test "control: without a live replica it does not wait, and the check notices that" {
    topic t '{"0":[9]}'
    read_settled
    until_says '[0-9]*' cat "$W/settled"
    zk create /brokers/topics/t/partitions
    if settled_was_last; then fail 'the read seems to have waited'; fi
}
