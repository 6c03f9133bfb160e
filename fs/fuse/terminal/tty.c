#include "fs/fuse/terminal/tty.h"

#include <fcntl.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <termios.h>
#include <unistd.h>
#include "fs/fuse/callers/proc_files.h"
#include "fs/fuse/callers/programs.h"

/* The major number of /dev/tty, /dev/console and /dev/ptmx. Opening them does not give the caller's terminal. */
enum { ALIAS_MAJOR = 5 };

/* ---- processes ---- */

struct job {
    pid_t group, session, foreground;
    dev_t terminal;
};

/* Returns the id after `key` in the process's status, or 0. */
static pid_t read_status_id(pid_t pid, const char *key)
{
    g_autofree char *status = proc_read(pid, "status", NULL);
    return proc_id_after(status, key);
}

/* tcgetpgrp() works only within the terminal's session, so the foreground group comes from `stat`. */
static bool parse_job(const char *text, struct job *ret)
{
    const char *name_end = text ? strrchr(text, ')') : NULL; /* The name can contain anything. */
    unsigned terminal;
    if (!name_end)
        return false;
    if (sscanf(name_end, ") %*c %*d %d %d %u %d", &ret->group, &ret->session, &terminal, &ret->foreground) != 4)
        return false;
    ret->terminal = terminal;
    return true;
}

static bool read_job(pid_t pid, struct job *ret)
{
    g_autofree char *text = proc_try_read_stat(pid);
    return parse_job(text, ret);
}

bool tty_process_is_shell(pid_t pid)
{
    g_autofree char *name = proc_read(pid, "comm", NULL);
    return name && program_is(g_strchomp(name), PROGRAM_SHELL);
}

bool tty_process_is_in_foreground(pid_t pid)
{
    struct job job;
    return !read_job(pid, &job) || job.foreground <= 0 || job.group == job.foreground;
}

/* The commands of a script are in the process group of its shell. Those that are typed at a prompt are not. */
static bool has_child_in_group(pid_t leader)
{
    g_autofree char *file = g_strdup_printf("task/%d/children", leader), *text = proc_read(leader, file, NULL);
    if (!text)
        return false;
    g_auto(GStrv) children = g_strsplit(text, " ", -1);
    for (char **child = children; *child; child++)
        if (read_status_id((pid_t)g_ascii_strtoll(*child, NULL, 10), "\nNSpgid:") == leader)
            return true;
    return false;
}

static bool shell_has_foreground(const struct tty *t)
{
    struct job leader;
    if (!read_job(t->session, &leader) || leader.terminal != t->device)
        return false;
    return tty_process_is_shell(leader.foreground) && !has_child_in_group(leader.foreground);
}

/* A line editor and a full-screen program set the same flags, so only the foreground process tells them apart. */
enum tty_use tty_current_use(const struct tty *t, int fd)
{
    struct termios mode;
    bool is_canonical = tcgetattr(fd, &mode) < 0 || (mode.c_lflag & ICANON);
    if (shell_has_foreground(t))
        return is_canonical ? TTY_SHELL : TTY_PROMPT;
    return is_canonical ? TTY_LINES : TTY_FULL_SCREEN;
}

/* ---- finding a terminal ---- */

static bool has_terminal_name(const char *link)
{
    g_autofree char *target = g_file_read_link(link, NULL);
    return target && (g_str_has_prefix(target, "/dev/pts/") || g_str_has_prefix(target, "/dev/tty") ||
                             g_str_has_prefix(target, "/dev/hvc"));
}

/* `member` must be waiting for the daemon, and not for a FLUSH. */
static void find_session(struct tty *t, pid_t member)
{
    g_autofree char *text = proc_read(member, "stat", NULL);
    struct job job;
    if (parse_job(text, &job) && job.terminal == t->device)
        t->session = job.session;
}

void tty_search_session(struct tty *t)
{
    g_autoptr(GDir) processes = t->session == 0 ? g_dir_open("/proc", 0, NULL) : NULL;
    for (const char *name; processes && t->session == 0 && (name = g_dir_read_name(processes));) {
        pid_t pid = (pid_t)g_ascii_strtoll(name, NULL, 10);
        struct job job;
        bool is_leader = pid > 0 && read_status_id(pid, "\nNSsid:") == pid;
        if (is_leader && read_job(pid, &job) && job.terminal == t->device)
            t->session = job.session;
    }
}

/* The descriptor may have been replaced since its link was read, even by a file of our own mount. A plain stat would
 * then wait for this thread, but AT_STATX_DONT_SYNC sends no FUSE request. */
static bool describe(int fd, struct tty *ret)
{
    struct statx st;
    if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) < 0)
        return false;
    *ret = (struct tty){.path_fd = fd,
            .filesystem = makedev(st.stx_dev_major, st.stx_dev_minor),
            .device = makedev(st.stx_rdev_major, st.stx_rdev_minor),
            .inode = st.stx_ino,
            .owner = st.stx_uid};
    return S_ISCHR(st.stx_mode) && st.stx_rdev_major != ALIAS_MAJOR;
}

bool tty_find(pid_t pid, uid_t uid, struct tty *ret)
{
    g_autofree char *link = g_strdup_printf("/proc/%d/fd/2", pid);
    if (pid <= 0 || !has_terminal_name(link))
        return false;
    int fd = open(link, O_PATH | O_CLOEXEC);
    if (fd < 0)
        return false;
    if (!describe(fd, ret) || (uid != 0 && uid != ret->owner)) {
        close(fd);
        return false;
    }
    find_session(ret, pid);
    return true;
}

bool tty_find_own(pid_t member, struct tty *ret)
{
    struct stat st;
    if (!isatty(STDERR_FILENO) || fstat(STDERR_FILENO, &st) < 0)
        return false;
    *ret = (struct tty){.path_fd = -1,
            .is_own_stderr = true,
            .filesystem = st.st_dev,
            .device = st.st_rdev,
            .inode = st.st_ino,
            .owner = st.st_uid};
    find_session(ret, member);
    return true;
}

void tty_clear(struct tty *t)
{
    if (t->path_fd >= 0)
        close(t->path_fd);
    t->path_fd = -1;
}

/* ---- using it ---- */

/* A virtual console outlasts a login, and then gets another owner. */
bool tty_has_closed(const struct tty *t)
{
    struct stat st;
    if (t->is_own_stderr)
        return fstat(STDERR_FILENO, &st) < 0 || st.st_nlink == 0;
    return fstat(t->path_fd, &st) < 0 || st.st_nlink == 0 || st.st_uid != t->owner;
}

bool tty_is_same(const struct tty *known, const struct tty *found)
{
    return known->filesystem == found->filesystem && known->inode == found->inode && !tty_has_closed(known);
}

int tty_open(const struct tty *t)
{
    if (tty_has_closed(t))
        return -1;
    g_autofree char *link = g_strdup_printf("/proc/self/fd/%d", t->is_own_stderr ? STDERR_FILENO : t->path_fd);
    bool can_reopen = major(t->device) != ALIAS_MAJOR;
    int fd = can_reopen ? open(link, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC) : -1;
    /* After `su`, the terminal belongs to another user. The inherited descriptor must stay blocking, because the shell
     * shares its flags. */
    if (fd < 0 && t->is_own_stderr)
        fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    if (fd >= 0 && !isatty(fd)) {
        close(fd);
        return -1;
    }
    return fd;
}
