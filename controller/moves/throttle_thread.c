/* The thread that removes the throttle when moves have ended, and repeats what has failed. */
#include <stdlib.h>
#include "controller/moves/throttle_core.h"
#include "fs/base/text.h"

enum {
    POLL_MS = 2000, /* a polled tree may be read only on demand */
    MAX_RETRY_MS = 60000,
    MAX_REST_MS = 1000,
    STEP_MS = 10000, /* for one request of the thread, with its readings */
};

/* ---- with the lock ---- */

bool throttle_is_busy(const struct throttle *t)
{
    return t->operations + t->w.joined > 0;
}

void throttle_update_needs(struct throttle *t)
{
    g_autoptr(GArray) needs = throttle_moves_needs(&t->moves, t->w.config.mirror, t->rate.bytes > 0);
    throttle_ledger_need(t->w.ledger, t->rate.bytes, needs);
    t->watching = !throttle_ledger_is_empty(t->w.ledger);
}

void throttle_request_round(struct throttle *t, gen_t gen, bool urgent)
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

void throttle_wake_now(struct throttle *t)
{
    gen_t gen = settle_hold_now(t->w.config.settle);
    if (t->watching)
        throttle_request_round(t, gen, /* urgent= */ true);
    sleeper_wake(&t->sleeper, &t->w.lock);
    settle_release(t->w.config.settle, gen);
}

/* ---- the thread ---- */

void throttle_report(void *throttle, const char *path, int err, const char *why)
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
    bool may = !throttle_is_busy(t) && (last_ms > 0 ? monotonic_ms() < last_ms : !t->stopping);
    pthread_mutex_unlock(&t->w.lock);
    t->w.deadline_ms = last_ms > 0 ? last_ms : monotonic_ms() + STEP_MS;
    return may;
}

enum round throttle_tidy(struct throttle *t, int64_t last_ms)
{
    struct throttle_writer *w = &t->w;
    g_autofree char *why = NULL;
    if (!may_go_on(t, last_ms))
        return ROUND_INTERRUPTED;
    int err = throttle_read_moves(w, &why);
    if (err != 0) {
        throttle_report(t, THROTTLE_FILE, err, why);
        return ROUND_UNFINISHED;
    }
    throttle_read_others(t, NULL);
    pthread_mutex_lock(&w->lock);
    bool busy = throttle_is_busy(t);
    if (!busy) {
        throttle_moves_ended(&t->moves, w->config.mirror, monotonic_ms(), /* forget= */ true);
        throttle_update_needs(t);
    }
    g_autoptr(GPtrArray) paths = throttle_ledger_pending(w->ledger, THROTTLE_WATCHED);
    pthread_mutex_unlock(&w->lock);
    for (guint i = 0; !busy && i < paths->len; busy = !may_go_on(t, last_ms))
        i = throttle_write(w, paths, i, (struct throttle_failures){t, throttle_report});
    pthread_mutex_lock(&w->lock);
    g_autoptr(GPtrArray) left = throttle_ledger_pending(w->ledger, THROTTLE_PENDING);
    t->watching = !throttle_ledger_is_empty(w->ledger);
    t->tidied_ms = monotonic_ms();
    pthread_mutex_unlock(&w->lock);
    g_hash_table_foreach_remove(t->reported, is_resolved, left);
    return busy ? ROUND_INTERRUPTED : left->len > 0 ? ROUND_UNFINISHED : ROUND_DONE;
}

/* When the next look is due. Reading takes at most a fiftieth of the time. */
static int64_t next_look_ms(int64_t began_ms)
{
    int64_t now = monotonic_ms();
    return now + CLAMP((now - began_ms) * 50, POLL_MS, MAX_RETRY_MS);
}

static void look(struct throttle *t)
{
    pthread_mutex_lock(&t->turn);
    t->w.deadline_ms = monotonic_ms() + STEP_MS;
    AUTO_QUERY q;
    throttle_query_init(&t->w, &q);
    if (query_reread(&q, "/brokers/topics", NULL) == 0)
        throttle_read_others(t, NULL);
    pthread_mutex_unlock(&t->turn);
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
    bool follows_others = throttle_ledger_is_shared(t->w.ledger) && timers->retry_ms == INT64_MAX;
    bool writes = t->urgent || now >= timers->retry_ms || follows_others ||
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
        result = throttle_tidy(t, 0);
        pthread_mutex_unlock(&t->turn);
        timers->pause_ms = result == ROUND_DONE ? 0 : CLAMP(timers->pause_ms * 2, POLL_MS, MAX_RETRY_MS);
        timers->retry_ms = result == ROUND_DONE ? INT64_MAX : monotonic_ms() + timers->pause_ms;
        timers->look_ms = follows_others ? MIN(next_look_ms(now), monotonic_ms() + STEP_MS) : monotonic_ms() + POLL_MS;
    } else if (gen == 0) {
        look(t);
        timers->look_ms = next_look_ms(now);
    }
    pthread_mutex_lock(&t->w.lock);
    timers->rested_ms = monotonic_ms() + MIN((monotonic_ms() - now) * 3, MAX_REST_MS);
    t->unfinished = timers->retry_ms != INT64_MAX || throttle_ledger_is_shared(t->w.ledger);
    if (result == ROUND_INTERRUPTED)
        throttle_request_round(t, gen, /* urgent= */ true);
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
        int64_t due_ms = MAX(MAX(timers.rested_ms, t->put_off_ms), t->woken ? 0 : MIN(timers.look_ms, timers.retry_ms));
        bool has_work = !throttle_is_busy(t) && !t->paused && (t->woken || t->watching);
        if (has_work && due_ms <= monotonic_ms())
            run_round(t, &timers);
        else
            sleeper_wait(&t->sleeper, &t->w.lock, has_work ? due_ms * 1000 : -1);
    }
    pthread_mutex_unlock(&t->w.lock);
    return NULL;
}

int throttle_start_thread(struct throttle *t)
{
    int err = t->started || t->stopping ? 0 : pthread_create(&t->thread, NULL, run, t);
    t->started |= err == 0 && !t->stopping;
    return err;
}

/* ---- for the pacer ---- */

void throttle_pause(struct throttle *t)
{
    pthread_mutex_lock(&t->turn);
    pthread_mutex_lock(&t->w.lock);
    t->paused = true;
    pthread_mutex_unlock(&t->w.lock);
    pthread_mutex_unlock(&t->turn);
}

/* Between small moves, tidying would keep places free for longer than the moves take, so it is put off. The thread
 * might then never get a turn, and a topic's lists would fill up. So from time to time the caller tidies. */
void throttle_resume(struct throttle *t, gen_t gen, bool starts_soon)
{
    enum { PUT_OFF_MS = 1000, MAX_UNTIDY_MS = 10000, MAX_UNTIDY_MOVES = 200 };
    enum round result = ROUND_DONE;
    pthread_mutex_lock(&t->turn);
    pthread_mutex_lock(&t->w.lock);
    bool forgets = !t->watching && !throttle_is_busy(t);
    bool has_ended = throttle_moves_ended(&t->moves, t->w.config.mirror, monotonic_ms(), forgets) && t->watching;
    bool is_overdue = g_hash_table_size(t->moves.moves) > t->moves.running + MAX_UNTIDY_MOVES ||
                      monotonic_ms() - t->tidied_ms > MAX_UNTIDY_MS;
    pthread_mutex_unlock(&t->w.lock);
    t->w.gen = gen;
    bool tidies = has_ended && (is_overdue || !starts_soon);
    if (tidies)
        result = throttle_tidy(t, 0);
    pthread_mutex_unlock(&t->turn);
    pthread_mutex_lock(&t->w.lock);
    t->paused = false;
    t->put_off_ms = starts_soon ? monotonic_ms() + PUT_OFF_MS : 0;
    if (tidies ? result != ROUND_DONE : has_ended)
        throttle_request_round(t, gen, /* urgent= */ true);
    sleeper_wake(&t->sleeper, &t->w.lock);
}
