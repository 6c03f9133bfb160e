#pragma once
/* What the files of this directory share. */
#include "controller/clone/clone.h"
#include "controller/kafka/dialect.h"

struct clone {
    struct mirror *original;
    const char *cluster_id;
    struct dialect dialect; /* of the original */
    bool assumes_tiering;   /* brokers whose settings are unknown get Tiered Storage, which a topic needs */
    GArray *brokers;        /* struct clone_broker */
    GPtrArray *assumed;     /* char* */
    GArray *left_out;       /* struct left_out */
};

/* report.c: all that was left out for one reason. */
struct left_out {
    const char *what;
    char *first; /* where */
    unsigned n;
};
void clone_leave_out(struct clone *c, const char *what, const char *where);

/* brokers.c: fills in `brokers`. */
void clone_find_brokers(struct clone *c, const GPtrArray *files, const GArray *starting);

/* offline.c: the data of a partition's state, a reference. Needs the mirror's read lock. */
struct bytes *clone_partition_state(struct clone *c, const char *path, struct bytes *data);

/* settings.c: why a broker's setting cannot come along: a secret, a connection, a place outside; NULL: it can. */
const char *clone_why_not(const struct dialect *d, const char *key, const char *value);
/* The data of `/config/<entity>` without such. The caller owns a reference. */
struct bytes *clone_entity(struct clone *c, const char *path, struct bytes *data);
