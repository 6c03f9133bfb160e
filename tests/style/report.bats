# Controls for tests/lib/report.bash: no failed or skipped test is lost on the way to the summary.
bats_require_minimum_version 1.5.0

# summary_of STATUS LINE...: the end of a run whose only program printed these lines and ended with this status.
summary_of() {
    printf '%s\n' "${@:2}" >"$BATS_TEST_TMPDIR/log"
    bash -c '. "$0"; count_tap "$1" "$2"; summary' "$BATS_TEST_DIRNAME/../lib/report.bash" "$BATS_TEST_TMPDIR/log" "$1"
}

@test "skipped tests of bats and cmocka are listed with their reasons" {
    run -0 summary_of 0 1..5 'ok 1 fine' 'ok 2 a story in 5ms # skip no Java' \
        '# skip reason: needs a disk' 'not ok 3 # SKIP test_a' 'ok 4 # SKIP test_b' '# skip reason: cmocka 2' 'ok 5 - test_c # SKIP'
    [[ $output == *'1 a story: no Java'*'1 test_a: needs a disk'*'1 test_b: no reason given'*'1 test_c: cmocka 2'* ]]
    [ "${lines[-1]}" = '1 passed, 0 failed, 4 skipped' ]
}

@test "the tests that need root share one line, and the summary ends with the names of the failed tests" {
    run -1 summary_of 1 1..5 'not ok 1 first in 5ms' 'ok 2 a # skip needs root to mount' 'ok 3 b # skip needs root' \
        'ok 4 c # skip no Java' 'not ok 5 - test_last'
    [ "$(sed -n '/^== skipped/,/^== total/s/^ *//p' <<<"$output" | sed '$d')" = '== skipped
1 c: no Java
2 tests that need root
== failed
log: first
log: test_last' ]
    run -1 summary_of 0 1..2 'ok 1 fine'
    [[ ${lines[-3]} == '   log: it has not reported all its tests'* ]]
}

@test "a failure with a long output shows its start and its end, and nothing of the other tests" {
    run -1 summary_of 1 1..3 'not ok 1 long' '# the assertion' '# line '{1..100} '# the cause' 'ok 2 fine' '# innocent' \
        'not ok 3 short' '# its reason'
    [[ $output == *'not ok 1 long'*'the assertion'*'[63 more lines]'*'the cause'*'not ok 3 short'*'its reason'* ]]
    [[ $output != *'line 50'* && $output != *innocent* ]]
}

@test "a failed test, a missing test, a bad status and an empty plan each fail the run" {
    run -1 summary_of 0 1..2 'ok 1 fine' 'not ok 2 broken'
    run -1 summary_of 0 1..2 'ok 1 fine'
    run -1 summary_of 3 1..1 'ok 1 fine'
    run -1 summary_of 0 1..0
    [ "${lines[-1]}" = '0 passed, 1 failed, 0 skipped' ]
}

@test "a program that hangs fails, whether or not it prints TAP" {
    # shellcheck disable=SC2016 # the inner shell expands it
    LOGS=$BATS_TEST_TMPDIR run -1 bash -c '. "$0"; HANG_SECONDS=0.1; check a sleep 600; tap b sleep 600; summary' \
        "$BATS_TEST_DIRNAME/../lib/report.bash"
    [ "$(grep -c 'sleep has not ended after' <<<"$output")" = 2 ]
    [[ ${lines[-4]} == '   a' && ${lines[-3]} == '   b: '* ]]
    [ "${lines[-1]}" = '0 passed, 2 failed, 0 skipped' ]
}

@test "programs that run at the same time are all counted, and an empty list fails" {
    # shellcheck disable=SC2016 # the inner shell expands it
    LOGS=$BATS_TEST_TMPDIR JOBS=2 run -1 bash -c '. "$0"; one() { echo 1..1; echo ok 1; [ "$1" != bad ]; }
        taps some one a bad c; taps none one; summary' "$BATS_TEST_DIRNAME/../lib/report.bash"
    [ "${lines[-1]}" = '3 passed, 2 failed, 0 skipped' ]
}

@test "without bats' tracing, a test that fails or hangs still fails, and says where" {
    cd "$BATS_TEST_TMPDIR"
    printf '%s\n' "load $BATS_TEST_DIRNAME/../lib/untraced" 'helper() {' '"$@"' true '}' '@test passes {' 'helper true' '}' \
        '@test fails {' 'helper false' true '}' '@test hangs {' 'helper bats_timeout_trap' '}' >a.bats
    BATS_TEST_TIMEOUT='' run -1 bats --tap a.bats
    [[ $output == *$'\nok 1 passes\nnot ok 2 fails'*'a.bats, line 3,'*'a.bats, line 10)'* ]]
    [[ $output == *'not ok 3 hangs # timeout'*'a.bats, line 14)'*'the time was up in: '* ]]
}
