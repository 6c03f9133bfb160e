/* The throttle's part in a write: a new rate, the start of moves, and a takeover. */
#include <errno.h>
#include <string.h>
#include "controller/admin/mover/mover_core.h"
#include "controller/kafka/move.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

enum {
    MOVES_MS = 8000,  /* The throttle leaves this much of a write's time for its moves. */
    OTHERS_MS = 3000, /* For a reading that only a warning needs. */
};

static int64_t deadline_of(const struct admin *a)
{
    return query_route(a->write->query, TO_CONTROLLER).deadline_ms;
}

/* ---- reading ---- */

/* A polled tree reads the configs of topics slowly, so they are asked for. */
static GHashTable *read_lists(struct query *q, const GArray *moves)
{
    g_autoptr(GPtrArray) topics = throttle_topics_of(moves);
    g_autoptr(GHashTable) told = topics->len > 0 ? query_reread_overrides(q, topics, throttle_list_keys, NULL) : NULL;
    return throttle_lists_of(q->tree, moves, told);
}

static void read_others(struct mover *m, int64_t deadline_ms, struct other_moves *ret)
{
    AUTO_QUERY q;
    mover_begin_query(m, deadline_ms, &q);
    g_autoptr(GArray) others = throttle_find_others(&m->state);
    g_autoptr(GHashTable) lists = read_lists(&q, others);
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

int mover_survey(struct mover *m, int64_t deadline_ms, struct other_moves *ret_others, char **ret_why)
{
    int err = mover_read_moves(m, deadline_ms, ret_why);
    if (err != 0)
        return err;
    pthread_mutex_lock(&m->lock);
    throttle_forget_ended(&m->state, monotonic_ms());
    pthread_mutex_unlock(&m->lock);
    read_others(m, deadline_ms, ret_others);
    return 0;
}

/* ---- a new rate ---- */

static void warn_of_others(const struct other_moves *others, struct throttle_rate rate, struct plan *plan)
{
    const GPtrArray *names = rate.bytes > 0 ? others->all : others->throttled;
    if (names->len == 0)
        return;
    g_autofree char *list = moves_list(names);
    plan_warn(plan,
            "this does not apply to the running moves that this mount did not start: %s. To take them over, write "
            "their plan to admin/reassign_partitions again%s",
            list, rate.bytes > 0 ? "" : ", and then repeat this write");
}

static int survey_and_warn(
        struct mover *m, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan, char **ret_why)
{
    g_autoptr(GPtrArray) throttled = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) all = g_ptr_array_new_with_free_func(g_free);
    struct other_moves others = {throttled, all};
    int err = mover_survey(m, deadline_ms, &others, ret_why);
    warn_of_others(&others, rate, plan);
    return err;
}

/* Nothing is changed here, so a failure is only a warning. */
void mover_foresee_rate(const struct admin *a, struct throttle_rate rate, struct plan *plan)
{
    const struct source_port *source = &a->readers->config.source;
    g_autofree char *why = NULL;
    mover_begin_write(a->mover, plan);
    if (source->health && !source->health(source->ctx).up)
        why = g_strdup("see .state/source");
    else
        survey_and_warn(a->mover, MIN(deadline_of(a), monotonic_ms() + OTHERS_MS), rate, plan, &why);
    if (why)
        plan_warn(plan, "this does not apply to the moves of other clients, and it is unknown if any are running: %s",
                why);
}

static void update_running_moves(const struct admin *a, struct throttle_rate rate, struct plan *plan)
{
    struct config_writer w = {.mover = a->mover, .deadline_ms = deadline_of(a)};
    w.err = survey_and_warn(a->mover, w.deadline_ms, rate, plan, &w.why);
    g_autoptr(GPtrArray) paths = throttle_update(&a->mover->state, THROTTLE_PENDING);
    bool is_current = w.err == 0;
    for (guint i = 0; is_current && i < paths->len;)
        i = config_writer_send(&w, paths, i);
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
    m->state.limits.rate = rate;
    started_moves_renew(&m->state.started);
    pthread_mutex_unlock(&m->lock);
    bool has_moves = g_hash_table_size(m->state.started.moves) > 0;
    if (!throttle_ledger_is_empty(m->state.ledger) || (rate.bytes > 0 && has_moves))
        update_running_moves(a, rate, plan);
    else
        mover_foresee_rate(a, rate, plan);
}

/* ---- moves that start ---- */

/* Notes the moves (struct reassignment_entry), and returns the entities that must have their throttle first. */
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
    read_others(m, deadline_ms, NULL);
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

void mover_throttle(const struct admin *a, const GArray *moves, struct plan *plan)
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

/* Returns NULL if the transaction does not write the plan's znode, or removes it. */
static const struct bytes *document_in(const struct txn *txn)
{
    for (size_t i = txn->n_ops; i-- > 0;)
        if (strcmp(txn->ops[i].path, REASSIGN_PARTITIONS) == 0)
            return txn->ops[i].data;
    return NULL;
}

void mover_join_with_turn(const struct admin *a, struct plan *plan)
{
    struct config_writer w = {.mover = a->mover, .deadline_ms = deadline_of(a)};
    GArray *started = a->write->started;
    g_autoptr(GArray) entries = started ? g_array_ref(started) : reassignment_entries(document_in(plan->txn));
    g_autoptr(GPtrArray) paths = prepare_start(a->mover, entries, w.deadline_ms);
    config_writer_add(&w, paths, plan->txn);
    plan->plan_again |= a->mover->write.changes->len > 0;
    refuse_if_failed(&w, plan);
}

void mover_join(const struct admin *a, struct plan *plan)
{
    if (!a->mover || plan->type != PLAN_TXN || plan->carried_out || !document_in(plan->txn))
        return;
    mover_begin_write(a->mover, plan);
    mover_join_with_turn(a, plan);
}

/* ---- a takeover ---- */

static void add_broker(GHashTable *by_rate, const char *rate, int32_t broker)
{
    if (!g_hash_table_contains(by_rate, rate))
        g_hash_table_insert(by_rate, g_strdup(rate), g_ptr_array_new_with_free_func(g_free));
    g_ptr_array_add(g_hash_table_lookup(by_rate, rate), g_strdup_printf("%d", broker));
}

/* Maps each rate that one of the `brokers` (a set) has now to the ids (char *) of those that have it. */
static GHashTable *read_rates(struct query *q, GHashTable *brokers)
{
    g_autoptr(GArray) ids = ids_sorted_keys(brokers);
    GHashTable *by_rate = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        g_autofree char *path = g_strdup_printf("/config/brokers/%d", id);
        bool is_stale = query_is_polled(q) && (!lookup_is_registered(q->tree, id) || query_reread(q, path, NULL) != 0);
        g_autoptr(Bytes) data = lookup_data(q->tree, path);
        g_autoptr(GHashTable) config = config_pairs(data);
        if (is_stale || tree_unreadable(q->tree, path, "configuration", NULL) != 0) {
            add_broker(by_rate, "(unknown)", id);
            continue;
        }
        const char *leader = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_LEADER]);
        const char *follower = g_hash_table_lookup(config, throttle_rate_keys[THROTTLE_FOLLOWER]);
        if (leader)
            add_broker(by_rate, leader, id);
        if (follower && g_strcmp0(follower, leader) != 0)
            add_broker(by_rate, follower, id);
    }
    return by_rate;
}

/* The rate may have replaced a standing one, which only the log of the earlier mount knows. */
static void warn_of_takeover(const struct admin *a, const struct takeover *t, struct plan *plan)
{
    g_autoptr(GPtrArray) unread = text_sorted_keys(t->unread);
    for (guint i = 0; i < unread->len; i++)
        plan_warn(plan, "the config of topic %s cannot be read, so a throttle of its moves is not taken over",
                (char *)unread->pdata[i]);
    g_autoptr(GHashTable) by_rate = read_rates(a->write->query, t->brokers);
    g_autoptr(GPtrArray) rates = text_sorted_keys(by_rate);
    for (guint i = 0; i < rates->len; i++) {
        const GPtrArray *brokers = g_hash_table_lookup(by_rate, rates->pdata[i]);
        g_autofree char *list = moves_list(brokers);
        plan_warn(plan,
                "this mount takes over the throttle of the plan. When no throttled move needs it, it removes the rate "
                "%s from broker%s %s",
                text_clip(rates->pdata[i]), brokers->len > 1 ? "s" : "", list);
    }
    if (t->has_adopted && t->has_unthrottled && a->mover->state.limits.rate.bytes == 0)
        plan_warn(plan, "the plan had a throttle, but its other moves start without one. To set one, write %s",
                &THROTTLE_FILE[1]);
}

bool mover_take_over(const struct admin *a, const GArray *entries, bool is_trial, struct plan *plan)
{
    struct mover *m = a->mover;
    if (!takeover_is_possible(&m->state, entries))
        return false;
    g_autoptr(GHashTable) lists = read_lists(a->write->query, entries);
    __attribute__((cleanup(takeover_clear))) struct takeover t = {.is_trial = is_trial};
    pthread_mutex_lock(&m->lock);
    takeover_run(&m->state, entries, lists, &t);
    pthread_mutex_unlock(&m->lock);
    warn_of_takeover(a, &t, plan);
    return t.has_adopted;
}
