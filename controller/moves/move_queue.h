#pragma once
/*
 * The moves that wait under `.state/admin/max_moves`, in the order of their plans. A broker has max_moves places, and
 * each replica that is being copied to it takes one. Pure.
 */
#include "controller/kafka/lookup.h"

struct waiting_move {
    char *topic;
    int32_t partition;
    struct broker_ids *target;
    struct broker_ids *from; /* the replicas that the partition had when the plan was written, or was moving to */
    char topic_id[23];
    bool started; /* the cluster has the request, but the assignment does not show it yet */
};

struct waiting_move *waiting_move_new(
        const char *topic, const char *topic_id, const struct partition_assignment *p, struct broker_ids *target);
void waiting_move_free(void *move);
/* Returns why it no longer fits its topic, or NULL. A move that has been made meanwhile fits. `topics` is a cache. */
const char *waiting_move_why_stale(const struct waiting_move *m, struct mirror *tree, GHashTable *topics);

/* ---- places ---- */

struct places {
    int32_t per_broker;  /* 0: no limit */
    int64_t partitions;  /* how many more may move at all */
    GHashTable *copies;  /* broker -> how many replicas are being copied to it */
    GHashTable *holders; /* moves_by_name_new(), of the running moves */
};
/* `running`: this mount's moves (struct reassignment_entry). */
struct places places_count(struct mirror *m, int32_t per_broker, const GArray *running);
void places_clear(struct places *p);
/* Takes a place on each of these brokers. The second does so only if all have one free. */
void places_occupy(struct places *p, const struct broker_ids *added);
bool places_take(struct places *p, const struct broker_ids *added);

/* ---- the queue ---- */

struct move_queue {
    GQueue moves;      /* struct waiting_move */
    GHashTable *links; /* TOPIC-PARTITION -> its link */
    guint waiting;     /* how many have not been started */
};
void move_queue_init(struct move_queue *q);
void move_queue_clear(struct move_queue *q);
/* Takes the move over. It replaces an earlier one of its partition. */
void move_queue_add(struct move_queue *q, struct waiting_move *m);
void move_queue_remove(struct move_queue *q, const char *topic, int32_t partition);
void move_queue_remove_all(struct move_queue *q);
/* Does this very move wait in the queue? */
bool move_queue_waits_for(
        const struct move_queue *q, const char *topic, int32_t partition, const struct broker_ids *target);
/* Returns the moves (struct waiting_move, borrowed) that have not been started. */
GPtrArray *move_queue_waiting(const struct move_queue *q);
/* The moves (struct waiting_move, borrowed) that get a place now. One to a broker that is down goes on waiting. */
GPtrArray *move_queue_choose(const struct move_queue *q, struct mirror *m, struct places *places);
void move_queue_mark_started(struct move_queue *q, struct waiting_move *m);
/* Removes the started moves that the tree shows, or no longer lists. */
void move_queue_forget_begun(struct move_queue *q, struct mirror *m);
/* Appends a struct reassignment_entry for each move; with `waiting`, only for those that have not been started. */
void move_queue_list(const struct move_queue *q, bool waiting, GArray *entries);
