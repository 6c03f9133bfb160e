#pragma once
/* Sends the changes of many topics in few requests. These functions block. */
#include "controller/admin/topics/topics.h"

/* Changes are sent in this order, because a creation is the most likely to fail, and partitions cannot be removed. */
enum topic_action { TOPIC_CREATE, TOPIC_CONFIGURE, TOPIC_GROW, N_TOPIC_ACTIONS };

struct topic_change {
    enum topic_action action;
    const char *topic;
    /* The prepared state of the action's operation: a struct creation, entity_update or add_partitions. It must give a
     * partition count instead of an assignment. */
    void *state;
    bool is_applied;
};

struct topic_batch {
    GQueue waiting;         /* struct topic_change, sorted by action */
    int32_t default_factor; /* 0 if the cluster fills in the default */
};

static inline void topic_batch_clear(struct topic_batch *b)
{
    g_queue_clear(&b->waiting);
}
#define AUTO_TOPIC_BATCH __attribute__((cleanup(topic_batch_clear))) struct topic_batch

/* Returns the default replication factor if a new topic needs it and the broker is too old to fill it in. Otherwise it
 * returns 0. It may refuse the plan. */
int32_t topic_batch_default_factor(const struct admin *a, const struct topic_batch *b, struct plan *plan);

/* Receives the cluster's result for one change. `verdict` is a refusal, or has the type PLAN_TXN for a valid change. */
typedef void topic_verdict(struct topic_change *change, const struct plan *verdict);
/* Lets the cluster validate each waiting change. It refuses `plan` only if a whole request fails. */
void topic_batch_validate(const struct admin *a, struct topic_batch *b, topic_verdict *take, struct plan *plan);
/* Like topic_batch_validate(), but only for as many changes as fit in one request. */
void topic_batch_validate_next(const struct admin *a, struct topic_batch *b, topic_verdict *take, struct plan *plan);
/* Sends the waiting changes, and waits until the tree shows them. It sends no further request after a failure. Under
 * --apply (write_begin_step()), it fails with EAGAIN instead of waiting for the controller mutation quota. */
void topic_batch_send(const struct admin *a, struct topic_batch *b, struct plan *plan);
/* Returns whether the plan is a refusal that the controller mutation quota has caused. */
bool topic_batch_failed_for_quota(const struct admin *a, const struct plan *plan);
