/* Finds the moves of other clients, and the brokers whose rate they need. The cluster is the only record of them. */
#include <string.h>
#include "controller/admin/moves/throttle.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* A quick check of the JSON text, because decoding every assignment would take too long. */
static bool may_add_replicas(const struct bytes *assignment)
{
    static const char field[] = "\"adding_replicas\"";
    const char *at = assignment && assignment->len > 0 ? strstr(assignment->data, field) : NULL;
    return at && at[strlen(field) + strspn(at + strlen(field), ":{ \t\r\n")] != '}';
}

static void add_moves_of_topic(GArray *moves, struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/brokers/topics", topic);
    g_autoptr(Bytes) data = lookup_data(m, path);
    g_autoptr(TopicAssignment) a = may_add_replicas(data) ? topic_assignment_read(m, topic, NULL) : NULL;
    for (guint i = 0; a && i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        g_autoptr(BrokerIds) target = p->adding->n > 0 ? broker_ids_without(p->replicas, p->removing) : NULL;
        if (target)
            reassignment_add(moves, topic, p->partition, target);
    }
}

/* In ZooKeeper, a move that was requested from the controller is only in its topic's assignment. */
GArray *throttle_running_moves(struct mirror *m, bool polled)
{
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    g_autoptr(GArray) listed = reassignment_entries(listing);
    g_autoptr(GPtrArray) topics = polled ? NULL : mirror_children(m, "/brokers/topics");
    GArray *moves = reassignment_list_new();
    for (guint i = 0; i < listed->len; i++) {
        const struct reassignment_entry *e = &g_array_index(listed, struct reassignment_entry, i);
        if (!e->why)
            reassignment_add(moves, e->topic, e->partition, e->replicas);
    }
    for (guint i = 0; topics && i < topics->len; i++)
        add_moves_of_topic(moves, m, topics->pdata[i]);
    reassignment_keep_last(moves);
    return moves;
}

GArray *throttle_find_others(const struct reconciler *r)
{
    g_autoptr(GArray) moves = throttle_running_moves(r->config.tree, r->config.kind.polled);
    GArray *others = reassignment_list_new();
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        enum move_owner owner = started_moves_owner(&r->started, e->topic, e->partition, e->replicas);
        if (owner == MOVE_OF_OTHER || (owner == MOVE_OF_THIS_MOUNT && r->limits.rate.bytes == 0))
            reassignment_add(others, e->topic, e->partition, e->replicas);
    }
    return others;
}

/* ---- the lists of topics ---- */

static void free_lists(void *item)
{
    struct throttle_lists *lists = item;
    for (int side = 0; side < THROTTLE_SIDES; side++) {
        g_hash_table_unref(lists->items[side]);
        g_clear_pointer(&lists->brokers[side], g_hash_table_unref);
    }
    g_free(lists);
}

/* Returns NULL if the node, or the directory that would list it, cannot be read. */
static GHashTable *config_in_tree(struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/config/topics", topic);
    g_autoptr(Bytes) data = lookup_data(m, mirror_exists(m, path) ? path : "/config/topics");
    return bytes_error(data) == 0 ? config_pairs(data) : NULL;
}

GPtrArray *throttle_topics_of(const GArray *moves)
{
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < moves->len; i++)
        if (!g_array_index(moves, struct reassignment_entry, i).why)
            g_hash_table_add(names, g_array_index(moves, struct reassignment_entry, i).topic);
    return text_sorted_keys(names);
}

GHashTable *throttle_lists_of(struct mirror *tree, const GArray *moves, GHashTable *overrides)
{
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_lists);
    g_autoptr(GPtrArray) topics = throttle_topics_of(moves);
    for (guint i = 0; i < topics->len; i++) {
        g_autoptr(GHashTable) stored = overrides ? NULL : config_in_tree(tree, topics->pdata[i]);
        GHashTable *config = overrides ? g_hash_table_lookup(overrides, topics->pdata[i]) : stored;
        if (!config)
            continue;
        struct throttle_lists *lists = g_new0(struct throttle_lists, 1);
        for (int side = 0; side < THROTTLE_SIDES; side++)
            lists->items[side] = throttle_items(g_hash_table_lookup(config, throttle_list_keys[side]));
        g_hash_table_insert(all, g_strdup(topics->pdata[i]), lists);
    }
    return all;
}

/* ---- the brokers that throttle a move ---- */

static enum throttle_use use_of(const struct throttle_lists *lists, int side, int32_t partition, int32_t broker)
{
    if (!lists)
        return THROTTLE_MAY_BE_USED;
    g_autofree char *item = g_strdup_printf("%d:%d", partition, broker);
    bool is_listed = g_hash_table_contains(lists->items[side], item) || g_hash_table_contains(lists->items[side], "*");
    return is_listed ? THROTTLE_USED : THROTTLE_UNUSED;
}

/* Adds the `brokers` that may throttle the move on this side to `uses`, and returns whether there are any. */
static bool note_uses(GHashTable *uses, const struct throttle_lists *lists, int side, int32_t partition,
        const struct broker_ids *brokers)
{
    bool any = false;
    for (uint32_t i = 0; i < brokers->n; i++) {
        void *broker = GINT_TO_POINTER(brokers->id[i]);
        enum throttle_use use = use_of(lists, side, partition, brokers->id[i]);
        if ((int)use > GPOINTER_TO_INT(g_hash_table_lookup(uses, broker)))
            g_hash_table_insert(uses, broker, GINT_TO_POINTER(use));
        any |= use != THROTTLE_UNUSED;
    }
    return any;
}

enum move_kind throttle_add_uses(const struct partition_assignment *p, const struct reassignment_entry *move,
        GHashTable *all_lists, GHashTable *uses)
{
    g_autoptr(BrokerIds) origin = p ? broker_ids_without(p->replicas, p->adding) : NULL;
    g_autoptr(BrokerIds) added = p ? broker_ids_without(move->replicas, origin) : NULL;
    if (!added || added->n == 0)
        return MOVE_COPIES_NOTHING;
    const struct throttle_lists *lists = g_hash_table_lookup(all_lists, move->topic);
    bool is_throttled = note_uses(uses, lists, THROTTLE_LEADER, move->partition, origin);
    is_throttled |= note_uses(uses, lists, THROTTLE_FOLLOWER, move->partition, added);
    return is_throttled ? MOVE_THROTTLED : MOVE_UNTHROTTLED;
}

GHashTable *throttle_brokers_of(struct mirror *tree, const GArray *moves)
{
    GHashTable *brokers = g_hash_table_new(NULL, NULL);
    g_autoptr(GHashTable) topics = topic_cache_new(), no_lists = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        throttle_add_uses(topic_cache_partition(topics, tree, e->topic, e->partition, NULL), e, no_lists, brokers);
    }
    return brokers;
}

void throttle_note_others(struct reconciler *r, const GArray *others, GHashTable *all_lists, struct other_moves *ret)
{
    g_autoptr(GHashTable) uses = g_hash_table_new(NULL, NULL), topics = topic_cache_new();
    for (guint i = 0; i < others->len; i++) {
        const struct reassignment_entry *e = &g_array_index(others, struct reassignment_entry, i);
        const struct partition_assignment *p =
                topic_cache_partition(topics, r->config.tree, e->topic, e->partition, NULL);
        enum move_kind kind = throttle_add_uses(p, e, all_lists, uses);
        bool is_own = started_moves_owner(&r->started, e->topic, e->partition, e->replicas) != MOVE_OF_OTHER;
        if (!ret || is_own || kind == MOVE_COPIES_NOTHING)
            continue;
        g_ptr_array_add(
                kind == MOVE_THROTTLED ? ret->throttled : ret->unthrottled, partition_name(e->topic, e->partition));
    }
    throttle_ledger_share(r->ledger, uses);
}

/* ---- throttles that are left over ---- */

static bool has_any(const struct bytes *data, const char *const *keys)
{
    if (!data || data->len == 0 || !strstr(data->data, ".replication.throttled."))
        return false;
    g_autoptr(GHashTable) config = config_pairs(data);
    const char *leader = g_hash_table_lookup(config, keys[THROTTLE_LEADER]);
    const char *follower = g_hash_table_lookup(config, keys[THROTTLE_FOLLOWER]);
    return (leader && *leader) || (follower && *follower);
}

/* `used` is the set of the names that a move uses. */
static void add_unused(
        struct mirror *tree, const char *directory, const char *const *keys, GHashTable *used, GPtrArray *files)
{
    g_autoptr(GPtrArray) names = mirror_children(tree, directory);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *path = path_join(directory, names->pdata[i]);
        g_autoptr(Bytes) data = lookup_data(tree, path);
        if (has_any(data, keys) && !g_hash_table_contains(used, names->pdata[i]))
            g_ptr_array_add(files, g_strdup(path + 1));
    }
}

GPtrArray *throttle_find_unused(struct mirror *tree, const GArray *running)
{
    GPtrArray *files = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(Bytes) listing = lookup_data(tree, REASSIGN_PARTITIONS);
    if (bytes_error(listing) != 0)
        return files;
    g_autoptr(GHashTable) lists = throttle_lists_of(tree, running, NULL), topics = topic_cache_new();
    g_autoptr(GHashTable) uses = g_hash_table_new(NULL, NULL), used_topics = text_set_new(),
                          used_brokers = text_set_new();
    for (guint i = 0; i < running->len; i++) {
        const struct reassignment_entry *e = &g_array_index(running, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, tree, e->topic, e->partition, NULL);
        if (throttle_add_uses(p, e, lists, uses) == MOVE_THROTTLED)
            g_hash_table_add(used_topics, g_strdup(e->topic));
    }
    g_autoptr(GArray) ids = ids_sorted_keys(uses);
    for (guint i = 0; i < ids->len; i++)
        g_hash_table_add(used_brokers, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
    add_unused(tree, "/config/brokers", throttle_rate_keys, used_brokers, files);
    add_unused(tree, "/config/topics", throttle_list_keys, used_topics, files);
    g_ptr_array_sort(files, text_compare);
    return files;
}
