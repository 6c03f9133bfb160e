#pragma once
/*
 * The throttle of this mount's moves, `.state/admin/throttle`. The planner sets it before a move starts. A thread of
 * its own, which the first rate starts, removes it when the move has ended. Without a rate, the moves are only noted.
 *
 *   throttle_rate.h      the value
 *   throttle_moves.h     which moves of this mount are running
 *   throttle_others.c    which brokers the throttled moves of other clients use
 *   throttle_takeover.c  what a plan that is written again has left in the cluster
 *   throttle_ledger.h    what the moves need in the configs, and what has been put there
 *   throttle_broker.c    how a broker's rate is shared
 *   throttle_writer.c    the edits, as znodes or requests
 *   throttle_thread.c    when they are made
 */
#include "controller/kafka/move.h"
#include "controller/moves/throttle_rate.h"
#include "controller/readers/reread.h"
#include "fs/tree/change.h"
#include "fs/tree/policy.h"

#define THROTTLE_FILE "/.state/admin/throttle"

struct throttle_config {
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct readers *readers;
    struct store *store;
};

struct throttle *throttle_new(const struct throttle_config *config);
/* Removes what is no longer needed, and logs the rest: running moves keep their throttle. Blocks. The store and the
 * client must still run. */
void throttle_stop(struct throttle *t);
/* After throttle_stop(): this mount's moves that have not ended, as sorted TOPIC-PARTITION (char *). It reads the
 * cluster again if there are any. If it cannot, `*ret_why` is set. */
GPtrArray *throttle_running_moves(struct throttle *t, char **ret_why);
/* Lines (char *) that say how to remove what the cluster has of this mount's throttle. */
GPtrArray *throttle_leftovers(struct throttle *t);
void throttle_free(struct throttle *t);

/* ---- any thread ---- */

struct throttle_rate throttle_get(struct throttle *t);
/* For each commit, after mirror_apply(). */
void throttle_feed(struct throttle *t, const struct commit *commit);
/* `.state/settled` is being opened: what has failed is tried again. */
void throttle_settling(struct throttle *t);
/* For every plan that is complete. If its transaction starts moves, it gets their throttle too. `started`: those moves
 * (struct reassignment_entry); NULL: all that it lists. `t` may be NULL. */
void throttle_join(struct throttle *t, GArray *started, struct plan *plan);
/* This mount's moves that may be running, as the tree has it (struct reassignment_entry). */
GArray *throttle_own_moves(struct throttle *t);
/* No move waits any more, so a throttle that was taken over for one is not needed. */
void throttle_end_waiting(struct throttle *t);
/* Has this mount started this move, or taken it over? */
bool throttle_owns(struct throttle *t, const char *topic, int32_t partition, const struct broker_ids *target);

/* ---- the pacer's thread; these block ---- */

/* Between the two, the throttle of an ended move stays, because the next move may need the same rates. `gen` is held by
 * the caller. */
void throttle_pause(struct throttle *t);
void throttle_resume(struct throttle *t, gen_t gen, bool starts_soon);

/* ---- the planner thread; these block ---- */

/* Sets the rate. False: the plan is a refusal, and the rate is unchanged. Otherwise a refusal is about running moves.
 */
bool throttle_set(struct throttle *t, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan);
/* A plan (struct reassignment_entry) is being carried out. Its running moves become this mount's, and so does the
 * throttle that an earlier attempt has left. `q` is needed only for a polled tree. `t` may be NULL. True: it has taken
 * a throttle over. */
bool throttle_take_over(struct throttle *t, struct query *q, const GArray *entries, struct plan *plan);
/* The warnings of those two, without any change. The second returns whether a throttle would be taken over. */
void throttle_foresee_set(struct throttle *t, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan);
bool throttle_foresee_takeover(struct throttle *t, struct query *q, const GArray *entries, struct plan *plan);
/* Around `moves` (struct move) that an operation starts outside its transaction. The first may make the plan a refusal,
 * and the second must follow even then. `t` may be NULL. */
void throttle_begin_moves(struct throttle *t, int64_t deadline_ms, const GArray *moves, struct plan *plan);
void throttle_end_moves(struct throttle *t, bool in_doubt);
