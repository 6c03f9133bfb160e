#include "controller/program/run_child.h"

#include <errno.h>
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include "controller/program/run.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/fuse/callers/programs.h"

/* How long the command can still use the mount after SIGTERM or SIGHUP, so that its trap handlers can run. */
enum { GRACE_MS = 2000 };
enum { STOPPED_POLL_MS = 100 };

int run_signals_block(struct run_signals *ret)
{
    static const int taken[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
    sigset_t set;
    sigemptyset(&set);
    signal(SIGCHLD, SIG_DFL); /* While SIGCHLD is ignored, the kernel discards a child's exit status. */
    for (size_t i = 0; i < G_N_ELEMENTS(taken); i++) {
        struct sigaction action;
        sigaction(taken[i], NULL, &action);
        if (action.sa_handler != SIG_IGN) /* An ignored signal stays ignored, so that nohup works. */
            sigaddset(&set, taken[i]);
    }
    sigprocmask(SIG_BLOCK, &set, &ret->before);
    ret->fd = signalfd(-1, &set, SFD_CLOEXEC);
    return ret->fd < 0 ? -errno : 0;
}

bool run_child_is_interactive(char *const *command)
{
    if (!isatty(STDIN_FILENO))
        return false;
    if (!command[0])
        return true;
    for (char *const *argument = command + 1; *argument; argument++)
        if (**argument != '-')
            return false;
    g_autofree char *name = g_path_get_basename(command[0]);
    return program_is(name, PROGRAM_SHELL);
}

/* ---- in the child ---- */

static void say_failed(const char *what, int err)
{
    g_autoptr(GString) name = g_string_new(NULL);
    text_append_printable(name, what, strlen(what));
    fprintf(stderr, "kafkafs: %s: %s\n", name->str, strerror(err));
}

/* Returns the program's path. Call it before chdir(), because the name and the entries of PATH may be relative. */
static char *find_program(const char *name, const char *start)
{
    if (strchr(name, '/'))
        return g_path_is_absolute(name) ? g_strdup(name) : g_build_filename(start, name, NULL);
    char *found = g_find_program_in_path(name);
    if (found && !g_path_is_absolute(found))
        return g_build_filename(start, found, NULL);
    return found ? found : g_strdup(name);
}

static _Noreturn void execute(char *const *command, const char *mountpoint, const sigset_t *mask)
{
    const char *shell = getenv("SHELL");
    char *const default_command[] = {(char *)(shell && *shell ? shell : "/bin/sh"), NULL};
    if (!command[0])
        command = default_command;
    const char *start = g_get_current_dir();
    const char *program = find_program(command[0], start);
    /* If chdir() fails, the command must not run, because it would change files of the same names elsewhere. */
    if (chdir(mountpoint) < 0 || setenv("KAFKAFS_MOUNT", mountpoint, 1) < 0 || setenv("PWD", mountpoint, 1) < 0 ||
            setenv("OLDPWD", start, 1) < 0) {
        say_failed(mountpoint, errno);
        _exit(RUN_FAILED);
    }
    /* Send the command SIGHUP if kafkafs is killed, or a shell would compete with the caller's shell for input. */
    prctl(PR_SET_PDEATHSIG, SIGHUP);
    sigprocmask(SIG_SETMASK, mask, NULL);
    execvp(program, command);
    int err = errno;
    say_failed(command[0], err);
    _exit(err == ENOENT ? RUN_NOT_FOUND : RUN_CANNOT_EXECUTE);
}

/* ---- in the parent ---- */

/* Returns whether the child is no longer stopped. Returns false if /proc is missing or is of another PID namespace. */
static bool has_resumed(pid_t child, pid_t parent)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/status", child), *status = NULL;
    g_autofree char *parent_line = g_strdup_printf("\nPPid:\t%d\n", parent);
    if (!g_file_get_contents(path, &status, NULL, NULL) || !strstr(status, parent_line))
        return false;
    return !strstr(status, "\nState:\tT") && !strstr(status, "\nState:\tt");
}

/* Runs in a watcher process, which polls until the child runs again, and then continues the stopped parent. The kernel
 * notifies only the parent when the child continues, and a stopped parent cannot react. */
static _Noreturn void continue_parent_with(pid_t child, pid_t parent)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_NAME, "kafkafs-watch");
    setpgid(0, 0);
    while (getppid() == parent) {
        if (has_resumed(child, parent))
            kill(parent, SIGCONT);
        g_usleep(STOPPED_POLL_MS * 1000L);
    }
    _exit(0);
}

/* Stops this process until it or the child is continued, so that the caller's shell sees a stopped job. */
static void stop_with_child(pid_t child)
{
    pid_t self = getpid(), watcher = fork();
    if (watcher == 0)
        continue_parent_with(child, self);
    raise(SIGSTOP);
    kill(child, SIGCONT);
    if (watcher > 0) {
        kill(watcher, SIGKILL);
        waitpid(watcher, NULL, 0);
    }
}

/* Returns true and sets `*ret` if the child has ended. If the child has stopped, this process stops too. */
static bool reap(pid_t child, struct run_end *ret)
{
    int status;
    if (waitpid(child, &status, WNOHANG | WUNTRACED) != child)
        return false;
    if (WIFSTOPPED(status)) {
        stop_with_child(child);
        return false;
    }
    ret->signal = WIFEXITED(status) ? 0 : WTERMSIG(status);
    ret->status = WIFEXITED(status) ? WEXITSTATUS(status) : RUN_SIGNALED + ret->signal;
    return true;
}

static struct run_end await_child(pid_t child, int signals)
{
    struct run_end end = {.status = RUN_FAILED};
    int64_t deadline_ms = 0;
    for (;;) {
        struct signalfd_siginfo info;
        int wait_ms = deadline_ms == 0 ? -1 : (int)MAX(deadline_ms - monotonic_ms(), 0);
        int ready = poll(&(struct pollfd){.fd = signals, .events = POLLIN}, 1, wait_ms);
        if (ready == 0) { /* GRACE_MS is over. Send SIGHUP, because an interactive shell ignores SIGTERM. */
            kill(child, SIGHUP);
            return end;
        }
        if (ready < 0 || read(signals, &info, sizeof info) != sizeof info)
            continue;
        int signal = (int)info.ssi_signo;
        if (signal == SIGCHLD && reap(child, &end))
            return end;
        bool is_from_keyboard = info.ssi_code == SI_KERNEL && signal != SIGHUP;
        if (signal == SIGCHLD || is_from_keyboard) /* Do not forward a key's signal: the child got it too. */
            continue;
        kill(child, signal);
        end.was_told_to_end |= signal != SIGTSTP;
        if (deadline_ms == 0 && (signal == SIGTERM || signal == SIGHUP)) {
            deadline_ms = monotonic_ms() + GRACE_MS;
            end.signal = signal;
        }
    }
}

struct run_end run_child(char *const *command, const char *mountpoint, const struct run_signals *signals)
{
    pid_t child = fork();
    if (child == 0)
        execute(command, mountpoint, &signals->before);
    if (child < 0) {
        say_failed("cannot start the command", errno);
        return (struct run_end){.status = RUN_FAILED};
    }
    /* Ignore these two signals, which go to the whole job. reap() stops this process anyway if the child stops. */
    signal(SIGTTIN, SIG_IGN);
    signal(SIGTTOU, SIG_IGN);
    return await_child(child, signals->fd);
}
