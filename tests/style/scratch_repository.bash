# shellcheck shell=bash
# For the controls of tests/style/lint: a scratch repository, whose first commit is the release.

setup() {
    ROOT=$(realpath "$BATS_TEST_DIRNAME/../..")
    export GIT_CONFIG_GLOBAL=/dev/null
    git init -q "$BATS_TEST_TMPDIR/repository"
    cd "$BATS_TEST_TMPDIR/repository" || return
    cp "$ROOT"/.clang-{format,tidy} .
    mkdir tests
    echo 'import os' >old.py
    echo 'int  old(int a) { return a == a; }' >old.c
    printf '%s\n' '#!/bin/sh' 'cd somewhere' 'ls' >old
    commit
    git tag release
}

commit() {
    git add --all
    git -c user.name=test -c user.email=test@kafkafs.invalid commit -qm step
}

# c_function STATEMENT
c_function() {
    printf '%s\n' 'int f(int a);' 'int f(int a)' '{' "    $1" '}'
}

lint() {
    "$ROOT/tests/style/lint" --release release "$ROOT/build" "$@"
}

# fails LINTER TEXT [ARGUMENT...]: that linter alone fails, and its finding contains the text.
fails() {
    local report status=0
    report=$(lint "${@:3}") || status=$?
    echo "$report"
    [ "$status" = 1 ]
    [ "$(awk '/^not ok/ { print $4 }' <<<"$report")" = "$1" ]
    [[ $report == *"$2"* ]]
}
