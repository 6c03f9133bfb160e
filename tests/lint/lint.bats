# Controls for tests/style/lint: planted mistakes. Those for clang-tidy are in tests/tidy, and for javac in tests/java.
bats_require_minimum_version 1.5.0
load ../style/scratch_repository

@test "correct new files pass, and each linter sees them" {
    c_function 'return a;' >new.c
    printf '%s\n' 'def f(a: int) -> int:' '    return a' >new.py
    echo '! false || exit' >tests/new.bats
    run -0 lint
    [ "$(grep -c '^ok .* (1 files)$' <<<"$output")" = 5 ]
}

@test "clang-format fails on a new file, and on an old file that was edited" {
    c_function 'return  a;' >new.c
    fails clang-format new.c
    rm new.c
    echo 'int  more;' >>old.c
    fails clang-format old.c
}

@test "shellcheck fails on a script without a suffix, and on a bats file" {
    printf '%s\n' '#!/usr/bin/env bash' 'unused=1' >'new script'
    fails shellcheck 'new script:2'
    rm 'new script'
    echo 'unused=1' >tests/new.bats
    fails shellcheck SC2034
}

@test "pyflakes fails on a missing import in a committed test" {
    printf '%s\n' '#!/usr/bin/env python3' 'struct.pack("i", 1)' >tests/new
    commit
    fails pyflakes "undefined name 'struct'"
}

@test "mypy fails on a wrong type and on a missing annotation, except in tests" {
    echo 'a: int = "text"' >new.py
    fails mypy '[assignment]'
    echo 'def f(a): return a' >new.py
    fails mypy '[no-untyped-def]'
    mv new.py tests
    lint
}

@test "a negated command in a bats file fails" {
    printf '%s\n' '! true' 'true' >tests/new.bats
    fails negations new.bats:1
}

@test "only the named files are linted, and a mistyped name is an error" {
    echo 'import sys' >tests/wrong.py
    echo 'print()' >tests/right.py
    lint tests/right.py
    fails pyflakes wrong.py ./tests/right.py "$PWD/tests/wrong.py"
    run -2 lint tests/right.py tests/missing.py
    [[ $output == *tests/missing.py ]]
}

@test "old files stay exempt when they are moved, and rewritten afterwards" {
    mv old old.c old.py tests
    lint
    commit
    echo 'print(undefined)' >tests/old.py
    commit
    lint
}

@test "an old file stays exempt when a header that it names has moved" {
    echo '#include "fs/old/a.h"' >>old.c
    commit
    git tag -f release
    sed -i s,fs/old/,fs/new/place/, old.c
    lint
    sed -i s,a.h,b.h, old.c
    fails clang-format old.c
}

@test "a new file is not exempt at the path that an old file left" {
    mv old.py tests
    commit
    echo 'import sys' >old.py
    fails pyflakes "'sys' imported but unused"
}

@test "without the release in the history, the linters are reported as skipped" {
    git tag -d release
    run -0 lint
    [[ ${lines[1]} == *'# skip '*history* ]]
}
