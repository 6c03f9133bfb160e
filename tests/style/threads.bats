# Controls for tests/lib/threads.py. In the /proc of these tests, thread 8 has ended after it was listed.
bats_require_minimum_version 1.5.0

setup() {
    mkdir -p "$BATS_TEST_TMPDIR"/7/task/{7,8}
    printf 'syscr: 5' >"$BATS_TEST_TMPDIR/7/task/7/io"
    cd "$BATS_TEST_DIRNAME/../lib" || return
}

# thread_files PID NAME
thread_files() {
    python3 -B -c 'import sys, threads; print(threads.thread_files(*sys.argv[1:]))' "$@" "$BATS_TEST_TMPDIR"
}

@test "a thread that ends while the threads are read is left out" {
    run -0 thread_files 7 io
    [ "$output" = "{'7': 'syscr: 5'}" ]
}

@test "a process that has ended, or a file that no thread has, is an error" {
    run -1 thread_files 9 io
    run -1 thread_files 7 typo
    [[ $output == *'no thread of process 7 has the file typo' ]]
}
