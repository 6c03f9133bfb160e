#pragma once
/* This mount's moves that may be running, with or without a throttle. Pure. */
#include "controller/kafka/znodes.h"
#include "controller/moves/throttle_ledger.h"
#include "fs/tree/mirror.h"

struct throttle_moves {
    GHashTable *moves;
    guint running;  /* how many were left when the tree was last looked at */
    uint64_t batch; /* counts the plans */
    bool has_planned;
};
void throttle_moves_init(struct throttle_moves *o);
void throttle_moves_clear(struct throttle_moves *o);

/* Adds a move of the current batch. One with another target stays until it has ended, since this one may be refused. */
void throttle_moves_add(struct throttle_moves *o, const char *topic, int32_t partition, struct broker_ids *target);
/* The same for a move with the throttle of another client. One that has not begun does not count as ended until it is
 * added, or until the next function is called. That returns whether there may have been any. */
void throttle_moves_take_over(struct throttle_moves *o, const struct reassignment_entry *e, bool has_begun);
bool throttle_moves_end_planned(struct throttle_moves *o);
/* A move of this mount can have a throttle that somebody has set by hand. */
enum move_owner { MOVE_OF_OTHER, MOVE_OF_THIS_MOUNT, MOVE_WITH_OUR_THROTTLE };
enum move_owner throttle_moves_owner(
        const struct throttle_moves *o, const char *topic, int32_t partition, const struct broker_ids *target);
/* The moves of this batch may still start until then. */
void throttle_moves_doubt(struct throttle_moves *o, uint64_t batch, int64_t until_ms);
/* The rate has been written, so each move's throttle is set again. */
void throttle_moves_renew(struct throttle_moves *o);

/* Does the tree say that one has ended? With `forget`, those are removed. */
bool throttle_moves_ended(struct throttle_moves *o, struct mirror *m, int64_t now_ms, bool forget);
/* Those that have not ended (struct reassignment_entry). */
GArray *throttle_moves_running(const struct throttle_moves *o, struct mirror *m, int64_t now_ms);
/* struct throttle_need, which borrow from the moves. An urge is told once. */
GArray *throttle_moves_needs(struct throttle_moves *o, struct mirror *m, bool has_rate);
/* TOPIC-PARTITION (char *) of each, sorted. */
GPtrArray *throttle_moves_names(const struct throttle_moves *o);
