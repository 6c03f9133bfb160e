/* Stops the mover, and reports the moves and throttles that it leaves in the cluster. */
#include "controller/admin/reassign/mover/mover_core.h"
#include "fs/base/clock.h"
#include "fs/base/log.h"

/* The timeout for reading and editing the cluster at the unmount. */
enum { LAST_MS = 5000 };

static void clean_up_at_unmount(struct mover *m)
{
    struct config_writer w = {
            .mover = m, .deadline_ms = monotonic_ms() + LAST_MS, .logs_failures = true, .stops_at_deadline = true};
    throttle_ledger_leave(m->state.ledger);
    int err = mover_refresh(m, w.deadline_ms, NULL, &w.why);
    if (err == 0) {
        g_autoptr(GPtrArray) paths = throttle_update(&m->state, THROTTLE_WATCHED);
        mover_edit_all(&w, paths);
    } else {
        mover_log_failure(m, THROTTLE_FILE, err, w.why);
    }
    g_free(w.why);
}

/* Logs the waiting moves that were dropped, and how to remove the throttle that stays. Running moves keep their
 * throttle, because they would otherwise flood the brokers at a moment when nobody is watching. */
static void log_leftovers(struct mover *m)
{
    g_autoptr(GArray) dropped = mover_queued_moves(m);
    g_autofree char *list = reassignment_names(dropped);
    g_autoptr(GPtrArray) lines = throttle_ledger_leftovers(m->state.ledger);
    if (dropped->len > 0)
        log_warning("the waiting moves were dropped: %s. To continue, write the same plan in another mount", list);
    if (lines->len > 0)
        log_warning("the throttle stays in the cluster, because a move is running or a config could not be changed. A "
                    "later mount removes it if the same plan is written again; --check lists it when no move is "
                    "running");
    for (guint i = 0; i < lines->len; i++)
        log_notice("to remove the throttle: %s", (char *)lines->pdata[i]);
}

void mover_stop(struct mover *m)
{
    pthread_mutex_lock(&m->lock);
    m->is_stopping = true;
    pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
    if (m->has_thread)
        pthread_join(m->thread, NULL);
    m->has_thread = false;
    mover_acquire_semaphore(m);
    if (!throttle_ledger_is_empty(m->state.ledger))
        clean_up_at_unmount(m);
    mover_release_semaphore(m, TXN_COMMITTED);
    log_leftovers(m);
    pthread_mutex_lock(&m->lock);
    gen_t news = m->news_gen, work = m->work_gen;
    m->news_gen = m->work_gen = 0;
    mover_unlock_and_release(m, news, work);
}

static int compare_entries(const void *a, const void *b)
{
    const struct reassignment_entry *x = a, *y = b;
    int order = g_strcmp0(x->topic, y->topic);
    return order != 0 ? order : id_compare(&x->partition, &y->partition);
}

GArray *mover_still_running(struct mover *m, char **ret_why)
{
    mover_acquire_semaphore(m);
    if (g_hash_table_size(m->state.started.moves) > 0)
        mover_read_moves(m, monotonic_ms() + LAST_MS, ret_why);
    GArray *running = started_moves_running(&m->state.started, m->state.config.tree, monotonic_ms());
    mover_release_semaphore(m, TXN_COMMITTED);
    g_array_sort(running, compare_entries);
    return running;
}
