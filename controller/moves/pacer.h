#pragma once
/*
 * `.state/admin/max_moves`. A write starts the moves of its plan that have a place, and leaves the others here. A
 * thread, which the first limit starts, begins them as places become free. Nothing of this is stored: writing the plan
 * again finds the same state in the cluster.
 *
 *   move_queue.h    the waiting moves, and the places
 *   pacer.c         writes, and what the mount shows
 *   pacer_thread.c  starting moves, and how long `.state/settled` waits
 */
#include "controller/moves/move_queue.h"
#include "controller/moves/throttle.h"

#define MAX_MOVES_FILE "/.state/admin/max_moves"

/* One attempt to start waiting moves. */
struct pacer_start {
    const GPtrArray *moves; /* struct waiting_move */
    GHashTable *reviewed;   /* the set of the names of the terms that -o confirm has seen of their plans */
    const char **why_stale; /* filled in: for each move, NULL or why it was left out */
    bool is_lasting;        /* filled in: a refusal would be repeated for one of these moves */
};

struct pacer_config {
    struct mirror *mirror;
    struct settle *settle;
    struct journal *errors;
    struct readers *readers;
    struct throttle *throttle;
    struct store *store;
    /* Tells the kernel of a mirror_cover(). */
    void (*covered)(void *ctx, const struct commit *commit);
    /* Blocks. Fills in a zeroed plan as an admin operation does. */
    void (*start)(void *ctx, struct pacer_start *start, struct plan *ret);
    void *ctx;
};

struct pacer *pacer_new(const struct pacer_config *config);
/* Drops the waiting moves, and logs that. Blocks. The store and the client must still run. */
void pacer_stop(struct pacer *p);
void pacer_free(struct pacer *p);

/* ---- any thread; `p` may be NULL ---- */

/* 0: none. */
int32_t pacer_limit(struct pacer *p);
/* Is there a limit, or does a move still wait? */
bool pacer_is_active(struct pacer *p);
/* The moves (struct reassignment_entry) that no assignment shows yet. After pacer_stop(), those that it has dropped. */
GArray *pacer_unbegun(struct pacer *p);
/* How many moves have been skipped in all. */
uint64_t pacer_skipped(struct pacer *p);
/* For the open of `.state/settled`, and for its reply with the number from the open: 0, or the errno of that reply. */
uint64_t pacer_settling(struct pacer *p);
int pacer_settled(struct pacer *p, uint64_t at_open);

/* ---- the store thread ---- */

/* Before mirror_apply(). The generation of a plan that is being paced, held, so that whoever waits for the plan also
 * waits for what follows from this commit. 0: there is none. */
gen_t pacer_hold_cause(struct pacer *p);
/* After mirror_apply(). */
void pacer_feed(struct pacer *p, const struct commit *commit);

/* ---- the planner thread; these block ---- */

/* 0 or an errno. */
int pacer_set_limit(struct pacer *p, int32_t limit);

/* What a write changes in the queue. The arrays and the set belong to the pacer, and own their items. */
struct pacer_write {
    GArray *replaced;     /* struct reassignment_entry: partitions whose waiting move ends, if the plan succeeds */
    GPtrArray *added;     /* struct waiting_move: those that wait then */
    GHashTable *reviewed; /* as in struct pacer_start */
    bool drops;           /* all waiting moves end, if the plan succeeds */
    bool drops_anyway;    /* also if it does not */
};
/* No waiting move starts from now until the plan has ended. Then the result takes effect. */
struct pacer_write *pacer_begin_write(struct pacer *p, struct plan *plan);
/* During a write: the waiting moves (struct waiting_move, borrowed), and the places that are free. */
GPtrArray *pacer_waiting(struct pacer *p);
struct places pacer_places(struct pacer *p);
