#include "controller/program/run.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include "controller/remote/bootstrap/poller.h"
#include "controller/program/app.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/program/run_child.h"
#include "controller/program/run_moves.h"
#include "controller/program/run_namespace.h"
#include "controller/program/run_place.h"
#include "controller/program/run_report.h"
#include "controller/program/run_undo.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/procfs.h"
#include "fs/base/terminal.h"
#include "fs/fuse/mount.h"
#include "fs/fuse/terminal/notices.h"

enum daemon_status { DAEMON_DONE, DAEMON_FAILED, DAEMON_FAILED_UNSEEN };

/* The shell waits for the whole greeting only on a cluster of so few topics, and only for so long. */
enum { FEW_TOPICS = 100, GREETING_WAIT_MS = 1000 };

/* ---- the daemon ---- */

struct session {
    bool greets;
    bool owes_throttles; /* The greeting has yet to name the unused throttles. */
    const char *undo_command;
    atomic_bool is_ready, has_ended;
    enum daemon_status status;
};

/* Prints a line of `.state/errors`, and returns whether a terminal may show it too. During the start, it drops the
 * lines about what the cluster does not offer or the user may not read, because every session would begin with them. */
static bool route_error(struct app *a, int err, const char *path, const char *line)
{
    const struct session *s = a->ctx;
    if (!s->is_ready && (err == EOPNOTSUPP || err == EACCES))
        return false;
    if (!s->is_ready && app_logs_to_stderr(a)) /* The log prints this line. */
        return false;
    if (!a->stderr_is_terminal) {
        daemon_fail(line);
        return true;
    }
    /* Before and after the command, no program has the terminal, so the line is printed at once and cannot be lost. */
    bool command_runs = s->is_ready && !s->has_ended;
    if (!command_runs && !a->options->quiet)
        daemon_fail(line);
    return command_runs;
}

/* On kafka://, this part of the greeting needs the first poll of all configs, which can take seconds. */
static void greet_with_throttles(struct app *a, int64_t wait_ms)
{
    struct session *s = a->ctx;
    struct poller *poller = a->source.poller;
    if (!s->owes_throttles || (poller && !poller_await_first_poll(poller, monotonic_ms() + wait_ms)))
        return;
    s->owes_throttles = false;
    run_moves_name_unused_throttles(a);
}

static void each_second(struct app *a)
{
    run_expire_held_writes(a);
    greet_with_throttles(a, 0);
}

static void on_ready(struct app *a)
{
    struct session *s = a->ctx;
    s->is_ready = true;
    run_follow_held_writes(a);
    if (s->greets) {
        run_greet(a);
        run_moves_greet(a);
        s->owes_throttles = true;
        g_autoptr(GPtrArray) topics = mirror_children(a->mirror, PART_TOPICS);
        greet_with_throttles(a, topics && topics->len > FEW_TOPICS ? 0 : GREETING_WAIT_MS);
    }
    daemon_ready(/* keeps_stderr= */ true);
}

static void before_stop(struct app *a)
{
    struct session *s = a->ctx;
    s->has_ended = true;
    g_autofree char *waiting = notices_end_run(a->notices);
    fputs(waiting, stderr);
    if (!run_moves_await(a))
        s->status = DAEMON_FAILED_UNSEEN;
}

static void on_unmounted(struct app *a)
{
    struct session *s = a->ctx;
    run_report_changes(a);
    run_report_held_writes(a);
    g_autofree char *saved_plan = NULL;
    bool has_lost_moves = run_moves_report(a, s->undo_command, &saved_plan);
    run_undo_save(a, s->undo_command, saved_plan);
    if (run_report_lost_writes(a))
        s->status = DAEMON_FAILED_UNSEEN;
    if (has_lost_moves)
        s->status = DAEMON_FAILED_UNSEEN;
}

static enum daemon_status run_daemon(struct app *a, pid_t parent)
{
    g_autofree char *undo_command = run_undo_command(a->options, &a->source);
    struct session session = {.greets = run_child_is_interactive(a->options->operands), .undo_command = undo_command};
    g_autofree char *mountpoint = g_strdup(a->mountpoint);
    a->ctx = &session;
    a->echo = route_error;
    a->stderr_is_terminal = isatty(STDERR_FILENO);
    a->ready = on_ready;
    a->each_second = each_second;
    a->before_stop = before_stop;
    a->unmounted = on_unmounted;
    a->exits_at_close = true;
    a->source.defers_settings = true;
    a->source.polls_at_once = session.greets;
    signal(SIGTTOU, SIG_IGN);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent) /* The parent died before prctl() took effect. */
        kill(getpid(), SIGTERM);
    int rc = app_run_daemon(a, /* unmounts_if_killed= */ true);
    run_place_remove(mountpoint);
    return rc == 0 ? session.status : DAEMON_FAILED;
}

/* ---- the first process ---- */

/* Returns 0 when the mount is ready, the signal that has ended the wait, or -1 if the daemon has failed. */
static int await_mount(int ready_fd, int signals)
{
    for (;;) {
        struct pollfd fds[] = {{.fd = ready_fd, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
        struct signalfd_siginfo info;
        char byte;
        if (poll(fds, G_N_ELEMENTS(fds), -1) < 0)
            continue;
        if (fds[0].revents != 0)
            return read(ready_fd, &byte, 1) == 1 ? 0 : -1;
        if (read(signals, &info, sizeof info) != sizeof info || info.ssi_signo == SIGCHLD)
            continue;
        if (info.ssi_signo != SIGTSTP)
            return (int)info.ssi_signo;
        raise(SIGSTOP);
    }
}

/* Sends the signal, and waits for the daemon's end. It may stay for its moves, until this process gets a signal. */
static enum daemon_status end_daemon(pid_t daemon, int signal, int signals)
{
    int status = 0;
    kill(daemon, signal);
    for (struct signalfd_siginfo info; waitpid(daemon, &status, WNOHANG) == 0;) {
        if (read(signals, &info, sizeof info) != sizeof info || info.ssi_signo == SIGCHLD)
            continue;
        if (info.ssi_signo == SIGTSTP)
            raise(SIGSTOP);
        else
            kill(daemon, SIGTERM);
    }
    if (WIFEXITED(status))
        return (enum daemon_status)WEXITSTATUS(status);
    if (WTERMSIG(status) != signal || signal != SIGKILL) {
        g_autofree char *why = g_strdup_printf("the mount's process has died: %s", strsignal(WTERMSIG(status)));
        daemon_fail(why);
    }
    return DAEMON_FAILED;
}

/* Kills this process with SIGINT, because a shell stops its script or loop only if the command has died of Ctrl-C. */
static void die_of_interrupt(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    signal(SIGINT, SIG_DFL);
    raise(SIGINT);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
}

/* Sets KAFKAFS_CLUSTER and KAFKAFS_BOOTSTRAP for the command, as the bats library does. An inherited
 * value never stays, because it would send the command to another cluster. */
static void export_hosted_cluster(const struct app *a)
{
    g_autofree char *path = g_build_filename(a->mountpoint, ".state", "bootstrap", NULL), *servers = NULL;
    struct stat st;
    setenv("KAFKAFS_CLUSTER", a->source.name, 1);
    /* Read the file only if stat() shows that a broker listens, or the user would see an error they did not cause. */
    bool is_known = a->source.cluster_dir && stat(path, &st) == 0 && st.st_size != UNKNOWN_SIZE;
    setenv("KAFKAFS_BOOTSTRAP", is_known && g_file_get_contents(path, &servers, NULL, NULL) ? g_strchomp(servers) : "",
            1);
}

static struct run_end supervise(const struct app *a, pid_t daemon, int ready_fd, const struct run_signals *signals)
{
    struct statfs ignored;
    int interruption = await_mount(ready_fd, signals->fd);
    if (interruption != 0) {
        /* After a signal, use SIGKILL. A connecting daemon does not react to SIGTERM, and has changed nothing. */
        end_daemon(daemon, interruption > 0 ? SIGKILL : SIGTERM, signals->fd);
        return (struct run_end){.status = RUN_FAILED, .signal = MAX(interruption, 0)};
    }
    if (a->source.kind.is_cluster_dir)
        export_hosted_cluster(a);
    struct run_end end = run_child(a->options->operands, a->mountpoint, signals);
    /* Wait until the daemon has learned that the command's files are closed. The kernel sends their RELEASE requests
     * without waiting for the replies, and this statfs() queues behind them. */
    statfs(a->mountpoint, &ignored);
    bool stays = end.signal == 0 && !end.was_told_to_end;
    enum daemon_status served = end_daemon(daemon, stays ? SIGNAL_COMMAND_ENDED : SIGTERM, signals->fd);
    if (end.status == 0 && served != DAEMON_DONE)
        end.status = served == DAEMON_FAILED_UNSEEN ? 1 : RUN_FAILED;
    return end;
}

static int open_terminal(struct app *a, char **ret_why)
{
    if (!procfs_is_mounted())
        return explain(-ENOTSUP, ret_why, "-i cannot tell which program is in the foreground: " PROCFS_IS_MISSING);
    g_autofree char *label = app_label(a), *question = g_strdup_printf("Apply to %s?", label);
    int rc = terminal_open(question, &a->terminal);
    if (rc < 0)
        return explain(rc, ret_why,
                "-i needs a terminal to ask at, and there is none (/dev/tty: %s). In a script, use --run with -o "
                "write, "
                "or with -o confirm=all for a dry run; ssh, docker and kubectl need -t",
                strerror(-rc));
    return 0;
}

int run_command(const struct options *o)
{
    struct app a = {.options = o};
    struct run_signals signals;
    struct run_end end = {.status = RUN_FAILED};
    g_autofree char *why = NULL;
    bool is_shared = options_pass_to_fuse(o, "allow_other") || options_pass_to_fuse(o, "allow_root");
    bool is_shell = run_child_is_interactive(o->operands), is_in_namespace = false;
    pid_t self = getpid(), daemon = -1;
    int ready_fd = -1;
    int rc = find_source(o, &a.source, &why);
    if (rc == 0)
        rc = run_signals_block(&signals);
    if (rc == 0 && o->interactive)
        rc = open_terminal(&a, &why);
    if (rc == 0)
        rc = run_place_make(a.source.name, o->name, is_shared, &a.mountpoint, &why);
    if (rc == 0)
        rc = run_gain_right_to_mount(a.mountpoint, &is_in_namespace, &why);
    if (is_in_namespace && is_shell)
        daemon_fail(RUN_NAMESPACE_NOTE);
    if (rc == 0 && (daemon = daemon_fork(&ready_fd)) < 0)
        rc = daemon;
    if (daemon == 0)
        return run_daemon(&a, self);
    terminal_hand_over(a.terminal);
    if (rc == 0)
        end = supervise(&a, daemon, ready_fd, &signals);
    else
        daemon_fail(why ? why : strerror(-rc));
    /* If the command has failed in a user namespace, mention the namespace, because it may have caused the failure. */
    if (is_in_namespace && !is_shell && end.status != 0 && end.signal == 0)
        daemon_fail(RUN_NAMESPACE_NOTE);
    if (a.mountpoint)
        run_place_remove(a.mountpoint);
    app_close(&a);
    if (end.signal == SIGINT)
        die_of_interrupt();
    return end.signal != 0 ? RUN_SIGNALED + end.signal : end.status;
}
