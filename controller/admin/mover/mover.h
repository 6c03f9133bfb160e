#pragma once
/*
 * Carries out what moves/reconciler.h decides. One thread runs the steps.
 *
 * Only the holder of the turn sends requests about moves or changes the reconciler's plans and ledger. That is either
 * the thread, during one step, or a user's write, until its transaction has ended. A write runs on the planner thread
 * because it needs its own errno and transaction, and it gets the turn before the next step does.
 *
 *   mover.c          the turn, events, and what the mount shows
 *   steps.c          the thread
 *   throttling.c     the throttle's part in a write
 *   warnings.c       what that does to other clients
 *   config_writer.c  the throttle's edits, as znodes or as requests
 *   unmount.c        what is left at the end
 */
#include "controller/admin/admin.h"
#include "controller/moves/reconciler.h"

struct mover_config {
    const struct admin *admin; /* The one that the mount shares. */
    struct store *store;
    struct settle *settle;
    void (*covered)(void *ctx, const struct commit *commit); /* Tells the kernel of a mirror_cover(). */
    void *ctx;
};

struct mover *mover_new(const struct mover_config *config);
/* Starts the thread. Returns 0 or -errno. */
int mover_start(struct mover *m);
/* Drops the waiting moves and removes the throttle that is no longer needed. Running moves keep theirs. It blocks, and
 * the store and the client must still run. */
void mover_stop(struct mover *m);
void mover_free(struct mover *m);

/* Runs one step on the caller's thread, which lets a simulation choose the order of steps. Returns when the next one is
 * due, or 0 if that may be at once. */
int64_t mover_advance(struct mover *m);

/* ---- after mover_stop() ---- */

/* Returns the moves (struct reassignment_entry) that have not ended, sorted. It reads the cluster again if there are
 * any. If that fails, `*ret_why` is set. */
GArray *mover_still_running(struct mover *m, char **ret_why);

/* ---- any thread; `m` may be NULL ---- */

struct move_limits mover_limits(struct mover *m);
/* Is max_moves set, or does a move still wait? */
bool mover_is_pacing(struct mover *m);
/* Has this mount started this move, or taken it over? */
bool mover_owns(struct mover *m, const char *topic, int32_t partition, const struct broker_ids *target);
/* Returns the queued moves (struct reassignment_entry), which no assignment shows yet. After mover_stop(), these are
 * the moves that it has dropped. */
GArray *mover_unbegun(struct mover *m);

/* ---- any thread ---- */

/* These implement `settling` and `settled` of struct policy. */
uint64_t mover_settling(struct mover *m);
int mover_settled(struct mover *m, uint64_t at_open);

/* ---- the store thread ---- */

/* Before mirror_apply(). Holds and returns the generation of a plan that is being paced, or 0. So whoever waits for the
 * plan also waits for what follows from this commit. */
gen_t mover_hold_cause(struct mover *m);
/* After mirror_apply(). */
void mover_feed(struct mover *m, const struct commit *commit);

/* ---- the planner thread; these block ---- */

void mover_set_max_moves(struct mover *m, int32_t limit);
/* The rate is set even if the plan becomes a refusal, which is about the running moves. */
void mover_set_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan);
/* Adds the warnings of mover_set_rate() without any change. */
void mover_foresee_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan);

/* Gives the plan the turn until it has ended, unless it has the turn already. */
struct move_write *mover_begin_write(struct mover *m, struct plan *plan);
/* For a complete plan. If its transaction starts moves, this adds their throttle. `a->mover` may be NULL. */
void mover_join(const struct admin *a, struct plan *plan);

/* ---- with the turn; these block ---- */

/* It may also be read after mover_stop(). */
const struct reconciler *mover_state(const struct mover *m);
/* The running moves of `entries` (struct reassignment_entry) become this mount's, and so does the throttle that an
 * earlier attempt has left. A trial only adds the warnings. Returns whether there is such a throttle. */
bool mover_take_over(const struct admin *a, const GArray *entries, bool is_trial, struct plan *plan);
/* Warns if `rate` for the `own` moves (struct reassignment_entry) replaces that of another client's running move. */
void mover_warn_of_shared_rates(const struct admin *a, const GArray *own, struct throttle_rate rate, struct plan *plan);
/* Sets the throttle of `moves` (struct move) that are about to be requested. It may make the plan a refusal. */
void mover_throttle(const struct admin *a, const GArray *moves, struct plan *plan);
