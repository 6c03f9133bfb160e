#include "fs/fuse/guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/descriptors.h"
#include "fs/base/process_watch.h"
#include "fs/fuse/mountpoint.h"

/* How long a daemon that is ending may take to close its files before it counts as stuck. */
#define GRACE_MS 50
#define FUSERMOUNT_MS 200

static pid_t guardian;
static int to_guardian = -1; /* a pipe; carries one line: minor number, blank, mount point */

/* The mount that the daemon has named. Its device number passes to another mount when it ends, so the guardian opens
 * the connection's control file at once. That descriptor never affects another connection. */
struct guarded {
    char line[PATH_MAX + 32], *mountpoint;
    dev_t device;
    int abort_fd; /* -1 if /sys/fs/fuse/connections is not mounted */
};

/* Returns false if the daemon has ended without a mount. */
static bool receive_mount(int from_daemon, struct guarded *g)
{
    if (read(from_daemon, g->line, sizeof g->line - 1) <= 0)
        return false;
    g->device = makedev(0, strtoul(g->line, &g->mountpoint, 10));
    g->mountpoint++;
    g_autofree char *path = g_strdup_printf("/sys/fs/fuse/connections/%u/abort", minor(g->device));
    g->abort_fd = open(path, O_WRONLY | O_CLOEXEC);
    return true;
}

/* For a machine where /sys/fs/fuse/connections is not mounted. The open descriptor keeps the mount busy, so that it is
 * aborted but not unmounted. */
static void abort_by_force(const struct guarded *g)
{
    g_autofree char *minor = mounted_minor(g->mountpoint);
    int fd = minor && mountpoint_device(g->mountpoint) == g->device ? open(g->mountpoint, O_PATH | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    (void)umount2(g->mountpoint, MNT_FORCE | UMOUNT_NOFOLLOW);
    close(fd);
}

/* fusermount3 unmounts only if it cannot open the root, which the kernel often can without the daemon. It gets the
 * first turn, because two unmounts at once could remove a mount below. */
static void unmount(const struct guarded *g)
{
    g_autofree char *place = mountpoint_locate(g->device, g->mountpoint), *why = NULL;
    g_usleep(FUSERMOUNT_MS * 1000L);
    if (place && mountpoint_device(place) == g->device)
        (void)mountpoint_detach_dead(place, &why);
}

static void clean_up(const struct process_watch *daemon, const struct guarded *g, bool unmounts)
{
    bool stuck = !process_watch_wait(daemon, GRACE_MS);
    if (stuck && write(g->abort_fd, "1", 1) != 1)
        abort_by_force(g);
    if (unmounts)
        unmount(g);
}

static void keep_nothing_open(int except)
{
    int null = open("/dev/null", O_RDWR);
    for (int fd = 0; null >= 0 && fd <= 2; fd++)
        dup2(null, fd);
    if (dup2(except, 3) < 0 || chdir("/") < 0) /* A working directory would keep its filesystem busy. */
        _exit(1);
    descriptors_close_from(4);
}

/* `death`: the signal that says so, blocked since before the fork. */
static void guard(pid_t daemon_pid, int from_daemon, const sigset_t *death, bool unmounts)
{
    siginfo_t info;
    setsid(); /* not in the way of a kill of the daemon's process group */
    prctl(PR_SET_NAME, "kafkafs-guard");
    keep_nothing_open(from_daemon);
    struct process_watch daemon;
    if (process_watch_open(daemon_pid, &daemon) < 0 || prctl(PR_SET_PDEATHSIG, SIGTERM) < 0)
        _exit(1);
    struct guarded mount = {0};
    if (!receive_mount(3, &mount))
        _exit(0);
    close(3); /* This tells the daemon that it is guarded. */
    /* Anybody may send this signal. The one that counts comes from the kernel, with the daemon's pid. A daemon with a
     * stuck thread stays our parent. */
    while (getppid() == daemon_pid && (sigwaitinfo(death, &info) < 0 || info.si_pid != daemon_pid))
        ;
    clean_up(&daemon, &mount, unmounts);
    _exit(0);
}

int guardian_begin(bool unmounts)
{
    int fds[2];
    pid_t self = getpid();
    sigset_t death, before;
    if (pipe2(fds, O_CLOEXEC) < 0)
        return -errno;
    sigemptyset(&death);
    sigaddset(&death, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &death, &before);
    pid_t pid = fork();
    if (pid == 0)
        guard(self, fds[0], &death, unmounts);
    int rc = pid < 0 ? -errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(fds[0]);
    if (rc < 0) {
        close(fds[1]);
        return rc;
    }
    guardian = pid;
    to_guardian = fds[1];
    return 0;
}

int guardian_watch(const char *mountpoint)
{
    g_autofree char *minor = mounted_minor(mountpoint);
    int rc = -ENOENT;
    if (minor) {
        g_autofree char *line = g_strdup_printf("%s %s", minor, mountpoint);
        rc = write(to_guardian, line, strlen(line)) < 0 ? -errno : 0; /* an empty pipe takes all of it */
    }
    /* The guardian would miss a death that came before it was ready. POLLERR shows that it has closed the pipe. */
    if (rc == 0)
        (void)TEMP_FAILURE_RETRY(poll(&(struct pollfd){.fd = to_guardian}, 1, -1));
    close(to_guardian);
    to_guardian = -1;
    return rc;
}

void guardian_end(void)
{
    if (guardian <= 0)
        return;
    kill(guardian, SIGKILL);
    (void)waitpid(guardian, NULL, 0);
    guardian = 0;
}
