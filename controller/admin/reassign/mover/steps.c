/* The mover's thread. It asks the reconciler (moves/reconciler.h) for the next step, such as starting queued moves or
 * editing the throttle, and carries it out. mover_core.h explains generations. */
#include <errno.h>
#include "controller/admin/reassign/mover/mover_core.h"
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/record.h"
#include "controller/remote/bootstrap/poller.h"
#include "controller/admin/moves/backlog.h"
#include "controller/admin/moves/pacer.h"
#include "controller/admin/readers/inventory.h"
#include "fs/base/clock.h"
#include "fs/store/store.h"

/* The timeout for one read of the cluster, or for one batch of throttle edits with its reads. */
enum { STEP_MS = 10000 };

/* ---- the steps; each is called without the lock, and returns holding it ---- */

static void read_step(struct mover *m)
{
    const struct readers_config *c = &m->config.admin->readers->config;
    struct read_result result = {0};
    if (c->poller) {
        struct reading r = poller_read(c->poller, PART_TOPICS, monotonic_ms() + STEP_MS);
        result.work_ms = r.work_us / 1000;
        result.err = r.err != 0 ? r.err : tree_unreadable(c->tree, REASSIGN_PARTITIONS, "moves", NULL);
        g_free(r.why);
    } else if (c->store && !c->source.health(c->source.ctx).up) {
        result.err = ETIMEDOUT;
    }
    pthread_mutex_lock(&m->lock);
    pacer_read(&m->state, result, monotonic_ms());
}

/* Commits the plan's transaction, which starts the moves on a hosted cluster. */
static enum start_outcome commit_plan(const struct mover *m, struct plan *plan)
{
    store_commit_in(m->config.store, m->gen, plan->txn);
    int rc = plan->txn->rc;
    completions_run(&plan->completions, rc == ZOK ? TXN_COMMITTED : TXN_NOT_COMMITTED);
    if (rc == ZOK)
        return START_DONE;
    plan_refuse(plan, zerr_errno(rc), "the store has refused the change");
    return rc == ZBADVERSION || rc == ZNODEEXISTS || rc == ZNONODE ? START_CONFLICT : START_FAILED;
}

/* Starts queued moves. They go through the checks of a user's write again, because the cluster may have changed. */
static enum start_outcome start_moves(struct mover *m, struct waiting_batch *batch, struct plan *plan)
{
    const struct request request = {.type = REQ_SET, .path = REASSIGN_PARTITIONS, .arrived_ms = monotonic_ms()};
    __attribute__((cleanup(review_clear))) struct review review;
    __attribute__((cleanup(write_end))) struct write_context write;
    review_init(&review, CONFIRM_NONE);
    const struct admin a = write_begin(m->config.admin, &write, &request, m->config.admin->held ? &review : NULL);
    bool is_refused_for_good = reassign_start_waiting(&a, batch, plan);
    record_close(&request, plan);
    if (plan->type == PLAN_TXN && !plan->carried_out)
        mover_join_with_semaphore(&a, plan);
    if (plan->type == PLAN_REFUSE)
        return is_refused_for_good ? START_REFUSED : START_FAILED;
    return plan->type == PLAN_TXN && !plan->carried_out ? commit_plan(m, plan) : START_DONE;
}

static void start_step(struct mover *m, const GPtrArray *moves)
{
    g_autofree const char **why_stale = g_new0(const char *, moves->len);
    struct waiting_batch batch = {.moves = moves, .why_stale = why_stale, .write = &m->write};
    struct plan plan = {0};
    pthread_mutex_lock(&m->lock);
    reconciler_begin_write(&m->state, &m->write, monotonic_ms());
    pthread_mutex_unlock(&m->lock);
    enum start_outcome outcome = start_moves(m, &batch, &plan);
    g_autofree char *text = g_steal_pointer(&plan.reason);
    const struct start_result result = {outcome, plan.err, text, why_stale};
    plan_clear(&plan);
    mover_end_write(m, outcome == START_DONE ? TXN_COMMITTED : TXN_NOT_COMMITTED);
    pthread_mutex_lock(&m->lock);
    pacer_started(&m->state, moves, &result, monotonic_ms());
}

/* Rereads the running moves and other clients' throttles. It logs a failure only if the throttle awaits an update. */
static void refresh_step(struct mover *m)
{
    g_autofree char *why = NULL;
    int err = mover_refresh(m, monotonic_ms() + STEP_MS, NULL, &why);
    if (err != 0 && m->state.cleanup.wanted_ms != 0)
        mover_log_failure(m, THROTTLE_FILE, err, why);
    if (err == 0)
        g_hash_table_remove(m->failures, THROTTLE_FILE);
    pthread_mutex_lock(&m->lock);
    throttle_refreshed(&m->state, err, monotonic_ms());
}

static void edit_step(struct mover *m, const GPtrArray *paths)
{
    struct config_writer w = {.mover = m, .deadline_ms = monotonic_ms() + STEP_MS, .logs_failures = true};
    guint count = config_writer_send(&w, paths, 0);
    g_free(w.why);
    pthread_mutex_lock(&m->lock);
    throttle_edited(&m->state, count, w.err != 0, monotonic_ms());
}

/* Adds how many bytes the move's slowest copy is behind its leader. The lag that a new replica reports can be 0 long
 * before it has caught up, so the sizes of the logs are compared. */
static void add_sample(GArray *samples, const struct inventory *v, const struct reassignment_entry *move)
{
    const struct partition_info *p = topic_partition_info(inventory_topic(v, move->topic), move->partition);
    const struct replica_info *leader = p ? partition_replica(p, p->leader) : NULL;
    struct backlog_sample sample = {move->topic, move->partition, 0};
    for (uint32_t k = 0; leader && leader->bytes != UNKNOWN && k < move->replicas->n; k++) {
        const struct replica_info *r = partition_replica(p, move->replicas->id[k]);
        if (r && !r->in_sync && r->bytes != UNKNOWN)
            sample.bytes = MAX(sample.bytes, leader->bytes - r->bytes);
    }
    if (sample.bytes > 0)
        g_array_append_val(samples, sample);
}

GArray *mover_measure(struct mover *m, const GArray *moves)
{
    GArray *samples = g_array_new(FALSE, FALSE, sizeof(struct backlog_sample));
    g_autoptr(GPtrArray) topics = throttle_topics_of(moves);
    const topic_names names = {.items = (const char **)topics->pdata, .n = (int32_t)topics->len};
    struct inventory v;
    AUTO_QUERY q;
    mover_begin_query(m, monotonic_ms() + STEP_MS, &q);
    q.quiet = true;
    if (moves->len > 0 && q.reader && q.reader->topics(&q, &v, &names)) {
        q.reader->logs(&q, &v);
        for (guint i = 0; i < moves->len; i++)
            add_sample(samples, &v, &g_array_index(moves, struct reassignment_entry, i));
    }
    return samples;
}

static void measure_step(struct mover *m)
{
    const struct reconciler *r = &m->state;
    g_autoptr(GArray) moves = started_moves_running(&r->started, r->config.tree, monotonic_ms());
    for (guint i = moves->len; i-- > 0;) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        if (started_moves_owner(&r->started, e->topic, e->partition, e->replicas) != MOVE_WITH_OUR_THROTTLE)
            g_array_remove_index_fast(moves, i);
    }
    g_autoptr(GArray) samples = mover_measure(m, moves);
    pthread_mutex_lock(&m->lock);
    backlog_measured(&m->state, samples, monotonic_ms());
}

/* ---- the loop; the static functions before run() are called with the lock held ---- */

static void run_step(struct mover *m, struct step step)
{
    m->semaphore = SEMAPHORE_STEP;
    m->gen = m->work_gen;
    pthread_mutex_unlock(&m->lock);
    if (step.type == STEP_READ)
        read_step(m);
    else if (step.type == STEP_START)
        start_step(m, step.items);
    else if (step.type == STEP_REFRESH)
        refresh_step(m);
    else if (step.type == STEP_EDIT)
        edit_step(m, step.items);
    else
        measure_step(m);
    g_clear_pointer(&step.items, g_ptr_array_unref);
    m->semaphore = SEMAPHORE_FREE;
    pthread_cond_broadcast(&m->changed);
}

/* Once the reconciler has processed all events, their generation is merged into `work_gen`, which keeps the older of
 * the two. Returns the other one for the caller to release, or 0. */
static gen_t merge_news_generation(struct mover *m)
{
    if (m->news_gen == 0 || reconciler_has_news(&m->state))
        return 0;
    gen_t news = m->news_gen, work = m->work_gen;
    m->news_gen = 0;
    m->work_gen = work == 0 ? news : MIN(work, news);
    return work == 0 ? 0 : MAX(work, news);
}

int64_t mover_advance(struct mover *m)
{
    bool queue_may_change = m->state.pacer.has_news;
    struct step step = reconciler_next(&m->state, monotonic_ms());
    gen_t newer = merge_news_generation(m), finished = 0;
    m->is_active = m->state.pacer.is_active || !throttle_ledger_is_empty(m->state.ledger);
    if (m->work_gen == 0 && (step.type != STEP_WAIT || step.delays_settled || queue_may_change))
        m->work_gen = mover_hold_now(m);
    if (queue_may_change)
        mover_show_queue(m, m->news_gen != 0 ? MIN(m->news_gen, m->work_gen) : m->work_gen);
    if (step.type != STEP_WAIT) {
        run_step(m, step);
    } else if (!step.delays_settled) {
        finished = m->work_gen;
        m->work_gen = 0;
    }
    if (newer == 0 && finished == 0)
        return step.type == STEP_WAIT ? step.until_ms : 0;
    mover_unlock_and_release(m, newer, finished);
    pthread_mutex_lock(&m->lock);
    return 0;
}

static void *run(void *mover)
{
    struct mover *m = mover;
    pthread_setname_np(pthread_self(), "mover");
    pthread_mutex_lock(&m->lock);
    while (!m->is_stopping) {
        int64_t due_ms = m->semaphore == SEMAPHORE_FREE && !m->write_waits ? mover_advance(m) : NEVER_MS;
        const struct timespec due = {.tv_sec = due_ms / 1000, .tv_nsec = due_ms % 1000 * 1000000};
        if (due_ms == NEVER_MS)
            pthread_cond_wait(&m->changed, &m->lock);
        else if (due_ms != 0)
            pthread_cond_timedwait(&m->changed, &m->lock, &due);
    }
    pthread_mutex_unlock(&m->lock);
    return NULL;
}

int mover_start(struct mover *m)
{
    int err = pthread_create(&m->thread, NULL, run, m);
    m->has_thread = err == 0;
    return -err;
}
