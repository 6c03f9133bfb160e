# shellcheck shell=bash
# Each function skips the test if the machine lacks a feature, as a chroot or a container can. None of them runs kafkafs,
# so a fault in kafkafs cannot turn into a skipped test.

# needs_root PURPOSE
needs_root() {
    [ "$EUID" = 0 ] || skip "needs root to $1"
}
needs_mount_namespace() {
    needs_root 'create a mount namespace'
    unshare -m true || skip 'cannot create a mount namespace; in a chroot, / must be a mount point'
}
needs_network_namespace() {
    needs_root 'create a network namespace'
    unshare -n true || skip 'cannot create a network namespace'
}
needs_loop_device() {
    needs_root 'mount a disk image'
    [ -b "$(losetup -f)" ] || skip 'this machine has no free loop device'
}
needs_ptrace() {
    strace -o /dev/null true || skip 'strace cannot trace a process here'
}
# needs_no_sanitizer REASON
needs_no_sanitizer() {
    ! grep -q '__[at]san_init' "$KAFKAFS" || skip "with a sanitizer, $1"
}
# With Yama's ptrace_scope=1, as on Ubuntu, an ordinary user's process may trace only its descendants.
needs_to_trace_others() {
    [ "$EUID" = 0 ] || ! grep -qs '[1-3]' /proc/sys/kernel/yama/ptrace_scope ||
        skip 'needs root to trace another process, because of kernel.yama.ptrace_scope'
}
# An ordinary user mounts through fusermount3, which is setuid.
needs_fusermount_for_users() {
    grep -qx $'NoNewPrivs:\t0' /proc/self/status || skip 'setuid has no effect here'
    [ -e /etc/mtab ] || skip 'without /etc/mtab, fusermount3 unmounts nothing for an ordinary user'
}

# docs/reference/systems.md says how these tools differ from GNU's in a mount.
has_rust_coreutils() {
    [[ $(cp --version) == *uutils* ]]
}
# The option of `tail -f` that the manual names for these tools.
tail_options() {
    ! has_rust_coreutils || echo --use-polling
}
