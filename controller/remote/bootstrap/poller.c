#include "controller/remote/bootstrap/poller_core.h"

#include <errno.h>
#include <malloc.h>
#include <string.h>
#include "controller/remote/client/request.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/move.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"

enum {
    RECONNECT_MS = 1000,
    STALL_MS = 3000, /* a failed reading that took this long has waited for a timeout */
    MOVES_POLL_MS = 200,
    SWEEP_SLICE = 200,
    SWEEP_BATCH = 10, /* parts whose requests are sent together; a write waits behind them */
};

static const struct part all_topics = {.path = (char *)PART_TOPICS};

static struct poller *of(struct store *s)
{
    return (struct poller *)s;
}

/* With the lock. False: the time has come. */
static bool wait_until(struct poller *p, int64_t deadline_ms)
{
    const struct timespec at = {.tv_sec = deadline_ms / 1000, .tv_nsec = deadline_ms % 1000 * 1000000};
    return (deadline_ms == NEVER ? pthread_cond_wait(&p->changed, &p->lock)
                                 : pthread_cond_timedwait(&p->changed, &p->lock, &at)) == 0;
}

/* ---- reading ---- */

static void publish(void *poller, struct commit *commit)
{
    struct poller *p = poller;
    if (!p->started) {
        mirror_apply(p->config.mirror, commit);
        return;
    }
    const struct txn *oldest = g_queue_peek_head(&p->settling); /* it waits for the commit's consequences too */
    gen_t now = settle_hold_now(p->config.settle);
    pthread_mutex_lock(&p->lock);
    oldest = oldest ? oldest : g_queue_peek_head(&p->barriers);
    pthread_mutex_unlock(&p->lock);
    commit->gen = oldest ? oldest->gen : now;
    p->config.store.feed(p->config.store.ctx, commit);
    settle_release(p->config.settle, now);
}

/* An open need not wait for the parts that are read ahead. */
static void note_part_read(void *poller)
{
    struct poller *p = poller;
    bool hides_topics = reader_hides_topics(p->reader);
    pthread_mutex_lock(&p->lock);
    p->hides_topics = hides_topics;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

static void log_omission(void *poller, const struct omission *o)
{
    const struct poller *p = poller;
    bool is_path = o->subject[0] == '/';
    const char *path = is_path ? o->subject : "/";
    g_autofree char *text = g_strdup_printf("cannot read %s: %s", is_path ? "it" : o->subject, o->why);
    /* The start of --run does not print what the cluster refuses or lacks, so its late readings do not either. */
    if (o->is_late && (o->err == EACCES || o->err == EOPNOTSUPP))
        journal_error_quietly(p->config.errors, o->err, path, text);
    else
        journal_error(p->config.errors, o->err == EHOSTDOWN ? ETIMEDOUT : o->err, path, "%s", text);
}

struct reading poller_read_parts(struct poller *p, const struct part *const *parts, guint n, bool current)
{
    bool controller_was_silent = reader_controller_is_silent(p->reader);
    struct reading r = reader_read(p->reader, parts, n, current);
    pthread_mutex_lock(&p->lock);
    /* When an outage has ended, an earlier timeout is no reason to refuse a write. Success alone does not show that,
     * because not every reading asks the controller. */
    bool cluster_responds = r.connected && !reader_controller_is_silent(p->reader);
    if (cluster_responds && (p->is_silent || controller_was_silent))
        g_clear_pointer(&p->stall, g_free);
    p->is_silent = !r.connected;
    pthread_mutex_unlock(&p->lock);
    if (r.err != 0) /* this round of settings is incomplete, so their age goes on counting */
        p->cycle_began = p->sweep_began = 0;
    if (!r.connected) {
        status_set_connection(p, r.why);
        g_queue_clear_full(&p->sweep, part_free);
        p->sweep_due = monotonic_ms() + g_random_int_range(RECONNECT_MS / 2, RECONNECT_MS * 3 / 2);
    } else if (parts[0] == &all_topics) {
        status_note_topics(p, r.why);
    }
    return r;
}

static struct reading read_part(struct poller *p, const struct part *part, bool current)
{
    return poller_read_parts(p, &part, 1, current);
}

/* Slices and other parts do not share a batch, because a config that a broker cannot encode ends the connection. */
static struct reading read_next(struct poller *p, GQueue *parts, guint most)
{
    g_autoptr(GPtrArray) batch = g_ptr_array_new_with_free_func(part_free);
    bool of_slices = ((const struct part *)parts->head->data)->topics != NULL;
    while (batch->len < most && parts->head && (((const struct part *)parts->head->data)->topics != NULL) == of_slices)
        g_ptr_array_add(batch, g_queue_pop_head(parts));
    return poller_read_parts(p, (const struct part *const *)batch->pdata, batch->len, false);
}

void poller_poll_topics(struct poller *p)
{
    struct zstat before, after;
    mirror_get(p->config.mirror, "/brokers/ids", NULL, &before);
    struct reading r = read_part(p, &all_topics, false);
    mirror_get(p->config.mirror, "/brokers/ids", NULL, &after);
    if (after.pzxid != before.pzxid)
        g_free(read_part(p, &(struct part){.path = (char *)"/config/brokers"}, false).why);
    if (p->config.refresh_ms > 0)
        p->topics_due = monotonic_ms() + schedule_topics_pause(&p->schedule, r.work_us);
    g_free(r.why);
}

static void poll_settings(struct poller *p)
{
    if (p->cycle.length == 0) {
        reader_list_settings(p->reader, POLL_SLICE, &p->cycle);
        p->cycle_parts = p->cycle.length;
        p->cycle_began = monotonic_ms();
    }
    struct reading r = read_next(p, &p->cycle, 1);
    if (p->cycle.length == 0)
        status_note_settings(p, p->cycle_began);
    else
        status_note_oldest_config(p);
    p->settings_due = monotonic_ms() + schedule_settings_pause(&p->schedule, r.work_us, p->cycle_parts);
    g_free(r.why);
}

/* ---- sweeps ---- */

static void answer_all(GQueue *txns)
{
    for (struct txn *txn; (txn = g_queue_pop_head(txns));)
        txn->done(txn, txn->arg);
}

static struct reading begin_sweep(struct poller *p)
{
    pthread_mutex_lock(&p->lock);
    while (p->barriers.length > 0)
        g_queue_push_tail(&p->settling, g_queue_pop_head(&p->barriers));
    pthread_mutex_unlock(&p->lock);
    struct reading r = read_part(p, &all_topics, true);
    if (!r.connected)
        return r;
    pthread_mutex_lock(&p->lock);
    p->moving = r.err == 0 && own_moves_pending(&p->own_moves, p->config.mirror, monotonic_ms());
    pthread_mutex_unlock(&p->lock);
    if (p->moving && p->lost_ms == NEVER) {
        p->sweep_due = monotonic_ms() + MOVES_POLL_MS + r.work_us / 50;
    } else {
        reader_list_settings(p->reader, SWEEP_SLICE, &p->sweep);
        p->sweep_began = monotonic_ms();
    }
    return r;
}

static void step_sweep(struct poller *p)
{
    bool begins = p->sweep.length == 0;
    struct reading r = begins ? begin_sweep(p) : read_next(p, &p->sweep, SWEEP_BATCH);
    bool last = !begins && p->sweep.length == 0;
    if (r.connected && r.err != 0 && p->settling.length > 0 && !client_is_stopping(p->config.client))
        journal_error(p->config.errors, r.err, "/.state/settled", "the tree may be stale: %s", r.why);
    if (r.connected && last) {
        status_set_connection(p, NULL);
        status_note_settings(p, p->sweep_began);
        malloc_trim(0);
    }
    bool ends = r.connected ? last && !p->moving : !status_in_reach(&p->base);
    if (ends)
        answer_all(&p->settling);
    g_free(r.why);
}

/* ---- the thread ---- */

static struct reading read_everything(struct poller *p)
{
    GQueue parts = G_QUEUE_INIT;
    struct reading r = read_part(p, &all_topics, true);
    int64_t began = monotonic_ms();
    reader_list_settings(p->reader, SWEEP_SLICE, &parts);
    while (r.err == 0 && parts.length > 0)
        r = read_next(p, &parts, SWEEP_BATCH);
    g_queue_clear_full(&parts, part_free);
    if (r.err == 0)
        status_note_settings(p, began);
    return r;
}

static void fail_job(struct job *job, const char *why)
{
    *job = (struct job){.result = {.err = ETIMEDOUT, .why = g_strdup(why)}, .done = true};
}

/* With the lock. The kernel lets one writer at a time into a file or directory, and those behind it must not each wait
 * for a timeout. A failed poll does not count: it may have been sent before the cluster came back. */
static void note_stall(struct poller *p, const char *why)
{
    g_free(p->stall);
    p->stall = g_strdup(why);
    p->stall_ms = monotonic_ms();
    for (struct job *job; (job = g_queue_pop_head(&p->jobs));)
        fail_job(job, why);
}

/* The slices bound the memory of the responses. */
static struct reading read_configs(struct poller *p, const GPtrArray *topics)
{
    struct reading r = {0};
    for (guint next = 0; r.err == 0 && next < topics->len;) {
        g_autoptr(GPtrArray) batch = g_ptr_array_new_with_free_func(part_free);
        while (batch->len < SWEEP_BATCH && next < topics->len) {
            struct part *slice = part_new(PART_TOPIC_CONFIGS);
            slice->topics = g_ptr_array_new();
            while (slice->topics->len < SWEEP_SLICE && next < topics->len)
                g_ptr_array_add(slice->topics, topics->pdata[next++]);
            g_ptr_array_add(batch, slice);
        }
        r = poller_read_parts(p, (const struct part *const *)batch->pdata, batch->len, /* current= */ true);
    }
    return r;
}

static struct reading read_for_job(struct poller *p, const struct job *job)
{
    if (job->read_unread)
        return job->read_unread(p, job);
    p->first_opens = 0;
    if (job->wants_omissions) {
        pthread_mutex_lock(&p->lock);
        g_clear_pointer(&p->omissions, g_ptr_array_unref);
        p->omissions = reader_omissions(p->reader);
        pthread_mutex_unlock(&p->lock);
        return (struct reading){0};
    }
    if (job->is_open)
        return opens_read(p, job);
    if (strcmp(job->path, "/") == 0)
        return read_everything(p);
    if (job->topics && strcmp(job->path, PART_TOPIC_CONFIGS) == 0)
        return read_configs(p, job->topics);
    return read_part(p, &(struct part){(char *)job->path, job->topics}, true);
}

static void run_job(struct poller *p)
{
    pthread_mutex_lock(&p->lock);
    p->running = g_queue_pop_head(&p->jobs);
    g_autofree char *path = p->running ? g_strdup(p->running->path) : NULL;
    g_autoptr(GPtrArray) topics = path && p->running->topics ? g_ptr_array_ref(p->running->topics) : NULL;
    struct job job = path ? *p->running : (struct job){0}; /* a copy, because its caller may give up */
    pthread_mutex_unlock(&p->lock);
    if (!path)
        return;
    job.path = path;
    int64_t began = monotonic_ms();
    struct reading r = read_for_job(p, &job);
    /* Before the waiter wakes, so that it frees its own array. ThreadSanitizer cannot see GLib's reference counts. */
    g_clear_pointer(&topics, g_ptr_array_unref);
    pthread_mutex_lock(&p->lock);
    if (r.err == ETIMEDOUT && monotonic_ms() - began >= STALL_MS && !job.is_open && !job.read_unread)
        note_stall(p, r.why);
    if (p->running)
        *p->running = (struct job){.result = r, .done = true};
    else
        g_free(r.why);
    p->running = NULL;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

static void apply_edits(struct poller *p)
{
    pthread_mutex_lock(&p->lock);
    GQueue edits = p->edits;
    g_queue_init(&p->edits);
    pthread_mutex_unlock(&p->lock);
    for (const GList *l = edits.head; l; l = l->next)
        reader_apply(p->reader, l->data);
    answer_all(&edits);
}

typedef void step(struct poller *p);

/* With the lock. The step that is due first. */
static step *next_step(const struct poller *p, int64_t *ret_due)
{
    bool lost = p->lost_ms != NEVER, sweeps = lost || p->settling.length + p->barriers.length > 0;
    *ret_due = MIN(p->topics_due, p->settings_due);
    if (sweeps && (lost || p->sweep_due <= *ret_due)) {
        *ret_due = p->sweep_due;
        return step_sweep;
    }
    if (*ret_due == p->topics_due)
        return poller_poll_topics;
    return p->awaits_first_poll ? p->first_poll : poll_settings;
}

/* Writers and polls take turns, so that neither starves. */
static void *run(void *poller)
{
    struct poller *p = poller;
    pthread_setname_np(pthread_self(), "poller");
    malloc_trim(0); /* the responses took more memory than the tree does */
    pthread_mutex_lock(&p->lock);
    while (!p->closing) {
        int64_t due;
        step *next = next_step(p, &due);
        bool is_due = due <= monotonic_ms();
        if (!is_due && p->jobs.length + p->edits.length == 0) {
            wait_until(p, due);
            continue;
        }
        pthread_mutex_unlock(&p->lock);
        apply_edits(p);
        run_job(p);
        if (is_due)
            next(p);
        pthread_mutex_lock(&p->lock);
    }
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

/* ---- other threads ---- */

struct reading poller_await_job(struct poller *p, struct job job, int64_t deadline_ms)
{
    pthread_mutex_lock(&p->lock);
    if (p->stall && monotonic_ms() - p->stall_ms < RECONNECT_MS)
        fail_job(&job, p->stall);
    else
        g_queue_push_tail(&p->jobs, &job);
    pthread_cond_broadcast(&p->changed);
    while (!job.done && !opens_is_served(p, &job) && !p->closing && wait_until(p, deadline_ms))
        ;
    g_queue_remove(&p->jobs, &job);
    if (p->running == &job)
        p->running = NULL;
    job.done |= opens_is_served(p, &job);
    if (!job.done) {
        job.result.err = explain(ETIMEDOUT, &job.result.why, "%s", p->trouble ?: "the cluster did not answer in time");
        p->is_silent |= job.is_open;
    }
    pthread_mutex_unlock(&p->lock);
    return job.result;
}

struct reading poller_read(struct poller *p, const char *path, int64_t deadline_ms)
{
    return poller_await_job(p, (struct job){.path = path}, deadline_ms);
}

struct reading poller_read_some(struct poller *p, const char *path, GPtrArray *topics, int64_t deadline_ms)
{
    return poller_await_job(p, (struct job){.path = path, .topics = topics}, deadline_ms);
}

GPtrArray *poller_omissions(struct poller *p, int64_t deadline_ms)
{
    struct reading r = poller_await_job(p, (struct job){.path = "/", .wants_omissions = true}, deadline_ms);
    pthread_mutex_lock(&p->lock);
    GPtrArray *omissions = r.err == 0 ? g_steal_pointer(&p->omissions) : NULL;
    pthread_mutex_unlock(&p->lock);
    g_free(r.why);
    return omissions;
}

bool poller_await_first_poll(struct poller *p, int64_t deadline_ms)
{
    pthread_mutex_lock(&p->lock);
    while (p->awaits_first_poll && wait_until(p, deadline_ms))
        ;
    bool has_ended = !p->awaits_first_poll;
    pthread_mutex_unlock(&p->lock);
    return has_ended;
}

bool poller_has_all_topics(struct poller *p)
{
    return reader_has_all_topics(p->reader);
}

void poller_await_moves(struct poller *p, const GArray *moves)
{
    pthread_mutex_lock(&p->lock);
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        reassignment_add(p->own_moves.entries, m->topic, m->partition, m->target);
    }
    reassignment_keep_last(p->own_moves.entries);
    p->own_moves.copying_ms = monotonic_ms();
    pthread_mutex_unlock(&p->lock);
}

static void submit(struct store *store, struct txn *txn)
{
    struct poller *p = of(store);
    pthread_mutex_lock(&p->lock);
    g_queue_push_tail(txn->refreshes ? &p->barriers : &p->edits, txn);
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

/* ---- life ---- */

static int load(struct store *store, node_visitor *visit, void *arg, char **ret_why)
{
    struct poller *p = of(store);
    const struct poller_config *c = &p->config;
    const struct reader_config reader = {c->servers, c->origin, c->cluster_id, c->client, c->mirror, p, publish,
            log_omission, c->scope, note_part_read, .defers_settings = p->first_poll != NULL};
    int rc = reader_open(&reader, &p->reader, ret_why);
    if (rc < 0)
        return rc;
    g_autoptr(Bytes) moves = lookup_data(c->mirror, REASSIGN_PARTITIONS);
    status_note_topics(p, bytes_error(moves) == ETIMEDOUT ? "the controller does not answer" : NULL);
    status_note_settings(p, monotonic_ms());
    status_set_connection(p, NULL);
    p->topics_due = p->settings_due = c->refresh_ms > 0 ? monotonic_ms() + c->refresh_ms : NEVER;
    p->hides_topics = reader_hides_topics(p->reader);
    p->awaits_first_poll = reader.defers_settings;
    if (p->polls_at_once)
        p->settings_due = monotonic_ms();
    return 0;
}

static int start(struct store *store)
{
    struct poller *p = of(store);
    p->started = true;
    int err = pthread_create(&p->thread, NULL, run, p);
    if (err != 0)
        p->started = false;
    return -err;
}

static void usage(struct store *store, struct store_usage *ret)
{
    *ret = (struct store_usage){0};
}

static void stop(struct store *store)
{
    struct poller *p = of(store);
    pthread_mutex_lock(&p->lock);
    p->closing = true;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
    if (p->started)
        pthread_join(p->thread, NULL);
    answer_all(&p->edits);
    answer_all(&p->settling);
    answer_all(&p->barriers);
}

struct poller *poller_new(const struct poller_config *config)
{
    static const struct store_ops ops = {.load = load,
            .start = start,
            .submit = submit,
            .usage = usage,
            .in_reach = status_in_reach,
            .polled = true,
            .is_outdated = opens_is_outdated,
            .refresh = opens_refresh,
            .close = stop};
    struct poller *p = g_new(struct poller, 1);
    pthread_condattr_t monotonic;
    *p = (struct poller){.base.ops = &p->ops,
            .ops = ops,
            .config = *config,
            .schedule.refresh_ms = config->refresh_ms,
            .own_moves.entries = reassignment_list_new(),
            .lost_ms = NEVER};
    pthread_mutex_init(&p->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&p->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    return p;
}

void poller_free(struct poller *p)
{
    reader_close(p->reader);
    g_queue_clear_full(&p->cycle, part_free);
    g_queue_clear_full(&p->sweep, part_free);
    g_array_unref(p->own_moves.entries);
    pthread_cond_destroy(&p->changed);
    pthread_mutex_destroy(&p->lock);
    g_clear_pointer(&p->omissions, g_ptr_array_unref);
    g_free(p->stall);
    g_free(p->address);
    g_free(p->since);
    g_free(p->trouble);
    g_free(p);
}

struct store *poller_store(struct poller *p)
{
    return &p->base;
}
