#pragma once
/* What the files of admin_reassign() share. */
#include "controller/admin/moves.h"
#include "controller/admin/mover/mover.h"
#include "controller/plans/space.h"
#include "controller/readers/unclean.h"

enum batch_kind {
    BATCH_PLAN,    /* A user's plan, under the mount's limits. */
    BATCH_CANCEL,  /* It cancels all that admin/reassign_partitions lists. */
    BATCH_WAITING, /* The moves of earlier plans that max_moves now lets start. */
    BATCH_AT_ONCE, /* See admin_reassign_at_once(). */
};

struct waiting_batch {
    const GPtrArray *moves; /* struct waiting_move */
    const char **why_stale; /* For each move, this is set to NULL or to why it was left out. */
    struct move_write *write;
};

/* What the checks of a batch have learned, so that each fact is asked for once. */
struct batch_facts {
    char *default_min_isr;   /* NULL: not asked yet */
    GHashTable *reread;      /* the topics whose config has been read again */
    bool kafka4;             /* the controller may run it; known only where it matters */
    bool lists_fenced;       /* the tree has all registered brokers; likewise */
    const char *clean_topic; /* the last one that was found to forbid unclean elections */
    struct unclean_default unclean;
    GHashTable *silent; /* the set of the brokers that reassign_check_defaults() could not reach */
    Space *space;       /* what reassign_check_space() has learned from the brokers */
    GPtrArray *missing; /* the names of topics that do not exist */
};

struct batch {
    enum batch_kind kind;
    GArray *entries;           /* struct reassignment_entry: what it is to start or cancel */
    struct waiting_batch *due; /* only for BATCH_WAITING */
    struct move_write *write;  /* NULL: the mover has no part in it */
    GPtrArray *waiting;        /* struct waiting_move: what waited before a user's write */

    struct tree_node listing; /* admin/reassign_partitions */
    GHashTable *topics;       /* topic_cache_new(): the assignments before the operation */
    GArray *moves;            /* struct move: the entries, checked against the tree */
    struct batch_facts facts;
    guint names_left;  /* how many more partitions the preview of a large batch may name */
    GHashTable *bound; /* the set of the topics that the review has */

    GArray *sent;    /* struct move: those of `moves` that go to the cluster now; it owns nothing */
    bool is_sending; /* the checks are over */
};

/* Needs the mover's turn. Their plan has been recorded already. Returns true if a refusal would be repeated. */
bool reassign_start_waiting(const struct admin *a, struct waiting_batch *due, struct plan *ret);

static inline const struct partition_assignment *partition_of(
        const struct admin *a, const struct batch *b, const struct move *m)
{
    const struct partition_assignment *p = topic_cache_partition(b->topics, a->mirror, m->topic, m->partition, NULL);
    g_assert(p);
    return p;
}

/* Can a preview name all its partitions? */
static inline bool reassign_is_small(const struct batch *b)
{
    return b->moves->len + b->waiting->len <= REVIEW_MAX_PARTITIONS;
}

/* ---- reassign_review.c ---- */

operation_step reassign_review;

/* ---- reassign_totals.c ---- */

/* Appends the copies, the limits and the brokers' changes to the first clause, and binds the review to the limits. */
void reassign_tell_totals(const struct admin *a, const struct batch *b, GString *text);
void reassign_check_racks(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- reassign_pacing.c ---- */

/* Fills `sent`, and queues the other moves. */
void reassign_select(const struct admin *a, struct batch *b);
/* Before and after `sent` is sent. */
void reassign_take_over(const struct admin *a, const struct batch *b, struct plan *plan);
void reassign_note_waiting(const struct batch *b, struct plan *plan);
void reassign_review_waiting(const struct admin *a, const struct batch *b);
/* What reassign_take_over() would do and warn of. That is a change even if no replica changes. */
void reassign_review_takeover(const struct admin *a, const struct batch *b, struct plan *plan);
/* For BATCH_WAITING. The first adds the moves that still fit their partitions. */
void reassign_add_waiting(const struct admin *a, struct batch *b);
void reassign_refuse_new_risks(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- reassign_guards.c; the state is a struct batch ---- */

operation_step reassign_guard;
/* Why the guard would have refused the move, to be freed, or NULL. It binds the review to that. */
char *reassign_unguarded_risk(const struct admin *a, struct batch *b, const struct move *m);
/* Warns of the partitions that may be about to go offline, and tells the review. */
operation_step reassign_check_silent;

/* The topic's min.insync.replicas; 0: unknown. Only a plan that `lowers` the number of replicas is worth requests. */
int64_t reassign_min_in_sync(const struct admin *a, struct batch *b, const char *topic, bool lowers);
/* Partitions (char*) for a message. The preview of a large batch names at most `names_left`. To be freed. */
char *reassign_list(const struct admin *a, const struct batch *b, const GPtrArray *names);

/* Binds the review to a partition's replicas before and after the write, and to its topic. */
struct replica_change {
    const struct broker_ids *now, *then;
    bool lowers;
};
void reassign_bind_replicas(
        const struct admin *a, const struct batch *b, const char *topic, int32_t partition, struct replica_change c);

/* ---- reassign_defaults.c ---- */

/* Warns of the protected keys that get worse on a new broker, and tells the review. */
void reassign_check_defaults(const struct admin *a, const struct batch *b, struct plan *plan);

/* ---- reassign_space.c ---- */

/* Warns of each disk that the copies take beyond the limit, and of unknown sizes. It tells the review only of copies
 * that exceed the free bytes. Waiting moves are checked only for that, because their plan got the other warnings. */
void reassign_check_space(const struct admin *a, struct batch *b, struct plan *plan);

/* ---- reassign_requests.c ---- */

operation_step reassign_check_for_requests, reassign_foresee_cancels, reassign_send_requests;
