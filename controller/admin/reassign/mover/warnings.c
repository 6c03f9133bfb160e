/* Reads the throttles of other clients, and warns of what a write does to them. */
#include <inttypes.h>
#include "controller/admin/reassign/mover/mover_core.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

#define UNKNOWN_RATE "(unknown)"

/* Reads the topics' throttled replicas. On kafka:// it asks the cluster, because the polled configs can be old. */
GHashTable *mover_read_lists(struct query *q, const GArray *moves)
{
    g_autoptr(GPtrArray) topics = throttle_topics_of(moves);
    g_autoptr(GHashTable) told =
            q->kind.polled && topics->len > 0 ? query_reread_overrides(q, topics, throttle_list_keys, NULL) : NULL;
    return throttle_lists_of(q->tree, moves, told);
}

static void add_broker(GHashTable *by_rate, const char *rate, int32_t broker)
{
    if (!g_hash_table_contains(by_rate, rate))
        g_hash_table_insert(by_rate, g_strdup(rate), g_ptr_array_new_with_free_func(g_free));
    g_ptr_array_add(g_hash_table_lookup(by_rate, rate), g_strdup_printf("%d", broker));
}

/* Maps each rate that one of the `brokers` (a set) has now to the ids (char *) of the brokers that have it. Unless
 * `configs` is NULL, it gets each config that could be read, by its path. */
static GHashTable *read_rates(struct query *q, GHashTable *brokers, GHashTable *configs)
{
    g_autoptr(GArray) ids = ids_sorted_keys(brokers);
    GHashTable *by_rate = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        g_autofree char *path = g_strdup_printf("/config/brokers/%d", id);
        bool is_stale = q->kind.polled && (!lookup_is_registered(q->tree, id) || query_reread(q, path, NULL) != 0);
        g_autoptr(GHashTable) config = config_pairs_at(q->tree, path);
        if (is_stale || tree_unreadable(q->tree, path, "configuration", NULL) != 0) {
            add_broker(by_rate, UNKNOWN_RATE, id);
            continue;
        }
        if (configs)
            g_hash_table_insert(configs, g_strdup(path), g_hash_table_ref(config));
        const char *leader = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_LEADER]);
        const char *follower = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_FOLLOWER]);
        if (leader)
            add_broker(by_rate, leader, id);
        if (follower && g_strcmp0(follower, leader) != 0)
            add_broker(by_rate, follower, id);
    }
    return by_rate;
}

/* Warns of each broker rate that this mount takes over and will remove. The warning names the rate, because it may have
 * replaced an operator's own, which is then recorded only in the earlier mount's log. */
void mover_warn_of_takeover(
        const struct admin *a, struct query *q, const struct takeover *t, GHashTable *configs, struct plan *plan)
{
    g_autoptr(GPtrArray) unread = text_sorted_keys(t->unread);
    for (guint i = 0; i < unread->len; i++)
        plan_warn(plan, "the config of topic %s cannot be read, so a throttle of its moves is not %s",
                (char *)unread->pdata[i], t->cancels ? "removed" : "taken over");
    g_autoptr(GHashTable) by_rate = read_rates(q, t->brokers, configs);
    g_autoptr(GPtrArray) rates = text_sorted_keys(by_rate);
    for (guint i = 0; i < rates->len; i++) {
        const GPtrArray *brokers = g_hash_table_lookup(by_rate, rates->pdata[i]);
        g_autofree char *list = moves_list(brokers);
        if (g_str_equal(rates->pdata[i], HIDDEN_VALUE)) {
            plan_warn(plan,
                    "the rate of broker%s %s is unknown, because Kafka hides it, so this mount cannot remove it",
                    brokers->len > 1 ? "s" : "", list);
            continue;
        }
        plan_warn(plan,
                "this mount takes over the throttle of the %s. When no throttled move needs it, it removes the rate "
                "%s from broker%s %s",
                t->cancels ? "cancelled moves" : "plan", text_clip(rates->pdata[i]), brokers->len > 1 ? "s" : "", list);
    }
    if (t->has_adopted && t->has_unthrottled && a->mover->state.limits.rate.bytes == 0)
        plan_warn(plan, "the plan had a throttle, but its other moves start without one. To set one, write %s",
                &THROTTLE_FILE[1]);
}

/* Formats a rate like "10K (10000 bytes a second)". A hidden rate gives UNKNOWN_RATE, and an invalid one its text. */
static char *describe_rate(const char *value)
{
    static const char *const suffixes[] = {"", "K", "M", "G"};
    gint64 number;
    size_t power = 0;
    if (g_str_equal(value, HIDDEN_VALUE))
        return g_strdup(UNKNOWN_RATE);
    if (!g_ascii_string_to_signed(value, 10, 0, INT64_MAX, &number, NULL))
        return g_strdup(text_clip(value));
    for (; number > 0 && number % 1000 == 0 && power + 1 < G_N_ELEMENTS(suffixes); power++)
        number /= 1000;
    if (power == 0)
        return g_strconcat(value, " (bytes a second)", NULL);
    return g_strdup_printf("%" PRId64 "%s (%s bytes a second)", number, suffixes[power], value);
}

/* Returns the running moves of others, without the partitions that `own` names. */
static GArray *find_other_moves(const struct reconciler *r, const GArray *own)
{
    GArray *others = throttle_find_others(r);
    g_autoptr(GHashTable) named = text_set_new();
    for (guint i = 0; others->len > 0 && i < own->len; i++) {
        const struct reassignment_entry *e = &g_array_index(own, struct reassignment_entry, i);
        g_hash_table_add(named, partition_name(e->topic, e->partition));
    }
    for (guint i = others->len; i-- > 0;) {
        const struct reassignment_entry *e = &g_array_index(others, struct reassignment_entry, i);
        g_autofree char *name = partition_name(e->topic, e->partition);
        bool is_own = started_moves_owner(&r->started, e->topic, e->partition, e->replicas) != MOVE_OF_OTHER;
        if (is_own || g_hash_table_contains(named, name))
            g_array_remove_index(others, i);
    }
    return others;
}

static gboolean is_outside(void *broker, void *unused, void *set)
{
    return !g_hash_table_contains(set, broker);
}

static void add_to_set(void *broker, void *unused, void *set)
{
    g_hash_table_add(set, broker);
}

/* Names the moves in `others` that are throttled on a broker of the `own` moves, and adds such brokers to `shared`. */
static GPtrArray *find_affected(struct query *q, const GArray *own, const GArray *others, GHashTable *shared)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GHashTable) brokers = throttle_brokers_of(q->tree, own), topics = topic_cache_new();
    g_autoptr(GHashTable) lists = mover_read_lists(q, others);
    for (guint i = 0; i < others->len; i++) {
        const struct reassignment_entry *e = &g_array_index(others, struct reassignment_entry, i);
        g_autoptr(GHashTable) uses = g_hash_table_new(NULL, NULL);
        throttle_add_uses(topic_cache_partition(topics, q->tree, e->topic, e->partition, NULL), e, lists, uses);
        g_hash_table_foreach_remove(uses, is_outside, brokers);
        g_hash_table_foreach(uses, add_to_set, shared);
        if (g_hash_table_size(uses) > 0)
            g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    return names;
}

void mover_warn_of_shared_rates(const struct admin *a, const GArray *own, struct throttle_rate rate, struct plan *plan)
{
    g_autoptr(GArray) others = rate.bytes > 0 && own->len > 0 ? find_other_moves(&a->mover->state, own) : NULL;
    if (!others || others->len == 0)
        return;
    g_autoptr(GHashTable) shared = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) affected = find_affected(a->write->query, own, others, shared);
    g_autoptr(GHashTable) by_rate = read_rates(a->write->query, shared, NULL);
    g_autofree char *value = g_strdup_printf("%" PRId64, rate.bytes), *ours = describe_rate(value);
    g_hash_table_remove(by_rate, value);
    g_autoptr(GPtrArray) rates = text_sorted_keys(by_rate);
    for (guint i = 0; i < rates->len; i++) {
        const GPtrArray *brokers = g_hash_table_lookup(by_rate, rates->pdata[i]);
        g_autofree char *theirs = describe_rate(rates->pdata[i]), *list = moves_list(brokers);
        g_autofree char *names = text_list(affected, REVIEW_MAX_PARTITIONS);
        plan_warn(plan,
                "this replaces the rate %s with %s on broker%s %s, also for the running moves of other clients: %s",
                theirs, ours, brokers->len > 1 ? "s" : "", list, names);
    }
}

void mover_warn_of_others(
        const struct admin *a, const struct other_moves *others, struct throttle_rate rate, struct plan *plan)
{
    static const char *const advice = "To take them over, write their plan to admin/reassign_partitions again";
    const struct reconciler *r = &a->mover->state;
    const GPtrArray *unreached = rate.bytes > 0 ? others->unthrottled : others->throttled;
    g_autofree char *unreached_list = moves_list(unreached), *throttled_list = moves_list(others->throttled);
    if (unreached->len > 0)
        plan_warn(plan, "this does not apply to the running moves that this mount did not start: %s. %s%s",
                unreached_list, advice, rate.bytes > 0 ? "" : ", and then repeat this write");
    if (rate.bytes == 0 || others->throttled->len == 0)
        return;
    g_autoptr(GArray) own = started_moves_running(&r->started, r->config.tree, monotonic_ms());
    move_queue_list(&r->queue, /* waiting= */ true, own);
    mover_warn_of_shared_rates(a, own, rate, plan);
    plan_warn(plan,
            "a broker has one rate, so on each broker that this mount's moves use, this also applies to the throttled "
            "moves that this mount did not start: %s. %s",
            throttled_list, advice);
}
