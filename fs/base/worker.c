#include "fs/base/worker.h"

#include <pthread.h>
#include <signal.h>
#include "fs/base/sleeper.h"

struct worker {
    const char *name;
    void (*work)(void *ctx, GPtrArray *items);
    void *ctx;
    pthread_mutex_t lock; /* protects the members below */
    struct sleeper sleeper;
    GPtrArray *waiting;
    pthread_t thread;
    bool started, closing;
};

struct worker *worker_new(const char *name, void (*work)(void *ctx, GPtrArray *items), void *ctx)
{
    struct worker *w = g_new(struct worker, 1);
    *w = (struct worker){.name = name, .work = work, .ctx = ctx, .waiting = g_ptr_array_new()};
    pthread_mutex_init(&w->lock, NULL);
    sleeper_init(&w->sleeper);
    return w;
}

void worker_free(struct worker *w)
{
    if (!w)
        return;
    pthread_mutex_lock(&w->lock);
    w->closing = true;
    sleeper_wake(&w->sleeper, &w->lock);
    if (w->started)
        pthread_join(w->thread, NULL);
    g_ptr_array_unref(w->waiting);
    sleeper_destroy(&w->sleeper);
    pthread_mutex_destroy(&w->lock);
    g_free(w);
}

static void *run(void *worker)
{
    struct worker *w = worker;
    pthread_setname_np(pthread_self(), w->name);
    pthread_mutex_lock(&w->lock);
    while (w->waiting->len > 0 || !w->closing) {
        if (w->waiting->len == 0) {
            sleeper_wait(&w->sleeper, &w->lock, -1);
            continue;
        }
        g_autoptr(GPtrArray) items = w->waiting;
        w->waiting = g_ptr_array_new();
        pthread_mutex_unlock(&w->lock);
        w->work(w->ctx, items);
        pthread_mutex_lock(&w->lock);
    }
    pthread_mutex_unlock(&w->lock);
    return NULL;
}

/* The caller may be the thread that takes the process's signals, and must stay the only one. */
static int start(struct worker *w)
{
    static const int faults[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    sigset_t blocked, before;
    sigfillset(&blocked);
    for (size_t i = 0; i < G_N_ELEMENTS(faults); i++)
        sigdelset(&blocked, faults[i]);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    int err = pthread_create(&w->thread, NULL, run, w);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    w->started = err == 0;
    return err;
}

int worker_add(struct worker *w, void *item)
{
    pthread_mutex_lock(&w->lock);
    int err = w->started ? 0 : start(w);
    if (err == 0)
        g_ptr_array_add(w->waiting, item);
    sleeper_wake(&w->sleeper, &w->lock);
    return err;
}
