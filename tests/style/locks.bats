# ThreadSanitizer cannot see GLib's locks, and reports a data race on whatever they protect. The program uses pthread's locks.
bats_require_minimum_version 1.5.0

# glib_locks DIRECTORY...
glib_locks() {
    grep -rnE --include='*.[ch]' '\b(GMutex|GRecMutex|GRWLock|GCond|G_LOCK)\b' "$@"
}

@test "the program uses none of GLib's locks" {
    cd "$BATS_TEST_DIRNAME/../.." || return
    run -1 glib_locks fs controller
}

@test "a lock of GLib in a header is found" {
    echo 'struct shared { GMutex lock; };' >"$BATS_TEST_TMPDIR/shared.h"
    run -0 glib_locks "$BATS_TEST_TMPDIR"
}
