# shellcheck shell=bash
# For the tests of the README's two commands: a checkout with the real scripts and the real project() statement, whose
# program has three lines. It needs no package, and pretends that it can mount.
bats_require_minimum_version 1.5.0

setup() {
    ROOT=$(realpath "$BATS_TEST_DIRNAME/../..")
    unset KAFKAFS STRICT OPTIMIZE
    export CC=cc # Otherwise meson would use ccache, if that is installed.
    # Its tests get no time limit. If a test ends at once, bats 1.11 can fail to stop its timer, and then waits for the timer.
    export TEST_SECONDS=
    cd "$BATS_TEST_TMPDIR" || return
    mkdir -p tests/{lib,unit/fs/tree} mnt-example fs/tree .ci
    cp "$ROOT"/tests/lib/{build,own-mounts,*.bash} tests/lib
    cp "$ROOT"/tests/run tests
    cp "$ROOT"/.ci/run .ci
    cp "$ROOT"/mnt-example/{run,play} mnt-example
    cp "$ROOT"/meson_options.txt .
    : >tests/lib/packages
    script tests/lib/can-mount true
    script tests/lib/rooms true
    script tests/lib/ports.py true
    echo kafkafs >mnt-example/session.sh
    sed '/^$/q' "$ROOT/meson.build" >meson.build
    # tests/lib/build takes the flags of its precompiled headers from the files with these two names.
    cat >>meson.build <<'END'
add_project_arguments('-Wno-pedantic', language: 'c')
generated = custom_target(output: 'generated.h', command: [find_program('python3'), '-c', 'open("generated.h", "w")'])
executable('kafkafs', 'fs/tree/txn.c', generated, install: true)
if get_option('tests')
    executable('test_txn', 'tests/unit/fs/tree/test_txn.c', dependencies: dependency('cmocka'))
endif
END
    echo 'int main(void) { return 0; }' >tests/unit/fs/tree/test_txn.c
    printf '%s\n' '#include <stdio.h>' '#include "generated.h"' 'int main(void) { return puts("it runs") < 0; }' >fs/tree/txn.c
}

# script FILE COMMANDS
script() {
    rm -f "$1"
    printf '#!/bin/sh\n%s\n' "$2" >"$1"
    chmod +x "$1"
}
