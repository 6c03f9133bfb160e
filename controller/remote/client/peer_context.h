#pragma once
/* What the peers of a client have in common: the properties file, and what they have learned. */
#include <pthread.h>
#include "controller/remote/client/client.h"
#include "controller/remote/client/security.h"
#include "controller/remote/client/timeouts.h"
#include "fs/base/journal.h"
#include "fs/net/stream.h"

struct peer_context {
    struct security security;
    struct timeouts timeouts;
    char *client_id;                  /* for the header of each request */
    const struct detour *detour;      /* may be NULL */
    GHashTable *greeted;              /* the set of the addresses, HOST:PORT, at which a greeting has succeeded */
    GHashTable *handshakes;           /* handshakes.h */
    atomic_bool has_greeted;          /* `greeted` is not empty; this is for other threads */
    atomic_bool timed_out;            /* a broker has been waited for in vain */
    atomic_bool refused;              /* a login has been */
    atomic_bool creates_named_topics; /* auto_creation.h */
    uint64_t connections;             /* how many have been made */
    struct journal *errors;           /* may be NULL */
    /* private */
    GHashTable *reported; /* line -> the second from which it is reported again */
    pthread_mutex_t lock;
    char *user;
};

/* For a zeroed context. 0, or -errno with one line. Clear it either way. */
int peer_context_read(struct peer_context *c, const struct client_config *config, char **ret_why);
void peer_context_clear(struct peer_context *c);

/* A login on `stream` has succeeded. `token` is NULL unless it was one with OAUTHBEARER. */
void peer_context_note_login(struct peer_context *c, const struct stream *stream, const char *token);
/* Adds the line to `errors`, at most once a minute. */
void peer_context_report(struct peer_context *c, const char *line);
/* As client_user(). */
char *peer_context_user(struct peer_context *c);
