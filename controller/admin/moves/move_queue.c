#include "controller/admin/moves/move_queue.h"

#include <string.h>
#include "controller/kafka/dialect.h"

struct waiting_move *waiting_move_new(
        const char *topic, const char *topic_id, const struct partition_assignment *p, struct broker_ids *target)
{
    struct waiting_move *m = g_new(struct waiting_move, 1);
    *m = (struct waiting_move){.topic = g_strdup(topic),
            .partition = p->partition,
            .target = broker_ids_ref(target),
            .from = broker_ids_without(p->replicas, p->removing)};
    g_strlcpy(m->topic_id, topic_id, sizeof m->topic_id);
    return m;
}

void waiting_move_free(void *move)
{
    struct waiting_move *m = move;
    g_free(m->topic);
    broker_ids_unref(m->target);
    broker_ids_unref(m->from);
    g_free(m);
}

const char *waiting_move_why_stale(const struct waiting_move *m, struct mirror *tree, GHashTable *topics)
{
    const struct topic_assignment *topic = topic_cache_topic(topics, tree, m->topic);
    const struct partition_assignment *p = topic ? topic_assignment_find(topic, m->partition) : NULL;
    if (!p)
        return "it no longer exists";
    if (lookup_topic_is_marked(tree, m->topic))
        return "its topic is being deleted";
    if (m->topic_id[0] && topic->topic_id[0] && strcmp(m->topic_id, topic->topic_id) != 0)
        return "its topic was deleted and created again";
    if (!partition_has_target(p, m->from) && !partition_has_target(p, m->target))
        return "its assignment has changed since the plan was written";
    return NULL;
}

/* ---- slots ---- */

static int32_t copies_to(const struct slots *p, int32_t broker)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(p->copies, GINT_TO_POINTER(broker)));
}

void slots_occupy(struct slots *p, const struct broker_ids *added)
{
    for (uint32_t i = 0; i < added->n; i++)
        g_hash_table_insert(p->copies, GINT_TO_POINTER(added->id[i]), GINT_TO_POINTER(copies_to(p, added->id[i]) + 1));
    p->partitions--;
}

struct slots slots_count(struct mirror *m, int32_t per_broker, const GArray *running)
{
    struct slots slots = {per_broker, INT64_MAX, g_hash_table_new(NULL, NULL), moves_by_name_new()};
    g_autoptr(GHashTable) topics = topic_cache_new();
    if (mirror_exists(m, DIALECT_KRAFT))
        slots.partitions = KRAFT_MAX_PARTITIONS;
    for (guint i = 0; i < running->len; i++) {
        const struct reassignment_entry *e = &g_array_index(running, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, m, e->topic, e->partition, NULL);
        if (!p)
            continue;
        g_autoptr(BrokerIds) origin = broker_ids_without(p->replicas, p->adding);
        g_autoptr(BrokerIds) added = broker_ids_without(e->replicas, origin);
        slots_occupy(&slots, added);
        g_hash_table_replace(slots.holders, partition_name(e->topic, e->partition), broker_ids_ref(e->replicas));
    }
    return slots;
}

void slots_clear(struct slots *p)
{
    g_hash_table_unref(p->copies);
    g_hash_table_unref(p->holders);
}

bool slots_take(struct slots *p, const struct broker_ids *added)
{
    if (p->partitions <= 0)
        return false;
    for (uint32_t i = 0; p->per_broker > 0 && i < added->n; i++)
        if (copies_to(p, added->id[i]) >= p->per_broker)
            return false;
    slots_occupy(p, added);
    return true;
}

/* ---- the queue ---- */

void move_queue_init(struct move_queue *q)
{
    *q = (struct move_queue){.links = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
}

void move_queue_clear(struct move_queue *q)
{
    move_queue_remove_all(q);
    g_hash_table_unref(q->links);
}

void move_queue_add(struct move_queue *q, struct waiting_move *m)
{
    move_queue_remove(q, m->topic, m->partition);
    g_queue_push_tail(&q->moves, m);
    g_hash_table_insert(q->links, partition_name(m->topic, m->partition), q->moves.tail);
    q->waiting++;
}

void move_queue_remove(struct move_queue *q, const char *topic, int32_t partition)
{
    g_autofree char *name = partition_name(topic, partition);
    GList *link = g_hash_table_lookup(q->links, name);
    if (!link)
        return;
    struct waiting_move *m = link->data;
    q->waiting -= !m->started;
    g_hash_table_remove(q->links, name);
    g_queue_delete_link(&q->moves, link);
    waiting_move_free(m);
}

void move_queue_remove_all(struct move_queue *q)
{
    g_queue_clear_full(&q->moves, waiting_move_free);
    g_hash_table_remove_all(q->links);
    q->waiting = 0;
}

bool move_queue_waits_for(
        const struct move_queue *q, const char *topic, int32_t partition, const struct broker_ids *target)
{
    g_autofree char *name = partition_name(topic, partition);
    const GList *link = g_hash_table_lookup(q->links, name);
    const struct waiting_move *m = link ? link->data : NULL;
    return m && !m->started && broker_ids_equal(m->target, target);
}

GPtrArray *move_queue_waiting(const struct move_queue *q)
{
    GPtrArray *moves = g_ptr_array_new();
    for (const GList *l = q->moves.head; l; l = l->next)
        if (!((const struct waiting_move *)l->data)->started)
            g_ptr_array_add(moves, l->data);
    return moves;
}

static bool are_running(const GArray *registered, const struct broker_ids *brokers)
{
    for (uint32_t i = 0; i < brokers->n; i++)
        if (!g_array_binary_search((GArray *)registered, &brokers->id[i], id_compare, NULL))
            return false;
    return true;
}

/* After a request with an unknown outcome, a move counts as running but is still queued. It must not wait for the slot
 * that it holds itself. */
static bool holds_slot(const struct slots *slots, const struct waiting_move *m)
{
    g_autofree char *name = partition_name(m->topic, m->partition);
    const struct broker_ids *target = g_hash_table_lookup(slots->holders, name);
    return target && broker_ids_equal(target, m->target);
}

GPtrArray *move_queue_choose(const struct move_queue *q, struct mirror *m, struct slots *slots)
{
    GPtrArray *chosen = g_ptr_array_new();
    g_autoptr(GArray) registered = lookup_brokers(m);
    for (const GList *l = q->moves.head; l; l = l->next) {
        struct waiting_move *move = l->data;
        g_autoptr(BrokerIds) added = broker_ids_without(move->target, move->from);
        if (!move->started && are_running(registered, added) && (holds_slot(slots, move) || slots_take(slots, added)))
            g_ptr_array_add(chosen, move);
    }
    return chosen;
}

void move_queue_mark_started(struct move_queue *q, struct waiting_move *m)
{
    m->started = true;
    q->waiting--;
}

void move_queue_forget_begun(struct move_queue *q, struct mirror *m)
{
    if (q->waiting == q->moves.length)
        return;
    g_autoptr(GHashTable) topics = topic_cache_new();
    g_autoptr(Bytes) listing = lookup_data(m, REASSIGN_PARTITIONS);
    g_autoptr(GHashTable) targets = reassignment_targets(listing);
    for (GList *l = q->moves.head, *next; l; l = next) {
        const struct waiting_move *move = l->data;
        next = l->next;
        if (!move->started)
            continue;
        g_autofree char *name = partition_name(move->topic, move->partition);
        const struct broker_ids *listed = g_hash_table_lookup(targets, name);
        const struct partition_assignment *p = topic_cache_partition(topics, m, move->topic, move->partition, NULL);
        if (!listed || !p || partition_has_target(p, listed))
            move_queue_remove(q, move->topic, move->partition);
    }
}

void move_queue_list(const struct move_queue *q, bool waiting, GArray *entries)
{
    for (const GList *l = q->moves.head; l; l = l->next) {
        const struct waiting_move *m = l->data;
        if (!waiting || !m->started)
            reassignment_add(entries, m->topic, m->partition, m->target);
    }
}
