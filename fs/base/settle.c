#include "fs/base/settle.h"

#include <glib.h>
#include <pthread.h>

#define BACKGROUND_BIT (UINT64_C(1) << 63)

/* The pieces of work that hold one generation. */
struct count {
    uint32_t all;
    uint32_t foreground; /* those that are not background work */
    uint64_t progress;   /* `steps` of the barrier when one of them last got further */
    bool is_overdue;
};

struct settle_waiter {
    gen_t bound;
    void (*settled)(void *arg);
    void *arg;
    bool called; /* taken off the list; the call has been or is being made */
};

struct settle {
    pthread_mutex_t mutex;   /* protects all below; a leaf: no callback under it */
    gen_t oldest;            /* generation of counts[first] */
    GArray *counts;          /* struct count: one a generation from `oldest` to the current one */
    guint first;             /* elements before it are gone; compacted now and then */
    GPtrArray *waiters;      /* not yet called */
    pthread_cond_t released; /* a generation has lost its last foreground work */
    sem_t *progress;         /* may be NULL */
    uint64_t steps;          /* how often any foreground work has got further */
};

static struct count *count_of(struct settle *s, gen_t gen)
{
    g_assert(gen >= s->oldest && gen - s->oldest < s->counts->len - s->first);
    return &g_array_index(s->counts, struct count, s->first + (guint)(gen - s->oldest));
}

static gen_t current(const struct settle *s)
{
    return s->oldest + (s->counts->len - s->first) - 1;
}

/* Drops the generations at the front that nothing holds any more; the current one always stays. */
static void advance(struct settle *s)
{
    while (s->counts->len - s->first > 1 && count_of(s, s->oldest)->all == 0)
        s->first++, s->oldest++;
    if (s->first > 1024 && s->first > s->counts->len / 2) {
        g_array_remove_range(s->counts, 0, s->first);
        s->first = 0;
    }
}

/* Takes the waiters that are due off the list; NULL if there are none. Called with the mutex held. */
static GArray *take_due(struct settle *s)
{
    GArray *due = NULL;
    for (guint i = 0; i < s->waiters->len;) {
        struct settle_waiter *w = g_ptr_array_index(s->waiters, i);
        if (w->bound > s->oldest) {
            i++;
            continue;
        }
        if (!due)
            due = g_array_new(FALSE, FALSE, sizeof *w);
        w->called = true;
        g_array_append_val(due, *w); /* a copy: after the unlock settle_cancel() may free it */
        g_ptr_array_remove_index(s->waiters, i);
    }
    return due;
}

static void call_due(GArray *due)
{
    if (!due)
        return;
    for (guint i = 0; i < due->len; i++) {
        struct settle_waiter *w = &g_array_index(due, struct settle_waiter, i);
        w->settled(w->arg);
    }
    g_array_unref(due);
}

struct settle *settle_new(void)
{
    struct settle *s = g_new0(struct settle, 1);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&s->released, &monotonic);
    pthread_condattr_destroy(&monotonic);
    pthread_mutex_init(&s->mutex, NULL);
    s->counts = g_array_new(FALSE, TRUE, sizeof(struct count));
    s->waiters = g_ptr_array_new();
    s->oldest = 1;
    g_array_set_size(s->counts, 1);
    return s;
}

void settle_free(struct settle *s)
{
    if (!s)
        return;
    g_array_unref(s->counts);
    g_ptr_array_unref(s->waiters);
    pthread_cond_destroy(&s->released);
    pthread_mutex_destroy(&s->mutex);
    g_free(s);
}

/* The caller holds the mutex. */
static void hold(struct settle *s, gen_t gen)
{
    struct count *count = count_of(s, gen & ~BACKGROUND_BIT);
    count->all++;
    if (!(gen & BACKGROUND_BIT))
        count->foreground++;
}

/* The caller holds the mutex. */
static void release_foreground(struct settle *s, gen_t gen)
{
    struct count *count = count_of(s, gen);
    g_assert(count->foreground > 0);
    count->progress = ++s->steps;
    if (--count->foreground > 0)
        return;
    count->is_overdue = false;
    pthread_cond_broadcast(&s->released);
    if (s->progress && gen != current(s)) /* Nobody waits for the current generation. */
        sem_post(s->progress);
}

gen_t settle_hold_now(struct settle *s)
{
    pthread_mutex_lock(&s->mutex);
    gen_t gen = current(s);
    hold(s, gen);
    pthread_mutex_unlock(&s->mutex);
    return gen;
}

void settle_hold(struct settle *s, gen_t gen)
{
    pthread_mutex_lock(&s->mutex);
    hold(s, gen);
    pthread_mutex_unlock(&s->mutex);
}

gen_t settle_hold_oldest(struct settle *s)
{
    pthread_mutex_lock(&s->mutex);
    gen_t oldest = s->oldest;
    while (oldest < current(s) && (count_of(s, oldest)->foreground == 0 || count_of(s, oldest)->is_overdue))
        oldest++;
    hold(s, oldest);
    pthread_mutex_unlock(&s->mutex);
    return oldest;
}

void settle_release(struct settle *s, gen_t gen)
{
    GArray *due = NULL;
    pthread_mutex_lock(&s->mutex);
    if (!(gen & BACKGROUND_BIT))
        release_foreground(s, gen);
    gen &= ~BACKGROUND_BIT;
    struct count *count = count_of(s, gen);
    g_assert(count->all > count->foreground);
    if (--count->all == 0 && gen == s->oldest) {
        advance(s);
        due = take_due(s);
    }
    pthread_mutex_unlock(&s->mutex);
    call_due(due);
}

gen_t settle_begin(struct settle *s)
{
    pthread_mutex_lock(&s->mutex);
    g_array_set_size(s->counts, s->counts->len + 1);
    gen_t gen = current(s);
    advance(s);
    pthread_mutex_unlock(&s->mutex);
    return gen;
}

struct settle_waiter *settle_wait(struct settle *s, gen_t bound, void (*settled)(void *arg), void *arg)
{
    struct settle_waiter *w = g_new0(struct settle_waiter, 1);
    *w = (struct settle_waiter){.bound = bound, .settled = settled, .arg = arg};
    pthread_mutex_lock(&s->mutex);
    bool now = w->called = bound <= s->oldest;
    if (!now)
        g_ptr_array_add(s->waiters, w);
    pthread_mutex_unlock(&s->mutex);
    if (now)
        settled(arg);
    return w;
}

int settle_cancel(struct settle *s, struct settle_waiter *w)
{
    pthread_mutex_lock(&s->mutex);
    bool withdrawn = !w->called;
    if (withdrawn)
        g_ptr_array_remove(s->waiters, w);
    pthread_mutex_unlock(&s->mutex);
    g_free(w);
    return withdrawn;
}

/* ---- changes that wait ---- */

gen_t settle_background(gen_t gen)
{
    return gen | BACKGROUND_BIT;
}

gen_t settle_hold_background_now(struct settle *s)
{
    pthread_mutex_lock(&s->mutex);
    gen_t gen = current(s);
    hold(s, settle_background(gen));
    pthread_mutex_unlock(&s->mutex);
    return gen;
}

/* Older generations count too, because work with several causes takes the generation of the oldest. */
bool settle_change_is_done(struct settle *s, gen_t own, gen_t bound)
{
    bool is_done = true;
    pthread_mutex_lock(&s->mutex);
    for (gen_t gen = bound - 1; is_done && gen >= s->oldest; gen--) {
        const struct count *count = count_of(s, gen);
        is_done = count->foreground == 0 || (count->is_overdue && gen < own);
    }
    pthread_mutex_unlock(&s->mutex);
    return is_done;
}

/* The caller holds the mutex. */
static bool has_foreground(struct settle *s, gen_t bound)
{
    for (gen_t gen = s->oldest; gen < bound; gen++)
        if (count_of(s, gen)->foreground > 0)
            return true;
    return false;
}

bool settle_await_foreground(struct settle *s, int seconds)
{
    struct timespec deadline;
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += seconds;
    gen_t bound = settle_begin(s);
    int err = 0;
    pthread_mutex_lock(&s->mutex);
    while (err == 0 && has_foreground(s, bound))
        err = pthread_cond_timedwait(&s->released, &s->mutex, &deadline);
    pthread_mutex_unlock(&s->mutex);
    return err == 0;
}

void settle_post_progress_to(struct settle *s, sem_t *progress)
{
    pthread_mutex_lock(&s->mutex);
    s->progress = progress;
    pthread_mutex_unlock(&s->mutex);
}

void settle_note_progress(struct settle *s, gen_t gen)
{
    pthread_mutex_lock(&s->mutex);
    if (gen >= s->oldest)
        count_of(s, gen)->progress = ++s->steps;
    pthread_mutex_unlock(&s->mutex);
}

uint64_t settle_progress(struct settle *s, gen_t bound)
{
    uint64_t latest = 0;
    pthread_mutex_lock(&s->mutex);
    for (gen_t gen = s->oldest; gen < bound; gen++)
        latest = MAX(latest, count_of(s, gen)->progress);
    pthread_mutex_unlock(&s->mutex);
    return latest;
}

void settle_mark_overdue(struct settle *s)
{
    gen_t bound = settle_begin(s);
    pthread_mutex_lock(&s->mutex);
    for (gen_t gen = s->oldest; gen < bound; gen++) {
        struct count *count = count_of(s, gen);
        count->is_overdue = count->foreground > 0;
    }
    pthread_mutex_unlock(&s->mutex);
}
