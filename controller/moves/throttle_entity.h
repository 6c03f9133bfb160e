#pragma once
/* What throttle_ledger.c and throttle_broker.c share: the ledger's record of one topic or broker. */
#include "controller/moves/throttle_ledger.h"

/* One key. The sets hold PARTITION:BROKER items of a topic's list, or rates. */
struct side {
    GHashTable *needed, *ours;
    char *original; /* what returns when ours goes: a standing rate, or an empty list. NULL: no override */
    char *borrowed; /* the last rate that was seen here for the move of another client */
};

struct entity {
    char *path, *id;
    bool is_topic, own_node;
    bool due; /* what it needs has not been seen yet */
    bool starting;
    int64_t doubt_ms;
    struct side sides[THROTTLE_SIDES];

    /* The rest is for brokers. */
    int32_t broker;
    enum throttle_use use; /* by the moves of others, when they were last read */
    bool kept;             /* a move that was taken over runs at the rate that it had */
    bool shared;           /* a throttled move of another client has used it during ours */
    bool was_needed;       /* before the needs were last replaced */
    bool adopts;           /* the rates of the next reading become ours */
    bool leaving;          /* the mount is ending */
    int64_t contested_ms;  /* until then, a rate that another client removes is set again; 0: it is not */
    int64_t linger_ms;     /* until then, another client's rate is watched; 0: it is not */
};

static inline bool entity_is_needed(const struct entity *e)
{
    return g_hash_table_size(e->sides[THROTTLE_LEADER].needed) > 0 ||
           g_hash_table_size(e->sides[THROTTLE_FOLLOWER].needed) > 0;
}

static inline bool entity_has_ours(const struct entity *e)
{
    return g_hash_table_size(e->sides[THROTTLE_LEADER].ours) > 0 ||
           g_hash_table_size(e->sides[THROTTLE_FOLLOWER].ours) > 0;
}

static inline void keep_text(char **place, const char *text)
{
    char *copy = g_strdup(text);
    g_free(*place);
    *place = copy;
}

/* Makes `edit` set the key to `value`, or remove it if that is NULL. Returns true. */
static inline bool replace_with(struct throttle_edit *edit, const char *value)
{
    edit->op = value ? CONFIG_SET : CONFIG_DELETE;
    edit->operand = g_strdup(value);
    edit->after = g_strdup(value);
    return true;
}

/* ---- throttle_broker.c; `now` has the broker's two rates, each NULL if it is not set ---- */

/* Does it keep a rate of ours only for the moves of others? */
bool broker_waits(const struct entity *e);
bool broker_is_pending(const struct entity *e);
/* A move needs its rate, and none did just before. */
void broker_begin_need(struct entity *e);
void broker_adopt(struct entity *e, const char *const now[THROTTLE_SIDES]);
/* Returns what throttle_ledger_observe() does. */
unsigned broker_observe(struct entity *e, const char *const now[THROTTLE_SIDES], int64_t now_ms);
/* Sets `op`, `operand` and `after` of the edit, or returns false. */
bool broker_edit(struct entity *e, struct side *s, const char *now, struct throttle_edit *edit);
