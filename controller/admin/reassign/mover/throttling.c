/* Updates the throttle when a user sets a new rate, starts or cancels moves, or takes over those of an earlier mount.
 */
#include <errno.h>
#include <string.h>
#include "controller/admin/reassign/mover/mover_core.h"
#include "controller/kafka/move.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"

enum {
    MOVES_MS = 8000,  /* Setting the throttle must leave this much of a write's time for starting the moves. */
    OTHERS_MS = 3000, /* The timeout for reading other clients' moves and throttles if a write can do without. */
};

static int64_t deadline_of(const struct admin *a)
{
    return query_route(a->write->query, TO_CONTROLLER).deadline_ms;
}

static void read_other_throttles(struct mover *m, int64_t deadline_ms, struct other_moves *ret)
{
    AUTO_QUERY q;
    mover_begin_query(m, deadline_ms, &q);
    g_autoptr(GArray) others = throttle_find_others(&m->state);
    g_autoptr(GHashTable) lists = mover_read_lists(&q, others);
    throttle_note_others(&m->state, others, lists, ret);
}

int mover_read_moves(struct mover *m, int64_t deadline_ms, char **ret_why)
{
    AUTO_QUERY q;
    mover_begin_query(m, deadline_ms, &q);
    int err = query_catch_up(&q);
    if (err != 0)
        return explain(err, ret_why, "cannot read the tree: %s", g_strerror(err));
    return query_reread_unknown(&q, "/brokers/topics", REASSIGN_PARTITIONS, "moves", ret_why);
}

int mover_refresh(struct mover *m, int64_t deadline_ms, struct other_moves *ret_others, char **ret_why)
{
    int err = mover_read_moves(m, deadline_ms, ret_why);
    if (err != 0)
        return err;
    pthread_mutex_lock(&m->lock);
    /* Ended moves are not forgotten during a cleanup, which may already have edited the configs of their brokers. */
    if (!m->state.cleanup.paths)
        throttle_forget_ended(&m->state, monotonic_ms());
    pthread_mutex_unlock(&m->lock);
    read_other_throttles(m, deadline_ms, ret_others);
    return 0;
}

void mover_edit_all(struct config_writer *w, const GPtrArray *paths)
{
    int64_t refreshed_ms = monotonic_ms();
    for (guint i = 0; i < paths->len; i = config_writer_send(w, paths, i)) {
        if (w->stops_at_deadline && monotonic_ms() >= w->deadline_ms)
            return;
        if (!throttle_needs_refresh(paths->pdata[i], refreshed_ms, monotonic_ms()))
            continue;
        g_autofree char *why = NULL;
        int err = mover_read_moves(w->mover, w->deadline_ms, &why);
        if (err != 0) {
            config_writer_fail(w, paths->pdata[i], err, why);
            return;
        }
        read_other_throttles(w->mover, w->deadline_ms, NULL);
        refreshed_ms = monotonic_ms();
    }
}

static int refresh_and_warn(
        const struct admin *a, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan, char **ret_why)
{
    g_autoptr(GPtrArray) throttled = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) unthrottled = g_ptr_array_new_with_free_func(g_free);
    struct other_moves others = {throttled, unthrottled};
    int err = mover_refresh(a->mover, deadline_ms, &others, ret_why);
    if (err == 0)
        mover_warn_of_others(a, &others, rate, plan);
    return err;
}

/* Warns how the rate affects other clients' moves. Nothing is written, so a failure to read them is only a warning. */
void mover_foresee_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan)
{
    const struct source_port *source = &a->readers->config.source;
    g_autofree char *why = NULL;
    mover_begin_write(a->mover, plan);
    if (source->health && !source->health(source->ctx).up)
        why = g_strdup("see .state/source");
    else
        refresh_and_warn(a, MIN(deadline_of(a), monotonic_ms() + OTHERS_MS), rate, plan, &why);
    if (why)
        plan_warn(plan, "this does not apply to the moves of other clients, and it is unknown if any are running: %s",
                why);
}

static void update_running_moves(const struct admin *a, struct throttle_rate rate, struct plan *plan)
{
    struct config_writer w = {.mover = a->mover, .deadline_ms = deadline_of(a)};
    w.err = refresh_and_warn(a, w.deadline_ms, rate, plan, &w.why);
    g_autoptr(GPtrArray) paths = throttle_update(&a->mover->state, THROTTLE_PENDING);
    if (w.err == 0)
        mover_edit_all(&w, paths);
    if (w.err != 0)
        plan_refuse(plan, w.err, "later moves get %s, but running ones only when a later attempt succeeds: %s",
                rate.bytes > 0 ? rate.word : "no throttle", w.why);
    g_free(w.why);
}

void mover_set_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan)
{
    struct mover *m = a->mover;
    mover_begin_write(m, plan);
    pthread_mutex_lock(&m->lock);
    throttle_set_rate(&m->state, rate);
    pthread_mutex_unlock(&m->lock);
    bool has_moves = g_hash_table_size(m->state.started.moves) > 0;
    m->report = a->write->request ? a->write->request->report : NULL;
    if (!throttle_ledger_is_empty(m->state.ledger) || (rate.bytes > 0 && has_moves))
        update_running_moves(a, rate, plan);
    else
        mover_foresee_rate(a, rate, plan);
    m->report = NULL;
}

/* Records the moves (struct reassignment_entry) as started, and returns the paths of the configs that must be edited
 * before they are requested. */
static GPtrArray *prepare_start(struct mover *m, const GArray *entries, int64_t deadline_ms)
{
    pthread_mutex_lock(&m->lock);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why)
            started_moves_add(&m->state.started, e->topic, e->partition, e->replicas);
    }
    pthread_mutex_unlock(&m->lock);
    if (entries->len == 0 || m->state.limits.rate.bytes == 0)
        return g_ptr_array_new();
    read_other_throttles(m, deadline_ms, NULL);
    return throttle_update(&m->state, THROTTLE_STARTING);
}

static void refuse_if_failed(struct config_writer *w, struct plan *plan)
{
    if (w->err != 0)
        plan_refuse(plan, w->err,
                "no move was started, because the throttle cannot be set in %s. To move without one: echo none > %s",
                w->why, &THROTTLE_FILE[1]);
    g_free(w->why);
}

void mover_set_throttle(const struct admin *a, const GArray *moves, struct plan *plan)
{
    struct config_writer w = {.mover = a->mover, .deadline_ms = deadline_of(a) - MOVES_MS};
    g_autoptr(GArray) entries = reassignment_list_new();
    for (guint i = 0; i < moves->len; i++) {
        const struct move *move = &g_array_index(moves, struct move, i);
        if (!move->cancels)
            reassignment_add(entries, move->topic, move->partition, move->target);
    }
    g_autoptr(GPtrArray) paths = prepare_start(a->mover, entries, w.deadline_ms);
    for (guint i = 0; i < paths->len && w.err == 0;)
        i = config_writer_send(&w, paths, i);
    refuse_if_failed(&w, plan);
}

/* Returns the value that the transaction writes to admin/reassign_partitions. Returns NULL if the transaction deletes
 * that znode or does not touch it. */
static const struct bytes *listing_written_by(const struct txn *txn)
{
    for (size_t i = txn->n_ops; i-- > 0;)
        if (strcmp(txn->ops[i].path, REASSIGN_PARTITIONS) == 0)
            return txn->ops[i].data;
    return NULL;
}

void mover_join_with_semaphore(const struct admin *a, struct plan *plan)
{
    struct config_writer w = {.mover = a->mover, .deadline_ms = deadline_of(a)};
    GArray *started = a->write->started;
    g_autoptr(GArray) entries = started ? g_array_ref(started) : reassignment_entries(listing_written_by(plan->txn));
    g_autoptr(GPtrArray) paths = prepare_start(a->mover, entries, w.deadline_ms);
    config_writer_add(&w, paths, plan->txn);
    plan->plan_again |= a->mover->write.changes->len > 0;
    refuse_if_failed(&w, plan);
}

void mover_join(const struct admin *a, struct plan *plan)
{
    if (!a->mover || plan->type != PLAN_TXN || plan->carried_out || !listing_written_by(plan->txn))
        return;
    mover_begin_write(a->mover, plan);
    mover_join_with_semaphore(a, plan);
}

bool mover_take_over(const struct admin *a, const GArray *entries, bool is_trial, struct plan *plan)
{
    struct mover *m = a->mover;
    if (!takeover_is_possible(&m->state, entries))
        return false;
    g_autoptr(GHashTable) lists = mover_read_lists(a->write->query, entries);
    __attribute__((cleanup(takeover_clear))) struct takeover t = {.is_trial = is_trial};
    pthread_mutex_lock(&m->lock);
    takeover_run(&m->state, entries, lists, &t);
    pthread_mutex_unlock(&m->lock);
    mover_warn_of_takeover(a, a->write->query, &t, NULL, plan);
    return t.has_adopted;
}

/* The reads have a deadline of their own, because a hanging broker is a common reason to cancel a move. */
void mover_prepare_cancel(const struct admin *a, const GArray *entries, GHashTable *topics, struct plan *plan)
{
    struct mover *m = a->mover;
    struct cancellation *c = &m->write.cancellation;
    cancellation_clear(c);
    c->moves = reassignment_list_new();
    c->topics = g_hash_table_ref(topics);
    c->configs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why && topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL) &&
                started_moves_owner(&m->state.started, e->topic, e->partition, e->replicas) != MOVE_WITH_OUR_THROTTLE)
            reassignment_add(c->moves, e->topic, e->partition, e->replicas);
    }
    AUTO_QUERY q;
    mover_begin_query(m, MIN(deadline_of(a) - MOVES_MS, monotonic_ms() + OTHERS_MS), &q);
    c->lists = mover_read_lists(&q, c->moves);
    __attribute__((cleanup(takeover_clear))) struct takeover t = {0};
    pthread_mutex_lock(&m->lock);
    takeover_before_cancel(&m->state, c, &t);
    pthread_mutex_unlock(&m->lock);
    mover_warn_of_takeover(a, &q, &t, c->configs, plan);
}
