# Controls for tests/style/lint --java.
bats_require_minimum_version 1.5.0
load ../style/scratch_repository

@test "javac passes a correct new file, and fails on a warning" {
    echo 'class New {}' >New.java
    run -0 lint --java
    [ "${lines[1]}" = 'ok 1 javac (1 files)' ]
    echo 'class New { java.util.List list; }' >New.java
    fails javac '[rawtypes]' --java
}
