#pragma once
/* The moves that this mount has requested or taken over, until they are seen to have ended. Pure. */
#include "controller/moves/move_queue.h"
#include "controller/moves/throttle_ledger.h"

struct started_moves {
    GHashTable *moves;
    guint remaining; /* How many were left when the ended ones were last forgotten. */
};
void started_moves_init(struct started_moves *o);
void started_moves_clear(struct started_moves *o);

/* Adds a move that is about to be requested. One with another target stays, because the request may be refused. */
void started_moves_add(struct started_moves *o, const char *topic, int32_t partition, struct broker_ids *target);
/* Adds a move that has the throttle of another client. */
void started_moves_take_over(struct started_moves *o, const struct reassignment_entry *e);
/* The moves that were added since the last call may start until `late_ms`, even if the tree does not show them. */
void started_moves_end_request(struct started_moves *o, int64_t late_ms);
/* The rate has been written, so each move's throttle is set again. */
void started_moves_renew(struct started_moves *o);

/* A move of this mount can have a throttle that somebody has set by hand. */
enum move_owner { MOVE_OF_OTHER, MOVE_OF_THIS_MOUNT, MOVE_WITH_OUR_THROTTLE };
enum move_owner started_moves_owner(
        const struct started_moves *o, const char *topic, int32_t partition, const struct broker_ids *target);

/* Does the tree say that one has ended? With `forget`, those are removed. One that waits in the queue has not ended. */
bool started_moves_find_ended(
        struct started_moves *o, struct mirror *m, const struct move_queue *queue, int64_t now_ms, bool forget);
/* Returns those that may be running (struct reassignment_entry). */
GArray *started_moves_running(const struct started_moves *o, struct mirror *m, int64_t now_ms);
/* Returns struct throttle_need, which borrow from the moves. Each urge is told only once. */
GArray *started_moves_needs(struct started_moves *o, struct mirror *m, bool has_rate);
