#include "controller/moves/pacer.h"

#include <errno.h>
#include <string.h>
#include "controller/moves/pacer_core.h"
#include "fs/base/log.h"
#include "fs/tree/path.h"

void pacer_take_turn(struct pacer *p)
{
    while (sem_wait(&p->turn) != 0)
        ;
}

/* If the running moves are unknown, the file must not look complete. */
static struct bytes *listing_with_queue(const struct pacer *p)
{
    g_autoptr(Bytes) stored = lookup_data(p->config.mirror, REASSIGN_PARTITIONS);
    if (p->queue.moves.length == 0 || bytes_error(stored) != 0)
        return NULL;
    g_autoptr(GArray) entries = reassignment_entries(stored);
    move_queue_list(&p->queue, /* waiting= */ false, entries);
    reassignment_keep_last(entries);
    return reassignment_encode(entries, NULL);
}

void pacer_show(struct pacer *p, gen_t gen)
{
    g_autoptr(Bytes) before = p->cover;
    p->cover = listing_with_queue(p);
    if (bytes_equal(before, p->cover))
        return;
    struct change change = {.path = REASSIGN_PARTITIONS, .data = p->cover};
    struct commit commit = {.time_ms = g_get_real_time() / 1000, .gen = gen, .changes = &change, .is_cover = true};
    mirror_cover(p->config.mirror, &commit);
    p->config.covered(p->config.ctx, &commit);
}

/* With the lock, which it releases. `gen` is held by the caller. */
static void wake(struct pacer *p, gen_t gen)
{
    gen_t newer = 0;
    if (p->started && !p->stopping && (p->gen == 0 || gen < p->gen)) {
        settle_hold(p->config.settle, gen);
        newer = p->gen;
        p->gen = gen;
        p->is_pacing = true;
    }
    p->woken = true;
    sleeper_wake(&p->sleeper, &p->lock);
    if (newer != 0)
        settle_release(p->config.settle, newer);
}

/* ---- events ---- */

gen_t pacer_hold_cause(struct pacer *p)
{
    if (!p->is_pacing)
        return 0;
    pthread_mutex_lock(&p->lock);
    gen_t gen = p->gen;
    if (gen != 0)
        settle_hold(p->config.settle, gen);
    pthread_mutex_unlock(&p->lock);
    return gen;
}

void pacer_feed(struct pacer *p, const struct commit *commit)
{
    bool matters = false;
    for (size_t i = 0; p->is_pacing && !matters && i < commit->n_changes; i++) {
        const char *path = commit->changes[i].path;
        matters = path_is_under(path, "/brokers") || strcmp(path, REASSIGN_PARTITIONS) == 0;
    }
    if (!matters)
        return;
    pthread_mutex_lock(&p->lock);
    wake(p, commit->gen);
}

/* The reader must not fail for trouble that is over. */
uint64_t pacer_settling(struct pacer *p)
{
    if (!p)
        return 0;
    if (p->stalled != 0) {
        gen_t gen = settle_hold_now(p->config.settle);
        pthread_mutex_lock(&p->lock);
        p->hurried = true;
        wake(p, gen);
        settle_release(p->config.settle, gen);
    }
    return p->reported;
}

/* Everybody who is waiting at that time learns of a skipped move, and later readers do not. */
int pacer_settled(struct pacer *p, uint64_t at_open)
{
    if (!p)
        return 0;
    uint64_t skipped = p->skipped;
    p->reported = skipped;
    return skipped > at_open ? ECANCELED : p->stalled;
}

/* ---- reading ---- */

int32_t pacer_limit(struct pacer *p)
{
    return p ? p->limit : 0;
}

bool pacer_is_active(struct pacer *p)
{
    return p && (p->limit > 0 || p->is_pacing);
}

uint64_t pacer_skipped(struct pacer *p)
{
    return p ? p->skipped : 0;
}

GArray *pacer_unbegun(struct pacer *p)
{
    GArray *entries = reassignment_list_new();
    if (!p)
        return entries;
    pthread_mutex_lock(&p->lock);
    move_queue_list(&p->queue, /* waiting= */ p->stopping, entries);
    pthread_mutex_unlock(&p->lock);
    return entries;
}

/* ---- writes ---- */

int pacer_set_limit(struct pacer *p, int32_t limit)
{
    gen_t gen = settle_hold_now(p->config.settle);
    pthread_mutex_lock(&p->lock);
    bool needs_thread = limit > 0 && !p->started && !p->stopping;
    int err = needs_thread ? pthread_create(&p->thread, NULL, pacer_run, p) : 0;
    if (err == 0) {
        p->started |= needs_thread;
        p->limit = limit;
    }
    wake(p, gen);
    settle_release(p->config.settle, gen);
    return err;
}

static void apply_write(struct pacer *p, struct pacer_write *w)
{
    for (guint i = 0; i < w->replaced->len; i++) {
        const struct reassignment_entry *e = &g_array_index(w->replaced, struct reassignment_entry, i);
        move_queue_remove(&p->queue, e->topic, e->partition);
    }
    if (p->queue.moves.length == 0)
        g_hash_table_remove_all(p->reviewed);
    GHashTableIter it;
    g_hash_table_iter_init(&it, w->reviewed);
    for (void *name; g_hash_table_iter_next(&it, &name, NULL);)
        g_hash_table_add(p->reviewed, g_strdup(name));
    g_ptr_array_set_free_func(w->added, NULL);
    for (guint i = 0; i < w->added->len; i++)
        move_queue_add(&p->queue, w->added->pdata[i]);
}

static void end_write(void *pacer, enum txn_fate fate)
{
    struct pacer *p = pacer;
    struct pacer_write *w = &p->write;
    gen_t gen = settle_hold_now(p->config.settle);
    pthread_mutex_lock(&p->lock);
    if (fate == TXN_COMMITTED)
        apply_write(p, w);
    if (w->drops_anyway || (w->drops && fate != TXN_NOT_COMMITTED))
        move_queue_remove_all(&p->queue);
    if (p->queue.waiting == 0)
        p->stalled = 0;
    pacer_show(p, gen);
    g_array_unref(w->replaced);
    g_ptr_array_unref(w->added);
    g_hash_table_unref(w->reviewed);
    if (p->queue.moves.length > 0 || p->is_pacing)
        wake(p, gen);
    else
        pthread_mutex_unlock(&p->lock);
    if (p->queue.waiting == 0)
        throttle_end_waiting(p->config.throttle);
    sem_post(&p->turn);
    settle_release(p->config.settle, gen);
}

struct pacer_write *pacer_begin_write(struct pacer *p, struct plan *plan)
{
    pacer_take_turn(p);
    p->write = (struct pacer_write){.replaced = reassignment_list_new(),
            .added = g_ptr_array_new_with_free_func(waiting_move_free),
            .reviewed = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    plan_on_end(plan, end_write, p);
    return &p->write;
}

GPtrArray *pacer_waiting(struct pacer *p)
{
    GPtrArray *moves = g_ptr_array_new();
    for (const GList *l = p->queue.moves.head; l; l = l->next)
        if (!((const struct waiting_move *)l->data)->started)
            g_ptr_array_add(moves, l->data);
    return moves;
}

struct places pacer_places(struct pacer *p)
{
    g_autoptr(GArray) running = throttle_own_moves(p->config.throttle);
    return places_count(p->config.mirror, p->limit, running);
}

/* ---- life ---- */

struct pacer *pacer_new(const struct pacer_config *config)
{
    struct pacer *p = g_new0(struct pacer, 1);
    p->config = *config;
    p->reviewed = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    sem_init(&p->turn, 0, 1);
    pthread_mutex_init(&p->lock, NULL);
    sleeper_init(&p->sleeper);
    move_queue_init(&p->queue);
    return p;
}

void pacer_stop(struct pacer *p)
{
    pthread_mutex_lock(&p->lock);
    bool runs = p->started && !p->stopping;
    p->stopping = true;
    sleeper_wake(&p->sleeper, &p->lock);
    if (!runs)
        return;
    pthread_join(p->thread, NULL);
    pthread_mutex_lock(&p->lock);
    gen_t gen = p->gen;
    p->gen = 0;
    pthread_mutex_unlock(&p->lock);
    g_autoptr(GArray) dropped = pacer_unbegun(p);
    g_autofree char *list = reassignment_names(dropped);
    if (dropped->len > 0) {
        p->stalled = ESHUTDOWN;
        log_warning("the waiting moves were dropped: %s. To continue, write the same plan in another mount", list);
    }
    if (gen != 0)
        settle_release(p->config.settle, gen);
}

void pacer_free(struct pacer *p)
{
    move_queue_clear(&p->queue);
    bytes_unref(p->cover);
    g_hash_table_unref(p->reviewed);
    sleeper_destroy(&p->sleeper);
    pthread_mutex_destroy(&p->lock);
    sem_destroy(&p->turn);
    g_free(p);
}
