#pragma once
/* Tracks the moves that this mount has requested or taken over, until the tree shows that they have ended. Pure. */
#include "controller/admin/moves/move_queue.h"
#include "controller/admin/moves/throttle_ledger.h"

struct started_moves {
    GHashTable *moves;
    guint remaining; /* How many moves were left after the ended ones were last removed. */
};
void started_moves_init(struct started_moves *o);
void started_moves_clear(struct started_moves *o);

/* Adds a move that is about to be requested. An earlier move of the partition to another target is kept, because the
 * request may be refused. */
void started_moves_add(struct started_moves *o, const char *topic, int32_t partition, struct broker_ids *target);
/* Adds a move whose throttle another client or an earlier mount has set. */
void started_moves_take_over(struct started_moves *o, const struct reassignment_entry *e, bool is_cancelled);
/* Call it after each write. The moves that started_moves_add() got during the write may start until `late_ms`, even if
 * the tree does not show them. */
void started_moves_end_request(struct started_moves *o, int64_t late_ms);
/* Call it when the user has written a rate, so that each move's throttle is set again. */
void started_moves_renew(struct started_moves *o);

/* MOVE_OF_THIS_MOUNT means that this mount has started the move but has never throttled it. Such a move can still have
 * a throttle that somebody has set by hand. */
enum move_owner { MOVE_OF_OTHER, MOVE_OF_THIS_MOUNT, MOVE_WITH_OUR_THROTTLE };
enum move_owner started_moves_owner(
        const struct started_moves *o, const char *topic, int32_t partition, const struct broker_ids *target);

/* Returns whether the tree shows that any move has ended. With `forget`, it also removes those moves. A move that waits
 * in the queue has not ended. */
bool started_moves_find_ended(
        struct started_moves *o, struct mirror *m, const struct move_queue *queue, int64_t now_ms, bool forget);
/* Returns the moves (struct reassignment_entry) that may be running. */
GArray *started_moves_running(const struct started_moves *o, struct mirror *m, int64_t now_ms);
/* Returns a struct throttle_need for each move, which borrows from that move. THROTTLE_SET and THROTTLE_START are
 * returned only once; later calls return THROTTLE_KEEP. */
GArray *started_moves_needs(struct started_moves *o, struct mirror *m, bool has_rate);
