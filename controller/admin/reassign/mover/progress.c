/* Remembers moves until all of them have ended. Kafka forgets a move when it ends, but a progress bar must count it. */
#include "controller/admin/reassign/mover/mover_core.h"
#include "controller/kafka/fields.h"
#include "fs/base/clock.h"

/* Returns this mount's running and waiting moves (struct reassignment_entry). The caller holds the lock. */
static GArray *list_own_moves(struct mover *m)
{
    GArray *moves = started_moves_running(&m->state.started, m->state.config.tree, monotonic_ms());
    move_queue_list(&m->state.queue, /* waiting= */ true, moves);
    return moves;
}

/* Stores the move's size, or updates it because a partition grows during its move. UNKNOWN never replaces a size. */
static void remember_move(struct mover *m, const char *name, int64_t bytes)
{
    if (bytes >= 0 || !g_hash_table_contains(m->batch, name))
        g_hash_table_replace(m->batch, g_strdup(name), g_memdup2(&bytes, sizeof bytes));
}

void mover_forget_ended_batch(struct mover *m)
{
    if (!m->is_active)
        g_hash_table_remove_all(m->moved_topics);
    if (g_hash_table_size(m->batch) == 0)
        return;
    /* Without a throttle, reconciler_begin_write() has just forgotten the ended moves. */
    g_autoptr(GArray) moves = m->is_active ? list_own_moves(m) : NULL;
    if ((moves ? moves->len : g_hash_table_size(m->state.started.moves)) == 0)
        g_hash_table_remove_all(m->batch);
}

void mover_add_to_batch(struct mover *m, const GArray *moves)
{
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        g_autofree char *name = partition_name(e->topic, e->partition);
        remember_move(m, name, UNKNOWN);
        g_hash_table_add(m->moved_topics, g_strdup(e->topic));
    }
}

void mover_add_own_moves_to_batch(struct mover *m)
{
    g_autoptr(GArray) moves = list_own_moves(m);
    mover_add_to_batch(m, moves);
}

struct ended_moves mover_count_ended(struct mover *m, GHashTable *unfinished)
{
    struct ended_moves ended = {0};
    bool batch_goes_on = false;
    GHashTableIter it;
    gpointer name, bytes;
    pthread_mutex_lock(&m->lock);
    g_hash_table_iter_init(&it, m->batch);
    while (g_hash_table_iter_next(&it, &name, &bytes)) {
        if (g_hash_table_contains(unfinished, name)) {
            batch_goes_on = true;
        } else {
            ended.partitions++;
            ended.unsized += *(int64_t *)bytes < 0;
            ended.bytes = add_saturating(ended.bytes, MAX(*(int64_t *)bytes, 0));
        }
    }
    if (!batch_goes_on) {
        g_hash_table_remove_all(m->batch);
        ended = (struct ended_moves){0};
    }
    g_hash_table_iter_init(&it, unfinished);
    while (g_hash_table_iter_next(&it, &name, &bytes))
        remember_move(m, name, *(int64_t *)bytes);
    pthread_mutex_unlock(&m->lock);
    return ended;
}

bool mover_add_throttled_topics(struct mover *m, GHashTable *topics)
{
    if (!m)
        return true;
    pthread_mutex_lock(&m->lock);
    bool has_rate = m->state.limits.rate.bytes > 0;
    bool is_writing = has_rate && m->semaphore == SEMAPHORE_WRITE;
    bool cleans_up = has_rate && m->is_active && !m->state.cleanup.has_failed;
    g_autoptr(GList) names = cleans_up ? g_hash_table_get_keys(m->moved_topics) : NULL;
    for (const GList *name = names; name; name = name->next)
        g_hash_table_add(topics, g_strdup(name->data));
    pthread_mutex_unlock(&m->lock);
    return !is_writing;
}
