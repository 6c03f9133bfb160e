#include "controller/admin/reassign/mover/mover.h"

#include <errno.h>
#include "controller/admin/reassign/mover/mover_core.h"
#include "controller/admin/moves/pacer.h"
#include "fs/base/clock.h"

/* ---- events ---- */

/* Returns the value to pass to settle_hold() and settle_release() for the generation `gen` (fs/base/settle.h). On a
 * live cluster, that marks it as background work, which no write waits for, because a move can take hours. */
static gen_t generation_to_hold(const struct mover *m, gen_t gen)
{
    return m->state.config.kind.remote_brokers ? settle_background(gen) : gen;
}

gen_t mover_hold_now(struct mover *m)
{
    if (m->state.config.kind.remote_brokers)
        return settle_hold_background_now(m->config.settle);
    return settle_hold_now(m->config.settle);
}

void mover_unlock_and_release(struct mover *m, gen_t one, gen_t other)
{
    pthread_mutex_unlock(&m->lock);
    if (one != 0)
        settle_release(m->config.settle, generation_to_hold(m, one));
    if (other != 0)
        settle_release(m->config.settle, generation_to_hold(m, other));
}

/* Wakes the thread and unlocks the mutex. If events are unprocessed, `.state/settled` waits for them as work of the
 * generation `gen` (fs/base/settle.h). The caller guarantees that `gen` is not released during the call. */
static void wake_and_unlock(struct mover *m, gen_t gen)
{
    gen_t newer = 0;
    if (!m->is_stopping && reconciler_has_news(&m->state) && (m->news_gen == 0 || gen < m->news_gen)) {
        settle_hold(m->config.settle, generation_to_hold(m, gen));
        newer = m->news_gen;
        m->news_gen = gen;
    }
    pthread_cond_broadcast(&m->changed);
    mover_unlock_and_release(m, newer, 0);
}

static void wake_now_and_unlock(struct mover *m)
{
    gen_t gen = settle_hold_now(m->config.settle);
    wake_and_unlock(m, gen);
    settle_release(m->config.settle, gen);
}

gen_t mover_hold_cause(struct mover *m)
{
    if (!m->is_active)
        return 0;
    pthread_mutex_lock(&m->lock);
    gen_t gen = m->work_gen == 0 || (m->news_gen != 0 && m->news_gen < m->work_gen) ? m->news_gen : m->work_gen;
    if (!m->state.pacer.is_active)
        gen = 0;
    if (gen != 0)
        settle_hold(m->config.settle, gen);
    pthread_mutex_unlock(&m->lock);
    return gen;
}

void mover_feed(struct mover *m, const struct commit *commit)
{
    if (!m->is_active)
        return;
    pthread_mutex_lock(&m->lock);
    reconciler_feed(&m->state, commit);
    wake_and_unlock(m, commit->gen);
}

uint64_t mover_settling(struct mover *m)
{
    pthread_mutex_lock(&m->lock);
    uint64_t told = m->skips_reported;
    reconciler_retry(&m->state);
    wake_now_and_unlock(m);
    return told;
}

/* Returns the errno for a read of `.state/settled`, or 0. `at_open` is the number of skipped moves that had been
 * reported when the file was opened. So a skip fails only the readers that opened the file before its first report. */
int mover_settled(struct mover *m, uint64_t at_open)
{
    pthread_mutex_lock(&m->lock);
    m->skips_reported = m->state.skipped;
    int err = pacer_failure(&m->state);
    if (m->is_stopping && m->state.queue.waiting > 0)
        err = ESHUTDOWN;
    if (m->state.skipped > at_open)
        err = ECANCELED;
    g_autofree char *dead_brokers = pacer_dead_brokers(&m->state, monotonic_ms());
    if (dead_brokers)
        journal_error(m->config.admin->errors, 0, "/.state/settled", "%s", dead_brokers);
    pthread_mutex_unlock(&m->lock);
    return err;
}

/* ---- what the mount shows ---- */

/* Returns the content of admin/reassign_partitions with the queued moves added, or NULL if there are none. It also
 * returns NULL if the running moves are unknown, because the file must not look complete then. */
static struct bytes *listing_with_queue(const struct reconciler *r)
{
    g_autoptr(Bytes) stored = lookup_data(r->config.tree, REASSIGN_PARTITIONS);
    if (r->queue.moves.length == 0 || bytes_error(stored) != 0)
        return NULL;
    g_autoptr(GArray) entries = reassignment_entries(stored);
    move_queue_list(&r->queue, /* waiting= */ false, entries);
    reassignment_keep_last(entries);
    return reassignment_encode(entries, NULL);
}

void mover_show_queue(struct mover *m, gen_t gen)
{
    g_autoptr(Bytes) before = m->cover;
    m->cover = listing_with_queue(&m->state);
    if (bytes_equal(before, m->cover))
        return;
    struct change change = {.path = REASSIGN_PARTITIONS, .data = m->cover};
    struct commit commit = {.time_ms = wall_time_ms(), .gen = gen, .changes = &change, .is_cover = true};
    mirror_cover(m->state.config.tree, &commit);
    m->config.covered(m->config.ctx, &commit);
}

struct move_limits mover_limits(struct mover *m)
{
    if (!m)
        return (struct move_limits){.rate = THROTTLE_NONE};
    pthread_mutex_lock(&m->lock);
    struct move_limits limits = m->state.limits;
    pthread_mutex_unlock(&m->lock);
    return limits;
}

bool mover_owns(struct mover *m, const char *topic, int32_t partition, const struct broker_ids *target)
{
    if (!m)
        return true;
    pthread_mutex_lock(&m->lock);
    bool owns = started_moves_owner(&m->state.started, topic, partition, target) != MOVE_OF_OTHER;
    pthread_mutex_unlock(&m->lock);
    return owns;
}

GArray *mover_queued_moves(struct mover *m)
{
    GArray *entries = reassignment_list_new();
    if (!m)
        return entries;
    pthread_mutex_lock(&m->lock);
    move_queue_list(&m->state.queue, /* waiting= */ m->is_stopping, entries);
    pthread_mutex_unlock(&m->lock);
    return entries;
}

/* ---- writes ---- */

void mover_acquire_semaphore(struct mover *m)
{
    pthread_mutex_lock(&m->lock);
    while (m->semaphore != SEMAPHORE_FREE) {
        m->write_waits = true;
        pthread_cond_wait(&m->changed, &m->lock);
    }
    m->write_waits = false;
    m->semaphore = SEMAPHORE_WRITE;
    m->gen = mover_hold_now(m);
    reconciler_begin_write(&m->state, &m->write, monotonic_ms());
    mover_forget_ended_batch(m);
    pthread_mutex_unlock(&m->lock);
}

void mover_end_write(struct mover *m, enum txn_fate fate)
{
    for (guint i = 0; fate == TXN_COMMITTED && i < m->write.changes->len; i++)
        config_writer_record(m, m->write.changes->pdata[i]);
    pthread_mutex_lock(&m->lock);
    if (fate == TXN_COMMITTED) /* Count the moves for the progress bar now, as a small one may have ended already. */
        mover_add_to_batch(m, m->write.sent);
    reconciler_end_write(&m->state, &m->write, fate, monotonic_ms());
    m->is_active = m->state.pacer.is_active || !throttle_ledger_is_empty(m->state.ledger);
    mover_show_queue(m, m->gen);
    pthread_mutex_unlock(&m->lock);
}

void mover_release_semaphore(void *mover, enum txn_fate fate)
{
    struct mover *m = mover;
    gen_t gen = m->gen;
    mover_end_write(m, fate);
    pthread_mutex_lock(&m->lock);
    if (m->is_active) /* Otherwise no move was queued or taken over, so mover_end_write() has counted them. */
        mover_add_own_moves_to_batch(m);
    m->semaphore = SEMAPHORE_FREE;
    wake_and_unlock(m, gen);
    settle_release(m->config.settle, generation_to_hold(m, gen));
}

struct move_write *mover_begin_write(struct mover *m, struct plan *plan)
{
    if (!plan_has_completion(plan, mover_release_semaphore)) {
        mover_acquire_semaphore(m);
        plan_on_end(plan, mover_release_semaphore, m);
    }
    return &m->write;
}

const struct reconciler *mover_state(const struct mover *m)
{
    return &m->state;
}

void mover_set_max_moves(struct mover *m, int32_t limit)
{
    pthread_mutex_lock(&m->lock);
    m->state.limits.max_moves = limit;
    pacer_wake(&m->state, monotonic_ms());
    wake_now_and_unlock(m);
}

/* ---- creation and destruction ---- */

static void report(void *errors, int err, const char *path, const char *text)
{
    journal_error(errors, err, path, "%s", text);
}

struct mover *mover_new(const struct mover_config *config)
{
    const struct admin *a = config->admin;
    struct mover *m = g_new0(struct mover, 1);
    pthread_condattr_t monotonic;
    m->config = *config;
    m->failures = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    m->moved_topics = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    m->batch = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    pthread_mutex_init(&m->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&m->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    reconciler_init(&m->state,
            &(struct reconciler_config){.tree = a->mirror, .kind = admin_kind(a), .report = report, .ctx = a->errors});
    return m;
}

void mover_free(struct mover *m)
{
    reconciler_clear(&m->state);
    bytes_unref(m->cover);
    g_hash_table_unref(m->failures);
    g_hash_table_unref(m->batch);
    g_hash_table_unref(m->moved_topics);
    pthread_cond_destroy(&m->changed);
    pthread_mutex_destroy(&m->lock);
    g_free(m);
}
