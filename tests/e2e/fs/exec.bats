# execve(2) closes files while it holds a lock that some kernels also take for files of /proc (fs/fuse/callers/proc_files.h).
# Other kernels do not hang, so these tests watch what the daemon reads.
# shellcheck disable=SC2016 # The shell in the terminal expands the variables.
load ../../lib/mount
load ../../lib/run
load ../../lib/terminal

BLOCKING='"/proc/[0-9]+/(stat"|fd|exe|cwd|syscall|cmdline)'

# While a mount hangs in this way, every ps on the machine hangs too. A forced unmount ends its requests.
teardown() {
    awk -v dir="$XDG_RUNTIME_DIR/" 'index($5, dir) == 1 { print $5 }' /proc/self/mountinfo | xargs -r umount -fci || true
    end_terminal_test
}

# traced CODE: starts this Python code under -i. write(MODE, TEXT) leaves a config open. Only root can mount under strace,
# so for other users the tests show only that nothing hangs on this kernel.
traced() {
    local strace=
    [ "$EUID" != 0 ] || strace='strace -f -o trace -e trace=%file'
    cat >program <<END
import os
def write(mode, text):
    file = open('config/topics/orders', mode, buffering=0)
    file.write(text)
    return file
$1
END
    open_terminal
    enter 'ASAN_OPTIONS+=:detect_leaks=0 '"$strace"' "$KAFKAFS" -i $LIVE -- python3 -S $W/program; echo ended'
}

# The daemon's calls while a process was in the execve(2) of `sh -c :`.
reads_nothing_that_blocks() {
    sees $'ended\nouter 0>'
    [ "$EUID" = 0 ] || return 0
    awk '/execve\("\/bin\/sh", .*":"\].*unfinished/ { caller = $1; next } $1 == caller { caller = "" } caller' trace >during
    grep -E '"/proc/[0-9]+/status"' during # The close is in this part of the trace,
    grep -qE "$BLOCKING" trace             # and the pattern can match.
    run ! grep -E "$BLOCKING" during
}

# bats test_tags=kernel
@test "a close by a child's exec is asked about, and its reason is shown" {
    traced 'file = write("wb", b"flush.ms=7\n"); os.system(":")'
    asked 1 '*flush.ms * -> 7 *'
    enter n
    reads_nothing_that_blocks
    screen | grep 'the answer was no'
}

# bats test_tags=kernel
@test "a child's exec does not apply half a line" {
    traced 'file = write("ab", b"flush.ms=7"); os.system(":"); file.write(b"00"); file.close()'
    asked 1 '*flush.ms * -> 700 *'
    enter y
    reads_nothing_that_blocks
    is "$(field "$M/config/topics/orders" '.config["flush.ms"]')" 700
}

# If the kernel closes the file before it shows the new program, this close cannot be told from an ordinary one.
# bats test_tags=kernel
@test "a line without a newline is held or asked about at the writer's own exec, and not applied" {
    traced 'file = write("ab", b"flush.ms=7"); os.execv("/bin/sh", ["sh", "-c", ":"])'
    until_says $'@(*\nApply to *|*\nended\n*)' screen
    if [ "$(questions)" = 0 ]; then
        reads_nothing_that_blocks
        screen | grep 'held as .*flush.ms .* -> 7 '
    else
        asked 1 '*flush.ms * -> 7 *'
        enter n
        sees $'ended\nouter 0>'
    fi
    run ! grep -s flush.ms "$M/config/topics/orders"
}
