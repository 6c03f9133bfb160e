#include "controller/brokers/engine/jobs.h"
#include <errno.h>
#include "controller/brokers/disk/log_names.h"
#include "fs/base/clock.h"
#include "fs/tree/work_report.h"

/* ---- from the worker's thread ---- */

/* A job under way; its end is a message. */
struct submitted {
    struct engine_msg msg; /* first */
    struct incarnation *inc;
    struct disk_job *job; /* owned */
    job_done done;
};

static void free_submitted(struct engine_msg *m)
{
    disk_job_free(((struct submitted *)m)->job);
    g_free(m);
}

/* Ends the worker of a log dir that has failed, so that others can lock the log dir. */
static void let_go_if_failed(struct incarnation *inc, int dir, gen_t gen)
{
    if (inc->dead || !inc->core || broker_dir_online(inc->core, dir) || !inc->dirs[dir].online)
        return;
    inc->dirs[dir].online = false;
    inc_end_worker(inc, dir, true, gen);
}

static void handle_done(struct engine *e, struct engine_msg *m)
{
    const struct submitted *s = (struct submitted *)m;
    struct incarnation *inc = s->inc;
    struct inc_dir *d = &inc->dirs[s->job->dir];

    g_queue_remove(&d->outstanding, s->job);
    d->last_answer_ms = monotonic_ms();
    d->hangs = false;
    if (d->silent) {
        d->silent = false;
        journal_error(e->config.errors, 0, d->path, "broker %d: the disk is responding again", inc->broker->id);
    }
    if (!inc->dead)
        s->done(inc, s->job, m->item.gen);
    let_go_if_failed(inc, s->job->dir, m->item.gen);
    inc_unref(inc);
}

/* If nobody waits for the job any more (fall_silent()), its end has the present generation. */
static void worker_done(void *ctx, struct disk_job *job)
{
    struct engine *e = ((struct incarnation *)ctx)->engine;
    struct submitted *s = job->owner;
    gen_t gen = job->gen, held_as = job->held_as;

    if (!atomic_exchange(&job->held, false))
        gen = held_as = settle_hold_now(e->config.settle);

    struct settle *settle = e->config.settle; /* the engine may be freed once it has the message */
    engine_post(e, &s->msg, gen);
    settle_release(settle, held_as);
}

static void worker_warn(void *ctx, const char *path, const char *entry, const char *why)
{
    struct incarnation *inc = ctx;
    g_autofree char *full = g_strdup_printf("%s/%s", path, entry);

    journal_error(inc->engine->config.errors, 0, full, "%s", why);
}

struct undeleted {
    struct engine_msg msg;   /* first */
    struct incarnation *inc; /* It lasts until the worker's end, which is a later message. */
    int dir;
    const char *cause; /* static */
    bool is_fatal;
    char entry[NAME_MAX + 1];
};

static void handle_undeleted(struct engine *e, struct engine_msg *m)
{
    const struct undeleted *u = (struct undeleted *)m;
    struct incarnation *inc = u->inc;
    g_autofree char *path = g_strdup_printf("%s/%s", inc->dirs[u->dir].path, u->entry);
    g_autofree char *why = g_strdup_printf("%s: %s", path, u->cause);

    g_hash_table_insert(inc->broker->undeleted, g_strdup(path), (char *)u->cause);
    journal_error(e->config.errors, 0, path, "broker %d cannot remove this directory: %s", inc->broker->id, u->cause);
    if (u->is_fatal && !inc->dead && inc->core)
        broker_dir_failed(inc->core, u->dir, why, m->item.gen);
    let_go_if_failed(inc, u->dir, m->item.gen);
}

static void worker_undeleted(void *ctx, int dir, const char *entry, const char *why, bool is_fatal)
{
    struct undeleted *u = engine_msg_new(sizeof *u, handle_undeleted, NULL);

    u->inc = ctx;
    u->dir = dir;
    u->cause = why;
    u->is_fatal = is_fatal;
    g_strlcpy(u->entry, entry, sizeof u->entry);
    engine_post_now(u->inc->engine, &u->msg);
}

struct worker_end {
    struct engine_msg msg; /* first */
    struct incarnation *inc;
    struct disk_worker *worker;
    int dir;
};

static void handle_worker_ended(struct engine *e, struct engine_msg *m)
{
    const struct worker_end *w = (struct worker_end *)m;
    struct inc_dir *d = &w->inc->dirs[w->dir];

    disk_worker_free(w->worker);
    w->inc->broker->old_parts--;
    if (atomic_exchange(&d->end_held, false))
        settle_release(e->config.settle, d->end_gen);
    d->hangs = d->silent = false;
    e->part_ended(w->inc->broker, m->item.gen);
    inc_unref(w->inc);
}

/* The last thing that the worker's thread does. */
static void worker_ended(void *ctx, int dir, struct disk_worker *worker)
{
    struct worker_end *w = engine_msg_new(sizeof *w, handle_worker_ended, NULL);

    w->inc = ctx;
    w->worker = worker;
    w->dir = dir;
    engine_post_now(w->inc->engine, &w->msg);
}

/* ---- submission ---- */

int inc_start_worker(struct incarnation *inc, int dir)
{
    struct inc_dir *d = &inc->dirs[dir];
    struct disk_worker_config config = {.path = d->path,
            .watcher = inc->engine->watcher,
            .settle = inc->engine->config.settle,
            .watch_key = inc->key,
            .dir = dir,
            .delete_delay_ms = inc->config->file_delete_delay_ms,
            .ctx = inc,
            .done = worker_done,
            .warn = worker_warn,
            .undeleted = worker_undeleted,
            .ended = worker_ended};

    return disk_worker_new(&config, &d->worker);
}

void inc_submit_job(struct incarnation *inc, int dir, struct disk_job *job, job_done done, gen_t gen)
{
    struct inc_dir *d = &inc->dirs[dir];
    struct submitted *s = engine_msg_new(sizeof *s, handle_done, free_submitted);

    s->inc = inc_ref(inc);
    s->job = job;
    s->done = done;
    job->owner = s;
    job->dir = dir;
    job->gen = gen;
    job->held_as = inc_held_as(inc, gen);
    job->submitted_ms = monotonic_ms();
    if (!d->silent) {
        settle_hold(inc->engine->config.settle, job->held_as);
        atomic_store(&job->held, true);
    }
    settle_begin(inc->engine->config.settle); /* A later change must not take this job for its own work. */
    g_queue_push_tail(&d->outstanding, job);
    if (d->worker) {
        disk_worker_submit(d->worker, job);
        return;
    }
    job->err = -ECANCELED;
    job->why = g_strdup_printf("%s: offline", d->path);
    if (job->batch)
        disk_batch_fail(job->batch, 0, -ECANCELED, g_strdup("offline"));
    worker_done(inc, job);
}

void inc_end_worker(struct incarnation *inc, int dir, bool abrupt, gen_t gen)
{
    struct inc_dir *d = &inc->dirs[dir];

    if (!d->worker)
        return;
    inc_ref(inc); /* until it has ended */
    inc->broker->old_parts++;
    d->end_gen = inc_held_as(inc, gen);
    d->end_ms = monotonic_ms();
    if (!d->silent) {
        settle_hold(inc->engine->config.settle, d->end_gen);
        atomic_store(&d->end_held, true);
    }
    disk_worker_end(g_steal_pointer(&d->worker), abrupt);
}

/* ---- a look at what is there ---- */

static void look_done(struct incarnation *inc, struct disk_job *job, gen_t gen)
{
    char topic[NAME_MAX + 1];
    int32_t partition;

    if (job->err) {
        if (job->failed)
            broker_dir_failed(inc->core, job->dir, job->why, gen);
        return;
    }
    for (guint i = 0; i < job->names->len; i++)
        if (log_name_parse(g_ptr_array_index(job->names, i), topic, &partition) == LOG_CURRENT)
            broker_log_removed(inc->core, job->dir, topic, partition);
}

struct log_names {
    GPtrArray *names;
    int dir;
};

static bool add_name(void *arg, const struct replica_view *view)
{
    struct log_names *l = arg;

    if (view->dir == l->dir)
        g_ptr_array_add(l->names, g_strdup_printf("%s-%d", view->topic->name, view->partition));
    return true;
}

static GPtrArray *names_in(struct incarnation *inc, int dir)
{
    struct log_names l = {.names = g_ptr_array_new_with_free_func(g_free), .dir = dir};

    broker_each_replica(inc->core, add_name, &l);
    return l.names;
}

void inc_look(struct incarnation *inc, int dir, GPtrArray *names, gen_t gen)
{
    if (!inc->core || !inc->dirs[dir].worker) {
        if (names)
            g_ptr_array_unref(names);
        return;
    }
    struct disk_job *job = disk_job_new(JOB_LOOK);
    job->names = names ? names : names_in(inc, dir);
    inc_submit_job(inc, dir, job, look_done, gen);
}

/* ---- silence ---- */

#define DISKS "/disks" /* in a work report, with a log dir's path as the name */

static void fail_writers(const struct incarnation *inc, const struct inc_dir *d)
{
    g_autofree char *why = g_strdup_printf(
            "the change stays stored, but its work has made no progress for 10 seconds, because the disk of %s hangs "
            "(broker %d). The work goes on when it responds; to wait for it: cat .state/settled",
            d->path, inc->broker->id);

    work_report_fail(ETIMEDOUT, DISKS, d->path, why);
}

void inc_need_disks(struct incarnation *inc, gen_t gen)
{
    for (const struct inc_dir *d = inc->dirs; d < inc->dirs + inc->n_dirs; d++) {
        work_report_await_for(gen, DISKS, d->path);
        if (d->hangs)
            fail_writers(inc, d);
    }
}

/* The changes that need the disk fail. The others no longer wait for this broker. */
static void begin_hang(struct incarnation *inc, struct inc_dir *d)
{
    d->hangs = true;
    fail_writers(inc, d);
    inc_demote_holds(inc);
    settle_mark_overdue(inc->engine->config.settle);
}

static void give_up(struct engine *e, struct disk_job *job)
{
    if (atomic_exchange(&job->held, false))
        settle_release(e->config.settle, job->held_as);
}

static void fall_silent(struct incarnation *inc, struct inc_dir *d)
{
    struct engine *e = inc->engine;

    d->silent = true;
    journal_error(e->config.errors, ETIMEDOUT, d->path,
            "broker %d: the disk has not responded for %d s, so .state/settled no longer waits for it", inc->broker->id,
            DISK_SILENCE_MS / 1000);
    for (GList *l = d->outstanding.head; l; l = l->next)
        give_up(e, l->data);
    if (atomic_exchange(&d->end_held, false))
        settle_release(e->config.settle, d->end_gen);
    inc_drop_holds(inc);
}

/* Since when the engine has been waiting for this log dir; -1: it does not wait. */
static int64_t waiting_since(struct inc_dir *d)
{
    const struct disk_job *head = g_queue_peek_head(&d->outstanding);

    if (d->silent)
        return -1;
    if (head) /* during a long job the worker shows that it is alive */
        return MAX(MAX(head->submitted_ms, d->last_answer_ms), d->worker ? disk_worker_alive_ms(d->worker) : 0);
    return atomic_load(&d->end_held) ? d->end_ms : -1;
}

int64_t engine_watch_disks(struct engine *e, int64_t now)
{
    int64_t next = -1;

    for (guint i = 0; i < e->incs->len; i++) {
        struct incarnation *inc = g_ptr_array_index(e->incs, i);
        for (size_t k = 0; k < inc->n_dirs; k++) {
            struct inc_dir *d = &inc->dirs[k];
            int64_t since = waiting_since(d);
            if (since < 0)
                continue;
            if (now - since < OVERDUE_MS) /* A long job can come to life again. */
                d->hangs = false;
            else if (!d->hangs)
                begin_hang(inc, d);
            int64_t due = since + (d->hangs ? DISK_SILENCE_MS : OVERDUE_MS);
            if (now >= due)
                fall_silent(inc, d);
            else if (next < 0 || due < next)
                next = due;
        }
    }
    return next;
}
