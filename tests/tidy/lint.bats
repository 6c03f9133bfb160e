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

@test "a compiler warning is an error with the flags of the build" {
    c_function 'return a < sizeof(int);' >new.c
    fails clang-tidy sign-compare --tidy
}

@test "without --tidy, clang-tidy checks only named files" {
    c_function 'return a ? 1 : 1 / a;' >new.c
    lint
    fails clang-tidy DivideZero new.c
}
