#pragma once
/* OAUTHBEARER tokens from a command. All connections share one token and one run. One thread; nothing waits. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#define TOKEN_COMMAND_MS 15000
#define TOKEN_REUSE_MS 300000
/* A failure is repeated to callers for this long, so that many brokers do not mean many runs. */
#define TOKEN_RETRY_MS 1000

/* Where a command finds its attachment. */
#define TOKEN_ATTACHMENT "/proc/self/fd/3"

struct token_source;

struct token {
    char *text;
    int64_t lifetime_ms; /* -1: not known */
    bool may_retry;      /* with a failure: it is one that passes */
};

/* The texts are copied. */
struct token_program {
    const char *name;       /* the subject of each error */
    const char *client;     /* words for whom the tokens are issued to; may be NULL */
    const char *command;    /* for the shell */
    const char *input;      /* its stdin, through a pipe; may be NULL */
    const char *attachment; /* the content of a file in memory; may be NULL */
    /* Gets the exit status, stdout and stderr. Fills `ret` and returns NULL, or returns what follows `name` in the
     * error, to be freed. Without this function, stdout is the token. */
    char *(*read)(void *arg, int status, const GString *out, const char *err, struct token *ret);
    int retry_ms; /* for how long such failures are retried */
    void *arg;
    GDestroyNotify free_arg;
};

/* The command will run in the directory that is current now. */
struct token_source *token_source_for(const struct token_program *program);
/* The same for --token-command. */
struct token_source *token_source_new(const char *command);
void token_source_free(struct token_source *t); /* kills a running command; accepts NULL */

/* 1: `*ret` is a token, to be freed. 0: the command is running or will be retried; keep calling. -EACCES with one line.
 */
int token_get(struct token_source *t, char **ret, char **ret_why);
/* Stops reusing `token` at this time (CLOCK_MONOTONIC). Accepts a NULL source. */
void token_expire(struct token_source *t, const char *token, int64_t at_ms);
/* Words for a message that mean the source's token. */
const char *token_description(const struct token_source *t);
/* The program's `client`. */
const char *token_client(const struct token_source *t);
/* Returns the claim `sub` of a JWT, which is Kafka's default for the user's name, to be freed. NULL: it has none. */
char *token_subject(const char *token);
/* How many of the first characters of `text` can be part of a token. */
size_t token_length(const char *text);
/* `text` as one line and without `token` (may be NULL), to be freed. */
char *token_redact(const char *text, const char *token);
