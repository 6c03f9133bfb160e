#include "fs/fuse/terminal/progress.h"

#include <pthread.h>
#include "fs/base/sleeper.h"
#include "fs/base/worker.h"

enum { SILENT_US = 2 * G_USEC_PER_SEC, UPDATE_US = G_USEC_PER_SEC };
/* A question reads from the brokers, so at most a fifth of the time is spent in one. */
enum { PAUSE_FACTOR = 4 };

struct progress_reader {
    struct progress *progress;
    struct requester requester;
    int64_t began_us, due_us;
    bool is_shown;
};

struct progress {
    const struct policy *policy;
    struct notices *notices;
    struct worker *worker;
    struct state_question question;

    pthread_mutex_t lock; /* protects all below, and the readers */
    struct sleeper sleeper;
    GPtrArray *readers; /* those that still wait */
    char *text;         /* the last answer; NULL if there is none for the present readers */
    int64_t asked_us, next_question_us;
    bool is_running, is_asking, is_stopping;
};

static void show(struct progress *p, struct progress_reader *r, int64_t now_us)
{
    g_autofree char *line = g_strdup_printf("%s (%d s)", p->text ? p->text : "waiting for earlier changes",
            (int)((now_us - r->began_us) / G_USEC_PER_SEC));
    notices_show_progress(p->notices, &r->requester, line);
    r->is_shown = true;
}

static void answered(struct state_question *question, const struct state_answer *answer)
{
    struct progress *p = (void *)((char *)question - offsetof(struct progress, question));
    int64_t now_us = g_get_monotonic_time();
    pthread_mutex_lock(&p->lock);
    g_clear_pointer(&p->text, g_free);
    if (answer->err == 0 && p->readers->len > 0)
        p->text = g_strndup(answer->shared ? answer->shared->data : answer->data, answer->len);
    p->next_question_us = now_us + PAUSE_FACTOR * (now_us - p->asked_us);
    p->is_asking = false;
    for (guint i = 0; i < p->readers->len; i++) {
        struct progress_reader *r = p->readers->pdata[i];
        if (now_us >= r->began_us + SILENT_US)
            show(p, r, now_us);
    }
    pthread_mutex_unlock(&p->lock);
}

/* The answer can come at once, on this thread, so the lock is released meanwhile. */
static void ask(struct progress *p, int64_t now_us)
{
    p->is_asking = true;
    p->asked_us = now_us;
    p->question = (struct state_question){
            .query = STATE_READ, .path = "/.state/settled", .epoch = UINT64_MAX, .answer = answered};
    pthread_mutex_unlock(&p->lock);
    p->policy->ask(p->policy->ctx, &p->question);
    pthread_mutex_lock(&p->lock);
}

/* Updates the readers that are due, and returns when the next one is. */
static int64_t update(struct progress *p)
{
    int64_t now_us = g_get_monotonic_time(), next_us = now_us + SILENT_US;
    bool may_ask = !p->is_asking && now_us >= p->next_question_us, asks = false;
    for (guint i = 0; i < p->readers->len; i++) {
        struct progress_reader *r = p->readers->pdata[i];
        if (r->due_us <= now_us) {
            r->due_us = now_us + UPDATE_US;
            asks = may_ask;
            if (!may_ask) /* Otherwise the answer shows the line. */
                show(p, r, now_us);
        }
        next_us = MIN(next_us, r->due_us);
    }
    if (asks)
        ask(p, now_us);
    return next_us;
}

static void update_while_readers_wait(void *progress, GPtrArray *unused)
{
    struct progress *p = progress;
    pthread_mutex_lock(&p->lock);
    while (p->readers->len > 0 && !p->is_stopping) {
        int64_t next_us = update(p);
        if (!p->is_stopping)
            sleeper_wait(&p->sleeper, &p->lock, next_us);
    }
    p->is_running = false;
    pthread_mutex_unlock(&p->lock);
}

struct progress_reader *progress_begin(struct progress *p)
{
    const struct requester requester = notices_requester(p->notices);
    if (requester.tty == NO_TTY)
        return NULL;
    int64_t now_us = g_get_monotonic_time();
    struct progress_reader *r = g_new(struct progress_reader, 1);
    *r = (struct progress_reader){
            .progress = p, .requester = requester, .began_us = now_us, .due_us = now_us + SILENT_US};
    pthread_mutex_lock(&p->lock);
    g_ptr_array_add(p->readers, r);
    if (!p->is_running && !p->is_stopping)
        p->is_running = worker_add(p->worker, p) == 0;
    pthread_mutex_unlock(&p->lock);
    return r;
}

void progress_end(struct progress_reader *r)
{
    if (!r)
        return;
    struct progress *p = r->progress;
    pthread_mutex_lock(&p->lock);
    if (g_ptr_array_remove(p->readers, r) && r->is_shown)
        notices_show_progress(p->notices, &r->requester, NULL);
    if (p->readers->len == 0)
        g_clear_pointer(&p->text, g_free);
    pthread_mutex_unlock(&p->lock);
}

void progress_release(struct progress_reader *r)
{
    progress_end(r);
    g_free(r);
}

struct progress *progress_new(const struct policy *policy, struct notices *notices)
{
    struct progress *p = g_new0(struct progress, 1);
    p->policy = policy;
    p->notices = notices;
    p->worker = worker_new("progress", update_while_readers_wait, p);
    p->readers = g_ptr_array_new();
    pthread_mutex_init(&p->lock, NULL);
    sleeper_init(&p->sleeper);
    return p;
}

void progress_stop(struct progress *p)
{
    pthread_mutex_lock(&p->lock);
    p->is_stopping = true;
    for (guint i = 0; i < p->readers->len; i++) {
        const struct progress_reader *r = p->readers->pdata[i];
        if (r->is_shown)
            notices_show_progress(p->notices, &r->requester, NULL);
    }
    g_ptr_array_set_size(p->readers, 0);
    sleeper_wake(&p->sleeper, &p->lock);
    g_clear_pointer(&p->worker, worker_free);
}

void progress_free(struct progress *p)
{
    progress_stop(p);
    g_ptr_array_unref(p->readers);
    g_free(p->text);
    sleeper_destroy(&p->sleeper);
    pthread_mutex_destroy(&p->lock);
    g_free(p);
}
