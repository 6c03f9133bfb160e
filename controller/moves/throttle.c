#include "controller/moves/throttle.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include "controller/moves/throttle_core.h"
#include "controller/moves/throttle_moves.h"
#include "fs/base/log.h"
#include "fs/base/sleeper.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum {
    POLL_MS = 2000, /* a polled tree may be read only on demand */
    MAX_RETRY_MS = 60000,
    MAX_REST_MS = 1000,
    STEP_MS = 10000,  /* for one request of the thread, with its readings */
    MOVES_MS = 8000,  /* what the throttle leaves of an operation's time */
    LAST_MS = 5000,   /* at unmount */
    MIN_UNSEEN = 1024 /* without a rate, ended moves are forgotten when they may be this many, and half of all */
};

struct throttle {
    struct throttle_writer w; /* its lock protects all below but `turn` */
    pthread_mutex_t turn;     /* held by the one thread that writes; taken before the lock */
    atomic_bool watching;     /* the ledger is not empty */
    struct throttle_rate rate;
    struct throttle_moves moves;
    unsigned operations; /* of the planner, which the thread gives way to */

    pthread_t thread;
    struct sleeper sleeper;
    bool started, stopping;
    bool woken;
    bool unfinished;      /* the last round has left something to do */
    bool urgent;          /* the next round writes even if no move has ended */
    gen_t gen;            /* the oldest cause of the next round, held; 0: none */
    GHashTable *reported; /* path -> the errno that was logged for it; with `turn` */
};

/* ---- with the lock ---- */

/* Until a plan has ended, the tree may lack its moves. */
static bool is_busy(const struct throttle *t)
{
    return t->operations + t->w.joined > 0;
}

static void update_needs(struct throttle *t)
{
    g_autoptr(GArray) needs = t->rate.bytes > 0 ? throttle_moves_needs(&t->moves, t->w.config.mirror) : NULL;
    throttle_ledger_need(t->w.ledger, t->rate.bytes, needs);
    t->watching = !throttle_ledger_is_empty(t->w.ledger);
}

static void begin_batch(struct throttle *t)
{
    if (!is_busy(t) && g_hash_table_size(t->moves.moves) > 2 * t->moves.running + MIN_UNSEEN)
        throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), /* forget= */ true);
    t->moves.batch++;
}

/* `.state/settled` waits for the next round. `gen` is held by the caller. */
static void request_round(struct throttle *t, gen_t gen, bool urgent)
{
    if (!t->started || t->stopping)
        return;
    t->woken = true;
    t->urgent |= urgent;
    if (t->gen != 0 && t->gen <= gen)
        return;
    settle_hold(t->w.config.settle, gen);
    if (t->gen != 0)
        settle_release(t->w.config.settle, t->gen);
    t->gen = gen;
}

/* Releases the lock. */
static void wake_now(struct throttle *t)
{
    gen_t gen = settle_hold_now(t->w.config.settle);
    if (t->watching)
        request_round(t, gen, /* urgent= */ true);
    sleeper_wake(&t->sleeper, &t->w.lock);
    settle_release(t->w.config.settle, gen);
}

/* ---- the thread ---- */

static void report(void *throttle, const char *path, int err, const char *why)
{
    struct throttle *t = throttle;
    if (GPOINTER_TO_INT(g_hash_table_lookup(t->reported, path)) == err)
        return;
    g_hash_table_replace(t->reported, g_strdup(path), GINT_TO_POINTER(err));
    if (err == EHOSTDOWN)
        journal_error(t->w.config.errors, 0, path, "%s, so its throttle is updated when it returns", why);
    else
        journal_error(t->w.config.errors, err, path, "cannot update the throttle, and will try again: %s", why);
}

static gboolean is_resolved(void *path, void *unused, void *pending)
{
    const GPtrArray *sorted = pending;
    return sorted->len == 0 || !bsearch(&path, sorted->pdata, sorted->len, sizeof path, text_compare);
}

/* False: an operation, or the unmount, has come between. */
static bool may_go_on(struct throttle *t, int64_t last_ms)
{
    pthread_mutex_lock(&t->w.lock);
    bool may = !is_busy(t) && (last_ms > 0 ? monotonic_ms() < last_ms : !t->stopping);
    pthread_mutex_unlock(&t->w.lock);
    t->w.deadline_ms = last_ms > 0 ? last_ms : monotonic_ms() + STEP_MS;
    return may;
}

enum round { ROUND_DONE, ROUND_UNFINISHED, ROUND_INTERRUPTED };

/* With `turn`. `last_ms`: the deadline at unmount; otherwise 0. */
static enum round tidy(struct throttle *t, int64_t last_ms)
{
    struct throttle_writer *w = &t->w;
    g_autofree char *why = NULL;
    if (!may_go_on(t, last_ms))
        return ROUND_INTERRUPTED;
    int err = throttle_read_moves(w, &why);
    if (err != 0) {
        report(t, THROTTLE_FILE, err, why);
        return ROUND_UNFINISHED;
    }
    pthread_mutex_lock(&w->lock);
    bool busy = is_busy(t);
    if (!busy) {
        throttle_moves_ended(&t->moves, w->config.mirror, monotonic_ms(), /* forget= */ true);
        update_needs(t);
    }
    g_autoptr(GPtrArray) paths = throttle_ledger_pending(w->ledger, /* starting= */ false);
    pthread_mutex_unlock(&w->lock);
    for (guint i = 0; !busy && i < paths->len; busy = !may_go_on(t, last_ms))
        i = throttle_write(w, paths, i, (struct throttle_failures){t, report});
    pthread_mutex_lock(&w->lock);
    g_autoptr(GPtrArray) left = throttle_ledger_pending(w->ledger, /* starting= */ false);
    t->watching = !throttle_ledger_is_empty(w->ledger);
    pthread_mutex_unlock(&w->lock);
    g_hash_table_foreach_remove(t->reported, is_resolved, left);
    return busy ? ROUND_INTERRUPTED : left->len > 0 ? ROUND_UNFINISHED : ROUND_DONE;
}

/* Returns how long to wait for the next look. Reading takes at most a fiftieth of the time. */
static int64_t look(struct throttle *t)
{
    int64_t began_ms = monotonic_ms();
    pthread_mutex_lock(&t->turn);
    t->w.deadline_ms = began_ms + STEP_MS;
    AUTO_QUERY q;
    throttle_query_init(&t->w, &q);
    query_reread(&q, "/brokers/topics", NULL);
    pthread_mutex_unlock(&t->turn);
    return CLAMP((monotonic_ms() - began_ms) * 50, POLL_MS, MAX_RETRY_MS);
}

struct timers {
    int64_t look_ms, retry_ms; /* when they are due; INT64_MAX: no retry is */
    int64_t pause_ms;          /* before the last retry */
    int64_t rested_ms;         /* no round begins earlier: a large plan wakes the thread for each partition */
};

/* With the lock, which it releases meanwhile. */
static void run_round(struct throttle *t, struct timers *timers)
{
    struct settle *settle = t->w.config.settle;
    int64_t now = monotonic_ms();
    gen_t gen = t->gen;
    bool writes = t->urgent || now >= timers->retry_ms ||
                  throttle_moves_ended(&t->moves, t->w.config.mirror, now, /* forget= */ false);
    enum round result = ROUND_DONE;
    if (t->urgent)
        timers->pause_ms = 0;
    t->gen = 0;
    t->woken = t->urgent = false;
    pthread_mutex_unlock(&t->w.lock);
    if (writes) {
        gen = gen != 0 ? gen : settle_hold_now(settle);
        pthread_mutex_lock(&t->turn);
        t->w.gen = gen;
        result = tidy(t, 0);
        pthread_mutex_unlock(&t->turn);
        timers->pause_ms = result == ROUND_DONE ? 0 : CLAMP(timers->pause_ms * 2, POLL_MS, MAX_RETRY_MS);
        timers->retry_ms = result == ROUND_DONE ? INT64_MAX : monotonic_ms() + timers->pause_ms;
        timers->look_ms = monotonic_ms() + POLL_MS;
    } else if (gen == 0) {
        int64_t pause_ms = look(t);
        timers->look_ms = monotonic_ms() + pause_ms;
    }
    pthread_mutex_lock(&t->w.lock);
    timers->rested_ms = monotonic_ms() + MIN((monotonic_ms() - now) * 3, MAX_REST_MS);
    t->unfinished = timers->retry_ms != INT64_MAX;
    if (result == ROUND_INTERRUPTED)
        request_round(t, gen, /* urgent= */ true);
    if (gen != 0)
        settle_release(settle, gen);
}

static void *run(void *throttle)
{
    struct throttle *t = throttle;
    struct timers timers = {.retry_ms = INT64_MAX};
    pthread_setname_np(pthread_self(), "throttle");
    pthread_mutex_lock(&t->w.lock);
    while (!t->stopping) {
        int64_t due_ms = MAX(timers.rested_ms, t->woken ? 0 : MIN(timers.look_ms, timers.retry_ms));
        bool has_work = !is_busy(t) && (t->woken || t->watching);
        if (has_work && due_ms <= monotonic_ms())
            run_round(t, &timers);
        else
            sleeper_wait(&t->sleeper, &t->w.lock, has_work ? due_ms * 1000 : -1);
    }
    pthread_mutex_unlock(&t->w.lock);
    return NULL;
}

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
    request_round(t, commit->gen, /* urgent= */ brokers);
    sleeper_wake(&t->sleeper, &t->w.lock);
}

void throttle_settling(struct throttle *t)
{
    if (!t || !t->watching)
        return;
    pthread_mutex_lock(&t->w.lock);
    if (t->unfinished)
        wake_now(t);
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

/* ---- operations ---- */

struct first_failure {
    struct throttle *throttle;
    int err;
    char *why;
};

static void note_failure(void *failure, const char *path, int err, const char *why)
{
    struct first_failure *f = failure;
    if (err == EHOSTDOWN) { /* a dead broker must not stop its own drain */
        report(f->throttle, path, err, why);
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
    update_needs(t);
    g_autoptr(GPtrArray) paths = throttle_ledger_pending(t->w.ledger, starting);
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
    wake_now(t);
}

bool throttle_set(struct throttle *t, int64_t deadline_ms, struct throttle_rate rate, struct plan *plan)
{
    struct first_failure f = {.throttle = t};
    pthread_mutex_lock(&t->w.lock);
    int err = t->started || rate.bytes == 0 ? 0 : pthread_create(&t->thread, NULL, run, t);
    if (err != 0) {
        pthread_mutex_unlock(&t->w.lock);
        plan_refuse(plan, err, "cannot start a thread");
        return false;
    }
    t->started |= rate.bytes > 0;
    t->operations++;
    t->rate = rate;
    throttle_moves_renew(&t->moves);
    bool has_moves = rate.bytes > 0 && g_hash_table_size(t->moves.moves) > 0;
    pthread_mutex_unlock(&t->w.lock);

    take_turn(t, deadline_ms);
    f.err = has_moves ? throttle_read_moves(&t->w, &f.why) : 0;
    pthread_mutex_lock(&t->w.lock);
    if (has_moves && f.err == 0 && t->w.joined == 0)
        throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), /* forget= */ true);
    update_needs(t);
    pthread_mutex_unlock(&t->w.lock);
    if (f.err == 0)
        write_needs(t, /* starting= */ false, &f);
    end_turn(t);

    pthread_mutex_lock(&t->w.lock);
    t->operations--;
    wake_now(t);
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
    wake_now(t);
}

static const struct bytes *plan_in(const struct txn *txn)
{
    for (size_t i = txn->n_ops; i-- > 0;)
        if (strcmp(txn->ops[i].path, REASSIGN_PARTITIONS) == 0)
            return txn->ops[i].data;
    return NULL;
}

/* This cannot wait, because a hosted cluster's plans are made on the FUSE thread. */
void throttle_join(struct throttle *t, struct plan *plan)
{
    const struct bytes *document = t && plan->type == PLAN_TXN && !plan->carried_out ? plan_in(plan->txn) : NULL;
    if (!document)
        return;
    g_autoptr(GArray) entries = reassignment_entries(document);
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
        update_needs(t);
        g_autoptr(GPtrArray) paths = throttle_ledger_pending(t->w.ledger, /* starting= */ true);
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
        log_warning("the throttle stays in the cluster, because a move is running or a config could not be changed. No "
                    "later mount removes it; --check lists it when no move is running");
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
    if (t->watching)
        tidy(t, monotonic_ms() + LAST_MS);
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
