#include "controller/admin/moves/started_moves.h"

struct started_move {
    char *topic;
    int32_t partition;
    struct broker_ids *target;
    struct broker_ids *origin; /* The replicas before the move, or NULL until they have been read. */
    enum throttle_action action;
    bool taken_over;
    bool is_cancelled;
    bool managed;      /* Its throttle is, or was, this mount's. */
    bool is_requested; /* The current write has added it. */
    int64_t late_ms;   /* Until then it may start, although the tree does not show it. */
};

static void move_free(void *move)
{
    struct started_move *m = move;
    g_free(m->topic);
    broker_ids_unref(m->target);
    broker_ids_unref(m->origin);
    g_free(m);
}

/* Returns the key of a move. The target is sorted, because the order of the replicas does not affect what is copied. */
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

void started_moves_init(struct started_moves *o)
{
    *o = (struct started_moves){.moves = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, move_free)};
}

void started_moves_clear(struct started_moves *o)
{
    g_hash_table_unref(o->moves);
}

static struct started_move *add(
        struct started_moves *o, const char *topic, int32_t partition, struct broker_ids *target)
{
    char *name = name_of(topic, partition, target);
    const struct started_move *earlier = g_hash_table_lookup(o->moves, name);
    struct started_move *m = g_new(struct started_move, 1);
    *m = (struct started_move){g_strdup(topic), partition, broker_ids_ref(target), .action = THROTTLE_START};
    if (earlier) {
        m->taken_over = earlier->taken_over;
        m->managed = earlier->managed;
        m->late_ms = earlier->late_ms;
    }
    g_hash_table_replace(o->moves, name, m);
    return m;
}

void started_moves_add(struct started_moves *o, const char *topic, int32_t partition, struct broker_ids *target)
{
    add(o, topic, partition, target)->is_requested = true;
}

void started_moves_take_over(struct started_moves *o, const struct reassignment_entry *e, bool is_cancelled)
{
    struct started_move *m = add(o, e->topic, e->partition, e->replicas);
    m->taken_over = true;
    m->is_cancelled = is_cancelled;
}

enum move_owner started_moves_owner(
        const struct started_moves *o, const char *topic, int32_t partition, const struct broker_ids *target)
{
    g_autofree char *name = name_of(topic, partition, target);
    const struct started_move *m = g_hash_table_lookup(o->moves, name);
    if (!m)
        return MOVE_OF_OTHER;
    return m->managed ? MOVE_WITH_OUR_THROTTLE : MOVE_OF_THIS_MOUNT;
}

void started_moves_end_request(struct started_moves *o, int64_t late_ms)
{
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        struct started_move *m = l->data;
        if (m->is_requested)
            m->late_ms = MAX(m->late_ms, late_ms);
        m->is_requested = false;
    }
}

void started_moves_renew(struct started_moves *o)
{
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        struct started_move *m = l->data;
        m->action = THROTTLE_SET;
        m->taken_over = m->is_cancelled = false;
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

static bool is_moving(const char *name, const struct started_move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    g_autofree char *now = name_of(m->topic, m->partition, target);
    return partition_is_moving(p) && g_str_equal(name, now);
}

static bool is_shown(
        const char *name, const struct started_move *move, struct mirror *m, GHashTable *listed, GHashTable *topics)
{
    const struct partition_assignment *p = topic_cache_partition(topics, m, move->topic, move->partition, NULL);
    return p && (g_hash_table_contains(listed, name) || is_moving(name, move, p));
}

GArray *started_moves_running(const struct started_moves *o, struct mirror *m, int64_t now_ms)
{
    GArray *running = reassignment_list_new();
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    g_autoptr(GHashTable) listed = listed_names(listing), topics = topic_cache_new();
    GHashTableIter it;
    g_hash_table_iter_init(&it, o->moves);
    for (void *name, *value; g_hash_table_iter_next(&it, &name, &value);) {
        const struct started_move *move = value;
        const struct partition_assignment *p = topic_cache_partition(topics, m, move->topic, move->partition, NULL);
        bool may_start = now_ms < move->late_ms && p && !partition_has_target(p, move->target);
        if (bytes_error(listing) != 0 || may_start || is_shown(name, move, m, listed, topics))
            reassignment_add(running, move->topic, move->partition, move->target);
    }
    return running;
}

/* admin/reassign_partitions lists a move before the topic's assignment shows it, so the list is read first. If the list
 * is unknown, no move counts as ended. */
bool started_moves_find_ended(
        struct started_moves *o, struct mirror *m, const struct move_queue *queue, int64_t now_ms, bool forget)
{
    if (g_hash_table_size(o->moves) == 0)
        return false;
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    if (bytes_error(listing) != 0)
        return false;
    g_autoptr(GHashTable) listed = listed_names(listing), topics = topic_cache_new();
    bool ended = false;
    GHashTableIter it;
    g_hash_table_iter_init(&it, o->moves);
    for (void *name, *value; g_hash_table_iter_next(&it, &name, &value);) {
        struct started_move *move = value;
        if (is_shown(name, move, m, listed, topics)) {
            move->late_ms = 0;
        } else if (now_ms >= move->late_ms &&
                   !move_queue_waits_for(queue, move->topic, move->partition, move->target)) {
            ended = true;
            if (forget)
                g_hash_table_iter_remove(&it);
        }
    }
    if (forget)
        o->remaining = g_hash_table_size(o->moves);
    return ended;
}

GArray *started_moves_needs(struct started_moves *o, struct mirror *m, bool has_rate)
{
    GArray *needs = g_array_new(FALSE, FALSE, sizeof(struct throttle_need));
    g_autoptr(GHashTable) topics = topic_cache_new();
    g_autoptr(GList) all = g_hash_table_get_values(o->moves);
    for (const GList *l = all; l; l = l->next) {
        struct started_move *move = l->data;
        const struct partition_assignment *p =
                move->origin ? NULL : topic_cache_partition(topics, m, move->topic, move->partition, NULL);
        if (p)
            move->origin = broker_ids_without(p->replicas, p->adding);
        if (!move->origin)
            continue;
        struct throttle_need need = {move->topic, move->partition, move->origin, move->target, move->action,
                move->taken_over, move->is_cancelled};
        g_array_append_val(needs, need);
        move->action = THROTTLE_KEEP;
        move->managed |= has_rate || move->taken_over;
    }
    return needs;
}
