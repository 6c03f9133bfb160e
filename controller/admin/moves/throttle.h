#pragma once
/*
 * Implements `.state/admin/throttle`, the replication rate of this mount's moves. A write sets the throttle of its
 * moves before it starts them. A later cleanup removes what the moves no longer need, and retries the edits that have
 * failed. Without a rate, the moves are only tracked. Pure.
 *
 * throttle_ledger.h defines the words entity, side, list, item and standing rate.
 */
#include "controller/admin/moves/reconciler.h"

/* ---- throttle.c ---- */

/* Decides whether the events since the last call need a cleanup. */
void throttle_take_news(struct reconciler *r, int64_t now_ms);
/* Returns STEP_REFRESH, STEP_EDIT or STEP_WAIT. No cleanup begins before `earliest_ms`. */
struct step throttle_next(struct reconciler *r, int64_t earliest_ms, int64_t now_ms);
/* Takes the result of a STEP_REFRESH. If `err` is 0, the caller has called throttle_note_others() with the current
 * moves, and also throttle_forget_ended() unless a cleanup is already running. */
void throttle_refreshed(struct reconciler *r, int err, int64_t now_ms);
/* Returns whether the refresh must be repeated before this entity is edited. Another client may have started a move
 * that needs the broker's rate. */
bool throttle_needs_refresh(const char *path, int64_t refreshed_ms, int64_t now_ms);
/* Takes the result of a STEP_EDIT, which has tried the first `count` of its paths. */
void throttle_edited(struct reconciler *r, guint count, bool has_failed, int64_t now_ms);

void throttle_set_rate(struct reconciler *r, struct throttle_rate rate);
/* Forgets the moves that the tree shows as ended. */
void throttle_forget_ended(struct reconciler *r, int64_t now_ms);
/* Tells the ledger what the started moves need, and returns the paths of the selected entities. */
GPtrArray *throttle_update(struct reconciler *r, enum throttle_selection selection);

/* ---- throttle_others.c: the cluster is the only record of other clients' moves ---- */

/* The two lists of throttled replicas in a topic's config. An `all_lists` table maps each topic's name to this struct,
 * and lacks the topics whose config is unknown. */
struct throttle_lists {
    GHashTable *items[THROTTLE_SIDES];   /* See throttle_items(). */
    GHashTable *brokers[THROTTLE_SIDES]; /* Maps a partition to the brokers of its items. It is built on demand. */
};
/* Returns the `all_lists` table for the topics of `moves` (struct reassignment_entry). `overrides` maps a topic to its
 * config. If it is NULL, the configs come from the tree. */
GHashTable *throttle_lists_of(struct mirror *tree, const GArray *moves, GHashTable *overrides);
/* Returns the sorted names of the topics of `moves`. */
GPtrArray *throttle_topics_of(const GArray *moves);

/* Returns the running moves (struct reassignment_entry) of all clients. */
GArray *throttle_running_moves(struct mirror *tree, bool is_polled);
/* Returns the config files of the brokers and topics that have a throttle which none of the `running` moves uses, as
 * far as the tree shows. The result is empty if the list of moves cannot be read. */
GPtrArray *throttle_find_unused(struct mirror *tree, const GArray *running);
/* Returns the running moves whose throttle, if they have one, is not this mount's. */
GArray *throttle_find_others(const struct reconciler *r);
enum move_kind { MOVE_COPIES_NOTHING, MOVE_UNTHROTTLED, MOVE_THROTTLED };
/* Adds the brokers that throttle this move to `uses`, which is described at throttle_ledger_share(). */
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

/* When a plan is written again, the mount takes over what an earlier attempt has left in the cluster: the running
 * moves, the items of the plan's partitions in the topics' lists, and the rates of the brokers that those items
 * name. */
struct takeover {
    bool is_trial;        /* The caller sets this for a dry run, which changes nothing. */
    bool cancels;         /* The moves are being cancelled, so the throttle is only to be removed. */
    bool has_adopted;     /* A throttle of an earlier attempt was found. */
    bool has_unthrottled; /* The plan has a move that has not begun, and for which no throttle was found. */
    GHashTable *brokers;  /* The set of the brokers whose rate is new to the ledger. */
    GHashTable *unread;   /* The set of the topics that have a running move and an unknown config. */
};
/* Returns false if there can be nothing to take over for `plan` (struct reassignment_entry). That is the common case,
 * and saves the request for the topics' lists. */
bool takeover_is_possible(const struct reconciler *r, const GArray *plan);
void takeover_run(struct reconciler *r, const GArray *plan, GHashTable *all_lists, struct takeover *t);
void takeover_clear(struct takeover *t);

/* Finds the throttle that the cancellation would remove, and changes nothing. */
void takeover_before_cancel(struct reconciler *r, const struct cancellation *c, struct takeover *t);
/* Makes that throttle this mount's, so that the next cleanup removes it. A move that still runs keeps it until its
 * end. */
void takeover_after_cancel(struct reconciler *r, const struct cancellation *c, int64_t now_ms);
void cancellation_clear(struct cancellation *c);
