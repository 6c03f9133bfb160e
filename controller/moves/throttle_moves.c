#include "controller/moves/throttle_moves.h"

#include "controller/kafka/lookup.h"
#include "fs/base/text.h"

struct own_move {
    char *topic;
    int32_t partition;
    struct broker_ids *target;
    struct broker_ids *origin; /* NULL: not read yet */
    enum throttle_urge urge;
    bool taken_over;
    bool planned; /* it was taken over before it began, and may wait for long */
    bool managed; /* its throttle is, or was, this mount's */
    uint64_t batch;
    int64_t doubt_ms;
};

static void move_free(void *move)
{
    struct own_move *m = move;
    g_free(m->topic);
    broker_ids_unref(m->target);
    broker_ids_unref(m->origin);
    g_free(m);
}

/* The order of the replicas does not matter for what is copied. */
static char *name_of(const char *topic, int32_t partition, const struct broker_ids *target)
{
    g_autoptr(GArray) ids = g_array_append_vals(g_array_new(FALSE, FALSE, sizeof(int32_t)), target->id, target->n);
    GString *name = g_string_new(NULL);
    g_array_sort(ids, id_compare);
    g_string_printf(name, "%s/%d", topic, partition);
    for (guint i = 0; i < ids->len; i++)
        g_string_append_printf(name, ",%d", g_array_index(ids, int32_t, i));
    return g_string_free(name, FALSE);
}

void throttle_moves_init(struct throttle_moves *o)
{
    *o = (struct throttle_moves){.moves = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, move_free)};
}

void throttle_moves_clear(struct throttle_moves *o)
{
    g_hash_table_unref(o->moves);
}

static struct own_move *add(struct throttle_moves *o, const char *topic, int32_t partition, struct broker_ids *target)
{
    char *name = name_of(topic, partition, target);
    const struct own_move *earlier = g_hash_table_lookup(o->moves, name);
    struct own_move *m = g_new(struct own_move, 1);
    *m = (struct own_move){g_strdup(topic), partition, broker_ids_ref(target), .urge = THROTTLE_START,
            .taken_over = earlier && earlier->taken_over, .managed = earlier && earlier->managed, .batch = o->batch};
    g_hash_table_replace(o->moves, name, m);
    return m;
}

void throttle_moves_add(struct throttle_moves *o, const char *topic, int32_t partition, struct broker_ids *target)
{
    add(o, topic, partition, target);
}

void throttle_moves_take_over(struct throttle_moves *o, const struct reassignment_entry *e, bool has_begun)
{
    struct own_move *m = add(o, e->topic, e->partition, e->replicas);
    m->taken_over = true;
    m->planned = !has_begun;
    o->has_planned |= m->planned;
}

bool throttle_moves_end_planned(struct throttle_moves *o)
{
    bool had_planned = o->has_planned;
    g_autoptr(GList) all = had_planned ? g_hash_table_get_values(o->moves) : NULL;
    for (const GList *l = all; l; l = l->next)
        ((struct own_move *)l->data)->planned = false;
    o->has_planned = false;
    return had_planned;
}

enum move_owner throttle_moves_owner(
        const struct throttle_moves *o, const char *topic, int32_t partition, const struct broker_ids *target)
{
    g_autofree char *name = name_of(topic, partition, target);
    const struct own_move *m = g_hash_table_lookup(o->moves, name);
    if (!m)
        return MOVE_OF_OTHER;
    return m->managed ? MOVE_WITH_OUR_THROTTLE : MOVE_OF_THIS_MOUNT;
}

void throttle_moves_doubt(struct throttle_moves *o, uint64_t batch, int64_t until_ms)
{
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next)
        if (((struct own_move *)l->data)->batch == batch)
            ((struct own_move *)l->data)->doubt_ms = until_ms;
}

void throttle_moves_renew(struct throttle_moves *o)
{
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        struct own_move *m = l->data;
        m->urge = THROTTLE_SET;
        m->taken_over = m->planned = false;
    }
}

static GHashTable *listed_names(const struct bytes *listing)
{
    GHashTable *names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GArray) entries = reassignment_entries(listing);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why)
            g_hash_table_add(names, name_of(e->topic, e->partition, e->replicas));
    }
    return names;
}

static bool is_moving(const char *name, const struct own_move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    g_autofree char *now = name_of(m->topic, m->partition, target);
    return partition_is_moving(p) && g_str_equal(name, now);
}

static bool is_shown(
        const char *name, const struct own_move *move, struct mirror *m, GHashTable *listed, GHashTable *topics)
{
    const struct partition_assignment *p = topic_cache_partition(topics, m, move->topic, move->partition, NULL);
    return p && (g_hash_table_contains(listed, name) || is_moving(name, move, p));
}

GArray *throttle_moves_running(const struct throttle_moves *o, struct mirror *m, int64_t now_ms)
{
    GArray *running = reassignment_list_new();
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    g_autoptr(GHashTable) listed = listed_names(listing), topics = topic_cache_new();
    GHashTableIter it;
    g_hash_table_iter_init(&it, o->moves);
    for (void *name, *value; g_hash_table_iter_next(&it, &name, &value);) {
        const struct own_move *move = value;
        const struct partition_assignment *p = topic_cache_partition(topics, m, move->topic, move->partition, NULL);
        bool may_start = now_ms < move->doubt_ms && p && !partition_has_target(p, move->target);
        if (bytes_error(listing) != 0 || may_start || is_shown(name, move, m, listed, topics))
            reassignment_add(running, move->topic, move->partition, move->target);
    }
    return running;
}

/* A move is listed before its topic shows it, so the list is read first. If the list is unknown, none has ended. */
bool throttle_moves_ended(struct throttle_moves *o, struct mirror *m, int64_t now_ms, bool forget)
{
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    if (bytes_error(listing) != 0)
        return false;
    g_autoptr(GHashTable) listed = listed_names(listing), topics = topic_cache_new();
    bool ended = false;
    GHashTableIter it;
    g_hash_table_iter_init(&it, o->moves);
    for (void *name, *value; g_hash_table_iter_next(&it, &name, &value);) {
        struct own_move *move = value;
        if (is_shown(name, move, m, listed, topics)) {
            move->doubt_ms = 0;
        } else if (now_ms >= move->doubt_ms && !move->planned) {
            ended = true;
            if (forget)
                g_hash_table_iter_remove(&it);
        }
    }
    if (forget)
        o->running = g_hash_table_size(o->moves);
    return ended;
}

GArray *throttle_moves_needs(struct throttle_moves *o, struct mirror *m, bool has_rate)
{
    GArray *needs = g_array_new(FALSE, FALSE, sizeof(struct throttle_need));
    g_autoptr(GHashTable) topics = topic_cache_new();
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        struct own_move *move = l->data;
        const struct partition_assignment *p =
                move->origin ? NULL : topic_cache_partition(topics, m, move->topic, move->partition, NULL);
        if (p)
            move->origin = broker_ids_without(p->replicas, p->adding);
        if (!move->origin)
            continue;
        struct throttle_need need = {
                move->topic, move->partition, move->origin, move->target, move->urge, move->taken_over};
        g_array_append_val(needs, need);
        move->urge = THROTTLE_KEEP;
        move->managed |= has_rate || move->taken_over;
    }
    return needs;
}

GPtrArray *throttle_moves_names(const struct throttle_moves *o)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        const struct own_move *move = l->data;
        if (!move->planned)
            g_ptr_array_add(names, g_strdup_printf("%s-%d", move->topic, move->partition));
    }
    g_ptr_array_sort(names, text_compare);
    return names;
}
