#include "controller/source/predecessor.h"

#include <errno.h>
#include <glib.h>
#include <poll.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#define PATIENCE_MS 30000

/* Killed, though it may not have closed its files yet: its main thread is dead. */
static bool is_dying(pid_t pid)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/stat", (int)pid), *text = NULL;
    if (!g_file_get_contents(path, &text, NULL, NULL))
        return true;
    const char *name_end = strrchr(text, ')');
    return name_end && name_end[1] == ' ' && (name_end[2] == 'Z' || name_end[2] == 'X');
}

static bool wait_end(pid_t pid)
{
    int fd = pidfd_open(pid, 0);
    if (fd < 0)
        return errno == ESRCH;
    struct pollfd p = {.fd = fd, .events = POLLIN};
    int n = poll(&p, 1, PATIENCE_MS);
    close(fd);
    return n == 1;
}

bool predecessor_ends(pid_t holder, bool mounted)
{
    return holder > 0 && (!mounted || is_dying(holder)) && wait_end(holder);
}
