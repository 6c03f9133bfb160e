#pragma once
/*
 * `.state/admin/throttle`. A write sets the throttle of its moves before it starts them. A cleanup removes what the
 * moves no longer need, and repeats what has failed. Without a rate, the moves are only noted. Pure.
 */
#include "controller/moves/reconciler.h"

/* ---- throttle.c ---- */

/* Decides whether the events since the last call need a cleanup. */
void throttle_take_news(struct reconciler *r, int64_t now_ms);
/* Returns STEP_SURVEY, STEP_EDIT or STEP_WAIT. No survey begins before `earliest_ms`. */
struct step throttle_next(struct reconciler *r, int64_t earliest_ms, int64_t now_ms);
/* Without an `err`, throttle_forget_ended() and throttle_note_others() have seen the current moves. */
void throttle_surveyed(struct reconciler *r, int err, int64_t now_ms);
/* Must the survey be repeated before this entity is edited? Another client may have come to need a rate. */
bool throttle_needs_survey(const char *path, int64_t surveyed_ms, int64_t now_ms);
/* The first `count` paths of the step have been tried. */
void throttle_edited(struct reconciler *r, guint count, bool has_failed, int64_t now_ms);

void throttle_set_rate(struct reconciler *r, struct throttle_rate rate);
/* Forgets the moves that the tree shows as ended. */
void throttle_forget_ended(struct reconciler *r, int64_t now_ms);
/* Tells the ledger what the started moves need, and returns the paths of the selected entities. */
GPtrArray *throttle_update(struct reconciler *r, enum throttle_selection selection);

/* ---- throttle_others.c: the cluster is the only record of other clients' moves ---- */

/* The two lists of throttled replicas in a topic's config. A table of them maps the topic's name to this struct, and
 * lacks the topics whose config is unknown. */
struct throttle_lists {
    GHashTable *items[THROTTLE_SIDES];   /* See throttle_items(). */
    GHashTable *brokers[THROTTLE_SIDES]; /* Maps a partition to the brokers of its items. It is built on demand. */
};
/* Returns the table for the topics of `moves` (struct reassignment_entry). `overrides` maps a topic to its config. If
 * it is NULL, the configs come from the tree. */
GHashTable *throttle_lists_of(struct mirror *tree, const GArray *moves, GHashTable *overrides);
/* Returns the names of those topics, sorted. */
GPtrArray *throttle_topics_of(const GArray *moves);

/* Returns the running moves (struct reassignment_entry) of all clients. */
GArray *throttle_running_moves(struct mirror *tree, bool is_polled);
/* Returns the files of the brokers and topics that have a throttle which none of those moves uses, as far as the tree
 * knows. If the moves are unknown, there are none. */
GPtrArray *throttle_find_unused(struct mirror *tree, const GArray *running);
/* Returns those moves whose throttle, if they have one, is not this mount's. */
GArray *throttle_find_others(const struct reconciler *r);
/* Adds the brokers that throttle this move to `uses`, which is described at throttle_ledger_share(). */
enum move_kind { MOVE_COPIES_NOTHING, MOVE_UNTHROTTLED, MOVE_THROTTLED };
enum move_kind throttle_add_uses(const struct partition_assignment *p, const struct reassignment_entry *move,
        GHashTable *all_lists, GHashTable *uses);

/* Returns the set of the brokers that the throttle of `moves` (struct reassignment_entry) would be set on. */
GHashTable *throttle_brokers_of(struct mirror *tree, const GArray *moves);

/* The names (TOPIC-PARTITION) of the moves that copy data and that this mount did not start. */
struct other_moves {
    GPtrArray *throttled, *unthrottled;
};
/* Tells the ledger which brokers throttle the moves of throttle_find_others(). `ret` may be NULL. */
void throttle_note_others(struct reconciler *r, const GArray *others, GHashTable *all_lists, struct other_moves *ret);

/* ---- throttle_takeover.c ---- */

/* A plan that is written again takes over what its earlier attempt has left: the running moves, the items of its
 * partitions in the topics' lists, and the rates of the brokers that those items name. */
struct takeover {
    bool is_trial; /* The caller sets this to learn the result without any change. */
    bool has_adopted;
    bool has_unthrottled; /* A move that has not begun has no throttle. */
    GHashTable *brokers;  /* The set of those whose rate is new to the ledger. */
    GHashTable *unread;   /* The set of the topics that have a running move and an unknown config. */
};
/* `plan` has struct reassignment_entry. False in the common case, which then needs no request for the lists. */
bool takeover_is_possible(const struct reconciler *r, const GArray *plan);
void takeover_run(struct reconciler *r, const GArray *plan, GHashTable *all_lists, struct takeover *t);
void takeover_clear(struct takeover *t);
