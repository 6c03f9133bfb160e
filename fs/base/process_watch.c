#include "fs/base/process_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define POLL_MS 5

/* Fields of /proc/PID/stat, counted behind the name (proc(5): 3 and 20). */
enum { STAT_STATE = 0, STAT_THREADS = 20 - 3 };

int process_pidfd(pid_t pid, unsigned flags)
{
    return (int)syscall(SYS_pidfd_open, pid, flags);
}

int process_watch_open(pid_t pid, struct process_watch *ret)
{
    int fd = process_pidfd(pid, 0);
    bool is_pidfd = fd >= 0;
    if (!is_pidfd) {
        g_autofree char *path = g_strdup_printf("/proc/%d", (int)pid);
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    if (fd < 0) {
        /* /proc may also be missing, or hide the processes of other users. */
        int err = errno;
        return kill(pid, 0) < 0 && errno == ESRCH ? -ESRCH : -err;
    }
    *ret = (struct process_watch){fd, is_pidfd};
    return 0;
}

/* The main thread is a zombie as soon as it ends itself, so the other threads must be counted too. */
static bool is_last_zombie(const char *stat)
{
    const char *name_end = strrchr(stat, ')');
    if (!name_end || name_end[1] == '\0')
        return false;
    g_auto(GStrv) fields = g_strsplit(name_end + 2, " ", -1);
    if (g_strv_length(fields) <= STAT_THREADS)
        return false;
    bool dead = fields[STAT_STATE][0] == 'Z' || fields[STAT_STATE][0] == 'X';
    return dead && g_ascii_strtoull(fields[STAT_THREADS], NULL, 10) <= 1;
}

static bool has_ended(int directory)
{
    char stat[1024];
    int fd = openat(directory, "stat", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ESRCH || errno == ENOENT;
    ssize_t n = read(fd, stat, sizeof stat - 1);
    bool reaped = n < 0 && errno == ESRCH;
    close(fd);
    if (n < 0)
        return reaped;
    stat[n] = '\0';
    return is_last_zombie(stat);
}

bool process_watch_wait(const struct process_watch *w, int timeout_ms)
{
    if (w->is_pidfd) {
        struct pollfd p = {.fd = w->fd, .events = POLLIN};
        return TEMP_FAILURE_RETRY(poll(&p, 1, timeout_ms)) == 1;
    }
    int64_t deadline = g_get_monotonic_time() + timeout_ms * G_TIME_SPAN_MILLISECOND;
    while (!has_ended(w->fd)) {
        if (g_get_monotonic_time() >= deadline)
            return false;
        g_usleep(POLL_MS * G_TIME_SPAN_MILLISECOND);
    }
    return true;
}

void process_watch_close(struct process_watch *w)
{
    close(w->fd);
    w->fd = -1;
}
