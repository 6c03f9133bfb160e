# The tests run as root, so their cleanup must never reach a mount outside their scratch directory.
bats_require_minimum_version 1.5.0

# Only records its arguments. A script on PATH would give way to the real umount if TMPDIR is mounted noexec.
umount() {
    echo "$*" >>"$UNMOUNTED"
}

setup() {
    export UNMOUNTED=$BATS_TEST_TMPDIR/unmounted
    export -f umount
    : >"$UNMOUNTED"
}

# teardown_without_setup SCRATCH: what bats does after a skip in setup_file.
teardown_without_setup() (
    load ../lib/mount
    BATS_TEST_SKIPPED=1 BATS_TEST_TMPDIR=$1 teardown
)

@test "the teardown of a test that was never set up unmounts nothing" {
    teardown_without_setup "$BATS_TEST_TMPDIR"
    diff /dev/null "$UNMOUNTED"
}

@test "control: the teardown unmounts what is below its scratch directory" {
    mountpoint -q /dev/pts || skip "/dev/pts is not a mount point"
    teardown_without_setup /dev
    grep -qx -- '-l /dev/pts' "$UNMOUNTED"
    run -1 grep -v -- '^-l /dev/' "$UNMOUNTED"
}

@test "tests/run stops, and unmounts nothing, if it cannot make its scratch directory" {
    run env TMPDIR="$BATS_TEST_TMPDIR/missing" "$BATS_TEST_DIRNAME/../run" build
    diff /dev/null "$UNMOUNTED"
    [ "$status" = 1 ]
    [[ $output == *"$BATS_TEST_TMPDIR/missing"* ]]
}
