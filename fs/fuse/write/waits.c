#include "fs/fuse/write/waits.h"

#include <errno.h>
#include <time.h>
#include "fs/base/clock.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/state/snapshot.h"
#include "fs/tree/work_report.h"

/* Hosted brokers notice a hanging disk first, and know which of the waiting changes need it. */
enum { HOSTED_LIMIT_MS = OVERDUE_MS + 2000 };

/* The kernel reports only a caller's first signal, which can be a harmless one. So the thread polls for signals. */
enum { POLL_MS = 50 };

struct wait {
    struct waiting_change change;
    gen_t bound;
    int64_t deadline_ms;
    uint64_t progress; /* settle_progress() when the deadline was set */
};

struct waits {
    struct mount *mount;
    pthread_t thread;
    bool has_thread;
    sem_t wake;
    pthread_mutex_t lock; /* protects the members below */
    GQueue arrived;       /* struct wait, until the thread takes them */
    bool closed;
};

/* ---- one wait ---- */

struct work_watch waits_watch(const struct mount *m, gen_t gen)
{
    const struct store *store = m->config.store;
    return (struct work_watch){.report = m->waits && !m->raw ? work_report_new(gen) : NULL,
            .store_failures = store->failures,
            .store_shortages = store->shortages};
}

static bool has_store_failed(const struct store *store, const struct work_watch *w)
{
    /* A deletion has space reserved for it, although other work that the controller retries meanwhile may not fit. */
    return store->failures != w->store_failures || (store->shortages != w->store_shortages && !w->makes_room);
}

/* Replies with `err`, or else with an error if the work was dropped. */
static void reply(struct mount *m, const struct waiting_change *change, int err, const char *why)
{
    g_autofree char *refusal = work_report_refusal(change->watch->report, &err);
    if (change->watch->report && has_store_failed(m->config.store, change->watch)) {
        err = EIO;
        why = "the change stays stored, but the store has failed or is full, so its work may not be done; see "
              ".state/status";
    } else if (refusal) {
        why = refusal;
    }
    if (why)
        journal_error(m->errors, err, change->path, "%s", why);
    *change->gen = settle_hold_background_now(m->settle);
    snapshots_expire(m); /* Other processes may have read `.state` while the work was half done. */
    change->reply(change->arg, err, why);
}

static bool is_done(struct mount *m, const struct wait *wait)
{
    return settle_change_is_done(m->settle, *wait->change.gen, wait->bound);
}

/* Progress does not count while a disk hangs that the change needs, because it is only that of retries. */
static bool needs_hanging_disk(const struct mount *m, const struct wait *wait)
{
    int err = 0;
    g_free(work_report_refusal(wait->change.watch->report, &err));
    return err == ETIMEDOUT || store_hangs(m->config.store);
}

/* kafkafs cannot see the progress of a live cluster's work, so there the limit is for the whole wait. */
static bool has_timed_out(struct mount *m, struct wait *wait)
{
    uint64_t progress = m->config.is_live ? 0 : settle_progress(m->settle, wait->bound);
    if (progress > wait->progress && !needs_hanging_disk(m, wait)) {
        wait->progress = progress;
        wait->deadline_ms = monotonic_ms() + HOSTED_LIMIT_MS;
    }
    return monotonic_ms() >= wait->deadline_ms;
}

static void time_out(struct mount *m, const struct wait *wait)
{
    const struct waiting_change *change = &wait->change;
    settle_mark_overdue(m->settle);
    if (!m->config.is_live && is_done(m, wait)) /* Only the work of earlier changes is left. */
        reply(m, change, 0, NULL);
    else if (change->watch->report && !m->config.is_live)
        reply(m, change, ETIMEDOUT,
                "the change stays stored, but its work has made no progress for 10 seconds. Check the disks of the "
                "brokers and of the cluster directory. The work goes on when they respond; to wait for it: cat "
                ".state/settled");
    else
        reply(m, change, 0,
                "the change was made, but its work is not done after 10 seconds. Later changes do not wait for this "
                "work, or for work that is stuck behind it. To wait for all of it: cat .state/settled");
}

/* Replies, and returns true, if the wait is over. */
static bool end_if_due(struct mount *m, struct wait *wait, bool closed)
{
    const struct waiting_change *change = &wait->change;
    if (is_done(m, wait))
        reply(m, change, 0, NULL);
    else if (closed)
        reply(m, change, 0, "the change was made, but kafkafs is shutting down before its work is done");
    else if (fuse_req_interrupted(change->req) && caller_has_signal(change->req))
        reply(m, change, 0,
                "the change was made, but a signal has ended the wait for its work. To wait for that: cat "
                ".state/settled");
    else if (has_timed_out(m, wait))
        time_out(m, wait);
    else
        return false;
    return true;
}

/* ---- the thread ---- */

static void end_due_waits(struct mount *m, GQueue *waiting, bool closed)
{
    for (guint left = waiting->length; left > 0; left--) {
        struct wait *wait = g_queue_pop_head(waiting);
        WORK_FOR(wait->change.requester);
        if (end_if_due(m, wait, closed))
            g_free(wait);
        else
            g_queue_push_tail(waiting, wait);
    }
}

static void sleep_until_woken(struct waits *w, bool polls)
{
    int64_t due_ms = monotonic_ms() + POLL_MS;
    const struct timespec due = {.tv_sec = due_ms / 1000, .tv_nsec = due_ms % 1000 * 1000000};
    if (polls)
        sem_clockwait(&w->wake, CLOCK_MONOTONIC, &due);
    else
        sem_wait(&w->wake);
}

static void *run(void *waits)
{
    struct waits *w = waits;
    GQueue waiting = G_QUEUE_INIT;
    pthread_setname_np(pthread_self(), "wait");
    for (bool closed = false; !closed;) {
        sleep_until_woken(w, waiting.length > 0);
        pthread_mutex_lock(&w->lock);
        while (w->arrived.length > 0)
            g_queue_push_tail(&waiting, g_queue_pop_head(&w->arrived));
        closed = w->closed;
        pthread_mutex_unlock(&w->lock);
        end_due_waits(w->mount, &waiting, closed);
    }
    return NULL;
}

/* ---- other threads ---- */

/* Returns false if the thread takes no more waits. */
static bool hand_over(struct waits *w, const struct wait *wait)
{
    pthread_mutex_lock(&w->lock);
    bool is_open = !w->closed;
    if (is_open)
        g_queue_push_tail(&w->arrived, g_memdup2(wait, sizeof *wait));
    pthread_mutex_unlock(&w->lock);
    sem_post(&w->wake);
    return is_open;
}

void waits_add(struct waits *w, const struct waiting_change *change)
{
    struct mount *m = w->mount;
    settle_release(m->settle, settle_background(*change->gen));
    struct wait wait = {
            *change, settle_begin(m->settle), monotonic_ms() + (m->config.is_live ? OVERDUE_MS : HOSTED_LIMIT_MS), 0};
    if (is_done(m, &wait) || !hand_over(w, &wait))
        end_if_due(m, &wait, /* closed= */ true);
}

int waits_new(struct mount *m, struct waits **ret)
{
    struct waits *w = g_new0(struct waits, 1);
    w->mount = m;
    sem_init(&w->wake, 0, 0);
    pthread_mutex_init(&w->lock, NULL);
    settle_post_progress_to(m->settle, &w->wake);
    *ret = w;
    int err = pthread_create(&w->thread, NULL, run, w);
    w->has_thread = err == 0;
    return -err;
}

void waits_close(struct waits *w)
{
    if (!w)
        return;
    pthread_mutex_lock(&w->lock);
    w->closed = true;
    pthread_mutex_unlock(&w->lock);
    sem_post(&w->wake);
}

void waits_free(struct waits *w)
{
    if (!w)
        return;
    waits_close(w);
    if (w->has_thread)
        pthread_join(w->thread, NULL);
    settle_post_progress_to(w->mount->settle, NULL);
    pthread_mutex_destroy(&w->lock);
    sem_destroy(&w->wake);
    g_free(w);
}
