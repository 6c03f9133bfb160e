#pragma once
/*
 * The bookkeeping of the throttle: what the moves need in each topic's and broker's config, and what this mount has put
 * there. An entity is named by its path below /config. Pure.
 *
 * A value counts as ours from the moment when its edit is made, and until a reading lacks it. So an edit may fail, or
 * have an unknown outcome, and nothing is forgotten.
 */
#include "controller/config/config_edit.h"
#include "controller/kafka/requests.h"

enum { THROTTLE_SIDES = 2 }; /* leader and follower */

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
};
/* Replaces all needs (struct throttle_need). Rate 0: there are none. */
void throttle_ledger_need(struct throttle_ledger *l, int64_t rate, const GArray *needs);

/* ---- making it so ---- */

/* The sorted paths of the entities that may need an edit. `starting`: only those of THROTTLE_START. */
GPtrArray *throttle_ledger_pending(const struct throttle_ledger *l, bool starting);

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

/* Forgets what the entity no longer has. No edit of it may be under way, unless throttle_ledger_doubt() was told. */
void throttle_ledger_observe(struct throttle_ledger *l, const char *path, struct throttle_reading r, int64_t now_ms);
/* The next edits; more may follow them. NULL: there are none. */
struct throttle_change *throttle_ledger_change(struct throttle_ledger *l, const char *path, struct throttle_reading r);
/* An edit may still appear until then. */
void throttle_ledger_doubt(struct throttle_ledger *l, const char *path, int64_t until_ms);
/* The topic is gone. */
void throttle_ledger_forget(struct throttle_ledger *l, const char *path);

/* How to remove by hand what is ours, as lines (char*). */
GPtrArray *throttle_ledger_leftovers(const struct throttle_ledger *l);
