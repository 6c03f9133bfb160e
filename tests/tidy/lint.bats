# Controls for tests/style/lint --tidy.
bats_require_minimum_version 1.5.0
load ../style/scratch_repository

@test "clang-tidy passes a correct new file, and skips an old one" {
    c_function 'return a;' >new.c
    run -0 lint --tidy
    [ "${lines[*]}" = '1..1 ok 1 clang-tidy (1 files)' ]
}

@test "clang-tidy fails on a bug in a test, and in a header" {
    c_function 'return a ? 1 : 1 / a;' >tests/new.c
    fails clang-tidy DivideZero --tidy
    rm tests/new.c
    echo '#define TWICE(a) a * 2' >new.h
    fails clang-tidy bugprone-macro-parentheses --tidy
}

@test "a header is checked in the run of its C file, unless it has an inline function" {
    { echo '#include "new.h"' && c_function 'return a;'; } >new.c
    echo '#define TWICE(a) a * 2' >new.h
    fails clang-tidy bugprone-macro-parentheses --tidy
    run -1 lint --tidy
    [[ $output == *'(1 files)'* ]]
    echo 'static inline int g(int a) { return a ? 1 : 1 / a; }' >new.h
    fails clang-tidy DivideZero --tidy
}

@test "a reserved identifier is an error outside the tests" {
    echo 'extern int __mine;' >tests/new.h
    lint --tidy
    mv tests/new.h .
    fails clang-tidy reserved-identifier --tidy
}

@test "a compiler warning is an error with the flags of the build" {
    c_function 'return a < sizeof(int);' >new.c
    fails clang-tidy sign-compare --tidy
}

@test "without --tidy, clang-tidy checks only named files" {
    c_function 'return a ? 1 : 1 / a;' >new.c
    lint
    fails clang-tidy DivideZero new.c
}
