#include "fs/base/descriptors.h"

#include <fcntl.h>
#include <glib.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Without /proc each number must be tried, and a container's limit can be a billion. */
#define MAX_TRIED 65536

/* The open descriptors from `first` on, as an array of int. It may also name some that are closed. */
static GArray *list_from(int first)
{
    GArray *fds = g_array_new(FALSE, FALSE, sizeof(int));
    g_autoptr(GDir) dir = g_dir_open("/proc/self/fd", 0, NULL);
    if (!dir) {
        for (int fd = first; fd < MAX_TRIED; fd++)
            if (fcntl(fd, F_GETFD) >= 0)
                g_array_append_val(fds, fd);
        return fds;
    }
    for (const char *name; (name = g_dir_read_name(dir));) {
        int fd = atoi(name);
        if (fd >= first)
            g_array_append_val(fds, fd);
    }
    return fds;
}

void descriptors_close_from(int first)
{
#ifdef SYS_close_range
    if (syscall(SYS_close_range, first, ~0U, 0) == 0)
        return;
#endif
    g_autoptr(GArray) fds = list_from(first);
    for (guint i = 0; i < fds->len; i++)
        close(g_array_index(fds, int, i));
}

void descriptors_close_in_child(posix_spawn_file_actions_t *actions, int first)
{
#if __GLIBC_PREREQ(2, 34)
    posix_spawn_file_actions_addclosefrom_np(actions, first);
#else
    /* The child ignores a descriptor that is closed by then. Those that we open meanwhile have O_CLOEXEC. */
    g_autoptr(GArray) fds = list_from(first);
    for (guint i = 0; i < fds->len; i++)
        posix_spawn_file_actions_addclose(actions, g_array_index(fds, int, i));
#endif
}
