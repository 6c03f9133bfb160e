#pragma once
/*
 * The queue of the moves that wait under `.state/admin/max_moves`, in the order of their plans. Pure.
 *
 * Each broker has max_moves slots, and each replica that is being copied to it takes one. A move can start when every
 * broker that it adds has a free slot.
 */
#include "controller/kafka/lookup.h"

struct waiting_move {
    char *topic;
    int32_t partition;
    struct broker_ids *target;
    struct broker_ids *from; /* The replicas that the partition had, or was moving to, when the plan was written. */
    char topic_id[23];
    bool started; /* The cluster has the request, but the assignment does not show it yet. */
};

struct waiting_move *waiting_move_new(
        const char *topic, const char *topic_id, const struct partition_assignment *p, struct broker_ids *target);
void waiting_move_free(void *move);
/* Returns why the move can no longer be started, or NULL if it can. The move is not stale if the partition already
 * has its target. `topics` comes from topic_cache_new(). */
const char *waiting_move_why_stale(const struct waiting_move *m, struct mirror *tree, GHashTable *topics);

/* ---- slots ---- */

struct slots {
    int32_t per_broker;  /* The value of max_moves. 0 means no limit. */
    int64_t partitions;  /* How many more partitions may move in the whole cluster. */
    GHashTable *copies;  /* Maps a broker to the number of replicas that are being copied to it. */
    GHashTable *holders; /* Maps TOPIC-PARTITION to the target of its running move. */
};
/* Counts the slots that the `running` moves (struct reassignment_entry) of this mount take. */
struct slots slots_count(struct mirror *m, int32_t per_broker, const GArray *running);
void slots_clear(struct slots *p);
/* Takes a slot on each of the `added` brokers, even beyond the limit. */
void slots_occupy(struct slots *p, const struct broker_ids *added);
/* Takes those slots only if all of them are free, and returns whether it did. */
bool slots_take(struct slots *p, const struct broker_ids *added);

/* ---- the queue ---- */

struct move_queue {
    GQueue moves;      /* struct waiting_move */
    GHashTable *links; /* Maps TOPIC-PARTITION to its link in `moves`. */
    guint waiting;     /* How many of the moves have not been started. */
};
void move_queue_init(struct move_queue *q);
void move_queue_clear(struct move_queue *q);
/* Takes ownership of the move, which replaces any queued move of the same partition. */
void move_queue_add(struct move_queue *q, struct waiting_move *m);
void move_queue_remove(struct move_queue *q, const char *topic, int32_t partition);
void move_queue_remove_all(struct move_queue *q);
/* Returns whether a move with this target is queued and has not been started. */
bool move_queue_waits_for(
        const struct move_queue *q, const char *topic, int32_t partition, const struct broker_ids *target);
/* Returns the moves (struct waiting_move, borrowed) that have not been started. */
GPtrArray *move_queue_waiting(const struct move_queue *q);
/* Returns the moves (struct waiting_move, borrowed) that can start now, and takes their slots. A move to a broker that
 * is down keeps waiting. */
GPtrArray *move_queue_choose(const struct move_queue *q, struct mirror *m, struct slots *slots);
void move_queue_mark_started(struct move_queue *q, struct waiting_move *m);
/* Removes each started move that its partition's assignment now shows, or that admin/reassign_partitions no longer
 * lists. */
void move_queue_forget_begun(struct move_queue *q, struct mirror *m);
/* Appends a struct reassignment_entry for each move; with `waiting`, only for those that have not been started. */
void move_queue_list(const struct move_queue *q, bool waiting, GArray *entries);
