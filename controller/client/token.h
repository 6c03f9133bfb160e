#pragma once
/* OAUTHBEARER tokens from --token-command. All connections share one token and one run. One thread; nothing waits. */
#include <stdint.h>

#define TOKEN_COMMAND_MS 15000
#define TOKEN_REUSE_MS 300000
/* A failure is repeated to callers for this long, so that many brokers do not mean many runs. */
#define TOKEN_RETRY_MS 1000

struct token_source;

/* The command will run in the directory that is current now. */
struct token_source *token_source_new(const char *command);
void token_source_free(struct token_source *t); /* kills a running command; accepts NULL */

/* 1: `*ret` is a token, to be freed. 0: the command is running; keep calling. -EACCES with one line. */
int token_get(struct token_source *t, char **ret, char **ret_why);
/* Stops reusing `token` at this time (CLOCK_MONOTONIC). Accepts a NULL source. */
void token_expire(struct token_source *t, const char *token, int64_t at_ms);
/* `text` as one line and without `token` (may be NULL), to be freed. */
char *token_redact(const char *text, const char *token);
