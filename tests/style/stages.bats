# No stage drops out of CI unnoticed.
bats_require_minimum_version 1.5.0
load ../lib/machine
load ../lib/stages

# ci STATUS STATUS: runs .ci/run with a tests/run that prints its arguments, and ends with these statuses in turn.
ci() {
    mkdir -p "$BATS_TEST_TMPDIR"/{.ci,tests}
    cp "$BATS_TEST_DIRNAME/../../.ci/run" "$BATS_TEST_TMPDIR/.ci"
    echo "echo \"[\$*]\"; exit \$((\$# == 0 ? $1 : $2))" >"$BATS_TEST_TMPDIR/tests/run"
    bash "$BATS_TEST_TMPDIR/.ci/run"
}

@test "each stage except release is in one of the lists that CI runs" {
    diff <(compgen -A function stage_ | sort) <(printf 'stage_%s\n' build "${DEFAULT_STAGES[@]}" "${REMAINING_STAGES[@]}" release | sort)
}

# parts_with ONLY: the output of a stage with the parts a, ab and c, of which c fails.
parts_with() {
    # shellcheck disable=SC2016 # the inner shell expands it
    LOGS=$BATS_TEST_TMPDIR bash -c '. "$0/report.bash"; ONLY=$1
        three() { part a check a true; part ab check ab true; part c check c false; }
        stage long three; check_part_names; summary' "$BATS_TEST_DIRNAME/../lib" "$1"
}

@test "each part prints its own sums, and --only runs exactly the parts that it names" {
    run -1 parts_with ''
    [[ $output == *'long --only=ab: 1 passed, 0 failed'*'long --only=c: 0 passed, 1 failed'*'long: 2 passed, 1 failed'* ]]
    run -0 parts_with ab
    [ "${lines[-1]}" = '1 passed, 0 failed, 0 skipped' ]
    run -1 parts_with a,c
    [ "${lines[-1]}" = '1 passed, 1 failed, 0 skipped' ]
}

@test "a misspelt part fails the run, which then lists the parts" {
    run -1 parts_with a,b
    [[ $output == *'there is no part b; these stages have: a ab c'* ]]
}

@test "the default run names each stage that it leaves out" {
    diff <(sed -nE 's/^   (.*[a-z0-9])  .*/\1/p' <<<"$ALL_ADDS" | tr -s ', ' '\n' | sort) <(printf '%s\n' "${REMAINING_STAGES[@]}" | sort)
}

@test ".ci/run runs both parts, and fails if either fails" {
    run -0 ci 0 0
    [ "${lines[*]}" = '[] [remaining]' ]
    run -1 ci 1 0
    [ "${lines[*]}" = '[] [remaining]' ]
    run -1 ci 0 1
}

# unit_summary PROGRAM...: the end of a unit stage whose programs are these shell commands, named p1, p2 and so on.
unit_summary() {
    local n
    cd "$BATS_TEST_TMPDIR" || return
    echo "project('p')" >meson.build
    for ((n = 1; n <= $#; n++)); do
        echo "${!n}" >"p$n"
        echo "test('p$n', find_program('sh'), args: files('p$n'))" >>meson.build
    done
    meson setup build >/dev/null
    # shellcheck disable=SC2016 # the inner shell expands it
    LOGS=. JOBS=1 bash -c '. "$0/report.bash"; . "$0/stages.bash"; unit_tests build; summary' "$BATS_TEST_DIRNAME/../lib"
}

@test "a unit test that a sanitizer fails shows the report, and nothing of the programs that passed" {
    run -1 unit_summary 'printf "1..2\nok 1\nnot ok 2 # SKIP a\n"; seq 200 >&2; echo "ThreadSanitizer: data race" >&2; seq 200 >&2; exit 66' \
        'printf "1..1\nnot ok 1 broken\n"; exit 1' 'printf "1..1\nok 1 innocent\n"; echo innocent >&2'
    [[ $output == *'p1: FAIL, exit status 66'*broken*'ThreadSanitizer: data race'* && $output != *innocent* ]]
    [ "${lines[-1]}" = '2 passed, 2 failed, 1 skipped' ]
}

@test "the lint stage runs clang-tidy, and the clean result of the other linters does not hide its failure" {
    cd "$BATS_TEST_TMPDIR"
    mkdir -p tests/style
    # shellcheck disable=SC2016 # the script expands it
    printf '#!/bin/sh\necho 1..1; echo ok 1; [ "$1" != --tidy ]\n' >tests/style/lint
    chmod +x tests/style/lint
    # shellcheck disable=SC2016 # the inner shell expands it
    LOGS=. SCRATCH=. run -1 bash -c '. "$0/report.bash"; . "$0/stages.bash"; bats_files() { :; }; stage_lint; summary' "$BATS_TEST_DIRNAME/../lib"
    [ "$(grep ^FAILED <<<"$output")" = 'FAILED in ./tidy.tap (exit 1)' ]
}

# names_at SPEED: the tests of ./*.bats that run.
# They get no time limit. If a test ends at once, bats 1.11 can fail to stop its timer, and then waits for the timer.
names_at() {
    local -x TEST_SECONDS=
    mkdir "$1"
    # shellcheck disable=SC2016 # the inner shell expands it
    SPEED=$1 LOGS=$1 JOBS=1 bash -c '. "$0/report.bash"; . "$0/stages.bash"; bats_files x ./*.bats; summary' "$BATS_TEST_DIRNAME/../lib" >&2 &&
        awk '/^ok/ { print $3 }' "$1"/*.tap | xargs
}

@test "each test runs either with the fast ones or with the slow ones" {
    cd "$BATS_TEST_TMPDIR"
    printf '%s\n@test %s {\ntrue\n}\n' '' a >1.bats
    printf '%s\n@test %s {\ntrue\n}\n' '# bats test_tags=slow' b '' c >2.bats
    printf '%s\n@test %s {\ntrue\n}\n' '# bats file_tags=asan,slow' d '' e >3.bats
    printf '%s\n@test %s {\ntrue\n}\n' '# bats test_tags=slow,kernel' f '# bats test_tags=kernel' g >4.bats
    [ "$(names_at fast)" = 'a c g' ]
    [ "$(names_at slow)" = 'b d e f' ]
    [ "$(names_at any)" = 'a b c d e f g' ]
}

# Prints each line of tags that bats would read differently from the stages, or that has an unknown tag. So is no-asan
# without a reason in the next line.
odd_tags() {
    awk -v tag='(slow|early|asan|no-asan|tsan|static|old-kernel|old-libraries)' '
        FNR == 1 { is_late = 0 } /^@test/ { is_late = 1 }
        needs_reason && !/^# no-asan: ./ { print FILENAME ":" FNR }
        { needs_reason = /^# bats file_tags=.*no-asan/ }
        /^ *# *bats +test_tags/ && !/^# bats test_tags=(slow|kernel|slow,kernel)$/ { print FILENAME ":" FNR }
        /^ *# *bats +file_tags/ && (is_late++ || $0 !~ "^# bats file_tags=" tag "(," tag ")*$") { print FILENAME ":" FNR }' "$@"
}

@test "each tag is known, and a file leaves out the sanitizer only with a reason" {
    diff /dev/null <(odd_tags "$BATS_TEST_DIRNAME"/../{*,e2e/*}/*.bats)
    [ "$(printf '%s\n' '# bats test_tags=slow,other' '@test a {' '# bats file_tags=slow' | odd_tags - | xargs)" = '-:1 -:3' ]
    [ "$(printf '%s\n' '# bats file_tags=no-asan' 'load a' '# bats file_tags=tsan' | odd_tags - | xargs)" = '-:2 -:3' ]
    [ "$(echo '# bats file_tags=asna' | odd_tags -)" = -:1 ]
    [ -z "$(printf '%s\n' '# bats file_tags=slow,no-asan' '# no-asan: It preloads a library.' | odd_tags -)" ]
}

@test "CI runs the controller, the deletions, the configs and the logins under the address sanitizer" {
    diff /dev/null <(untagged asan "$BATS_TEST_DIRNAME"/../e2e/{core/*,config/*,server/logins}.bats)
}

@test "CI reports the linters before it starts live" {
    [[ ${REMAINING_STAGES[*]} == 'lint live '* ]]
}

@test "the early files start first, and no file is lost or doubled" {
    cd "$BATS_TEST_TMPDIR"
    : >a
    echo '# bats file_tags=early' >b
    echo '# bats file_tags=not-early' >c
    echo '# bats file_tags=slow,early,asan' >d
    [ "$(early_first a b c d | xargs)" = 'b d a c' ]
}

@test "a file of tests has its own mounts, and fails if it leaves one" {
    needs_mount_namespace
    cd "$BATS_TEST_TMPDIR"
    mkdir bats-run-1
    TMPDIR=$PWD run -0 "$BATS_TEST_DIRNAME/../lib/own-mounts" readlink /proc/self/ns/mnt
    [ "$output" != "$(readlink /proc/self/ns/mnt)" ]
    TMPDIR=$PWD run -3 "$BATS_TEST_DIRNAME/../lib/own-mounts" sh -c 'exit 3'
    TMPDIR=$PWD run -1 "$BATS_TEST_DIRNAME/../lib/own-mounts" mount -t tmpfs none bats-run-1
    [[ $output == '# still mounted: '* ]]
}
