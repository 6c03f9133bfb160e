#pragma once
/* One question about `.state` while it is being answered. Its functions may block. */
#include "controller/kafka/lookup.h"
#include "controller/client/messages.h"
#include "controller/state/state_core.h"
#include "fs/tree/state_content.h"

struct failure {
    int err; /* 0: none */
    const char *why;
};

struct query {
    struct state *state;
    struct mirror *tree;
    const struct state_question *question;
    int variant;         /* of the row */
    int64_t deadline_ms; /* of the write that it serves; 0: none */

    /* What the path names: NULL or -1 if it does not. */
    const char *topic, *group;
    int32_t partition, broker;
    const char *file; /* the last component of the row's pattern */
    char **names;     /* the `n` components below it */
    guint n;

    GString *text;
    struct state_content content;
    struct failure failure; /* if set, it is the answer */

    struct arena *memory;                    /* lives as long as the query, and so do all responses */
    GPtrArray *requests;                     /* private */
    int32_t responder;                       /* to the last query_ask_any() */
    const struct MetadataResponse *metadata; /* the last that listed brokers: it may know some that the tree lacks */
};

typedef void query_function(struct query *q);

void query_init(struct query *q, struct state *s, const struct state_question *question);
void query_clear(struct query *q);

static inline bool query_is_live(const struct query *q)
{
    return q->state->config.client != NULL;
}

struct source_health query_health(const struct query *q);
const char *query_format(struct query *q, const char *fmt, ...) G_GNUC_PRINTF(2, 3);

/* ---- failures ---- */

/* The first failure is the one that is reported. */
void query_fail(struct query *q, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* Takes the failure out of the query. */
struct failure query_take_failure(struct query *q);
/* Puts one back, if it is one. */
void query_fail_with(struct query *q, struct failure failure);
/* The short wait before another try; it doubles with each `earlier` one. Kafka has no event for the end of a change of
 * leader or coordinator. */
void query_pause(int earlier);
/* A line in `.state/errors`, unless the question serves a stat. `err` 0: a warning. */
void query_log(const struct query *q, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* For a table, which has `-` in place of what is unknown: turns the failure, if any, into a warning. */
void query_tolerate(struct query *q, const char *fields);

/* For an answer from the tree: fails the query if the source is down. The log of a stopped cluster still tells what
 * went wrong, so there it only warns, unless the answer is `reassuring`. */
void query_require_current(struct query *q, bool reassuring);

/* ---- requests to live brokers ---- */

/* Takes the request over and sends it. Returns it. */
Request *query_send(struct query *q, int32_t broker, Request *r);
/* Waits. The response, or NULL after failing the query. */
const void *query_response(struct query *q, Request *r);
/* False after failing the query, if `code` is an error about the resource of that `type` and `name`. */
bool query_check(struct query *q, const Request *r, int code, const char *type, const char *name);
/* A request to the broker of the path. Its response, or NULL after failing the query. */
const void *query_ask_broker(struct query *q, Request *r);
/* False after failing the query, if that broker returned an error. */
bool query_check_broker(struct query *q, int code);
/* Takes the request over, and sends it until a broker other than `except` responds. NULL after failing the query. */
const void *query_ask_any(struct query *q, Request *r, int32_t except);

/* The registered brokers (int32_t, ascending), and those that `metadata` adds. */
GArray *query_brokers(const struct query *q);
/* The brokers (int32_t, ascending) that KRaft or an assignment names, and that are not registered. */
GArray *brokers_down(const struct query *q);
/* Is it a live broker that KRaft knows, and that is not running? */
bool broker_is_fenced(const struct query *q, int32_t broker);
