# A wait covers the work of its change, also if another controller or leader takes that work over.
# bats file_tags=asan
load ../../lib/mount

setup() {
    local b
    new_cluster
    for b in 4 5; do broker_file $b >"$C/server-$b.properties"; done
}
# parallel_waits wait|settled ROUNDS
parallel_waits() { "$BATS_TEST_DIRNAME/../../lib/parallel_waits.py" "$M" "$D" "$1" "${SEED:-1}" "$2"; }

@test "beside elections and restarts, no work of a change is left when it returns" {
    start_kafkafs
    parallel_waits wait 30
}

@test "beside elections and restarts, no work of a change is left when settled returns" {
    start_kafkafs --wait=none
    parallel_waits settled 30
}

@test "control: without any wait, the same writers see unfinished work" {
    start_kafkafs --wait=none
    run -1 parallel_waits wait 1000
    [[ $output == *'not done: '* ]]
}
