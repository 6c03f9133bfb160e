#pragma once
/* What the files of the throttle share. */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/moves/throttle.h"
#include "controller/moves/throttle_moves.h"
#include "fs/base/sleeper.h"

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

struct throttle {
    struct throttle_writer w; /* its lock protects all below but `turn` */
    pthread_mutex_t turn;     /* held by the one thread that writes; taken before the lock */
    atomic_bool watching;     /* the ledger is not empty */
    struct throttle_rate rate;
    struct throttle_moves moves;
    unsigned operations; /* of the planner, which the thread gives way to */
    bool paused;         /* throttle_pause() */
    int64_t put_off_ms;  /* throttle_resume(): the thread begins no round earlier */
    int64_t tidied_ms;   /* when the last one ended */

    pthread_t thread;
    struct sleeper sleeper;
    bool started, stopping;
    bool woken;
    bool unfinished;      /* the last round has left something to do, or to watch */
    bool urgent;          /* the next round writes even if no move has ended */
    gen_t gen;            /* the oldest cause of the next round, held; 0: none */
    GHashTable *reported; /* path -> the errno that was logged for it; with `turn` */
};

/* ---- throttle_thread.c ---- */

/* These five need the lock. Until a plan has ended, the throttle is busy, because the tree may lack its moves. */
bool throttle_is_busy(const struct throttle *t);
void throttle_update_needs(struct throttle *t);
/* 0, also if it runs already, or an errno. */
int throttle_start_thread(struct throttle *t);
/* `.state/settled` waits for the next round. `gen` is held by the caller. */
void throttle_request_round(struct throttle *t, gen_t gen, bool urgent);
/* Releases the lock. */
void throttle_wake_now(struct throttle *t);

/* These two need `turn`. `last_ms`: the deadline at unmount; otherwise 0. */
enum round { ROUND_DONE, ROUND_UNFINISHED, ROUND_INTERRUPTED };
enum round throttle_tidy(struct throttle *t, int64_t last_ms);
/* Logs the failure of an entity, unless it is the same as the last time. */
void throttle_report(void *throttle, const char *path, int err, const char *why);

/* ---- throttle_others.c ---- */

struct throttle_lists {
    GHashTable *items[THROTTLE_SIDES];   /* throttle_items() */
    GHashTable *brokers[THROTTLE_SIDES]; /* partition -> the brokers (int32_t) of its items; NULL: not needed yet */
};
/* Returns topic -> struct throttle_lists for the topics of `moves` (struct reassignment_entry), without those that
 * cannot be read. With `q`, the configs of a polled tree are read again. */
GHashTable *throttle_read_lists(struct mirror *m, struct query *q, const GArray *moves);

/* Tells the ledger which brokers the throttled moves of other clients use, by the moves that the tree has. With `turn`
 * if the tree is polled, and without the lock. `ret` (may be NULL) gets the moves that copy data. */
struct other_moves {
    GPtrArray *throttled, *all; /* TOPIC-PARTITION (char *) */
};
void throttle_read_others(struct throttle *t, struct other_moves *ret);

/* ---- throttle_writer.c ---- */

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
