#pragma once
/*
 * A query is one piece of work that reads from the cluster: it fills a file of `.state`, or checks a write. It owns its
 * requests, their responses and its memory, and it may block.
 *
 * To "fail the query" is to record an errno and a reason in it. Only the first failure is kept. The code goes on after
 * a failure, and the owner of the query reports the failure at the end.
 */
#include "controller/remote/client/messages.h"
#include "controller/remote/client/refusals.h"
#include "controller/kafka/acl_host.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/readers.h"

struct failure {
    int err; /* 0 if there is no failure */
    const char *why;
};

/* For this long after its arrival, a response may answer other queries of the same epoch. */
#define SHARE_US G_USEC_PER_SEC
#define NO_EPOCH UINT64_MAX

struct query {
    struct readers *readers;
    const struct cluster_reader *reader; /* this, `tree` and `kind` are copied from `readers` */
    struct mirror *tree;
    struct cluster_kind kind;
    bool kraft;          /* readers_is_kraft(), when the query began or last polled the tree */
    const char *path;    /* the path that the query's lines in `.state/errors` name */
    bool quiet;          /* do not write the query's failure to `.state/errors` */
    bool has_fresh_tree; /* fresh_tree.h polls only the configs of brokers, because the rest has just been read */
    GPtrArray *warnings; /* const char *: see query_keep_warnings(); otherwise NULL */
    int64_t began_ms;
    int64_t deadline_ms; /* the deadline of the write that the query serves, or 0 */
    uint64_t epoch;      /* not a leader epoch, see readers.h; with NO_EPOCH, nothing is shared */

    struct failure failure; /* if set, it replaces the query's result */

    struct arena *memory;                    /* lives as long as the query, as all responses do */
    GPtrArray *requests;                     /* private to query.c */
    int32_t responder;                       /* the broker that the last query_ask_any() ended with */
    const struct MetadataResponse *metadata; /* the topics' latest Metadata; it may list brokers that the tree lacks */

    /* These caches spare the query repeated requests. The tables are NULL until their first use. */
    GHashTable *reread;            /* the path of a part of the tree -> struct failure (fresh_tree.c) */
    GHashTable *settings;          /* broker -> Request (settings.c) */
    Request *quorum, *trial_topic; /* unclean.c */
    enum acl_networks networks;    /* acls.c */
    struct permissions permissions;
};

void query_init(struct query *q, struct readers *readers, const char *path);
void query_clear(struct query *q);
/* Call this after changing the cluster, so that the query reads the tree and the settings again. */
void query_forget_facts(struct query *q);
#define AUTO_QUERY __attribute__((cleanup(query_clear))) struct query

struct source_health query_health(const struct query *q);
const char *query_format(struct query *q, const char *fmt, ...) G_GNUC_PRINTF(2, 3);

/* ---- failures ---- */

/* Does nothing if the query has already failed. */
void query_fail(struct query *q, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* Returns the query's failure, and clears it. */
struct failure query_take_failure(struct query *q);
/* Like query_fail(), with an existing failure. Does nothing if `failure.err` is 0. */
void query_fail_with(struct query *q, struct failure failure);
/* Sleeps before a retry: 100 ms, doubled for each of the `earlier` pauses. Kafka sends no event when a change of leader
 * or coordinator has ended, so there is nothing else to wait for. */
void query_pause(int earlier);
/* Writes a line to `.state/errors`, which is a warning if `err` is 0. A quiet query writes only warnings. */
void query_log(struct query *q, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* From now on, warnings are added to `q->warnings`, and not to `.state/errors`. */
void query_keep_warnings(struct query *q);
/* Turns the query's failure, if any, into a warning that some `fields` are unknown. This is for tables, which print `-`
 * for an unknown field. If the cluster does not support the field at all, the mount warns only once. */
void query_tolerate(struct query *q, const char *fields);

/* Call this for an answer that comes from the tree. It fails the query if the tree's source is down. If the source is a
 * file, such as the metadata log of a stopped cluster, an old answer still helps to find a fault, so this only warns. A
 * `reassuring` answer, such as "no partition is offline", fails in either case. */
void query_require_current(struct query *q, bool reassuring);

/* ---- requests to live brokers ---- */

/* Sends the request without waiting, and returns it. The query takes ownership of it. */
Request *query_send(struct query *q, int32_t broker, Request *r);
/* Opens the connections to all brokers, which later requests will need. Does not wait. */
void query_prepare_brokers(struct query *q);
/* Waits for the response, as request_wait_offered() does. It does not fail the query. */
const void *query_wait(struct query *q, Request *r);
/* Waits for the response and returns it. If there is none, fails the query and returns NULL. */
const void *query_response(struct query *q, Request *r);
/* If the Kafka error `code` is not KERR_NONE, fails the query and returns false. `type` and `name` describe the
 * resource in the message. */
bool query_check(struct query *q, const Request *r, int code, const char *type, const char *name);
/* Sends the request to a broker other than `except`, and returns the response. If that broker fails, it tries once more
 * with one that responds. Without a response, it fails the query and returns NULL. The query takes ownership of the
 * request. */
const void *query_ask_any(struct query *q, Request *r, int32_t except);

/* Returns the ids (int32_t, ascending) of the brokers that are registered in the tree or listed in `q->metadata`. */
GArray *query_brokers(const struct query *q);
/* Returns the set of the brokers that hold a replica. This is expensive: it parses every topic's assignment. */
GHashTable *brokers_with_replicas(struct mirror *tree);
/* Returns the brokers (int32_t, ascending) that KRaft or an assignment names, but that are not registered. */
GArray *brokers_down(const struct query *q);
/* Returns whether this is a broker of a live KRaft cluster that brokers_down() lists. */
bool broker_is_fenced(const struct query *q, int32_t broker);
