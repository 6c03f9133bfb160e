#include "fs/fuse/waits.h"

#include <time.h>
#include "fs/base/clock.h"
#include "fs/fuse/caller.h"
#include "fs/fuse/snapshot.h"

enum { LIMIT_MS = 10000 };

/* The kernel reports only a caller's first signal, which can be a harmless one. So the thread polls for signals. */
enum { POLL_MS = 50 };

struct wait {
    struct waiting_change change;
    gen_t bound;
    int64_t deadline_ms;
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

static void reply(struct mount *m, const struct waiting_change *change)
{
    *change->gen = settle_hold_background_now(m->settle);
    snapshots_expire(m); /* Other processes may have read `.state` while the work was half done. */
    change->reply(change->arg);
}

static bool is_done(struct mount *m, const struct wait *wait)
{
    return settle_change_is_done(m->settle, *wait->change.gen, wait->bound);
}

/* Returns true, after a warning, if the wait must end although its work is not done. */
static bool ends_early(struct mount *m, const struct wait *wait, bool closed)
{
    fuse_req_t req = wait->change.req;
    const char *why;
    if (closed) {
        why = "kafkafs is shutting down before its work is done";
    } else if (fuse_req_interrupted(req) && caller_has_signal(req)) {
        why = "a signal has ended the wait for its work. To wait for that: cat .state/settled";
    } else if (monotonic_ms() >= wait->deadline_ms) {
        settle_mark_overdue(m->settle);
        why = "its work is not done after 10 seconds. Later changes do not wait for this work, or for work that is "
              "stuck behind it. To wait for all of it: cat .state/settled";
    } else {
        return false;
    }
    journal_error(m->errors, 0, wait->change.path, "the change was made, but %s", why);
    return true;
}

/* ---- the thread ---- */

static void end_due_waits(struct mount *m, GQueue *waiting, bool closed)
{
    for (guint left = waiting->length; left > 0; left--) {
        struct wait *wait = g_queue_pop_head(waiting);
        WORK_FOR(wait->change.requester);
        if (is_done(m, wait) || ends_early(m, wait, closed)) {
            reply(m, &wait->change);
            g_free(wait);
        } else {
            g_queue_push_tail(waiting, wait);
        }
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
    const struct wait wait = {*change, settle_begin(m->settle), monotonic_ms() + LIMIT_MS};
    if (is_done(m, &wait)) {
        reply(m, change);
    } else if (!hand_over(w, &wait)) {
        ends_early(m, &wait, /* closed= */ true);
        reply(m, change);
    }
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
