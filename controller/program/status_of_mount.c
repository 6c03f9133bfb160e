/* A process cannot even exit while a stopped daemon holds one of its requests, so a child does the reading. It sends
 * one byte once the daemon has responded, then the errno as one byte, and then the text or the reason. */
#include "controller/program/status_of_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/time_limit.h"

enum { ERRNO_INDEX = 1, TEXT_INDEX = 2 };

G_GNUC_NORETURN static void run_child(const char *mountpoint, const char *path, int out)
{
    char *text = NULL, *why = NULL;
    struct statfs unused;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* A monitor waits until every process has closed these. */
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    statfs(mountpoint, &unused);
    dprintf(out, "+");
    int rc = input_read_text(path, INPUT_MAX_SETTINGS, &text, &why);
    _exit(dprintf(out, "%c%s", -rc, rc == 0 ? text : why) < 0);
}

/* Returns false if the child has not ended in time. */
static bool receive(int in, GString *received)
{
    char buffer[4096];
    for (int64_t left_ms; (left_ms = time_limit_ms() - monotonic_ms()) > 0;) {
        if (poll(&(struct pollfd){.fd = in, .events = POLLIN}, 1, (int)left_ms) <= 0)
            continue;
        ssize_t n = read(in, buffer, sizeof buffer);
        if (n == 0)
            return true;
        g_string_append_len(received, buffer, MAX(n, 0));
    }
    return false;
}

int read_status_of_mount(const char *mountpoint, GString *screen, char **ret_why)
{
    g_autofree char *path = g_strconcat(mountpoint, STATUS_FILE, NULL);
    g_autoptr(GString) received = g_string_new(NULL);
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) < 0)
        return explain(-EMFILE, ret_why, "cannot make a pipe: %s", strerror(errno));
    pid_t child = fork();
    int err = errno;
    if (child == 0)
        run_child(mountpoint, path, fds[1]);
    close(fds[1]);
    bool has_ended = child > 0 && receive(fds[0], received);
    close(fds[0]);
    if (child < 0)
        return explain(-err, ret_why, "cannot start a process: %s", strerror(err));
    if (!has_ended && received->len == 0)
        return explain(-EHOSTDOWN, ret_why, "its daemon, which has mounted %s, does not respond", mountpoint);
    if (!has_ended)
        return explain(-ETIME, ret_why, "%s was not read within the time limit", path);
    waitpid(child, NULL, 0);
    if (received->len <= TEXT_INDEX)
        return explain(-EIO, ret_why, "%s could not be read", path);
    err = (unsigned char)received->str[ERRNO_INDEX];
    if (err != 0)
        return explain(-err, ret_why, "%s", received->str + TEXT_INDEX);
    g_string_assign(screen, received->str + TEXT_INDEX);
    return 0;
}
