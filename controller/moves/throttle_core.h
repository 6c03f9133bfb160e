#pragma once
/* What throttle.c and throttle_writer.c share. */
#include <pthread.h>
#include "controller/moves/throttle.h"
#include "controller/moves/throttle_ledger.h"

/* How long a request with an unknown outcome may still take effect. */
enum { THROTTLE_DOUBT_MS = 30000 };

struct throttle_writer {
    struct throttle_config config;
    struct dialect dialect;
    int64_t deadline_ms; /* of whoever writes */
    gen_t gen;           /* of its transactions; held by whoever writes */

    pthread_mutex_t lock; /* protects all below; never held while waiting */
    struct throttle_ledger *ledger;
    unsigned joined; /* transactions of plans that are under way, whose edits the tree may still lack */
};

/* Gets each entity that could not be brought up to date. EHOSTDOWN: its broker does not run. */
struct throttle_failures {
    void *ctx;
    void (*failed)(void *ctx, const char *path, int err, const char *why);
};

/* Brings the entities up to date that one request can hold, from `paths[from]` on, and returns the next index. One
 * thread at a time, without the lock. */
guint throttle_write(struct throttle_writer *w, const GPtrArray *paths, guint from, struct throttle_failures failures);
/* With the lock: adds the edits of `paths` to `txn`, and returns them (struct throttle_change). */
GPtrArray *throttle_write_into(
        struct throttle_writer *w, const GPtrArray *paths, struct txn *txn, struct throttle_failures failures);
/* Brings the tree's moves and brokers up to date. 0, or an errno with a reason. Without the lock. */
int throttle_read_moves(struct throttle_writer *w, char **ret_why);
/* For one reading or request of whoever writes. */
void throttle_query_init(const struct throttle_writer *w, struct query *q);
/* Adds a change that has been made to the record. */
void throttle_record(const struct throttle_writer *w, const struct throttle_change *c);
