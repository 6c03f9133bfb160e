#pragma once
/* What the files of this directory share. */
#include "controller/program/clone/clone.h"
#include "controller/program/clone/left_out.h"
#include "controller/kafka/dialect.h"

struct clone {
    struct mirror *original;
    const char *cluster_id;
    const struct contents *contents; /* NULL without --with-offsets */
    struct dialect dialect;          /* of the original */
    bool assumes_tiering;            /* brokers whose settings are unknown get Tiered Storage, which a topic needs */
    GArray *brokers;                 /* struct clone_broker */
    GPtrArray *assumed;              /* char* */
    GArray *left_out;                /* left_out.h */
};

static inline void clone_leave_out(struct clone *c, const char *what, const char *where)
{
    left_out_add(c->left_out, what, where);
}

/* contents.c: is this one of the nodes that contents replace? */
bool contents_replace(const char *path);
/* 0: unknown, or `c` is NULL. */
int contents_count_log_dirs(const struct contents *c, int32_t broker);
/* The name of a broker's log dir in the clone, to be freed. */
char *clone_log_dir_name(int32_t broker, int dir);
/* Needs the topics, `/cluster` and `/consumers`. Returns what `add` has refused; then `path` names the node. */
const char *contents_add_nodes(const struct contents *c, GString *path, node_taker *add, void *arg);
void contents_report(const struct contents *c, GString *text);

/* brokers.c: fills in `brokers`. */
void clone_find_brokers(struct clone *c, const GPtrArray *files, const GArray *starting);

/* offline.c: the data of a partition's state, a reference. Needs the mirror's read lock. */
struct bytes *clone_partition_state(struct clone *c, const char *path, struct bytes *data);

/* settings.c: why a broker's setting cannot come along: a secret, a connection, a place outside; NULL: it can. */
const char *clone_why_not(const struct dialect *d, const char *key, const char *value);
/* The data of `/config/<entity>` without such. The caller owns a reference. */
struct bytes *clone_entity(struct clone *c, const char *path, struct bytes *data);
