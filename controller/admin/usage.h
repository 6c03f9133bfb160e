#pragma once
/* What topics hold and who reads them, for the review of a write. The files of `.state` have the same source. */
#include "controller/admin/confirm/review.h"

struct admin;

/* A negative number is unknown. */
struct topic_usage {
    char *name;
    int64_t retention_ms, retention_bytes; /* the limits that `expiring` is counted for; negative: none */

    bool empty;       /* it is known to have no message */
    int64_t messages; /* offsets, so an upper bound */
    int64_t expiring; /* at most so many are beyond the limits now */
    bool at_least;    /* an end offset stands still, so those two are no upper bounds */
    int64_t bytes;    /* of all replicas */
    char *last_write;
    GPtrArray *groups; /* char*; NULL: unknown */
};

enum usage_detail {
    USAGE_MESSAGES,
    USAGE_READERS, /* also the groups, unless all topics are empty */
    USAGE_ALL,     /* also the last write and the groups, in any case */
};

struct usage {
    GArray *topics; /* struct topic_usage */
    enum usage_detail detail;
    bool find_hidden;
    int64_t deadline_ms; /* usage_read() sets it; 0: none */

    bool hosted;   /* every topic counts as having messages */
    char *unknown; /* the first reason why something is unknown */
    char *hidden;  /* with `find_hidden`: why the cluster may have topics that the tree lacks */
};

struct usage_port {
    void *ctx;
    void (*read)(void *ctx, struct usage *u); /* blocks */
};

void usage_init(struct usage *u, enum usage_detail detail);
void usage_clear(struct usage *u);
/* The result is valid until the next call. */
struct topic_usage *usage_add(struct usage *u, const char *topic);
void usage_read(const struct admin *a, struct usage *u);

/* "up to N messages", "at least N messages", or what is said instead. To be freed. */
char *usage_messages(const struct usage *u, int64_t n, bool at_least);
/* "read by A, B", or what is said instead. `groups` (char*) may be NULL. To be freed. */
char *usage_readers(const GPtrArray *groups);
/* Adds the reason for what the text has called unknown. */
void usage_explain(const struct usage *u, struct review *r);

/* False: the tree has no such topic, or a live cluster's has no partitions yet. */
bool topic_may_have_messages(const struct admin *a, const char *topic);
/* Binds the write to the topic that has this name now. */
void review_bind_topic(const struct admin *a, const char *topic);
