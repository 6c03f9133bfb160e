#pragma once
/* Finds out what topics hold and which groups read them, so that the review of a write can say what would be lost. It
 * uses the same readers as the files of `.state`. */
#include "controller/admin/readers/query.h"

/* With Tiered Storage, the brokers' logs hold only a part of a topic. */
enum tiering { TIERING_UNKNOWN, TIERING_OFF, TIERING_ON };

/* A negative number means that the value is unknown. */
struct topic_usage {
    char *name;
    int64_t retention_ms, retention_bytes; /* the limits to count `expiring` for; negative for no limit */

    bool uncounted;        /* see struct topic_info; the numbers are then unknown, except for staged sizes */
    bool empty;            /* the topic is known to have no message */
    int64_t messages;      /* counted from the offsets, so an upper bound */
    int64_t expiring;      /* an upper bound of the messages that will be beyond the limits after `ahead_ms` */
    bool at_least;         /* a high watermark may be stuck, so `messages` and `expiring` may be too low */
    bool ages_unknown;     /* `expiring` includes messages whose age a clone does not know */
    int64_t bytes;         /* the size of all replicas; only with USAGE_ALL */
    int64_t ends;          /* the sum of the end offsets: an upper bound of the messages ever written */
    int64_t last_write_ms; /* only with USAGE_ALL, or with `retention_ms` */
    enum tiering tiering;  /* only with USAGE_ALL, or with `retention_bytes` */
    bool holds_state;      /* Kafka Streams keeps the state of one of `groups` in it */
    GPtrArray *groups;     /* the names (char*) of the groups that use the topic; NULL if unknown */
};

enum usage_detail {
    USAGE_MESSAGES,
    USAGE_READERS, /* also the groups, unless all topics are empty */
    USAGE_GROUPS,  /* also the groups of empty topics */
    USAGE_ALL,     /* also the sizes and the last write */
};

struct usage {
    GArray *topics; /* struct topic_usage */
    enum usage_detail detail;
    bool find_hidden;
    int64_t ahead_ms; /* messages that get too old within this time count as expiring */

    bool uncounted; /* some topic is `uncounted` */
    char *unknown;  /* the first reason why something is unknown */
    char *hidden;   /* with `find_hidden`: why the cluster may have topics that the tree lacks */
};

void usage_init(struct usage *u, enum usage_detail detail);
void usage_clear(struct usage *u);
/* Adds a topic to read. The returned pointer is valid until the next call. */
struct topic_usage *usage_add(struct usage *u, const char *topic);
/* Reads the usage of the added topics. It stores a failure in `u->unknown`, and does not leave it in the query. */
void usage_read(struct query *q, struct usage *u);
