#pragma once
/* A chroot or a sandbox can lack /proc. What needs it then fails with ENOENT, which seems to blame another file. */
#include <stdbool.h>
#include <unistd.h>

#define PROCFS_IS_MISSING "/proc is not mounted (as root, run `mount -t proc proc /proc`)"

static inline bool procfs_is_mounted(void)
{
    return access("/proc/self", F_OK) == 0;
}
