#pragma once
/* Gets --run the right to mount, from the process's own capabilities, fusermount3, or a new user namespace. */
#include <stdbool.h>

/* The warning for a user whose command runs in a user namespace. */
#define RUN_NAMESPACE_NOTE                                                                                             \
    "without a usable fusermount3, the command runs in a user namespace. Root's files belong to nobody there, so "     \
    "sudo fails, and ssh may refuse the system's config files: use `ssh -F ~/.ssh/config` or `ssh -F /dev/null`"

/* If this process cannot mount and unmount on `mountpoint`, it enters a user namespace in which it can, and sets
 * `*ret_entered`. Call it before there are threads. Returns 0, or -EPERM with a reason. */
int run_gain_right_to_mount(const char *mountpoint, bool *ret_entered, char **ret_why);
