#pragma once
/*
 * A read of `.state` that takes several rounds of requests. Each step adds requests and names the step that gets the
 * responses. Steps run one after another, mostly on the client thread, so none may block.
 */
#include "controller/remote/remote_core.h"
#include "controller/client/survey.h"

struct query;
typedef void query_step(struct query *q);

struct query_error {
    int err; /* 0: none */
    const char *why;
};

struct query {
    struct remote *remote;
    struct state_question *asker;
    struct arena *memory; /* lives as long as the query, and so do all responses */
    struct query_error error;
    const GPtrArray *responses;              /* of the last round: Request */
    WIRE_ARRAY(const char *) topics;         /* for query_metadata() */
    const struct MetadataResponse *metadata; /* the result of query_metadata() */
    /* private */
    GPtrArray *surveys;
    struct survey *round;
    query_step *next, *after_metadata;
    guint brokers_tried;
};

/* `size`: of a struct whose first member is the query; the rest is zeroed. */
void *query_new(struct remote *r, struct state_question *asker, size_t size);
/* Takes the request over, and returns its body. */
void *query_add(struct query *q, int32_t broker, Request *r);
/* Sends what was added, which may be nothing. The query may be gone when this returns. */
void query_send(struct query *q, query_step *next);
/* A round of its own for `topics`: tries one broker after another. Creates no topic. */
void query_metadata(struct query *q, query_step *next);
/* The same for one topic, which query_topic() then returns; NULL: the query has failed. */
void query_topic_metadata(struct query *q, const char *topic, query_step *next);
const struct MetadataResponseTopic *query_topic(struct query *q);

const char *query_format(struct query *q, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* The first failure is the one that is reported. */
void query_fail(struct query *q, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* The response, or NULL after failing the query. */
const void *query_response(struct query *q, const Request *i);
/* False after failing the query, if `code` is an error about the resource of that `type` and `name`. */
bool query_check(struct query *q, const Request *i, int code, const char *type, const char *name);

/* Answers with the failure, if there is one, else with `content` (taken over, may be NULL then). Frees the query. */
void query_finish(struct query *q, struct state_content *content);
