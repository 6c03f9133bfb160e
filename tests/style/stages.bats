# No stage drops out of CI unnoticed.
bats_require_minimum_version 1.5.0
load ../lib/stages

# ci STATUS STATUS: runs .ci/run with a tests/run that prints its arguments, and ends with these statuses in turn.
ci() {
    mkdir -p "$BATS_TEST_TMPDIR"/{.ci,tests}
    cp "$BATS_TEST_DIRNAME/../../.ci/run" "$BATS_TEST_TMPDIR/.ci"
    echo "echo \"[\$*]\"; exit \$((\$# == 0 ? $1 : $2))" >"$BATS_TEST_TMPDIR/tests/run"
    bash "$BATS_TEST_TMPDIR/.ci/run"
}

@test "each stage is in one list, and only fresh and lag are left to be run by hand" {
    diff <(compgen -A function stage_ | sort) \
        <(printf 'stage_%s\n' build leftovers "${DEFAULT_STAGES[@]}" "${REMAINING_STAGES[@]}" fresh lag | sort)
}

@test "the default run names each stage that it leaves out" {
    diff <(sed -nE 's/^   (.*[a-z])  .*/\1/p' <<<"$ALL_ADDS" | tr -s ', ' '\n' | sort) <(printf '%s\n' "${REMAINING_STAGES[@]}" | sort)
}

@test ".ci/run runs both parts, and fails if either fails" {
    run -0 ci 0 0
    [ "${lines[*]}" = '[] [remaining]' ]
    run -1 ci 1 0
    [ "${lines[*]}" = '[] [remaining]' ]
    run -1 ci 0 1
}
