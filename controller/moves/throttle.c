#include "controller/moves/throttle.h"

#include <string.h>
#include "controller/moves/throttle_core.h"
#include "fs/base/explain.h"
#include "fs/base/log.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum {
    MOVES_MS = 8000,  /* what the throttle leaves of an operation's time */
    LAST_MS = 5000,   /* at unmount */
    OTHERS_MS = 3000, /* for a reading that only a warning needs */
    MIN_UNSEEN = 1024 /* without a rate, ended moves are forgotten when they may be this many, and half of all */
};

/* ---- events ---- */

void throttle_feed(struct throttle *t, const struct commit *commit)
{
    bool moves = false, brokers = false;
    for (size_t i = 0; t->watching && i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        moves = moves || path_child_of(c->path, "/brokers/topics") || strcmp(c->path, REASSIGN_PARTITIONS) == 0;
        brokers = brokers || (c->type != NODE_DELETED && path_child_of(c->path, "/brokers/ids"));
    }
    if (!moves && !brokers)
        return;
    pthread_mutex_lock(&t->w.lock);
    throttle_request_round(t, commit->gen, /* urgent= */ brokers);
    sleeper_wake(&t->sleeper, &t->w.lock);
}

void throttle_settling(struct throttle *t)
{
    if (!t || !t->watching)
        return;
    pthread_mutex_lock(&t->w.lock);
    if (t->unfinished)
        throttle_wake_now(t);
    else
        pthread_mutex_unlock(&t->w.lock);
}

struct throttle_rate throttle_get(struct throttle *t)
{
    pthread_mutex_lock(&t->w.lock);
    struct throttle_rate rate = t->rate;
    pthread_mutex_unlock(&t->w.lock);
    return rate;
}

GArray *throttle_own_moves(struct throttle *t)
{
    pthread_mutex_lock(&t->w.lock);
    GArray *running = throttle_moves_running(&t->moves, t->w.config.mirror, monotonic_ms());
    pthread_mutex_unlock(&t->w.lock);
    return running;
}

void throttle_end_waiting(struct throttle *t)
{
    pthread_mutex_lock(&t->w.lock);
    if (throttle_moves_end_planned(&t->moves))
        throttle_wake_now(t);
    else
        pthread_mutex_unlock(&t->w.lock);
}

bool throttle_owns(struct throttle *t, const char *topic, int32_t partition, const struct broker_ids *target)
{
    pthread_mutex_lock(&t->w.lock);
    bool owns = throttle_moves_owner(&t->moves, topic, partition, target) != MOVE_OF_OTHER;
    pthread_mutex_unlock(&t->w.lock);
    return owns;
}

/* ---- operations ---- */

static void begin_batch(struct throttle *t)
{
    if (!throttle_is_busy(t) && g_hash_table_size(t->moves.moves) > 2 * t->moves.running + MIN_UNSEEN)
        throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), /* forget= */ true);
    t->moves.batch++;
}

struct first_failure {
    struct throttle *throttle;
    int err;
    char *why;
};

static void note_failure(void *failure, const char *path, int err, const char *why)
{
    struct first_failure *f = failure;
    if (err == EHOSTDOWN) { /* a dead broker must not stop its own drain */
        throttle_report(f->throttle, path, err, why);
    } else if (f->err == 0) {
        f->err = err;
        f->why = g_strdup_printf("%s: %s%s", path + 1, why,
                err == EACCES ? " (a throttle needs DescribeConfigs and AlterConfigs on the cluster and the topics)"
                              : "");
    }
}

static void refuse_moves(struct first_failure *f, struct plan *plan)
{
    if (f->err != 0)
        plan_refuse(plan, f->err,
                "no move was started, because the throttle cannot be set in %s. To move without one: echo none > %s",
                f->why, &THROTTLE_FILE[1]);
    g_free(f->why);
}

static void take_turn(struct throttle *t, int64_t deadline_ms)
{
    pthread_mutex_lock(&t->turn);
    t->w.deadline_ms = deadline_ms;
    t->w.gen = settle_hold_now(t->w.config.settle);
}

static void end_turn(struct throttle *t)
{
    settle_release(t->w.config.settle, t->w.gen);
    pthread_mutex_unlock(&t->turn);
}

/* With `turn`. */
static void write_needs(struct throttle *t, bool starting, struct first_failure *f)
{
    pthread_mutex_lock(&t->w.lock);
    throttle_update_needs(t);
    g_autoptr(GPtrArray) paths = throttle_ledger_pending(t->w.ledger, starting ? THROTTLE_STARTING : THROTTLE_PENDING);
    pthread_mutex_unlock(&t->w.lock);
    for (guint i = 0; i < paths->len && !(starting && f->err != 0);)
        i = throttle_write(&t->w, paths, i, (struct throttle_failures){f, note_failure});
}

void throttle_begin_moves(struct throttle *t, int64_t deadline_ms, const GArray *moves, struct plan *plan)
{
    bool starts = false;
    if (!t)
        return;
    pthread_mutex_lock(&t->w.lock);
    begin_batch(t);
    t->operations++;
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        if (!m->cancels)
            throttle_moves_add(&t->moves, m->topic, m->partition, m->target);
        starts |= !m->cancels && t->rate.bytes > 0;
    }
    pthread_mutex_unlock(&t->w.lock);
    if (!starts)
        return;
    struct first_failure f = {.throttle = t};
    take_turn(t, deadline_ms - MOVES_MS);
    throttle_read_others(t, NULL);
    write_needs(t, /* starting= */ true, &f);
    end_turn(t);
    refuse_moves(&f, plan);
}

void throttle_end_moves(struct throttle *t, bool in_doubt)
{
    if (!t)
        return;
    pthread_mutex_lock(&t->w.lock);
    if (in_doubt)
        throttle_moves_doubt(&t->moves, t->moves.batch, monotonic_ms() + THROTTLE_DOUBT_MS);
    t->operations--;
    throttle_wake_now(t);
}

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

/* With `turn`. A mount without moves or a throttle has nothing to change, so a failure is only a warning there. */
static int read_all_moves(
        struct throttle *t, bool matters, struct throttle_rate rate, struct plan *plan, char **ret_why)
{
    g_autofree char *why = NULL;
    if (!matters)
        t->w.deadline_ms = MIN(t->w.deadline_ms, monotonic_ms() + OTHERS_MS);
    const struct source_port *source = &t->w.config.readers->config.source;
    bool is_down = !matters && source->health && !source->health(source->ctx).up;
    int err = is_down ? explain(ETIMEDOUT, &why, "see .state/source")
                      : throttle_read_moves(&t->w, matters ? ret_why : &why);
    if (err != 0 && !matters)
        plan_warn(plan, "this does not apply to the moves of other clients, and it is unknown if any are running: %s",
                why);
    if (err != 0)
        return matters ? err : 0;
    g_autoptr(GPtrArray) throttled = g_ptr_array_new_with_free_func(g_free),
                         all = g_ptr_array_new_with_free_func(g_free);
    struct other_moves others = {throttled, all};
    throttle_read_others(t, &others);
    warn_of_others(&others, rate, plan);
    return 0;
}

void throttle_foresee_set(struct throttle *t, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan)
{
    take_turn(t, deadline_ms);
    read_all_moves(t, /* matters= */ false, rate, plan, NULL);
    end_turn(t);
}

bool throttle_set(struct throttle *t, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan)
{
    struct first_failure f = {.throttle = t};
    pthread_mutex_lock(&t->w.lock);
    int err = rate.bytes == 0 ? 0 : throttle_start_thread(t);
    if (err != 0) {
        pthread_mutex_unlock(&t->w.lock);
        plan_refuse(plan, err, "cannot start a thread");
        return false;
    }
    t->operations++;
    t->rate = rate;
    throttle_moves_renew(&t->moves);
    bool matters = t->watching || (rate.bytes > 0 && g_hash_table_size(t->moves.moves) > 0);
    pthread_mutex_unlock(&t->w.lock);

    take_turn(t, deadline_ms);
    f.err = read_all_moves(t, matters, rate, plan, &f.why);
    pthread_mutex_lock(&t->w.lock);
    if (matters && f.err == 0 && t->w.joined == 0 && t->operations == 1)
        throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), /* forget= */ true);
    throttle_update_needs(t);
    pthread_mutex_unlock(&t->w.lock);
    if (matters && f.err == 0)
        write_needs(t, /* starting= */ false, &f);
    end_turn(t);

    pthread_mutex_lock(&t->w.lock);
    t->operations--;
    throttle_wake_now(t);
    if (f.err != 0)
        plan_refuse(plan, f.err, "later moves get %s, but running ones only when a later attempt succeeds: %s",
                rate.bytes > 0 ? rate.word : "no throttle", f.why);
    g_free(f.why);
    return true;
}

/* ---- moves that a transaction starts ---- */

struct joined {
    struct throttle *throttle;
    GPtrArray *changes; /* struct throttle_change; may be NULL */
    uint64_t batch;
};

static void joined_end(void *joined, enum txn_fate fate)
{
    g_autofree struct joined *j = joined;
    g_autoptr(GPtrArray) changes = j->changes;
    struct throttle *t = j->throttle;
    int64_t doubt_ms = monotonic_ms() + THROTTLE_DOUBT_MS;
    for (guint i = 0; changes && fate == TXN_COMMITTED && i < changes->len; i++)
        throttle_record(&t->w, changes->pdata[i]);
    pthread_mutex_lock(&t->w.lock);
    if (fate == TXN_IN_DOUBT)
        throttle_moves_doubt(&t->moves, j->batch, doubt_ms);
    for (guint i = 0; changes && fate == TXN_IN_DOUBT && i < changes->len; i++)
        throttle_ledger_doubt(t->w.ledger, ((struct throttle_change *)changes->pdata[i])->path, doubt_ms);
    t->w.joined--;
    throttle_wake_now(t);
}

static const struct bytes *plan_in(const struct txn *txn)
{
    for (size_t i = txn->n_ops; i-- > 0;)
        if (strcmp(txn->ops[i].path, REASSIGN_PARTITIONS) == 0)
            return txn->ops[i].data;
    return NULL;
}

/* This does not wait, because only a hosted cluster starts moves in a transaction of the plan. */
void throttle_join(struct throttle *t, GArray *started, struct plan *plan)
{
    const struct bytes *document = t && plan->type == PLAN_TXN && !plan->carried_out ? plan_in(plan->txn) : NULL;
    if (!document)
        return;
    g_autoptr(GArray) entries = started ? g_array_ref(started) : reassignment_entries(document);
    struct first_failure f = {.throttle = t};
    struct joined *j = g_new(struct joined, 1);
    pthread_mutex_lock(&t->w.lock);
    begin_batch(t);
    t->w.joined++;
    *j = (struct joined){.throttle = t, .batch = t->moves.batch};
    plan_on_end(plan, joined_end, j);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why)
            throttle_moves_add(&t->moves, e->topic, e->partition, e->replicas);
    }
    if (t->rate.bytes > 0) {
        pthread_mutex_unlock(&t->w.lock);
        throttle_read_others(t, NULL);
        pthread_mutex_lock(&t->w.lock);
        throttle_update_needs(t);
        g_autoptr(GPtrArray) paths = throttle_ledger_pending(t->w.ledger, THROTTLE_STARTING);
        j->changes = throttle_write_into(&t->w, paths, plan->txn, (struct throttle_failures){&f, note_failure});
        plan->plan_again |= j->changes->len > 0;
    }
    pthread_mutex_unlock(&t->w.lock);
    refuse_moves(&f, plan);
}

/* ---- life ---- */

struct throttle *throttle_new(const struct throttle_config *config)
{
    struct throttle *t = g_new0(struct throttle, 1);
    struct throttle_writer *w = &t->w;
    w->config = *config;
    w->dialect = dialect_of(config->mirror);
    w->ledger = throttle_ledger_new();
    pthread_mutex_init(&w->lock, NULL);
    pthread_mutex_init(&t->turn, NULL);
    sleeper_init(&t->sleeper);
    throttle_moves_init(&t->moves);
    t->rate = THROTTLE_NONE;
    t->reported = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return t;
}

GPtrArray *throttle_leftovers(struct throttle *t)
{
    pthread_mutex_lock(&t->w.lock);
    GPtrArray *lines = throttle_ledger_leftovers(t->w.ledger);
    pthread_mutex_unlock(&t->w.lock);
    return lines;
}

GPtrArray *throttle_running_moves(struct throttle *t, char **ret_why)
{
    pthread_mutex_lock(&t->turn);
    t->w.deadline_ms = monotonic_ms() + LAST_MS;
    t->w.gen = settle_hold_now(t->w.config.settle);
    bool is_current = g_hash_table_size(t->moves.moves) > 0 && throttle_read_moves(&t->w, ret_why) == 0;
    pthread_mutex_lock(&t->w.lock);
    if (is_current)
        throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), /* forget= */ true);
    GPtrArray *names = throttle_moves_names(&t->moves);
    pthread_mutex_unlock(&t->w.lock);
    settle_release(t->w.config.settle, t->w.gen);
    pthread_mutex_unlock(&t->turn);
    return names;
}

/* Lifting the throttle would let a move flood the brokers, at a moment when nobody watches. */
static void log_leftovers(struct throttle *t)
{
    g_autoptr(GPtrArray) lines = throttle_leftovers(t);
    if (lines->len > 0)
        log_warning("the throttle stays in the cluster, because a move is running or a config could not be changed. A "
                    "later mount removes it if the same plan is written again; --check lists it when no move is "
                    "running");
    for (guint i = 0; i < lines->len; i++)
        log_notice("to remove the throttle: %s", (char *)lines->pdata[i]);
}

void throttle_stop(struct throttle *t)
{
    pthread_mutex_lock(&t->w.lock);
    bool runs = t->started && !t->stopping;
    t->stopping = true;
    sleeper_wake(&t->sleeper, &t->w.lock);
    if (!runs)
        return;
    pthread_join(t->thread, NULL);
    pthread_mutex_lock(&t->turn);
    t->w.gen = t->gen != 0 ? t->gen : settle_hold_now(t->w.config.settle);
    pthread_mutex_lock(&t->w.lock);
    throttle_ledger_leave(t->w.ledger);
    pthread_mutex_unlock(&t->w.lock);
    if (t->watching)
        throttle_tidy(t, monotonic_ms() + LAST_MS);
    end_turn(t);
    log_leftovers(t);
}

void throttle_free(struct throttle *t)
{
    throttle_ledger_free(t->w.ledger);
    throttle_moves_clear(&t->moves);
    g_hash_table_unref(t->reported);
    sleeper_destroy(&t->sleeper);
    pthread_mutex_destroy(&t->turn);
    pthread_mutex_destroy(&t->w.lock);
    g_free(t);
}
