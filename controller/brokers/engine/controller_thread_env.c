/* The environment of the candidates in production: mirror, store, brokers, clock, journals. Controller thread. */
#include "controller/brokers/engine/controller_thread_core.h"
#include "fs/base/clock.h"
#include "fs/tree/mirror.h"
#include "fs/tree/work_report.h"

#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

/* ---- reads ---- */

static int env_get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    const struct candidate *me = ctx;
    return mirror_get(me->thread->config.mirror, path, ret_data, ret_stat);
}

static GPtrArray *env_children(void *ctx, const char *path)
{
    const struct candidate *me = ctx;
    return mirror_children(me->thread->config.mirror, path);
}

static GArray *env_below(void *ctx, const char *path, const char *name)
{
    const struct candidate *me = ctx;
    return mirror_below(me->thread->config.mirror, path, name);
}

static GHashTable *env_commits_in(void *ctx, GHashTable *topics)
{
    const struct candidate *me = ctx;
    return mirror_parents_of(me->thread->config.mirror, topics);
}

/* ---- writes ---- */

/* Store thread. */
static void txn_done(struct txn *txn, void *arg)
{
    struct controller_thread *t = arg;
    if (atomic_fetch_sub(&t->running, 1) == 1) {
        sem_post(&t->run_done);
    }
}

bool thread_owns(const struct controller_thread *t, const struct txn *txn)
{
    return txn && txn->done == txn_done && txn->arg == t;
}

static void env_run(void *ctx, struct txn **txns, size_t n)
{
    const struct candidate *me = ctx;
    struct controller_thread *t = me->thread;
    atomic_store(&t->running, n);
    for (size_t i = 0; i < n; i++) {
        txns[i]->session = me->session;
        txns[i]->origin = TXN_INTERNAL;
        txns[i]->gen = t->gen;
        txns[i]->done = txn_done;
        txns[i]->arg = t;
        store_submit(t->config.store, txns[i]);
    }
    TEMP_FAILURE_RETRY(sem_wait(&t->run_done));
}

/* ---- brokers ---- */

static void env_send(void *ctx, int32_t broker_id, int64_t broker_epoch, struct control_request *request)
{
    const struct candidate *me = ctx;
    struct controller_thread *t = me->thread;
    t->link.request(t->link.ctx, me->broker_id, broker_id, broker_epoch, request, t->gen);
}

static void env_respond(void *ctx, struct broker_request *request)
{
    const struct candidate *me = ctx;
    struct controller_thread *t = me->thread;
    t->link.respond(t->link.ctx, request, t->gen);
}

static char *env_broker_fault(void *ctx, int32_t broker_id)
{
    const struct candidate *me = ctx;
    const struct broker_link *link = &me->thread->link;
    return link->fault(link->ctx, broker_id);
}

static bool env_has_fault(void *ctx, const char *line)
{
    const struct candidate *me = ctx;
    return faults_have_text(me->thread->config.faults, line);
}

/* ---- time and chance ---- */

static int64_t env_now_ms(void *ctx)
{
    return wall_time_ms();
}

static int64_t env_monotonic_us(void *ctx)
{
    return g_get_monotonic_time();
}

static uint32_t env_random(void *ctx)
{
    uint32_t bits;
    return getrandom(&bits, sizeof bits, 0) == sizeof bits ? bits : g_random_int();
}

static void env_timer(void *ctx, int64_t delay_ms)
{
    struct candidate *me = ctx;
    me->timer_ms = delay_ms < 0 ? -1 : monotonic_ms() + delay_ms;
}

/* ---- people ---- */

G_GNUC_PRINTF(2, 3) static void env_event(void *ctx, const char *fmt, ...)
{
    const struct candidate *me = ctx;
    va_list args;
    va_start(args, fmt);
    journal_event_va(me->thread->config.events, fmt, args);
    va_end(args);
}

G_GNUC_PRINTF(4, 5) static void env_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
    const struct candidate *me = ctx;
    va_list args;
    va_start(args, fmt);
    journal_error_va(me->thread->config.errors, err, path, fmt, args);
    va_end(args);
}

static bool env_unclean_default(void *ctx)
{
    const struct candidate *me = ctx;
    return atomic_load(me->unclean_default);
}

struct controller_env candidate_env(struct candidate *candidate)
{
    return (struct controller_env){
            .ctx = candidate,
            .dialect = candidate->thread->config.dialect,
            .full_logs = candidate->thread->config.full_logs,
            .get = env_get,
            .children = env_children,
            .below = env_below,
            .commits_in = env_commits_in,
            .run = env_run,
            .send = env_send,
            .respond = env_respond,
            .broker_fault = env_broker_fault,
            .has_fault = env_has_fault,
            .unclean_default = env_unclean_default,
            .now_ms = env_now_ms,
            .monotonic_us = env_monotonic_us,
            .random = env_random,
            .timer = env_timer,
            .event = env_event,
            .error = env_error,
            .dropped = work_report_drop,
    };
}
