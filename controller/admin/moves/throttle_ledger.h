#pragma once
/*
 * The bookkeeping of the throttle: what the moves need in each topic's and broker's config, and what this mount has put
 * there. Pure.
 *
 * An "entity" is a topic or a broker, and is named by the path of its config, such as /config/topics/T. It has one key
 * for each "side", leader and follower. A topic's keys are "lists" of throttled replicas, whose "items" have the form
 * PARTITION:BROKER. A broker's keys are rates. A "standing" rate is one that the broker has independently of any move;
 * it is restored after the last move.
 *
 * A value counts as "ours" from the moment when its edit is prepared, until a reading of the config lacks it. So the
 * ledger forgets nothing if an edit fails or has an unknown outcome.
 *
 * The lists get their items before the brokers get a rate, and lose them after the rate has gone. So if the mount is
 * killed, the lists tell the next mount which rates to remove.
 */
#include "controller/config/config_edit.h"
#include "controller/kafka/requests.h"

enum { THROTTLE_LEADER, THROTTLE_FOLLOWER, THROTTLE_SIDES };

/* The config keys of a topic and of a broker. Each array is indexed by side, and ends with NULL. */
extern const char *const throttle_list_keys[], *const throttle_rate_keys[];
/* Returns the set of the items in a list, which may be NULL. For a rate, the set has that rate as its only item. */
GHashTable *throttle_items(const char *value);

struct throttle_ledger;
struct throttle_ledger *throttle_ledger_new(void);
void throttle_ledger_free(struct throttle_ledger *l);
/* Returns true if no move needs a throttle, and no value in the cluster is ours. */
bool throttle_ledger_is_empty(const struct throttle_ledger *l);

/* ---- what is needed ---- */

enum throttle_action {
    THROTTLE_KEEP,  /* A value that somebody else has removed or replaced is left that way. */
    THROTTLE_SET,   /* The values are set, even if somebody else has changed them. */
    THROTTLE_START, /* Like THROTTLE_SET, and the move cannot start until they are set. */
};

struct throttle_need {
    const char *topic;
    int32_t partition;
    const struct broker_ids *origin, *target;
    enum throttle_action action;
    bool taken_over;   /* If this mount has no rate, the move keeps the throttle that it already has. */
    bool is_cancelled; /* It was taken over only to remove its throttle, so it never gets this mount's rate. */
};
/* Replaces all needs (struct throttle_need). If `rate` is 0, no throttle is set. */
void throttle_ledger_need(struct throttle_ledger *l, int64_t rate, const GArray *needs);

/* ---- other clients ---- */

/* Whether other clients' moves use a broker's rate. THROTTLE_MAY_BE_USED means that a topic's lists are unknown. */
enum throttle_use { THROTTLE_UNUSED, THROTTLE_MAY_BE_USED, THROTTLE_USED };
/* Tells the ledger which brokers throttle other clients' moves. `uses` maps a broker to its enum throttle_use. The
 * ledger keeps a reference. */
void throttle_ledger_share(struct throttle_ledger *l, GHashTable *uses);
/* Returns whether such a move may use one of the ledger's brokers. */
bool throttle_ledger_is_shared(const struct throttle_ledger *l);
/* Returns whether a broker's rate is being watched for a few seconds, because another client may be about to change
 * it. */
bool throttle_ledger_is_watching(const struct throttle_ledger *l);
/* These make an item of a topic's list ours, or whatever rates the broker has. A trial changes nothing. They return
 * false if the item, or any rate of the broker, was ours already. */
bool throttle_ledger_adopt_item(
        struct throttle_ledger *l, const char *topic, int side, const char *item, bool is_trial);
bool throttle_ledger_adopt_rates(struct throttle_ledger *l, int32_t broker, bool is_trial);
/* Tells the ledger that the mount is ending, and so cannot wait for other clients' moves to end. */
void throttle_ledger_leave(struct throttle_ledger *l);

/* ---- edits ---- */

enum throttle_selection {
    THROTTLE_STARTING, /* The entities that moves with THROTTLE_START need, topics first. */
    THROTTLE_PENDING,  /* The entities that may need an edit, sorted by path, and so brokers first. */
    THROTTLE_WATCHED,  /* The same, plus the brokers whose rate another client may change. */
};
/* Returns the paths of the selected entities. */
GPtrArray *throttle_ledger_pending(const struct throttle_ledger *l, enum throttle_selection selection);

struct throttle_edit {
    const char *key;
    enum config_op op;
    char *operand;        /* The value that is sent with `op`. */
    char *before, *after; /* The key's whole value, or NULL if it is not set. */
};

struct throttle_change {
    char *path;
    struct throttle_edit edits[THROTTLE_SIDES];
    unsigned n;
    /* The entity had no config node before the throttle, so the node is deleted when it is empty again. */
    bool own_node;
};
void throttle_change_free(void *change);

/* `config` has the entity's current overrides, and is NULL if the entity has no node. `id` is the topic id, or "" if
 * there is none. */
struct throttle_reading {
    GHashTable *config;
    const char *id;
};

/* Updates the ledger from a reading, and forgets the values of ours that the entity no longer has. No edit of the
 * entity may be in flight, unless throttle_ledger_mark_in_doubt() was called for it. Returns a bit for each side on
 * which a broker has its standing rate again after the last move. */
unsigned throttle_ledger_observe(
        struct throttle_ledger *l, const char *path, struct throttle_reading r, int64_t now_ms);
/* Returns the entity's next edits, or NULL if it needs none. Pass the reading to throttle_ledger_observe() first. The
 * entity may need further edits after these. */
struct throttle_change *throttle_ledger_change(struct throttle_ledger *l, const char *path, struct throttle_reading r);
/* Notes that an edit has an unknown outcome, and may still take effect until `until_ms`. */
void throttle_ledger_mark_in_doubt(struct throttle_ledger *l, const char *path, int64_t until_ms);
/* Drops the record of a topic that has been deleted. */
void throttle_ledger_forget(struct throttle_ledger *l, const char *path);

/* Returns instructions (lines of char *) for removing by hand the values that are still ours. */
GPtrArray *throttle_ledger_leftovers(const struct throttle_ledger *l);
