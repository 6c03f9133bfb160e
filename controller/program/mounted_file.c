/* A process cannot even exit while a stopped daemon holds one of its requests, so children make the requests. One reads
 * the file. While that takes long, others probe the daemon with statfs(). Each child sends one byte when it is done. */
#include "controller/program/mounted_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/base/time_limit.h"

/* The reader sends its errno or 0. A probe sends SIGN_OF_LIFE, which is no errno. */
enum { SIGN_OF_LIFE = 255, PROBE_AFTER_MS = 500, CHUNK = 128 << 10 };

/* ---- the children ---- */

static int copy_content(int in, int out)
{
    static char buffer[CHUNK];
    for (ssize_t n; (n = read(in, buffer, sizeof buffer)) != 0;) {
        errno = n < 0 ? errno : ENOSPC; /* A short write sets no errno. */
        if (n < 0 || write(out, buffer, (size_t)n) != n)
            return errno;
    }
    return 0;
}

static int copy_names(const char *path, int out)
{
    struct dirent **entries;
    int n = scandir(path, &entries, NULL, alphasort);
    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && dprintf(out, "%s\n", name) < 0)
            return errno;
    }
    return n < 0 ? errno : 0;
}

/* Copies a file's content, a directory's names or a link's target to `out`. Returns 0 or an errno. The file is closed
 * before the child reports its result, because an open file keeps the mount busy. */
static int copy_path(const char *path, int out)
{
    int in = open(path, O_RDONLY | O_NOFOLLOW);
    int err = in < 0 ? errno : copy_content(in, out);
    if (in >= 0)
        close(in);
    if (err == EISDIR)
        return copy_names(path, out);
    if (err != ELOOP)
        return err;
    char target[PATH_MAX];
    ssize_t len = readlink(path, target, sizeof target);
    return len < 0 || dprintf(out, "%.*s\n", (int)len, target) < 0 ? errno : 0;
}

/* Starts a child that copies `path` to `out` or, if `out` is -1, only asks the daemon of `path` for a sign of life. */
static pid_t start_child(const char *path, int out, int done)
{
    struct statfs unused;
    unsigned char result = SIGN_OF_LIFE;
    pid_t child = fork();
    if (child != 0)
        return child;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* Close stdout and stderr, because this child may hang, and a monitoring system reads them to their end. */
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    if (out < 0)
        statfs(path, &unused);
    else
        result = (unsigned char)copy_path(path, out);
    _exit(write(done, &result, 1) != 1);
}

/* ---- the parent ---- */

/* Kills the child without waiting for it, because even SIGKILL may not end it while the daemon holds its request. */
static void kill_without_waiting(pid_t child)
{
    if (child > 0)
        kill(child, SIGKILL);
}

/* Waits for the reader while probing the daemon. Returns the reader's 0 or errno, or EINTR, ETIME or EHOSTDOWN. */
static int await_reader(pid_t reader, const char *mountpoint, const int done[2], int64_t patience_ms)
{
    int64_t heard_ms = monotonic_ms();
    bool has_responded = false;
    pid_t probe = 0;
    int err = -1;
    while (err < 0) {
        unsigned char byte;
        if (reader > 0 && waitpid(reader, NULL, WNOHANG) != 0)
            reader = 0;
        bool has_byte = poll(&(struct pollfd){.fd = done[0], .events = POLLIN}, 1, PROBE_AFTER_MS) == 1 &&
                        read(done[0], &byte, 1) == 1;
        if (has_byte && byte != SIGN_OF_LIFE) {
            err = byte;
        } else if (has_byte) {
            waitpid(probe, NULL, 0);
            probe = 0;
            heard_ms = monotonic_ms();
            has_responded = true;
        } else if (reader == 0) { /* The reader was killed before it could send its result. */
            err = EINTR;
        } else if (time_limit_has_passed()) {
            err = has_responded ? ETIME : EHOSTDOWN;
        } else if (monotonic_ms() - heard_ms >= patience_ms) {
            err = EHOSTDOWN;
        } else if (probe <= 0) {
            probe = start_child(mountpoint, -1, done[1]);
        }
    }
    kill_without_waiting(probe);
    if (reader > 0 && (err == EHOSTDOWN || err == ETIME))
        kill_without_waiting(reader);
    else if (reader > 0)
        waitpid(reader, NULL, 0);
    return err;
}

int mounted_file_copy(const struct mount_line *mount, const char *path, int64_t patience_ms)
{
    g_autofree char *file = g_strconcat(mount->mountpoint, path, NULL);
    int done[2];
    if (pipe2(done, O_CLOEXEC) < 0)
        return -errno;
    int copy = memfd_create("kafkafs", MFD_CLOEXEC);
    pid_t reader = copy < 0 ? -1 : start_child(file, copy, done[1]);
    int err = reader < 0 ? errno : await_reader(reader, mount->mountpoint, done, patience_ms);
    close(done[0]);
    close(done[1]);
    /* Fail if the mount is gone, because the child may then have read the empty mount point, or another mount. */
    g_autofree char *minor = mounted_minor(mount->mountpoint);
    if (g_strcmp0(minor, mount->minor) != 0)
        err = ENOTCONN;
    if (err == 0)
        return copy;
    if (copy >= 0)
        close(copy);
    return -err;
}

int mounted_file_read(const struct mount_line *mount, const char *path, int64_t patience_ms, GString *out)
{
    char buffer[BUFSIZ];
    int copy = mounted_file_copy(mount, path, patience_ms);
    if (copy < 0)
        return copy;
    ssize_t n;
    for (off_t offset = 0; (n = pread(copy, buffer, sizeof buffer, offset)) > 0; offset += n)
        g_string_append_len(out, buffer, n);
    int rc = n < 0 ? -errno : 0;
    close(copy);
    return rc;
}
