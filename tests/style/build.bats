# The build that mnt-example/run and tests/run share.
# bats file_tags=slow
load tiny_project

compilations() {
    grep -c 'kafkafs\.p/.*\.o' build/.ninja_log
}

@test "after either command, the other compiles no file of the program again" {
    mnt-example/run
    tests/run build
    [ -x build/test_txn ]
    [ "$(compilations)" = 1 ]
    rm -r build
    tests/run build
    mnt-example/run
    [ "$(compilations)" = 1 ]
    # Control: a change is compiled, and counted.
    sed -i 's/it runs/it has changed/' fs/tree/txn.c
    run -0 mnt-example/run
    [[ $output == *'it has changed'* ]]
    [ "$(compilations)" = 2 ]
}

@test "a warning fails CI, and neither command of a user, before or after that" {
    echo 'static int unused;' >>fs/tree/txn.c
    run -0 tests/run build
    [[ $output == *-Wunused-variable* ]]
    run -1 .ci/run build
    [[ $output == *-Werror*unused-variable* ]]
    run -0 mnt-example/run
    [[ $output == *'it runs'* ]]
}

@test "the example is not optimized, CI is, and the build then stays so" {
    mnt-example/run
    run -1 grep -e -O2 build/compile_commands.json
    .ci/run build
    grep -e -O2 build/compile_commands.json
    mnt-example/run
    grep -e -O2 build/compile_commands.json
}

@test "the example needs no test library, and tests/run turns the tests on whatever meson was told" {
    PKG_CONFIG_LIBDIR=$PWD CMAKE=false mnt-example/run
    PKG_CONFIG_LIBDIR=$PWD CMAKE=false run -1 tests/run build
    [[ $output == *cmocka* ]]
    PKG_CONFIG_LIBDIR=$PWD CMAKE=false mnt-example/run
    tests/run build
    meson configure build -Dtests=false
    rm build/test_txn
    tests/run build
    [ -x build/test_txn ]
    run -1 grep -E '^(build|run) .*cmocka' "$ROOT/tests/lib/packages"
}

@test "the example shows a compiler's error, and needs no build if KAFKAFS names a program" {
    echo '#error planted' >>fs/tree/txn.c
    run -1 mnt-example/run
    [[ $output == *'#error planted'* ]]
    script other 'echo another program'
    PATH=$PWD:$PATH KAFKAFS=other run -0 mnt-example/run
    [ "${lines[1]}" = 'another program' ]
    KAFKAFS=./missing run -2 mnt-example/run
}

@test "the example builds in a directory with any name, and with the user's CFLAGS" {
    mkdir "Zoë's, too"
    mv fs tests mnt-example meson* "Zoë's, too"
    sed -i 's/"it runs"/TEXT/' ./*/fs/tree/txn.c
    CFLAGS=-DTEXT=__func__ run -0 "Zoë's, too/mnt-example/run"
    [[ $output == *$'\nmain\n'* ]]
}

@test "after the example, the manual's meson commands install into the prefix that they name" {
    mnt-example/run
    # shellcheck disable=SC2016 # The commands expand it.
    sed -n '/^## Building with meson/,/^## T/{s/^sudo meson/meson/; s|/usr/local|$PWD/prefix|; /^meson/p}' \
        "$ROOT/docs/reference/systems.md" >commands
    bash -e commands
    [ "$(prefix/bin/kafkafs)" = 'it runs' ]
}

@test "meson and the set-up find an LMDB that has no lmdb.pc" {
    local directory
    mkdir pc
    for directory in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
        [ ! -d "$directory" ] || cp -rnL "$directory/." pc
    done
    rm -f pc/lmdb.pc
    export PKG_CONFIG_LIBDIR=$PWD/pc PKG_CONFIG_PATH=
    run ! pkg-config --exists lmdb
    meson setup real "$ROOT" -Dtests=false
    ninja -C real -t commands kafkafs | tail -n 1 | grep -e -llmdb -e /liblmdb
    . tests/lib/packages.bash
    # shellcheck disable=SC2046 # The line has the two arguments.
    run ! is_missing $(sed -n 's/^build liblmdb-dev //p' "$ROOT/tests/lib/packages")
}

@test "the build and the start refuse LMDB 1.0" {
    mkdir include
    printf '%s\n' '#include_next <lmdb.h>' '#undef MDB_VERSION_MAJOR' '#define MDB_VERSION_MAJOR 1' >include/lmdb.h
    CPPFLAGS=-I$PWD/include run ! meson setup real "$ROOT" -Dtests=false
    [[ $output == *'LMDB 1.0 and later cannot open'* ]]
    echo 'char *mdb_version(int *major, int *minor, int *patch) { *major = 1; *minor = 0; return ""; }' >version.c
    cc -shared -fPIC -o version.so version.c
    LD_PRELOAD=$PWD/version.so run ! "$ROOT/build/kafkafs" --load cluster <<</
    [[ $output == *'LMDB 1.0 cannot open'* ]]
    "$ROOT/build/kafkafs" --load cluster <<</
    LD_PRELOAD=$PWD/version.so run ! "$ROOT/build/kafkafs" --cat cluster .state/status
    [[ $output == *'LMDB 1.0 cannot open'* ]]
}

# interrupt TEXT COMMAND...: runs the command on a terminal, and presses Ctrl-C when the text is there and something has
# begun to read the FIFO ./stall. It returns the command's status, and fails if that reader stays.
interrupt() {
    timeout 200 python3 - "$@" <<'END'
import contextlib, os, pty, select, signal, sys, termios
pid, terminal = pty.fork()
if pid == 0:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    termios.tcsetwinsize(0, (24, 200))
    os.execve(sys.argv[2], sys.argv[2:], {**os.environ, 'TERM': 'xterm'})
seen = b''
while sys.argv[1].encode() not in seen:
    seen += os.read(terminal, 1000)
reader_ends = select.poll()
reader_ends.register(os.open('stall', os.O_WRONLY), select.POLLERR)
os.write(terminal, b'\x03')
with contextlib.suppress(OSError):
    while os.read(terminal, 1000):
        pass
status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
assert reader_ends.poll(30000), 'the interrupted work goes on'
sys.exit(status)
END
}

@test "both commands show the build's progress, Ctrl-C ends them, and the next run goes on" {
    mkfifo stall
    echo '#include "stall"' >>fs/tree/txn.c
    run -130 interrupt '] Compiling C object' mnt-example/run
    run -130 interrupt '] Compiling C object' tests/run build
    sed -i '$d' fs/tree/txn.c
    run -0 mnt-example/run
    [[ $output == *'[1/2] Compiling C object'*'it runs'* ]]
}

@test "Ctrl-C during meson's setup leaves a directory that the next run can use" {
    mkfifo stall
    echo "run_command('cat', 'stall', check: true)" >>meson.build
    run -130 interrupt Configuring mnt-example/run
    sed -i '$d' meson.build
    run -0 mnt-example/run
    [[ $output == *'it runs'* ]]
}

@test "Ctrl-C also ends the tests that are running" {
    mkfifo stall
    script tests/lib/build true
    printf '%s\n' '@test waits {' 'cat stall' '}' >tests/waits.bats
    mkdir -p build/promtool/usr/bin
    script build/promtool/usr/bin/promtool true
    run -130 interrupt '== e2e' tests/run waits.bats
}
