#include "controller/remote/client/token.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "controller/kafka/json.h"
#include "fs/base/clock.h"
#include "fs/base/descriptors.h"
#include "fs/base/explain.h"
#include "fs/net/shortage.h"

#define MAX_OUTPUT (256u << 10)
#define MAX_QUOTED 300 /* bytes from the end of stderr */
#define ATTACHMENT_FD 3
/* A token needs time to reach the broker before it expires. */
#define EXPIRY_MARGIN_MS 30000
/* The pause before the first retry. It doubles, as in Kafka's client. */
#define FIRST_PAUSE_MS 100

struct output {
    int fd;
    GString *text;
};

struct token_source {
    struct token_program program;
    GStringChunk *texts; /* holds those of the program, and the next two */
    const char *directory, *description;
    pid_t pid; /* 0: not running */
    struct output out, err;
    char *token, *why; /* the last run's result: one of them */
    int64_t until_ms;  /* the end of the run, or of its result */
    int64_t began_ms;
    int64_t pause_ms, retry_until_ms; /* of the runs that have failed in a row; `pause_ms` is 0 if there are none */
};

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
static int write_whole(int fd, const char *text)
{
    ssize_t n = write(fd, text, strlen(text));
    return n < 0 ? errno : (size_t)n < strlen(text) ? EFBIG : 0;
}

/* The text must fit the pipe, so that nobody waits for the command to read. 0 or an errno; close `*ret` either way. */
static int input_open(const char *text, int *ret)
{
    int fds[2];
    if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) < 0)
        return errno;
    int rc = write_whole(fds[1], text);
    close(fds[1]);
    *ret = fds[0];
    return rc;
}

/* 0 or an errno; close `*ret` either way. */
static int attachment_open(const char *text, int *ret)
{
    *ret = memfd_create("attachment", MFD_CLOEXEC);
    return *ret < 0 ? errno : write_whole(*ret, text);
}

/* `in` and `attachment` may be -1. 0 or an errno. */
static int spawn(struct token_source *t, int in, int out, int err, int attachment)
{
    /* The shell changes directory, because posix_spawn() would wait for a file system that hangs. */
    const char *argv[] = {
            "sh", "-c", "cd \"$0\" 2>/dev/null; exec /bin/sh -c \"$1\"", t->directory, t->program.command, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, err, STDERR_FILENO);
    if (in >= 0)
        posix_spawn_file_actions_adddup2(&files, in, STDIN_FILENO);
    else
        posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (attachment >= 0)
        posix_spawn_file_actions_adddup2(&files, attachment, ATTACHMENT_FD);
    descriptors_close_in_child(&files, (attachment >= 0 ? ATTACHMENT_FD : STDERR_FILENO) + 1);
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

char *token_subject(const char *token)
{
    g_auto(GStrv) parts = g_strsplit(token, ".", 4);
    if (g_strv_length(parts) != 3)
        return NULL;
    /* GLib decodes only the standard alphabet, and only whole groups of four. */
    g_strdelimit(g_strdelimit(parts[1], "-", '+'), "_", '/');
    g_autofree char *padded = g_strdup_printf("%s%.*s", parts[1], (int)((4 - strlen(parts[1]) % 4) % 4), "===");
    gsize len = 0;
    g_autofree guchar *decoded = g_base64_decode(padded, &len);
    g_autoptr(Bytes) text = bytes_new(decoded, len);
    cJSON *claims = json_document(text, NULL);
    const char *subject = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(claims, "sub"));
    char *copy = subject && *subject ? g_strdup(subject) : NULL;
    cJSON_Delete(claims);
    return copy;
}

size_t token_length(const char *text)
{
    size_t len = 0;
    while (g_ascii_isgraph(text[len]) && text[len] != '"')
        len++;
    return len;
}

static void end_run(struct token_source *t, int64_t until_ms)
{
    t->until_ms = until_ms;
    t->pid = 0;
    output_close(&t->out);
    output_close(&t->err);
}

/* Takes `failure`. Only a program's own reader knows what must be hidden in its stderr. */
static void fail(struct token_source *t, char *failure)
{
    g_autofree char *said = token_redact(t->program.read ? "" : t->err.text->str, g_strstrip(t->out.text->str));
    size_t len = strlen(said);
    g_autofree char *end = g_utf8_make_valid(said + len - MIN(len, MAX_QUOTED), -1);
    t->why = g_strdup_printf("%s %s%s%s", t->program.name, failure, len > 0 ? ": " : "", end);
    g_free(failure);
    t->pause_ms = 0;
    end_run(t, monotonic_ms() + TOKEN_RETRY_MS);
}

/* Ends the run without a result, so that token_get() starts another after a pause. False: the time is used up. */
static bool retry_later(struct token_source *t)
{
    if (t->pause_ms == 0)
        t->retry_until_ms = t->began_ms + t->program.retry_ms;
    if (monotonic_ms() >= t->retry_until_ms)
        return false;
    t->pause_ms = t->pause_ms == 0 ? FIRST_PAUSE_MS : t->pause_ms * 2;
    end_run(t, MIN(monotonic_ms() + t->pause_ms, t->retry_until_ms));
    return true;
}

static void start(struct token_source *t)
{
    g_clear_pointer(&t->token, g_free);
    g_clear_pointer(&t->why, g_free);
    t->began_ms = monotonic_ms();
    t->until_ms = t->began_ms + TOKEN_COMMAND_MS;
    int in = -1, out = output_open(&t->out), err = output_open(&t->err), attachment = -1;
    int rc = out < 0 || err < 0 ? errno : 0;
    if (rc == 0 && t->program.input)
        rc = input_open(t->program.input, &in);
    if (rc == 0 && t->program.attachment)
        rc = attachment_open(t->program.attachment, &attachment);
    if (rc == 0)
        rc = spawn(t, in, out, err, attachment);
    close_if_open(in);
    close_if_open(out);
    close_if_open(err);
    close_if_open(attachment);
    shortage_note(rc);
    if (rc != 0)
        fail(t, g_strdup_printf("cannot be started: %s", g_strerror(rc)));
}

static char *read_bare_token(int status, const GString *output, struct token *ret)
{
    if (status != 0)
        return g_strdup_printf("failed with exit status %d", status);
    const char *token = output->str + strspn(output->str, " \t\r\n"), *end = token + token_length(token);
    if (end + strspn(end, " \t\r\n") != output->str + output->len)
        return g_strdup("must print only the token, without JSON, quotes or \"Bearer\"");
    if (end == token)
        return g_strdup("printed no token");
    ret->text = g_strndup(token, (gsize)(end - token));
    return NULL;
}

static void finish(struct token_source *t, int exit_status)
{
    const struct token_program *p = &t->program;
    struct token got = {.lifetime_ms = -1};
    char *failure = p->read ? p->read(p->arg, exit_status, t->out.text, t->err.text->str, &got)
                            : read_bare_token(exit_status, t->out.text, &got);
    if (failure && got.may_retry && retry_later(t)) {
        g_free(failure);
        return;
    }
    if (failure) {
        fail(t, failure);
        return;
    }
    t->pause_ms = 0;
    t->token = got.text;
    end_run(t, monotonic_ms() + TOKEN_REUSE_MS);
    if (got.lifetime_ms >= 0) /* It may have been issued at any time during the run. */
        token_expire(t, t->token, t->began_ms + got.lifetime_ms - MIN(got.lifetime_ms / 2, EXPIRY_MARGIN_MS));
}

/* The run ends with the process, not with the pipes: it may leave an agent behind that holds them. */
static void follow(struct token_source *t)
{
    int status = 0;
    bool ended = waitpid(t->pid, &status, WNOHANG) != 0;
    output_read(&t->out);
    output_read(&t->err);
    bool too_much = MAX(t->out.text->len, t->err.text->len) > MAX_OUTPUT, late = monotonic_ms() >= t->until_ms;
    if (!ended && (too_much || late))
        kill_command(t->pid);
    if (too_much)
        fail(t, g_strdup_printf("printed more than %u KiB", MAX_OUTPUT >> 10));
    else if (ended && WIFSIGNALED(status))
        fail(t, g_strdup_printf("was killed by signal %d", WTERMSIG(status)));
    else if (ended)
        finish(t, WEXITSTATUS(status));
    else if (late)
        fail(t, g_strdup_printf("did not finish within %d s", TOKEN_COMMAND_MS / 1000));
}

int token_get(struct token_source *t, char **ret, char **ret_why)
{
    /* If nobody has waited for a run, its token may have expired before it is read. */
    bool overdue = monotonic_ms() >= t->until_ms;
    if (t->pid != 0)
        follow(t);
    if (overdue && monotonic_ms() >= t->until_ms)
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

const char *token_description(const struct token_source *t)
{
    return t->description;
}

const char *token_client(const struct token_source *t)
{
    return t->program.client;
}

static const char *keep(struct token_source *t, const char *text)
{
    return text ? g_string_chunk_insert(t->texts, text) : NULL;
}

struct token_source *token_source_for(const struct token_program *program)
{
    g_autofree char *directory = g_get_current_dir(),
                    *description = g_strconcat("the token from ", program->name, NULL);
    struct token_source *t = g_new0(struct token_source, 1);
    t->texts = g_string_chunk_new(1024);
    t->program = *program;
    t->program.name = keep(t, program->name);
    t->program.client = keep(t, program->client);
    t->program.command = keep(t, program->command);
    t->program.input = keep(t, program->input);
    t->program.attachment = keep(t, program->attachment);
    t->directory = keep(t, directory);
    t->description = keep(t, description);
    return t;
}

struct token_source *token_source_new(const char *command)
{
    struct token_source *t = token_source_for(&(struct token_program){.name = "--token-command", .command = command});
    t->description = "the token that --token-command prints";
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
    if (t->program.free_arg)
        t->program.free_arg(t->program.arg);
    g_string_chunk_free(t->texts);
    g_free(t->token);
    g_free(t->why);
    g_free(t);
}
