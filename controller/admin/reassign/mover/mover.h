#pragma once
/*
 * Carries out the partition moves and throttle edits that moves/reconciler.h decides on. The `mover` thread runs the
 * steps. A user's write runs on the planner thread and starts its first moves itself, because its caller needs the
 * outcome. Queued moves are not stored; the mirror only adds them to what admin/reassign_partitions shows.
 *
 * The mover thread and users' writes exclude each other with a binary semaphore. Only its holder sends requests about
 * moves, or changes the reconciler's queue and ledger. The thread holds it during one step. A write holds it until its
 * transaction has ended, which may happen on another thread. A waiting write gets the semaphore before the next step.
 *
 * A `struct plan` is the planned outcome of one file operation (fs/tree/policy.h), and not a reassignment plan.
 * Generations (gen_t) tell `.state/settled` what to wait for; see fs/base/settle.h.
 *
 *   mover.c          the semaphore, events, and what the mount shows
 *   steps.c          the thread
 *   throttling.c     the throttle's part in a write
 *   warnings.c       warnings about a write's effect on other clients' throttles
 *   config_writer.c  the throttle's edits, as znodes or as requests
 *   progress.c       which moves have ended, for a progress bar
 *   stay.c           the wait of --run for its moves
 *   unmount.c        the last cleanup, and the report of what stays in the cluster
 */
#include "controller/admin/admin.h"
#include "controller/admin/moves/reconciler.h"

struct mover_config {
    const struct admin *admin; /* The mount's shared instance, and not the copy of a single write. */
    struct store *store;
    struct settle *settle;
    void (*covered)(void *ctx, const struct commit *commit); /* Tells the kernel that the shown queue has changed. */
    void *ctx;
};

struct mover *mover_new(const struct mover_config *config);
/* Starts the thread. Returns 0 or -errno. */
int mover_start(struct mover *m);
/* Drops the waiting moves and removes the throttle that is no longer needed. Running moves keep their throttle. It
 * blocks, and the store and the client must still run. */
void mover_stop(struct mover *m);
void mover_free(struct mover *m);

/* ---- after the last write, and before mover_stop(); these block ---- */

/* Returns this mount's unfinished moves (struct reassignment_entry), or none if no move is throttled or waiting. */
GArray *mover_dependent_moves(struct mover *m);
/* Waits until this mount's moves have ended, and returns NULL, or else why it has given up. The caller frees that.
 * `pause` sleeps, and returns false after a signal. */
char *mover_await_moves(struct mover *m, bool (*pause)(int64_t ms));

/* ---- after mover_stop() ---- */

/* Returns the moves (struct reassignment_entry) that have not ended, sorted. If this mount still tracks any move, the
 * cluster is read again first. If that fails, `*ret_why` is set. */
GArray *mover_still_running(struct mover *m, char **ret_why);

/* ---- any thread; `m` may be NULL ---- */

struct move_limits mover_limits(struct mover *m);
/* Returns whether this mount has started this move, or taken it over. Returns true if `m` is NULL. */
bool mover_owns(struct mover *m, const char *topic, int32_t partition, const struct broker_ids *target);
/* Returns the queued moves (struct reassignment_entry), which no assignment shows yet. After mover_stop(), these are
 * the moves that it has dropped. */
GArray *mover_queued_moves(struct mover *m);

/* Adds copies of the moved topics' names to the set `topics`, if this mount will remove their throttle by itself.
 * Returns false if the set may be incomplete, because a running write sets a throttle before it records its moves. */
bool mover_add_throttled_topics(struct mover *m, GHashTable *topics);

/* ---- any thread ---- */

struct ended_moves {
    int64_t partitions, bytes;
    int64_t unsized; /* the partitions that ended before their size was read, and so are not in `bytes` */
};
/* Counts the ended moves, and restarts at 0 when all remembered moves have ended. `unfinished` maps the TOPIC-PARTITION
 * of each running or waiting move to the bytes (int64_t *) that it copies, or to UNKNOWN. */
struct ended_moves mover_count_ended(struct mover *m, GHashTable *unfinished);

/* `.state/settled` calls the first when it is opened, to retry failed steps, and passes the result to the second when
 * it is read. The second returns 0, or an errno if a waiting move was skipped, was dropped or cannot be started. */
uint64_t mover_settling(struct mover *m);
int mover_settled(struct mover *m, uint64_t at_open);

/* ---- the store thread ---- */

/* Call it before mirror_apply(). If a plan is being carried out under max_moves, this calls settle_hold() on its
 * generation and returns that, or else 0. So whoever waits for the plan also waits for the effects of this commit. */
gen_t mover_hold_cause(struct mover *m);
/* Tells the mover of a commit, which may have ended a move. Call it after mirror_apply(). */
void mover_feed(struct mover *m, const struct commit *commit);

/* ---- the planner thread; these block ---- */

void mover_set_max_moves(struct mover *m, int32_t limit);
/* Sets the rate, and applies it to the running moves. If that fails, the plan becomes a refusal, but the rate still
 * holds for later moves. */
void mover_set_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan);
/* Warns how this rate would affect the running moves of other clients, without setting it. */
void mover_foresee_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan);

/* Acquires the semaphore for the plan, unless the plan has it already. It is released when the plan ends. */
struct move_write *mover_begin_write(struct mover *m, struct plan *plan);
/* If the plan's transaction starts moves, this adds their throttle to the transaction. Call it when the plan is
 * complete. `a->mover` may be NULL. */
void mover_join(const struct admin *a, struct plan *plan);

/* ---- the caller holds the semaphore; these block ---- */

/* Returns the queue, the limits and the started moves. It may also be called after mover_stop(). */
const struct reconciler *mover_state(const struct mover *m);
/* Makes this mount the owner of the running moves of `entries` (struct reassignment_entry), and of any throttle that an
 * earlier attempt has left. With `is_trial`, it only adds the warnings. Returns whether there is such a throttle. */
bool mover_take_over(const struct admin *a, const GArray *entries, bool is_trial, struct plan *plan);
/* Notes in the write which throttle the cancel of `entries` removes, and warns of it. `topics` is a topic cache with
 * the assignments before the cancel. Nothing is removed unless the cancel takes effect. */
void mover_prepare_cancel(const struct admin *a, const GArray *entries, GHashTable *topics, struct plan *plan);
/* Warns if `rate` for the `own` moves (struct reassignment_entry) replaces that of another client's running move. */
void mover_warn_of_shared_rates(const struct admin *a, const GArray *own, struct throttle_rate rate, struct plan *plan);
/* Sets the throttle of `moves` (struct move) that are about to be requested. It may make the plan a refusal. */
void mover_set_throttle(const struct admin *a, const GArray *moves, struct plan *plan);
