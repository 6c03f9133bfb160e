#pragma once
/*
 * The bookkeeping of the throttle: what the moves need in each topic's and broker's config, and what this mount has put
 * there. An entity is named by its path below /config. Pure.
 *
 * A value counts as ours from the moment when its edit is made, and until a reading lacks it. So an edit may fail, or
 * have an unknown outcome, and nothing is forgotten.
 *
 * The lists get their items before the brokers get a rate, and lose them after the rate has gone. So if the mount is
 * killed, the lists tell the next one which rates to remove.
 */
#include "controller/config/config_edit.h"
#include "controller/kafka/requests.h"

enum { THROTTLE_LEADER, THROTTLE_FOLLOWER, THROTTLE_SIDES };

/* The keys of a topic and of a broker, by side, and ended by NULL. */
extern const char *const throttle_list_keys[], *const throttle_rate_keys[];
/* The set of the items of a list (may be NULL), or a rate as the only item. */
GHashTable *throttle_items(const char *value);

struct throttle_ledger;
struct throttle_ledger *throttle_ledger_new(void);
void throttle_ledger_free(struct throttle_ledger *l);
/* Nothing is needed, and nothing is ours. */
bool throttle_ledger_is_empty(const struct throttle_ledger *l);

/* ---- what is needed ---- */

enum throttle_urge {
    THROTTLE_KEEP,  /* what somebody else has removed or replaced stays so */
    THROTTLE_SET,   /* it is set again */
    THROTTLE_START, /* the same, and the move waits for that */
};

struct throttle_need {
    const char *topic;
    int32_t partition;
    const struct broker_ids *origin, *target;
    enum throttle_urge urge;
    bool taken_over; /* without a rate, it keeps the throttle that it has */
};
/* Replaces all needs (struct throttle_need). Rate 0: nothing is set. */
void throttle_ledger_need(struct throttle_ledger *l, int64_t rate, const GArray *needs);

/* ---- other clients ---- */

enum throttle_use { THROTTLE_UNUSED, THROTTLE_MAY_BE_USED, THROTTLE_USED };
/* `uses`: broker -> enum throttle_use, by the throttled moves of others. The ledger keeps a reference. */
void throttle_ledger_share(struct throttle_ledger *l, GHashTable *uses);
/* Do such moves use one of its brokers? */
bool throttle_ledger_is_shared(const struct throttle_ledger *l);
/* Is a broker's rate being watched for a few seconds, because another client may be about to change it? */
bool throttle_ledger_is_watching(const struct throttle_ledger *l);
/* Unless it is a trial, these make an item of a topic's list ours, or whatever rates the broker has. They return false
 * if that was ours already. */
bool throttle_ledger_adopt_item(
        struct throttle_ledger *l, const char *topic, int side, const char *item, bool is_trial);
bool throttle_ledger_adopt_rates(struct throttle_ledger *l, int32_t broker, bool is_trial);
/* The mount is ending, so it cannot wait for the moves of others. */
void throttle_ledger_leave(struct throttle_ledger *l);

/* ---- making it so ---- */

enum throttle_selection {
    THROTTLE_STARTING, /* the entities of THROTTLE_START, topics first */
    THROTTLE_PENDING,  /* those that may need an edit, sorted, and so brokers first */
    THROTTLE_WATCHED,  /* the same, with the brokers whose rate another client may change */
};
/* Their paths. */
GPtrArray *throttle_ledger_pending(const struct throttle_ledger *l, enum throttle_selection selection);

struct throttle_edit {
    const char *key;
    enum config_op op;
    char *operand;        /* of `op` */
    char *before, *after; /* NULL: no override */
};

struct throttle_change {
    char *path;
    struct throttle_edit edits[THROTTLE_SIDES];
    unsigned n;
    bool own_node; /* the entity had no config at all before the throttle */
};
void throttle_change_free(void *change);

/* `config`: the entity's overrides now; NULL: it has no node. `id`: of a topic, or "" if there is none. */
struct throttle_reading {
    GHashTable *config;
    const char *id;
};

/* Forgets what the entity no longer has. No edit of it may be under way, unless throttle_ledger_doubt() was told.
 * Returns a bit for each side on which a broker has its standing rate again after the last move. */
unsigned throttle_ledger_observe(
        struct throttle_ledger *l, const char *path, struct throttle_reading r, int64_t now_ms);
/* The next edits for a reading that has been observed; more may follow them. NULL: there are none. */
struct throttle_change *throttle_ledger_change(struct throttle_ledger *l, const char *path, struct throttle_reading r);
/* An edit may still appear until then. */
void throttle_ledger_doubt(struct throttle_ledger *l, const char *path, int64_t until_ms);
/* The topic is gone. */
void throttle_ledger_forget(struct throttle_ledger *l, const char *path);

/* How to remove by hand what is ours, as lines (char*). */
GPtrArray *throttle_ledger_leftovers(const struct throttle_ledger *l);
