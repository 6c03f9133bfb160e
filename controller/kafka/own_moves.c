#include "controller/kafka/own_moves.h"

#include "controller/kafka/lookup.h"

/* How long the controller may take to end a move whose target is in sync. */
enum { GRACE_MS = 10000 };

enum progress { ENDED, BLOCKED, DUE, COPYING };

static enum progress progress_of(struct mirror *m, const struct reassignment_entry *e, GHashTable *topics)
{
    const struct partition_assignment *p = topic_cache_partition(topics, m, e->topic, e->partition, NULL);
    if (!p)
        return ENDED;
    if (!partition_is_moving(p)) /* in ZooKeeper mode, Metadata can lag behind the controller's list */
        return p->replicas->n > e->replicas->n ? DUE : ENDED;
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    if (!broker_ids_equal(target, e->replicas)) /* another client's move */
        return ENDED;
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    if (!lookup_partition_state(m, e->topic, e->partition, &state) || state.leader < 0)
        return BLOCKED;
    g_autoptr(BrokerIds) behind = broker_ids_without(target, state.isr);
    for (uint32_t i = 0; i < behind->n; i++)
        if (lookup_is_registered(m, behind->id[i]))
            return COPYING;
    return behind->n > 0 ? BLOCKED : DUE;
}

bool own_moves_pending(struct own_moves *o, struct mirror *m, int64_t now_ms)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    enum progress most = ENDED;
    for (guint i = o->entries->len; i-- > 0;) {
        enum progress progress = progress_of(m, &g_array_index(o->entries, struct reassignment_entry, i), topics);
        if (progress == ENDED)
            g_array_remove_index_fast(o->entries, i);
        most = MAX(most, progress);
    }
    if (most == COPYING)
        o->copying_ms = now_ms;
    return most >= DUE && now_ms - o->copying_ms < GRACE_MS;
}
