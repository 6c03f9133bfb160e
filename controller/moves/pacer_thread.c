/*
 * The thread that starts waiting moves. Each round reads the cluster, fills the free places, and decides whether
 * `.state/settled` goes on waiting. Hosted brokers copy at once or never, so there each round only has to hold the
 * generation of the commit that woke it. Real brokers take their time, and the generation is kept while they copy.
 */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/own_moves.h"
#include "controller/bootstrap/poller.h"
#include "controller/moves/pacer_core.h"
#include "fs/base/explain.h"
#include "fs/store/store.h"

enum {
    MIN_POLL_MS = 100,
    BUSY_POLL_MS = 500,   /* at most, while a move waits for one that copies */
    IDLE_POLL_MS = 2000,  /* at most, otherwise */
    UNSEEN_MS = 35000,    /* until a move that was requested shows, or no longer holds a place */
    QUICK_MOVE_MS = 1000, /* a move with few messages ends within this time */
    READ_MS = 10000,
    FIRST_RETRY_MS = 500,
    MAX_RETRY_MS = 5000,
    PATIENCE_MS = 20000, /* how long `.state/settled` waits while moves cannot be started */
    MAX_CONFLICTS = 100,
};
#define NEVER INT64_MAX

/* The thread's own. */
struct pacing {
    struct pacer *pacer;
    int64_t poll_ms, retry_ms; /* when the cluster is read next, and when a failed start is repeated */
    int64_t started_ms;        /* when moves were last started */
    int64_t work_ms;           /* that the last poll cost the broker */
    int64_t pause_ms;          /* before that repetition */
    int64_t copying_ms;        /* as in struct own_moves */
    int read_err, start_err;   /* of the last attempts */
    int64_t trouble_ms;        /* since when one of them has been set */
    bool was_blocked;          /* at the end of the last round */
    GHashTable *said;          /* the set of the warnings and failures that have been logged for these plans */
};

G_GNUC_PRINTF(3, 4) static void say_once(struct pacing *s, int err, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *line = g_strdup_vprintf(fmt, args);
    va_end(args);
    if (g_hash_table_add(s->said, line))
        journal_error(s->pacer->config.errors, err, REASSIGN_PARTITIONS, "%s", line);
}

/* ---- reading ---- */

static void read_cluster(struct pacing *s)
{
    const struct readers_config *c = &s->pacer->config.readers->config;
    g_autofree char *why = NULL;
    s->read_err = 0;
    if (c->poller) {
        struct reading r = poller_read(c->poller, PART_TOPICS, monotonic_ms() + READ_MS);
        why = r.why;
        s->work_ms = r.work_us / 1000;
        s->read_err = r.err != 0 ? r.err : tree_unreadable(c->tree, REASSIGN_PARTITIONS, "moves", NULL);
    } else if (c->store && !c->source.health(c->source.ctx).up) {
        s->read_err = ETIMEDOUT;
    }
}

/* Moves that have just begun may be small. A poll takes at most a tenth of the time of the broker that answers it. */
static int64_t next_poll_ms(const struct pacing *s, bool has_waiting)
{
    int64_t now = monotonic_ms();
    if (!s->pacer->config.readers->config.poller || s->was_blocked || s->read_err != 0)
        return now + MAX(IDLE_POLL_MS, s->work_ms * 10);
    int64_t pause_ms = CLAMP((now - s->started_ms) / 10, MIN_POLL_MS, has_waiting ? BUSY_POLL_MS : IDLE_POLL_MS);
    return now + MAX(pause_ms, s->work_ms * 10);
}

/* ---- starting ---- */

static void skip(struct pacing *s, const struct waiting_move *m, int err, const char *why)
{
    struct pacer *p = s->pacer;
    journal_error(p->config.errors, err, REASSIGN_PARTITIONS, "the waiting move of %s-%d was skipped: %s", m->topic,
            m->partition, why);
    p->skipped++;
    pthread_mutex_lock(&p->lock);
    move_queue_remove(&p->queue, m->topic, m->partition);
    pthread_mutex_unlock(&p->lock);
}

/* On a hosted cluster, the plan is still to be committed. False: the controller has changed the file meanwhile. */
static bool commit(const struct pacer *p, struct plan *plan)
{
    if (plan->type != PLAN_TXN || plan->carried_out)
        return true;
    store_commit(p->config.store, p->config.settle, plan->txn);
    int rc = plan->txn->rc;
    completions_run(&plan->completions, rc == ZOK ? TXN_COMMITTED : TXN_NOT_COMMITTED);
    if (rc != ZOK)
        plan_refuse(plan, zerr_errno(rc), "the store has refused the change");
    return rc != ZBADVERSION && rc != ZNODEEXISTS && rc != ZNONODE;
}

static void note_started(struct pacing *s, const struct pacer_start *start, const char *warnings)
{
    struct pacer *p = s->pacer;
    g_auto(GStrv) lines = g_strsplit(warnings ? warnings : "", "\n", -1);
    for (char **line = lines; *line; line++)
        say_once(s, 0, "%s", *line);
    for (guint i = 0; i < start->moves->len; i++) {
        if (start->why_stale[i]) {
            skip(s, start->moves->pdata[i], ECANCELED, start->why_stale[i]);
            continue;
        }
        pthread_mutex_lock(&p->lock);
        move_queue_mark_started(&p->queue, start->moves->pdata[i]);
        pthread_mutex_unlock(&p->lock);
    }
    s->started_ms = s->copying_ms = monotonic_ms();
}

/* Starts `n` of the moves. A lasting refusal is about single partitions, which halving finds. 0, or the errno of a
 * failure that may pass. */
static int start_moves(struct pacing *s, void **moves, guint n)
{
    struct pacer *p = s->pacer;
    g_autoptr(GPtrArray) some = g_ptr_array_sized_new(n);
    for (guint i = 0; i < n; i++)
        g_ptr_array_add(some, moves[i]);
    g_autofree const char **why_stale = g_new0(const char *, n);
    struct pacer_start start = {.moves = some, .reviewed = p->reviewed, .why_stale = why_stale};
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    int attempts = 0;
    do {
        plan_clear(&plan);
        p->config.start(p->config.ctx, &start, &plan);
    } while (!commit(p, &plan) && ++attempts < MAX_CONFLICTS);
    if (plan.type != PLAN_REFUSE) {
        note_started(s, &start, plan.reason);
        return 0;
    }
    const char *why = plan.reason ? plan.reason : g_strerror(plan.err);
    if (!start.is_lasting) {
        say_once(s, plan.err, "cannot start the waiting moves, and will try again: %s", why);
        return plan.err;
    }
    if (n == 1) {
        skip(s, moves[0], plan.err, why);
        return 0;
    }
    completions_run(&plan.completions, TXN_NOT_COMMITTED);
    int err = start_moves(s, moves, n / 2);
    return err != 0 ? err : start_moves(s, moves + n / 2, n - n / 2);
}

/* With the turn. True: the queue has changed, so places may be free again. */
static bool fill_places(struct pacing *s)
{
    struct pacer *p = s->pacer;
    __attribute__((cleanup(places_clear))) struct places places = pacer_places(p);
    g_autoptr(GPtrArray) chosen = move_queue_choose(&p->queue, p->config.mirror, &places);
    s->start_err = chosen->len > 0 ? start_moves(s, chosen->pdata, chosen->len) : 0;
    s->pause_ms = s->start_err == 0 ? 0 : CLAMP(s->pause_ms * 2, FIRST_RETRY_MS, MAX_RETRY_MS);
    s->retry_ms = s->start_err == 0 ? NEVER : monotonic_ms() + s->pause_ms;
    return chosen->len > 0 && s->start_err == 0;
}

/* ---- how long `.state/settled` waits ---- */

static bool is_copying(struct pacing *s)
{
    struct pacer *p = s->pacer;
    if (!p->config.readers->config.client || s->read_err != 0)
        return false;
    g_autoptr(GArray) running = throttle_own_moves(p->config.throttle);
    struct own_moves moves = {.entries = running, .copying_ms = s->copying_ms};
    guint counted = running->len;
    bool is_pending = own_moves_pending(&moves, p->config.mirror, monotonic_ms());
    /* A move counts while it is listed, which is before and after its topic shows it. Its throttle goes only then. */
    bool has_unseen = running->len < counted && s->start_err == 0;
    s->copying_ms = moves.copying_ms;
    return is_pending || (has_unseen && monotonic_ms() - s->copying_ms < UNSEEN_MS);
}

/* With the turn. A plan that is held up by a failure must not look as if it had settled. */
static bool goes_on(struct pacing *s)
{
    struct pacer *p = s->pacer;
    int err = s->read_err != 0 ? s->read_err : s->start_err;
    bool copies = is_copying(s), waits = p->queue.waiting > 0;
    if (err == 0 || copies)
        s->trouble_ms = monotonic_ms();
    bool is_patient = err != 0 && monotonic_ms() - s->trouble_ms < PATIENCE_MS;
    bool is_blocked = waits && !copies && !is_patient;
    p->stalled = is_blocked ? err : 0;
    if (is_blocked && !s->was_blocked && p->config.readers->config.client)
        journal_error(p->config.errors, err, REASSIGN_PARTITIONS, "%u moves are still waiting, because %s",
                p->queue.waiting,
                err != 0 ? "they cannot be started now: see .state/source and the lines above"
                         : "their brokers are down, or busy with moves that cannot go on");
    s->was_blocked = is_blocked;
    return copies || is_patient;
}

/* ---- rounds ---- */

/* Returns whether `.state/settled` goes on waiting. `gen` is held by the caller. */
static bool run_round(struct pacing *s, gen_t gen)
{
    struct pacer *p = s->pacer;
    throttle_pause(p->config.throttle);
    bool reads = monotonic_ms() >= s->poll_ms;
    if (reads)
        read_cluster(s);
    pacer_take_turn(p);
    bool may_start = s->read_err == 0 && (s->retry_ms == NEVER || monotonic_ms() >= s->retry_ms);
    if (p->queue.waiting == 0) {
        s->start_err = 0;
        s->retry_ms = NEVER;
    }
    bool has_started = may_start && p->queue.waiting > 0 && fill_places(s);
    bool waits = goes_on(s) || has_started;
    int64_t poll_ms = next_poll_ms(s, p->queue.waiting > 0);
    s->poll_ms = reads ? poll_ms : MIN(s->poll_ms, poll_ms);
    pthread_mutex_lock(&p->lock);
    move_queue_forget_begun(&p->queue, p->config.mirror);
    pacer_show(p, gen);
    p->woken |= has_started;
    pthread_mutex_unlock(&p->lock);
    if (p->queue.waiting == 0)
        throttle_end_waiting(p->config.throttle);
    bool is_quick = p->config.readers->config.client && monotonic_ms() - s->started_ms < QUICK_MOVE_MS;
    bool starts_soon = is_quick && p->queue.waiting > 0;
    sem_post(&p->turn);
    throttle_resume(p->config.throttle, gen, starts_soon);
    return waits;
}

/* With the lock, which it releases meanwhile. */
static void run_held_round(struct pacing *s)
{
    struct pacer *p = s->pacer;
    struct settle *settle = p->config.settle;
    if (p->gen == 0)
        p->gen = settle_hold_now(settle);
    gen_t gen = p->gen, released = 0;
    settle_hold(settle, gen); /* an older cause can replace it meanwhile */
    if (p->hurried) {
        s->poll_ms = 0;
        s->retry_ms = NEVER;
    }
    p->woken = p->hurried = false;
    pthread_mutex_unlock(&p->lock);
    bool waits = run_round(s, gen);
    pthread_mutex_lock(&p->lock);
    if (!waits && !p->woken) {
        released = p->gen;
        p->gen = 0;
        p->is_pacing = p->queue.moves.length > 0;
    }
    pthread_mutex_unlock(&p->lock);
    settle_release(settle, gen);
    if (released != 0)
        settle_release(settle, released);
    pthread_mutex_lock(&p->lock);
}

void *pacer_run(void *pacer)
{
    struct pacer *p = pacer;
    g_autoptr(GHashTable) said = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    struct pacing s = {.pacer = p, .retry_ms = NEVER, .said = said};
    pthread_setname_np(pthread_self(), "pacer");
    pthread_mutex_lock(&p->lock);
    while (!p->stopping) {
        int64_t due_ms = MIN(s.poll_ms, s.read_err == 0 ? s.retry_ms : NEVER);
        if (p->is_pacing && (p->woken || due_ms <= monotonic_ms())) {
            run_held_round(&s);
        } else if (p->is_pacing) {
            sleeper_wait(&p->sleeper, &p->lock, due_ms * 1000);
        } else {
            g_hash_table_remove_all(said);
            sleeper_wait(&p->sleeper, &p->lock, -1);
            s = (struct pacing){.pacer = p, .retry_ms = NEVER, .said = said};
            s.started_ms = s.trouble_ms = s.copying_ms = monotonic_ms();
        }
    }
    pthread_mutex_unlock(&p->lock);
    return NULL;
}
