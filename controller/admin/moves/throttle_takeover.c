/* Finds the traces that an earlier attempt at a plan has left in the configs, and those of cancelled moves. */
#include "controller/admin/moves/throttle.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static bool is_running(const struct partition_assignment *p, const struct reassignment_entry *e)
{
    return partition_is_moving(p) && partition_has_target(p, e->replicas);
}

static const struct partition_assignment *partition_of(
        const struct reconciler *r, GHashTable *topics, const struct reassignment_entry *e)
{
    return e->why ? NULL : topic_cache_partition(topics, r->config.tree, e->topic, e->partition, NULL);
}

/* Maps each partition to the brokers that the PARTITION:BROKER items of one list name for it. */
static GHashTable *brokers_by_partition(GHashTable *items)
{
    GHashTable *all = g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)g_array_unref);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(items);
    for (guint i = 0; i < sorted->len; i++) {
        g_auto(GStrv) parts = g_strsplit(sorted->pdata[i], ":", 2);
        int32_t partition, broker;
        if (!parts[1] || !path_number(parts[0], &partition) || !path_number(parts[1], &broker))
            continue;
        if (!g_hash_table_contains(all, GINT_TO_POINTER(partition)))
            g_hash_table_insert(all, GINT_TO_POINTER(partition), g_array_new(FALSE, FALSE, sizeof broker));
        g_array_append_val(g_hash_table_lookup(all, GINT_TO_POINTER(partition)), broker);
    }
    return all;
}

static struct broker_ids *listed_brokers(struct throttle_lists *lists, int side, int32_t partition)
{
    if (!lists->brokers[side])
        lists->brokers[side] = brokers_by_partition(lists->items[side]);
    const GArray *ids = g_hash_table_lookup(lists->brokers[side], GINT_TO_POINTER(partition));
    return ids ? broker_ids_new((const int32_t *)(void *)ids->data, ids->len) : broker_ids_new(NULL, 0);
}

/* What a topic's two lists say about one partition. */
struct trace {
    struct broker_ids *listed[THROTTLE_SIDES]; /* A broker that both lists name counts only as a leader. */
    bool lists_all[THROTTLE_SIDES];            /* The list is `*`. */
};

static struct trace find_trace(struct throttle_lists *lists, int32_t partition)
{
    struct trace trace = {.listed = {listed_brokers(lists, THROTTLE_LEADER, partition)}};
    g_autoptr(BrokerIds) followers = listed_brokers(lists, THROTTLE_FOLLOWER, partition);
    trace.listed[THROTTLE_FOLLOWER] = broker_ids_without(followers, trace.listed[THROTTLE_LEADER]);
    for (int side = 0; side < THROTTLE_SIDES; side++)
        trace.lists_all[side] = g_hash_table_contains(lists->items[side], "*");
    return trace;
}

static void trace_clear(struct trace *trace)
{
    for (int side = 0; side < THROTTLE_SIDES; side++)
        broker_ids_unref(trace->listed[side]);
}

/* Returns whether the items look like those of a move to `target`. A move lists its old brokers as leaders and its new
 * ones as followers. A standing throttle lists the same brokers on both sides, or has only one side. */
static bool describes_move(const struct trace *trace, const struct broker_ids *target)
{
    const struct broker_ids *leaders = trace->listed[THROTTLE_LEADER], *followers = trace->listed[THROTTLE_FOLLOWER];
    g_autoptr(BrokerIds) strangers = broker_ids_without(followers, target), left = broker_ids_without(leaders, target);
    if (trace->lists_all[THROTTLE_FOLLOWER])
        return left->n > 0;
    return strangers->n < followers->n && (leaders->n > 0 || trace->lists_all[THROTTLE_LEADER]);
}

static void adopt_rates(struct reconciler *r, struct takeover *t, const struct broker_ids *brokers)
{
    for (uint32_t i = 0; i < brokers->n; i++)
        if (throttle_ledger_adopt_rates(r->ledger, brokers->id[i], t->is_trial))
            g_hash_table_add(t->brokers, GINT_TO_POINTER(brokers->id[i]));
    t->has_adopted = true;
}

/* Returns whether any of the items is new to the ledger. */
static bool adopt_items(struct reconciler *r, struct takeover *t, const struct reassignment_entry *e, int side,
        const struct broker_ids *listed)
{
    bool any = false;
    for (uint32_t i = 0; i < listed->n; i++) {
        g_autofree char *item = g_strdup_printf("%d:%d", e->partition, listed->id[i]);
        any |= throttle_ledger_adopt_item(r->ledger, e->topic, side, item, t->is_trial);
    }
    return any;
}

/* Returns true if the move has a throttle that was not this mount's. */
static bool adopt_move(struct reconciler *r, struct takeover *t, const struct reassignment_entry *e,
        const struct partition_assignment *p, struct throttle_lists *lists)
{
    bool has_rate = r->limits.rate.bytes > 0;
    bool runs = is_running(p, e), is_unbegun = !partition_has_target(p, e->replicas);
    if (partition_is_moving(p) && !runs)
        return false;
    __attribute__((cleanup(trace_clear))) struct trace trace = find_trace(lists, e->partition);
    bool lists_all = trace.lists_all[THROTTLE_LEADER] || trace.lists_all[THROTTLE_FOLLOWER];
    enum move_owner owner = started_moves_owner(&r->started, e->topic, e->partition, e->replicas);
    /* Under `*`, the lists say nothing about a single move. */
    bool is_foreign = t->cancels ? owner != MOVE_WITH_OUR_THROTTLE : owner == MOVE_OF_OTHER;
    bool is_throttled = lists_all && (runs ? p->adding->n > 0 && is_foreign : is_unbegun && !has_rate);
    bool has_items = runs ? owner != MOVE_WITH_OUR_THROTTLE : describes_move(&trace, e->replicas);
    for (int side = 0; has_items && side < THROTTLE_SIDES; side++)
        is_throttled |= adopt_items(r, t, e, side, trace.listed[side]);
    if (!is_throttled)
        return false;
    for (int side = 0; has_items && side < THROTTLE_SIDES; side++)
        adopt_rates(r, t, trace.listed[side]);
    if (lists_all && (runs || has_items)) {
        adopt_rates(r, t, p->replicas);
        adopt_rates(r, t, e->replicas);
    }
    if (!t->is_trial && !t->cancels && (runs || (is_unbegun && !has_rate)))
        started_moves_take_over(&r->started, e, /* is_cancelled= */ false);
    return true;
}

/* ---- the whole plan ---- */

bool takeover_is_possible(const struct reconciler *r, const GArray *plan)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    bool is_possible = r->limits.rate.bytes > 0;
    for (guint i = 0; !is_possible && i < plan->len; i++) {
        const struct reassignment_entry *e = &g_array_index(plan, struct reassignment_entry, i);
        const struct partition_assignment *p = partition_of(r, topics, e);
        is_possible = p && partition_has_target(p, e->replicas);
    }
    return is_possible;
}

static void adopt_moves(struct reconciler *r, const GArray *plan, GHashTable *all_lists, bool begun, struct takeover *t)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < plan->len; i++) {
        const struct reassignment_entry *e = &g_array_index(plan, struct reassignment_entry, i);
        const struct partition_assignment *p = partition_of(r, topics, e);
        if (!p || partition_has_target(p, e->replicas) != begun)
            continue;
        struct throttle_lists *lists = g_hash_table_lookup(all_lists, e->topic);
        bool is_throttled = lists && adopt_move(r, t, e, p, lists);
        t->has_unthrottled |= !begun && !is_throttled;
        if (!lists && is_running(p, e))
            g_hash_table_add(t->unread, e->topic);
    }
}

void takeover_run(struct reconciler *r, const GArray *plan, GHashTable *all_lists, struct takeover *t)
{
    t->brokers = g_hash_table_new(NULL, NULL);
    t->unread = g_hash_table_new(g_str_hash, g_str_equal);
    adopt_moves(r, plan, all_lists, /* begun= */ true, t);
    /* Without a sign of an earlier attempt, somebody has set the throttle by hand, and will remove it. */
    if (r->limits.rate.bytes > 0 || t->has_adopted)
        adopt_moves(r, plan, all_lists, /* begun= */ false, t);
    if (t->has_adopted && !t->is_trial)
        g_ptr_array_unref(throttle_update(r, THROTTLE_PENDING));
}

void takeover_clear(struct takeover *t)
{
    g_hash_table_unref(t->brokers);
    g_hash_table_unref(t->unread);
}

/* ---- cancelled moves ---- */

static void adopt_cancelled(struct reconciler *r, const struct cancellation *c, struct takeover *t)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    t->cancels = true;
    t->brokers = g_hash_table_new(NULL, NULL);
    t->unread = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < c->moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(c->moves, struct reassignment_entry, i);
        const struct partition_assignment *before = partition_of(r, c->topics, e), *now = partition_of(r, topics, e);
        struct throttle_lists *lists = g_hash_table_lookup(c->lists, e->topic);
        if (!lists)
            g_hash_table_add(t->unread, e->topic);
        else if (adopt_move(r, t, e, before, lists) && !t->is_trial && now && is_running(now, e))
            started_moves_take_over(&r->started, e, /* is_cancelled= */ true);
    }
}

void takeover_before_cancel(struct reconciler *r, const struct cancellation *c, struct takeover *t)
{
    t->is_trial = true;
    adopt_cancelled(r, c, t);
}

void takeover_after_cancel(struct reconciler *r, const struct cancellation *c, int64_t now_ms)
{
    __attribute__((cleanup(takeover_clear))) struct takeover t = {0};
    adopt_cancelled(r, c, &t);
    GHashTableIter it;
    g_hash_table_iter_init(&it, c->configs);
    for (void *path, *config; g_hash_table_iter_next(&it, &path, &config);)
        throttle_ledger_observe(r->ledger, path, (struct throttle_reading){config, ""}, now_ms);
}

void cancellation_clear(struct cancellation *c)
{
    g_clear_pointer(&c->moves, g_array_unref);
    g_clear_pointer(&c->topics, g_hash_table_unref);
    g_clear_pointer(&c->lists, g_hash_table_unref);
    g_clear_pointer(&c->configs, g_hash_table_unref);
}
