#pragma once
/* What topics hold and who reads them, for the review of a write. The files of `.state` have the same source. */
#include "controller/readers/query.h"

/* A negative number is unknown. */
struct topic_usage {
    char *name;
    int64_t retention_ms, retention_bytes; /* the limits that `expiring` is counted for; negative: none */

    bool uncounted;        /* as in struct topic_info; its numbers are unknown then, except for staged sizes */
    bool empty;            /* it is known to have no message */
    int64_t messages;      /* offsets, so an upper bound */
    int64_t expiring;      /* at most so many are beyond the limits, at the end of `ahead_ms` */
    bool at_least;         /* an end offset stands still, so those two are no upper bounds */
    bool ages_unknown;     /* `expiring` includes messages whose age a clone does not know */
    int64_t bytes;         /* of all replicas */
    int64_t ends;          /* the sum of the end offsets: at most so many messages it has ever had */
    int64_t last_write_ms; /* only with USAGE_ALL */
    GPtrArray *groups;     /* char*; NULL: unknown */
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
    int64_t ahead_ms; /* messages that get too old within this time count as expiring */

    bool uncounted; /* some topic is */
    char *unknown;  /* the first reason why something is unknown */
    char *hidden;   /* with `find_hidden`: why the cluster may have topics that the tree lacks */
};

void usage_init(struct usage *u, enum usage_detail detail);
void usage_clear(struct usage *u);
/* The result is valid until the next call. */
struct topic_usage *usage_add(struct usage *u, const char *topic);
/* It leaves its failures in `u`. */
void usage_read(struct query *q, struct usage *u);
