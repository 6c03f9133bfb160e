#include "controller/program/daemon.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static int ready_fd = -1; /* to the parent */
static GArray *inherited; /* int: the caller's descriptors above 2 */
static GString *limits;   /* `ulimit -v` and `ulimit -d`, as the end of a message */
static int failure_status;
const char *daemon_unfinished = "";

/* The parent: it has printed nothing, the child says what is wrong on the same stderr. */
static void wait_for_child(int fd)
{
    char c;
    ssize_t n;
    do
        n = read(fd, &c, 1);
    while (n < 0 && errno == EINTR);
    _exit(n == 1 ? 0 : 1);
}

static void list_inherited(void)
{
    inherited = g_array_new(FALSE, FALSE, sizeof(int));
    DIR *dir = opendir("/proc/self/fd");
    if (!dir)
        return;
    for (const struct dirent *e; (e = readdir(dir));) {
        int fd = (int)g_ascii_strtoll(e->d_name, NULL, 10);
        if (fd > 2 && fd != dirfd(dir))
            g_array_append_val(inherited, fd);
    }
    closedir(dir);
}

int daemon_take_descriptors(void)
{
    /* In the wrong mode: to use a closed one stays an error. */
    static const int modes[] = {O_WRONLY, O_RDONLY, O_RDONLY};
    for (int fd = 0; fd <= 2; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", modes[fd]) < 0)
            return -errno;
    list_inherited();
    return 0;
}

pid_t daemon_fork(int *ret_ready)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) < 0)
        return -errno;
    pid_t pid = fork();
    if (pid < 0)
        return -errno;
    if (pid > 0) {
        close(fds[1]);
        *ret_ready = fds[0];
        return pid;
    }
    close(fds[0]);
    ready_fd = fds[1];
    setsid();
    for (guint i = 0; i < inherited->len; i++) /* with -o auto_unmount, fusermount3 lives as long as the mount */
        fcntl(g_array_index(inherited, int, i), F_SETFD, FD_CLOEXEC);
    return 0;
}

int daemon_begin(void)
{
    int ready = -1;
    pid_t pid = daemon_fork(&ready);
    if (pid > 0)
        wait_for_child(ready);
    return pid;
}

void daemon_ready(bool keeps_stderr)
{
    if (ready_fd < 0)
        return;
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int fd = 0; null >= 0 && fd <= (keeps_stderr ? STDOUT_FILENO : STDERR_FILENO); fd++)
        dup2(null, fd);
    /* Replaced, not closed: a /dev/fd/N argument that is opened again must not reach a file of ours. */
    for (guint i = 0; null >= 0 && i < inherited->len; i++)
        dup3(null, g_array_index(inherited, int, i), O_CLOEXEC);
    if (null > 2)
        close(null);
    if (chdir("/") == 0 && write(ready_fd, "", 1) == 1)
        close(ready_fd);
    ready_fd = -1;
}

void daemon_warn(const char *what)
{
    fprintf(stderr, "kafkafs: warning: %s\n", what);
}

void daemon_fail(const char *why)
{
    fprintf(stderr, "kafkafs: %s%s\n", why, limits && strstr(why, strerror(ENOMEM)) ? limits->str : "");
}

/* After a failed allocation GLib logs a fatal error if it can still format one, and otherwise aborts or recurses until
 * the stack overflows. In each case errno is still ENOMEM, which tells that failure from a bug. */
static void exit_if_out_of_memory(void)
{
    if (errno != ENOMEM)
        return;
    rmdir(daemon_unfinished);
    daemon_fail(strerror(ENOMEM)); /* It allocates nothing, because stderr has no buffer. */
    _exit(failure_status);
}

static void on_fault(int number)
{
    exit_if_out_of_memory();
    raise(number);
}

static void on_log(const char *domain, GLogLevelFlags level, const char *message, void *arg)
{
    if (level & G_LOG_LEVEL_ERROR)
        exit_if_out_of_memory();
    g_log_default_handler(domain, level, message, arg);
}

void daemon_catch_memory_limits(int exit_status)
{
    static char stack[64 << 10];
    const struct sigaction action = {.sa_handler = on_fault, .sa_flags = SA_ONSTACK | SA_RESETHAND};
    struct rlimit limit;
    limits = g_string_new(NULL);
    failure_status = exit_status;
    if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        g_string_append_printf(limits, " (ulimit -v is %llu KiB)", (unsigned long long)limit.rlim_cur >> 10);
    if (getrlimit(RLIMIT_DATA, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
        g_string_append_printf(limits, " (ulimit -d is %llu KiB)", (unsigned long long)limit.rlim_cur >> 10);
    if (limits->len == 0)
        return;
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    sigaction(SIGSEGV, &action, NULL);
    sigaction(SIGABRT, &action, NULL);
    g_log_set_default_handler(on_log, NULL);
}

/* ---- signals ---- */

static pthread_t thread;
static void (*on_stop)(void *arg);
static void *stop_arg;
static atomic_bool is_interrupted;

static void ending_signals(sigset_t *set)
{
    sigemptyset(set);
    sigaddset(set, SIGTERM);
    sigaddset(set, SIGINT);
    sigaddset(set, SIGHUP);
    sigaddset(set, SIGQUIT);
    sigaddset(set, SIGNAL_COMMAND_ENDED);
    sigaddset(set, SIGUSR2); /* signals_end() */
}

void signals_block(void)
{
    sigset_t set;
    ending_signals(&set);
    sigaddset(&set, SIGUSR1); /* wakes the FUSE loop, and only that */
    sigaddset(&set, SIGALRM);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
}

static void *wait_for_signal(void *arg)
{
    sigset_t set;
    int got;
    pthread_setname_np(pthread_self(), "signals");
    ending_signals(&set);
    while (sigwait(&set, &got) == 0 && got != SIGUSR2) {
        if (got != SIGNAL_COMMAND_ENDED)
            is_interrupted = true;
        on_stop(stop_arg);
    }
    return NULL;
}

bool signals_sleep(int64_t ms)
{
    enum { SLICE_MS = 100 };
    for (; ms > 0 && !is_interrupted; ms -= SLICE_MS)
        g_usleep((gulong)MIN(ms, SLICE_MS) * 1000);
    return !is_interrupted;
}

int signals_start(void (*stop)(void *arg), void *arg)
{
    on_stop = stop;
    stop_arg = arg;
    return -pthread_create(&thread, NULL, wait_for_signal, NULL);
}

void signals_end(void)
{
    pthread_kill(thread, SIGUSR2);
    pthread_join(thread, NULL);
}
