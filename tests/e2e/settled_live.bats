# `settled` on zk://, with the test as the controller. Timeouts are tested in tests/unit/source.
load ../lib/mount
load ../lib/ensemble

setup() {
    W=$BATS_TEST_TMPDIR
    M=$W/mnt
    mkdir "$M"
    log_sanitizers
    start_ensemble
    zk create /brokers/ids/1 '{}'
    zk create /controller '{"version":1,"brokerid":1,"timestamp":"1"}'
    zk create /controller_epoch 1
    C=zk://$Z start_kafkafs -o write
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
    run -124 timeout 0.3 cat "$M/.state/settled"
    (settle && leader t 0 >"$W/leader") 3>&- &
    zk create $partitions
    zk create $partitions/0
    zk create $partitions/0/state '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1]}'
    wait $!
    is "$(<"$W/leader")" 1
    run -1 grep "stops waiting" "$M/.state/errors"
}
