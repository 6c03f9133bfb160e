#include "controller/client/token.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/descriptors.h"
#include "fs/base/explain.h"

#define MAX_OUTPUT (256u << 10)
#define MAX_QUOTED 300 /* bytes from the end of stderr */

struct output {
    int fd;
    GString *text;
};

struct token_source {
    char *command, *directory;
    pid_t pid; /* 0: not running */
    struct output out, err;
    char *token, *why; /* the last run's result: one of them */
    int64_t until_ms;  /* the end of the run, or of its result */
};

static int64_t now_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

/* ---- the process ---- */

/* Returns the end for the command, or -1 with errno. */
static int output_open(struct output *o)
{
    int fds[2] = {-1, -1};
    o->text = g_string_new(NULL);
    if (pipe2(fds, O_CLOEXEC) == 0)
        fcntl(fds[0], F_SETFL, O_NONBLOCK);
    o->fd = fds[0];
    return fds[1];
}

static void output_read(struct output *o)
{
    char buffer[4096];
    for (ssize_t n; o->text->len <= MAX_OUTPUT && (n = read(o->fd, buffer, sizeof buffer)) > 0;)
        g_string_append_len(o->text, buffer, n);
}

static void close_if_open(int fd)
{
    if (fd >= 0)
        close(fd);
}

static void output_close(struct output *o)
{
    close_if_open(o->fd);
    g_string_free(o->text, TRUE);
}

/* 0 or an errno. */
static int spawn(struct token_source *t, int out, int err)
{
    /* The shell changes directory, because posix_spawn() would wait for a file system that hangs. */
    const char *argv[] = {"sh", "-c", "cd \"$0\" 2>/dev/null; exec /bin/sh -c \"$1\"", t->directory, t->command, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, err, STDERR_FILENO);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    descriptors_close_in_child(&files, STDERR_FILENO + 1);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int rc = posix_spawn(&t->pid, "/bin/sh", &files, &attributes, (char **)argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return rc;
}

static void *reap(void *pid)
{
    waitpid(GPOINTER_TO_INT(pid), NULL, 0);
    return NULL;
}

/* Another thread waits, because even a killed process can hang in a system call. */
static void kill_command(pid_t pid)
{
    pthread_t thread;
    kill(-pid, SIGKILL);
    if (pthread_create(&thread, NULL, reap, GINT_TO_POINTER(pid)) == 0)
        pthread_detach(thread);
}

/* ---- a run ---- */

char *token_redact(const char *text, const char *token)
{
    g_auto(GStrv) parts = token && *token ? g_strsplit(text, token, -1) : NULL;
    char *line = parts ? g_strjoinv("[hidden]", parts) : g_strdup(text);
    for (char *c = line; *c; c++)
        if (g_ascii_iscntrl(*c))
            *c = ' ';
    return g_strstrip(line);
}

/* Takes `failure`; NULL: the output is a token. */
static void finish(struct token_source *t, char *failure)
{
    const char *printed = g_strstrip(t->out.text->str);
    if (failure) {
        g_autofree char *said = token_redact(t->err.text->str, printed);
        size_t len = strlen(said);
        g_autofree char *end = g_utf8_make_valid(said + len - MIN(len, MAX_QUOTED), -1);
        t->why = g_strdup_printf("--token-command %s%s%s", failure, len > 0 ? ": " : "", end);
    } else {
        t->token = g_strdup(printed);
    }
    t->until_ms = now_ms() + (failure ? TOKEN_RETRY_MS : TOKEN_REUSE_MS);
    t->pid = 0;
    output_close(&t->out);
    output_close(&t->err);
    g_free(failure);
}

static void start(struct token_source *t)
{
    g_clear_pointer(&t->token, g_free);
    g_clear_pointer(&t->why, g_free);
    t->until_ms = now_ms() + TOKEN_COMMAND_MS;
    int out = output_open(&t->out), err = output_open(&t->err);
    int rc = out < 0 || err < 0 ? errno : spawn(t, out, err);
    close_if_open(out);
    close_if_open(err);
    if (rc != 0)
        finish(t, g_strdup_printf("cannot be started: %s", g_strerror(rc)));
}

static char *failure_of(int status, const GString *output)
{
    if (WIFSIGNALED(status))
        return g_strdup_printf("was killed by signal %d", WTERMSIG(status));
    if (status != 0)
        return g_strdup_printf("failed with exit status %d", WEXITSTATUS(status));
    const char *token = output->str + strspn(output->str, " \t\r\n"), *end = token;
    while (g_ascii_isgraph(*end) && *end != '"')
        end++;
    if (end + strspn(end, " \t\r\n") != output->str + output->len)
        return g_strdup("must print only the token, without JSON, quotes or \"Bearer\"");
    return end == token ? g_strdup("printed no token") : NULL;
}

/* The run ends with the process, not with the pipes: it may leave an agent behind that holds them. */
static void follow(struct token_source *t)
{
    int status = 0;
    bool ended = waitpid(t->pid, &status, WNOHANG) != 0;
    output_read(&t->out);
    output_read(&t->err);
    bool too_much = MAX(t->out.text->len, t->err.text->len) > MAX_OUTPUT, late = now_ms() >= t->until_ms;
    if (!ended && (too_much || late))
        kill_command(t->pid);
    if (too_much)
        finish(t, g_strdup_printf("printed more than %u KiB", MAX_OUTPUT >> 10));
    else if (ended)
        finish(t, failure_of(status, t->out.text));
    else if (late)
        finish(t, g_strdup_printf("did not finish within %d s", TOKEN_COMMAND_MS / 1000));
}

int token_get(struct token_source *t, char **ret, char **ret_why)
{
    if (t->pid != 0)
        follow(t);
    else if (now_ms() >= t->until_ms)
        start(t);
    if (t->why)
        return explain(-EACCES, ret_why, "%s", t->why);
    *ret = g_strdup(t->token);
    return t->token != NULL;
}

void token_expire(struct token_source *t, const char *token, int64_t at_ms)
{
    if (t && token && g_strcmp0(t->token, token) == 0)
        t->until_ms = MIN(t->until_ms, at_ms);
}

struct token_source *token_source_new(const char *command)
{
    struct token_source *t = g_new0(struct token_source, 1);
    t->command = g_strdup(command);
    t->directory = g_get_current_dir();
    return t;
}

void token_source_free(struct token_source *t)
{
    if (!t)
        return;
    if (t->pid != 0) {
        kill_command(t->pid);
        output_close(&t->out);
        output_close(&t->err);
    }
    g_free(t->command);
    g_free(t->directory);
    g_free(t->token);
    g_free(t->why);
    g_free(t);
}
