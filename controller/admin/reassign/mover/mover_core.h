#pragma once
/* The mover's state, and the functions that its files share. Other modules use mover.h. A generation (gen_t) names the
 * cause of some work. `.state/settled` waits until each earlier generation is released (fs/base/settle.h). */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/write.h"
#include "controller/admin/moves/throttle.h"

enum semaphore { SEMAPHORE_FREE, SEMAPHORE_STEP, SEMAPHORE_WRITE };

struct mover {
    struct mover_config config;
    atomic_bool is_active; /* The mover is pacing or throttling moves, so it needs to see commits. */

    /* Only the holder of the semaphore may use the next four fields, and `state.ledger`. */
    struct move_write write;
    gen_t gen;                  /* The generation of the write or step that holds the semaphore. */
    struct work_report *report; /* Collects what a hosted cluster refuses while a user sets the rate, or is NULL. */
    GHashTable *failures;       /* Maps a config's path to the errno that was last logged for it. */

    pthread_mutex_t lock; /* It protects all fields below, and is never held while waiting for the cluster. */
    pthread_cond_t changed;
    struct reconciler state; /* The holder of the semaphore may read the moves and limits without the lock. */
    enum semaphore semaphore;
    bool write_waits; /* A write waits for the semaphore, so the thread starts no step. */
    /* The oldest generations of the unprocessed events and of the work in progress. Each is 0 or must be released. */
    gen_t news_gen, work_gen;
    uint64_t skips_reported; /* How many skipped moves `.state/settled` has already reported. */
    /* The content of admin/reassign_partitions with the queued moves added, or NULL to show the znode as it is. */
    struct bytes *cover;
    GHashTable *batch;        /* Maps TOPIC-PARTITION to bytes, for each move that the progress bar counts. */
    GHashTable *moved_topics; /* The set of the topics that this mount has moved since it was last inactive. */
    pthread_t thread;
    bool has_thread, is_stopping;
};

/* ---- mover.c ---- */

/* Unlocks the mutex, and then releases each generation that is not 0. A release may answer a reader of `.state/settled`
 * on this thread. */
void mover_unlock_and_release(struct mover *m, gen_t one, gen_t other);
/* Makes `.state/settled` wait for the current generation, and returns it, to be stored in `gen` or `work_gen`. */
gen_t mover_hold_now(struct mover *m);
/* These begin and end a write. Releasing the semaphore also applies `m->write` to the reconciler. */
void mover_acquire_semaphore(struct mover *m);
completion_function mover_release_semaphore;
/* Makes admin/reassign_partitions list the queued moves too. The caller holds the lock, and has not released `gen`. */
void mover_show_queue(struct mover *m, gen_t gen);
/* Updates the queue and the started moves from `m->write` and its outcome. The caller keeps the semaphore. */
void mover_end_write(struct mover *m, enum txn_fate fate);

/* ---- progress.c; the caller holds the lock ---- */

/* These update `batch` and `moved_topics`. Call the first before a user's write. It empties `batch` if all moves have
 * ended. Call the others after the write, to add the given moves or all moves of this mount. */
void mover_forget_ended_batch(struct mover *m);
void mover_add_to_batch(struct mover *m, const GArray *moves);
void mover_add_own_moves_to_batch(struct mover *m);

/* ---- reads, which need neither the lock nor the semaphore ---- */

/* Brings the tree's moves and brokers up to date. Returns 0, or an errno with a reason. */
int mover_read_moves(struct mover *m, int64_t deadline_ms, char **ret_why);
/* Returns a struct backlog_sample, which borrows from its move, for each of `moves` that has a known backlog. */
GArray *mover_measure(struct mover *m, const GArray *moves);

/* ---- throttling.c; the caller holds the semaphore ---- */

/* Rereads the moves, forgets the ended ones, and reads the throttles of other clients. `ret_others` may be NULL. */
int mover_refresh(struct mover *m, int64_t deadline_ms, struct other_moves *ret_others, char **ret_why);
struct config_writer;
/* Updates the throttle in the configs at these paths. The caller has just called mover_refresh(). */
void mover_edit_all(struct config_writer *w, const GPtrArray *paths);
/* Adds the throttle of the moves that the plan's transaction starts to that transaction. */
void mover_join_with_semaphore(const struct admin *a, struct plan *plan);

/* ---- warnings.c; the caller holds the semaphore ---- */

/* Returns a map from each topic of `moves` to its throttled replicas (struct throttle_lists), if they are known. */
GHashTable *mover_read_lists(struct query *q, const GArray *moves);
/* Reads the rates that `t` adopts, and warns of them. `configs` is as in struct cancellation, and may be NULL. */
void mover_warn_of_takeover(
        const struct admin *a, struct query *q, const struct takeover *t, GHashTable *configs, struct plan *plan);
/* Warns how a new rate does or does not affect the running moves of other clients. */
void mover_warn_of_others(
        const struct admin *a, const struct other_moves *others, struct throttle_rate rate, struct plan *plan);

/* ---- config_writer.c; the caller holds the semaphore ---- */

struct config_writer {
    struct mover *mover;
    int64_t deadline_ms;
    bool logs_failures;
    bool stops_at_deadline; /* Start no further batch after `deadline_ms`, since a znode commit has no timeout. */
    int err;                /* The first errno. A broker that is down is ignored, or it could never be drained. */
    char *why;              /* The reason for `err`, which names the config. The caller frees it. */
};

/* Logs that the config at `path` could not be updated, unless its last failure had the same errno. */
void mover_log_failure(struct mover *m, const char *path, int err, const char *why);
void config_writer_fail(struct config_writer *w, const char *path, int err, const char *why);
/* Updates the throttle in one batch of configs, from `paths[from]` on. Returns the index of the first path after it. */
guint config_writer_send(struct config_writer *w, const GPtrArray *paths, guint from);
/* Adds the throttle edits of the configs at `paths` to `txn`, and to `mover->write.changes`. */
void config_writer_add(struct config_writer *w, const GPtrArray *paths, struct txn *txn);
/* Logs a completed change in the mount's journal of events. */
void config_writer_record(const struct mover *m, const struct throttle_change *c);
/* Runs at most one step, with the lock held. Returns when the next step is due, or 0 if that may be at once. */
int64_t mover_advance(struct mover *m);
void mover_begin_query(const struct mover *m, int64_t deadline_ms, struct query *q);
