/* Waits for the moves that need this mount, because it must start them or remove their throttle. */
#include "controller/admin/reassign/mover/mover_core.h"
#include "controller/admin/moves/backlog.h"
#include "controller/admin/moves/pacer.h"
#include "fs/base/clock.h"

enum { READ_MS = 5000, MIN_PAUSE_MS = 100, MAX_PAUSE_MS = 2000, MEASURE_MS = 5000, STALLED_MS = 60000 };

/* Returns this mount's running and waiting moves. If the cluster cannot be read, the tree's last state counts. */
static GArray *read_own_moves(struct mover *m)
{
    g_autofree char *why = NULL;
    mover_read_moves(m, monotonic_ms() + READ_MS, &why);
    pthread_mutex_lock(&m->lock);
    GArray *moves = started_moves_running(&m->state.started, m->state.config.tree, monotonic_ms());
    move_queue_list(&m->state.queue, /* waiting= */ false, moves);
    pthread_mutex_unlock(&m->lock);
    reassignment_keep_last(moves);
    return moves;
}

GArray *mover_dependent_moves(struct mover *m)
{
    return m->is_active ? read_own_moves(m) : reassignment_list_new();
}

/* Returns whether a move has less to copy than ever before. `lowest` maps TOPIC-PARTITION to that number of bytes. */
static bool has_caught_up(struct mover *m, const GArray *moves, GHashTable *lowest)
{
    g_autoptr(GArray) samples = mover_measure(m, moves);
    bool any = false;
    for (guint i = 0; i < samples->len; i++) {
        const struct backlog_sample *s = &g_array_index(samples, struct backlog_sample, i);
        g_autofree char *name = partition_name(s->topic, s->partition);
        const int64_t *before = g_hash_table_lookup(lowest, name);
        if (before && *before <= s->bytes)
            continue;
        g_hash_table_insert(lowest, g_steal_pointer(&name), g_memdup2(&s->bytes, sizeof s->bytes));
        any = true;
    }
    return any;
}

char *mover_await_moves(struct mover *m, bool (*pause)(int64_t ms))
{
    g_autoptr(GHashTable) lowest = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    int64_t began_ms = monotonic_ms(), advanced_ms = began_ms, measure_ms = began_ms;
    for (guint fewest = G_MAXUINT;;) {
        int64_t now_ms = monotonic_ms();
        g_autoptr(GArray) moves = read_own_moves(m);
        pthread_mutex_lock(&m->lock);
        char *dead_brokers = pacer_dead_brokers(&m->state, now_ms);
        bool is_busy = m->work_gen != 0 || m->news_gen != 0; /* Removing a large throttle can take a while. */
        pthread_mutex_unlock(&m->lock);
        if (dead_brokers || (moves->len == 0 && !is_busy))
            return dead_brokers;
        bool measures = now_ms >= measure_ms;
        if ((measures && has_caught_up(m, moves, lowest)) || moves->len < fewest)
            advanced_ms = now_ms;
        fewest = MIN(fewest, moves->len);
        if (measures)
            measure_ms = now_ms + MEASURE_MS;
        if (now_ms - advanced_ms >= STALLED_MS)
            return moves->len > 0 ? g_strdup("the moves have not advanced for 60 seconds") : NULL;
        /* Short moves are noticed quickly, and these reads take at most a fifth of the time. */
        int64_t rest_ms = MIN((monotonic_ms() - now_ms) * 4, STALLED_MS / 4);
        if (!pause(MAX(CLAMP((now_ms - began_ms) / 10, MIN_PAUSE_MS, MAX_PAUSE_MS), rest_ms)))
            return g_strdup("a signal has ended the wait for the moves");
    }
}
