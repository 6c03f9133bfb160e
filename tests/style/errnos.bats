# tests/style/errnos accepts the manual, and finds a code that is planted in a copy of the sources or cut from the manual.
bats_require_minimum_version 1.5.0

setup() {
    cp -r "$BATS_TEST_DIRNAME"/../../{fs,controller} "$BATS_TEST_TMPDIR"
    cd "$BATS_TEST_TMPDIR" || return
}

@test "the manual lists each errno of a file operation" {
    "$BATS_TEST_DIRNAME/errnos"
}

@test "control: a new code, a code outside its module and a missing entry are found" {
    echo 'int a = EMLINK, b = EHOSTDOWN; /* ELOOP */' >>controller/mount/state/plans.c
    sed -i s/EPROTO// controller/program/man/kafkafs.5
    run -1 "$BATS_TEST_DIRNAME/errnos"
    for expected in 'plans.c names EMLINK' 'plans.c names EHOSTDOWN' 'quorum.c names EPROTO'; do
        grep -F "$expected" <<<"$output"
    done
    [[ $output != *ELOOP* ]]
}
