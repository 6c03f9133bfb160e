#pragma once
/*
 * The state and the functions that op_reassign.c shares with the other files of this directory.
 *
 * A move is the reassignment of one partition, and its target is the new list of replicas. A batch is the set of moves
 * that one operation starts or cancels. Under max_moves, some moves of a user's plan wait in a queue. The mover
 * (mover/mover.h) starts them later, as batches of their own. To "bind" a fact is to call review_bind(), so that the
 * confirmation of a held write fails if the fact has changed (admin/confirm/review.h).
 */
#include "controller/admin/reassign/moves.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/plans/space.h"
#include "controller/admin/readers/unclean.h"

enum batch_kind {
    BATCH_PLAN,    /* A user's plan, subject to the mount's throttle and max_moves. */
    BATCH_CANCEL,  /* Cancels every move that admin/reassign_partitions lists. */
    BATCH_WAITING, /* The moves of earlier plans that max_moves now lets start. */
    BATCH_AT_ONCE, /* Moves that ignore max_moves: those of a hosted broker's client, or of a copied assignment. */
};

struct waiting_batch {
    const GPtrArray *moves; /* struct waiting_move */
    const char **why_stale; /* Receives, for each move, why it can no longer start, or NULL if it can. */
    struct move_write *write;
};

/* What the checks of a batch have learned, so that each fact is asked for once. */
struct batch_facts {
    char *default_min_isr;   /* the cluster's min.insync.replicas; NULL if not read yet */
    GHashTable *overrides;   /* maps each topic of the batch to its config overrides; NULL if not read yet */
    bool kafka4;             /* the controller may run Kafka 4; set only if the batch needs to know */
    bool lists_fenced;       /* the tree also lists fenced brokers; set only if the batch needs to know */
    const char *clean_topic; /* the last topic that was found to forbid unclean elections */
    struct unclean_default unclean;
    GHashTable *silent; /* the set of the brokers that have not responded to one of the checks */
    Space *space;       /* the replica sizes, free space and cordons that the brokers have reported */
    GPtrArray *missing; /* the names of topics that do not exist */
};

struct batch {
    enum batch_kind kind;
    GArray *entries;           /* struct reassignment_entry: the moves to start or cancel */
    struct waiting_batch *due; /* only for BATCH_WAITING */
    struct move_write *write;  /* what the batch changes in the mover; NULL if it bypasses the mover */
    GPtrArray *waiting;        /* struct waiting_move: the queue before a user's write */

    struct tree_node listing; /* admin/reassign_partitions */
    GHashTable *topics;       /* a cache of the topics' assignments as they were before the operation */
    GArray *moves;            /* struct move: the entries, checked against the tree */
    struct batch_facts facts;
    guint names_left;  /* how many more partitions the preview of a large batch may name */
    GHashTable *bound; /* the set of the topics whose identity a confirmation already checks */

    GArray *sent;    /* struct move: shallow copies of the `moves` that are sent now */
    bool is_sending; /* all checks have passed */
};

/* Starts moves from the queue. The caller holds the mover's semaphore. No undo record is written, because the user's
 * plan already has one. Returns true if the moves were refused and a retry would be refused too. */
bool reassign_start_waiting(const struct admin *a, struct waiting_batch *due, struct plan *ret);

static inline const struct partition_assignment *partition_of(
        const struct admin *a, const struct batch *b, const struct move *m)
{
    const struct partition_assignment *p = topic_cache_partition(b->topics, a->mirror, m->topic, m->partition, NULL);
    g_assert(p);
    return p;
}

/* Returns whether a preview can name all partitions of the batch. */
static inline bool reassign_is_small(const struct batch *b)
{
    return b->moves->len + b->waiting->len <= REVIEW_MAX_PARTITIONS;
}

/* ---- move_review.c ---- */

operation_step reassign_review;

/* ---- totals.c ---- */

/* Appends to `text`, the preview's first clause, how much is copied, the throttle and max_moves, and what each broker
 * gains and loses. A confirmation fails if the plan copies something and one of those limits has become looser. */
void reassign_tell_totals(const struct admin *a, const struct batch *b, GString *text);
/* Warns of partitions whose replicas would span fewer racks. */
void reassign_check_racks(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- pacing.c ---- */

/* Fills `b->sent` with the moves that can start now. The others are queued if the write succeeds. */
void reassign_select(const struct admin *a, struct batch *b);
/* Makes the mount the owner of the plan's moves that already run, and of a throttle that an earlier attempt has left.
 * Call it before sending. */
void reassign_take_over(const struct admin *a, const struct batch *b, struct plan *plan);
/* After sending, lists the queued moves in the write's record, or adds to a refusal that none was queued. */
void reassign_note_waiting(const struct batch *b, struct plan *plan);
/* Tells the review which waiting moves the batch drops or replaces. */
void reassign_review_waiting(const struct admin *a, const struct batch *b);
/* Adds to the preview that the mount would take over running moves or a leftover throttle, with the warnings for that.
 * A takeover counts as a change even if no replica changes. */
void reassign_review_takeover(const struct admin *a, const struct batch *b, struct plan *plan);
/* For BATCH_WAITING: adds the moves of `b->due` to `b->entries`, except those that can no longer be started. */
void reassign_add_waiting(const struct admin *a, struct batch *b);
/* For BATCH_WAITING: refuses the batch if it has a risk that the review of the user's plan did not have. */
void reassign_refuse_new_risks(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- guards.c; the state is a struct batch ---- */

operation_step reassign_guard;
/* For -o noguard: returns how the move could lose all messages of its partition, or NULL if it cannot. A confirmation
 * fails if that risk is new. The caller frees the text. */
char *reassign_unguarded_risk(const struct admin *a, struct batch *b, const struct move *m);
/* Warns if no in-sync replica of a partition responds and an unclean election could make a new, empty replica its
 * leader. The review counts that as a loss. */
operation_step reassign_check_silent;

/* Returns the topic's min.insync.replicas, or 0 if it is unknown. It reads the brokers' default only if `lowers` says
 * that the move lowers the number of replicas. */
int64_t reassign_min_in_sync(const struct admin *a, struct batch *b, const char *topic, bool lowers);
/* Joins partition names (char*) for a message. The preview of a large batch names at most `names_left` of them. The
 * caller frees the text. */
char *reassign_list(const struct admin *a, const struct batch *b, const GPtrArray *names);

/* A partition's target replicas before (`now`) and after (`then`) the write. */
struct replica_change {
    const struct broker_ids *now, *then;
    bool lowers;
};
/* Makes a confirmation fail if this change of replicas is different by then, or if the topic has been recreated. */
void reassign_bind_replicas(
        const struct admin *a, const struct batch *b, const char *topic, int32_t partition, struct replica_change c);

/* ---- keepers.c ---- */

/* Pings the brokers whose in-sync replicas stay when a move deletes other replicas at once. It does not wait. */
GPtrArray *reassign_ping_keepers(const struct admin *a, const struct batch *b);
/* Waits for the pings. If none of a partition's pinged brokers responds, it warns, and the review counts a loss. */
void reassign_check_keepers(const struct admin *a, const struct batch *b, const GPtrArray *pings, struct plan *plan);

/* ---- cordons.c ---- */

bool reassign_can_cordon(const struct admin *a);
/* For each target broker that is down, puts one of the `moves` that name it at the front, and returns their number.
 * These "trials" are sent first, because only Kafka's refusal shows that such a broker's log dirs are cordoned. */
guint reassign_put_trials_first(const struct admin *a, const struct batch *b, GArray *moves);

/* ---- defaults.c ---- */

/* Warns, and notes a loss in the review, if a new broker's default puts messages at risk, like a short retention. */
void reassign_check_defaults(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- space.c ---- */

/* Warns of each disk that the new replicas would fill beyond SPACE_LIMIT, and of unknown sizes. Only replicas that
 * exceed the free space count as a loss in the review. BATCH_WAITING warns only of such replicas, because the user got
 * the other warnings when writing the plan. */
void reassign_check_space(const struct admin *a, struct batch *b, struct plan *plan);

/* ---- requests.c ---- */

operation_step reassign_check_for_requests, reassign_foresee_cancels, reassign_send_requests;
/* Returns whether KRaft reaches the new target of a running move only after that move is cancelled. */
bool reassign_needs_cancel(bool kafka4, const struct move *m, const struct partition_assignment *p);
