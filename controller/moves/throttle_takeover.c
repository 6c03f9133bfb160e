/*
 * A plan that is written again takes over what its earlier attempt has left: the running moves, the items of its
 * partitions in the topics' lists, and the rates of the brokers that those items name.
 */
#include "controller/moves/throttle_core.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct takeover {
    struct throttle *throttle;
    GHashTable *topics;   /* topic_cache_new() */
    GHashTable *brokers;  /* the set of those whose rate is new to the ledger */
    bool has_unthrottled; /* a move that has not begun has no throttle */
    bool adopted;         /* something is */
    bool has_rate;        /* `.state/admin/throttle` is not none */
    bool is_trial;        /* the throttle stays as it is */
};

static bool is_running(const struct partition_assignment *p, const struct reassignment_entry *e)
{
    return partition_is_moving(p) && partition_has_target(p, e->replicas);
}

static const struct partition_assignment *partition_of(struct takeover *k, const struct reassignment_entry *e)
{
    return e->why ? NULL : topic_cache_partition(k->topics, k->throttle->w.config.mirror, e->topic, e->partition, NULL);
}

/* The brokers of the items PARTITION:BROKER in one list. Those of all partitions are found in one pass. */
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

/* What the lists have of one partition. */
struct trace {
    struct broker_ids *listed[THROTTLE_SIDES]; /* without the followers that are leaders too */
    bool lists_all[THROTTLE_SIDES];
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

/* A move lists its old brokers as leaders and its new ones as followers. A standing throttle lists the same brokers on
 * both sides, or has only one side. */
static bool describes_move(const struct trace *trace, const struct broker_ids *target)
{
    const struct broker_ids *leaders = trace->listed[THROTTLE_LEADER], *followers = trace->listed[THROTTLE_FOLLOWER];
    g_autoptr(BrokerIds) strangers = broker_ids_without(followers, target), left = broker_ids_without(leaders, target);
    if (trace->lists_all[THROTTLE_FOLLOWER])
        return left->n > 0;
    return strangers->n < followers->n && (leaders->n > 0 || trace->lists_all[THROTTLE_LEADER]);
}

static void adopt_rates(struct takeover *k, const struct broker_ids *brokers)
{
    struct throttle_ledger *ledger = k->throttle->w.ledger;
    for (uint32_t i = 0; i < brokers->n; i++) {
        if (!throttle_ledger_has_rates(ledger, brokers->id[i]))
            g_hash_table_add(k->brokers, GINT_TO_POINTER(brokers->id[i]));
        if (!k->is_trial)
            throttle_ledger_adopt_rates(ledger, brokers->id[i]);
    }
    k->adopted = true;
}

/* True: one of them is new to the ledger. */
static bool adopt_items(
        struct takeover *k, const struct reassignment_entry *e, int side, const struct broker_ids *listed)
{
    bool any = false;
    for (uint32_t i = 0; i < listed->n; i++) {
        g_autofree char *item = g_strdup_printf("%d:%d", e->partition, listed->id[i]);
        any |= !throttle_ledger_has_item(k->throttle->w.ledger, e->topic, side, item);
        if (!k->is_trial)
            throttle_ledger_adopt_item(k->throttle->w.ledger, e->topic, side, item);
    }
    return any;
}

/* `lists` is NULL if they are unknown. True: the move has a throttle that was not this mount's. */
static bool adopt_move(struct takeover *k, const struct reassignment_entry *e, const struct partition_assignment *p,
        struct throttle_lists *lists)
{
    struct throttle *t = k->throttle;
    bool runs = is_running(p, e), is_unbegun = !partition_has_target(p, e->replicas);
    if (!lists || (partition_is_moving(p) && !runs))
        return false;
    __attribute__((cleanup(trace_clear))) struct trace trace = find_trace(lists, e->partition);
    bool lists_all = trace.lists_all[THROTTLE_LEADER] || trace.lists_all[THROTTLE_FOLLOWER];
    enum move_owner owner = throttle_moves_owner(&t->moves, e->topic, e->partition, e->replicas);
    /* Under `*`, the lists say nothing about a single move. */
    bool is_throttled = lists_all && (runs ? p->adding->n > 0 && owner == MOVE_OF_OTHER : is_unbegun && !k->has_rate);
    bool has_items = runs ? owner != MOVE_WITH_OUR_THROTTLE : describes_move(&trace, e->replicas);
    for (int side = 0; has_items && side < THROTTLE_SIDES; side++)
        is_throttled |= adopt_items(k, e, side, trace.listed[side]);
    if (!is_throttled)
        return false;
    for (int side = 0; has_items && side < THROTTLE_SIDES; side++)
        adopt_rates(k, trace.listed[side]);
    if (lists_all && (runs || has_items)) {
        adopt_rates(k, p->replicas);
        adopt_rates(k, e->replicas);
    }
    if (!k->is_trial && (runs || (is_unbegun && !k->has_rate)))
        throttle_moves_take_over(&t->moves, e, runs);
    return true;
}

/* ---- warnings ---- */

static void add_broker(GHashTable *by_rate, const char *rate, int32_t broker)
{
    if (!g_hash_table_contains(by_rate, rate))
        g_hash_table_insert(by_rate, g_strdup(rate), g_ptr_array_new_with_free_func(g_free));
    g_ptr_array_add(g_hash_table_lookup(by_rate, rate), g_strdup_printf("%d", broker));
}

/* The rate may have replaced a standing one, which only the log of the earlier mount knows. */
static void warn_of_rates(const struct takeover *k, struct query *q, struct plan *plan)
{
    struct mirror *m = k->throttle->w.config.mirror;
    g_autoptr(GArray) ids = ids_sorted_keys(k->brokers);
    g_autoptr(GHashTable) by_rate =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        g_autofree char *path = g_strdup_printf("/config/brokers/%d", id);
        bool is_stale = q && query_is_polled(q) && (!lookup_is_registered(m, id) || query_reread(q, path, NULL) != 0);
        g_autoptr(Bytes) data = lookup_data(m, path);
        g_autoptr(GHashTable) config = config_pairs(data);
        if (is_stale || tree_unreadable(m, path, "configuration", NULL) != 0) {
            add_broker(by_rate, "(unknown)", id);
            continue;
        }
        const char *leader = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_LEADER]);
        const char *follower = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_FOLLOWER]);
        if (leader)
            add_broker(by_rate, leader, id);
        if (follower && g_strcmp0(follower, leader) != 0)
            add_broker(by_rate, follower, id);
    }
    g_autoptr(GPtrArray) rates = text_sorted_keys(by_rate);
    for (guint i = 0; i < rates->len; i++) {
        const GPtrArray *brokers = g_hash_table_lookup(by_rate, rates->pdata[i]);
        g_autofree char *list = moves_list(brokers);
        plan_warn(plan,
                "this mount takes over the throttle of the plan. When no throttled move needs it, it removes the rate "
                "%s from broker%s %s",
                text_clip(rates->pdata[i]), brokers->len > 1 ? "s" : "", list);
    }
}

/* ---- the whole plan ---- */

static bool has_begun(struct takeover *k, const GArray *entries)
{
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p = partition_of(k, e);
        if (p && partition_has_target(p, e->replicas))
            return true;
    }
    return false;
}

/* With the lock. */
static void adopt_moves(struct takeover *k, const GArray *entries, GHashTable *all_lists, bool begun)
{
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p = partition_of(k, e);
        if (!p || partition_has_target(p, e->replicas) != begun)
            continue;
        bool is_throttled = adopt_move(k, e, p, g_hash_table_lookup(all_lists, e->topic));
        k->has_unthrottled |= !begun && !is_throttled;
    }
}

static void warn_of_unread(struct takeover *k, const GArray *entries, GHashTable *all_lists, struct plan *plan)
{
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p = partition_of(k, e);
        if (p && is_running(p, e) && !g_hash_table_contains(all_lists, e->topic))
            plan_warn(plan, "the config of topic %s cannot be read, so a throttle of its moves is not taken over",
                    e->topic);
    }
}

static void warn_of_unthrottled(const struct takeover *k, struct plan *plan)
{
    if (!k->has_rate && k->has_unthrottled)
        plan_warn(plan, "the plan had a throttle, but its other moves start without one. To set one, write %s",
                &THROTTLE_FILE[1]);
}

/* True: something is adopted, and the caller has the lock. */
static bool adopt_plan(struct takeover *k, struct query *q, const GArray *entries, struct plan *plan)
{
    struct throttle *t = k->throttle;
    k->has_rate = throttle_get(t).bytes > 0;
    if (!k->has_rate && !has_begun(k, entries)) /* the common case, which needs no request */
        return false;
    g_autoptr(GHashTable) all_lists = throttle_read_lists(t->w.config.mirror, q, entries);
    warn_of_unread(k, entries, all_lists, plan);
    pthread_mutex_lock(&t->w.lock);
    adopt_moves(k, entries, all_lists, /* begun= */ true);
    /* Without a sign of an earlier attempt, somebody has set the throttle by hand, and will remove it. */
    if (k->has_rate || k->adopted)
        adopt_moves(k, entries, all_lists, /* begun= */ false);
    if (!k->adopted)
        pthread_mutex_unlock(&t->w.lock);
    return k->adopted;
}

bool throttle_foresee_takeover(struct throttle *t, struct query *q, const GArray *entries, struct plan *plan)
{
    g_autoptr(GHashTable) topics = topic_cache_new(), brokers = g_hash_table_new(NULL, NULL);
    struct takeover k = {.throttle = t, .topics = topics, .brokers = brokers, .is_trial = true};
    if (!adopt_plan(&k, q, entries, plan))
        return false;
    pthread_mutex_unlock(&t->w.lock);
    warn_of_rates(&k, q, plan);
    warn_of_unthrottled(&k, plan);
    return true;
}

bool throttle_take_over(struct throttle *t, struct query *q, const GArray *entries, struct plan *plan)
{
    if (!t)
        return false;
    g_autoptr(GHashTable) topics = topic_cache_new(), brokers = g_hash_table_new(NULL, NULL);
    struct takeover k = {.throttle = t, .topics = topics, .brokers = brokers};
    if (!adopt_plan(&k, q, entries, plan))
        return false;
    t->operations++; /* the rates must still be there when they are read for the warning */
    throttle_update_needs(t);
    int err = throttle_start_thread(t);
    pthread_mutex_unlock(&t->w.lock);
    warn_of_rates(&k, q, plan);
    if (err != 0)
        plan_warn(plan, "cannot start a thread, so the throttle that was taken over stays: %s", g_strerror(err));
    warn_of_unthrottled(&k, plan);
    pthread_mutex_lock(&t->w.lock);
    t->operations--;
    throttle_wake_now(t);
    return true;
}
