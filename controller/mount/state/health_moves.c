/* Finds out what limits each running move. Kafka can throttle a copy on two sides, the leader and the new follower. A
 * side is throttled only if the topic's list for that side has the replica, and its broker has a rate for that side. */
#include "controller/diagnosis/health/problems.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/settings.h"
#include "controller/mount/state/health_reading.h"

/* ---- the lists ---- */

/* Returns a table from each topic that moves to its overrides, without those that are unknown. The lists are read after
 * the moves, because a client sets them just before its move begins. */
static GHashTable *read_lists(struct health_reading *r)
{
    struct query *q = r->query;
    const struct inventory *v = &r->snapshot->topics;
    g_autoptr(GPtrArray) topics = g_ptr_array_new();
    WIRE_FOREACH (t, v->topics) {
        bool has_failed_before = r->from_brokers && topic_lacks_min_isr(t); /* Brokers log each refusal. */
        if (topic_is_on_the_move(t) && !has_failed_before)
            g_ptr_array_add(topics, (char *)t->name);
    }
    if (!r->from_brokers || topics->len == 0)
        return overrides_read(q, topics, NULL, NULL);
    Request *request = request_new(&DescribeConfigsRequest_message, /* the first with ConfigSource */ 1);
    for (guint i = 0; i < topics->len; i++)
        describe_configs_add(request, RESOURCE_TOPIC, topics->pdata[i], throttle_list_keys);
    return overrides_read(q, topics, query_send(q, v->metadata_broker, request), NULL);
}

/* ---- the moves ---- */

/* Returns true if this side of a copy is known to have no throttle, and otherwise notes its rate. `list` is NULL if it
 * is unknown. A broker that is down copies nothing, so its rate does not make the others unknown. */
static bool note_side(struct snapshot *s, GHashTable *list, int side, int32_t partition, int32_t broker)
{
    const struct broker_health *b = snapshot_broker(s, broker);
    g_autofree char *item = g_strdup_printf("%d:%d", partition, broker);
    if (list && !g_hash_table_contains(list, item) && !g_hash_table_contains(list, "*"))
        return true;
    if (!b || (b->is_down && b->rates[side] == UNKNOWN))
        return false;
    if (b->rates[side] == NO_THROTTLE)
        return true;
    rate_range_add(&s->move_throttles.range, list ? b->rates[side] : UNKNOWN);
    return false;
}

/* Without a leader, one of the old replicas will become it. */
static int32_t source_of(const struct partition_info *p)
{
    WIRE_FOREACH (replica, p->replicas)
        if (p->leader < 0 && !replica->adding)
            return replica->broker;
    return p->leader;
}

/* A waiting move does not count, because it gets its throttle only when it starts. */
static void note_move(struct snapshot *s, const char *topic, const struct partition_info *p, GHashTable *const *lists)
{
    struct move_throttles *all = &s->move_throttles;
    bool copies = false, follower_is_unthrottled = false;
    WIRE_FOREACH (replica, p->replicas) {
        if (!replica->adding || replica->waits)
            continue;
        copies = true;
        follower_is_unthrottled |= note_side(s, lists[THROTTLE_FOLLOWER], THROTTLE_FOLLOWER, p->id, replica->broker);
    }
    if (!copies)
        return;
    all->moves++;
    bool leader_is_unthrottled = note_side(s, lists[THROTTLE_LEADER], THROTTLE_LEADER, p->id, source_of(p));
    struct counted_moves *kind = NULL;
    if (leader_is_unthrottled && follower_is_unthrottled)
        kind = &all->unthrottled;
    else if (leader_is_unthrottled)
        kind = &all->unthrottled_on_leader;
    else if (follower_is_unthrottled)
        kind = &all->unthrottled_on_follower;
    if (kind && kind->n++ == 0)
        kind->first = arena_format(s->memory, "%s-%d", topic, p->id);
}

void read_move_throttles(struct health_reading *r)
{
    g_autoptr(GHashTable) configs = read_lists(r);
    WIRE_FOREACH (t, r->snapshot->topics.topics) {
        GHashTable *config = g_hash_table_lookup(configs, t->name), *lists[THROTTLE_SIDES] = {0};
        for (int side = 0; config && side < THROTTLE_SIDES; side++)
            lists[side] = throttle_items(g_hash_table_lookup(config, throttle_list_keys[side]));
        WIRE_FOREACH (p, t->partitions)
            note_move(r->snapshot, t->name, p, lists);
        for (int side = 0; config && side < THROTTLE_SIDES; side++)
            g_hash_table_unref(lists[side]);
    }
}
