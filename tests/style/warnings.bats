# A compiler warning fails the build of tests/run, and no build of a user. The real scripts and the real project()
# statement build a tiny program here.
bats_require_minimum_version 1.5.0

setup() {
    local root=$BATS_TEST_DIRNAME/../..
    unset KAFKAFS
    cd "$BATS_TEST_TMPDIR" || return
    mkdir -p tests/lib mnt-example tree
    cp "$root"/tests/lib/{build,packages.bash} tests/lib
    : >tests/lib/packages
    cp "$root"/mnt-example/{run,play} mnt-example
    echo kafkafs >mnt-example/session.sh
    sed '/^$/q' "$root/meson.build" >meson.build
    echo "add_project_arguments('-Wno-pedantic', language: 'c')" >>meson.build
    # tests/lib/build takes its flags from the files with these two names.
    echo "executable('kafkafs', 'tree/txn.c', 'tree/test_txn.c')" >>meson.build
    echo 'int other;' >tree/test_txn.c
    printf '%s\n' '#include <stdio.h>' 'int main(void) { int unused; return puts("it runs") < 0; }' >tree/txn.c
}

@test "the example runs in spite of a warning, before and after tests/run has stopped at it" {
    meson setup build
    run -0 ninja -C build
    [[ $output == *-Wunused-variable* ]]
    run -0 mnt-example/run
    [ "${lines[-1]}" = 'it runs' ]
    run ! tests/lib/build plain
    [[ $output == *-Werror*unused-variable* ]]
    run -0 mnt-example/run
    [ "${lines[-1]}" = 'it runs' ]
}

@test "the example shows a compiler's error, and needs no build if KAFKAFS names a program" {
    echo '#error planted' >>tree/txn.c
    run -1 mnt-example/run
    [[ $output == *'#error planted'* ]]
    KAFKAFS='uname' run -0 mnt-example/run
    [ "${lines[-1]}" = Linux ]
    KAFKAFS=./missing run -2 mnt-example/run
}
