# The functions of the bats library that take a mount. bats_library.bats tests the library in a bats of its own.
bats_require_minimum_version 1.5.0

setup() {
    export KAFKAFS=${KAFKAFS:-$BATS_TEST_DIRNAME/../../build/kafkafs}
    BATS_LIB_PATH=$BATS_TEST_DIRNAME/../../controller/program/bats bats_load_library kafkafs
}
teardown() {
    kafkafs_stop
}

@test "kafkafs_errors and kafkafs_settle take another mount" {
    kafkafs_start --brokers=1
    local first=$KAFKAFS_MOUNT
    run -1 mkdir "$first/brokers/topics/no topic"
    [[ $(kafkafs_errors) == *'EINVAL /brokers/topics/no'* ]]
    kafkafs_start --brokers=1
    [[ $(kafkafs_errors) != *EINVAL* ]]
    [[ $(kafkafs_errors "$first") == *'EINVAL /brokers/topics/no'* ]]
    kafkafs_settle "$first"
    run -1 kafkafs_settle "$BATS_TEST_TMPDIR"
}
