#pragma once
/* The ledger's record of one topic or broker. Only throttle_ledger.c and throttle_broker.c use it. */
#include "controller/admin/moves/throttle_ledger.h"

/* The leader or the follower key of an entity. The sets hold PARTITION:BROKER items for a topic, and rates for a
 * broker. */
struct side {
    GHashTable *needed, *ours; /* What our moves need, and what this mount has written or adopted. */
    /* The value to restore afterwards: a standing rate or an empty list. If it is NULL, the key is deleted. */
    char *original;
    char *others_rate; /* The last rate that was seen here for another client's move. */
};

struct entity {
    char *path, *id; /* `id` is the topic id, which reveals a topic that was deleted and created again. */
    bool is_topic, own_node;
    bool due;                  /* The needed values must be written, and no reading has confirmed them yet. */
    bool starting;             /* A move cannot start until they are written. */
    int64_t in_doubt_until_ms; /* Until then, an edit with an unknown outcome may still take effect. */
    struct side sides[THROTTLE_SIDES];

    /* The rest is for brokers. */
    int32_t broker;
    enum throttle_use use; /* Whether other clients' moves used the rate when they were last read. */
    bool kept;             /* A move that was taken over keeps running at the rate that it had. */
    bool shared;           /* A throttled move of another client has used the broker during one of ours. */
    bool was_needed;       /* A move needed the broker before the last throttle_ledger_need(). */
    bool adopts;           /* The rates of the next reading become ours. */
    bool leaving;          /* The mount is ending. */
    int64_t contested_ms;  /* Until then, a rate that another client removes is set again. 0 turns that off. */
    /* Until then, another mount may still put our rate back, so the broker is watched. 0 turns that off. */
    int64_t linger_ms;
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

static inline void keep_text(char **field, const char *text)
{
    char *copy = g_strdup(text);
    g_free(*field);
    *field = copy;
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

/* Returns whether the broker keeps a rate of ours only because other clients' moves use it. */
bool broker_waits(const struct entity *e);
/* Returns whether the broker's rates may need an edit. */
bool broker_is_pending(const struct entity *e);
/* Call it when a move needs the broker's rate, and none did just before. */
void broker_begin_need(struct entity *e);
void broker_adopt(struct entity *e, const char *const now[THROTTLE_SIDES]);
/* Returns what throttle_ledger_observe() does. */
unsigned broker_observe(struct entity *e, const char *const now[THROTTLE_SIDES], int64_t now_ms);
/* Sets `op`, `operand` and `after` of the edit. Returns false if no edit is needed. */
bool broker_edit(struct entity *e, struct side *s, const char *now, struct throttle_edit *edit);
