#include "controller/namespace/view_thread.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

struct view_thread {
    const char *name;
    void (*answer)(void *ctx, GPtrArray *questions);
    void *ctx;
    pthread_mutex_t lock; /* protects the members below */
    GPtrArray *waiting;   /* struct state_question */
    pthread_t thread;
    bool started, running; /* there is a thread to be joined; it takes more questions */
};

struct view_thread *view_thread_new(const char *name, void (*answer)(void *ctx, GPtrArray *questions), void *ctx)
{
    struct view_thread *v = g_new0(struct view_thread, 1);
    v->name = name;
    v->answer = answer;
    v->ctx = ctx;
    v->waiting = g_ptr_array_new();
    pthread_mutex_init(&v->lock, NULL);
    return v;
}

struct view_thread *view_thread_free(struct view_thread *v)
{
    if (v->started)
        pthread_join(v->thread, NULL);
    g_ptr_array_unref(v->waiting);
    pthread_mutex_destroy(&v->lock);
    g_free(v);
    return NULL;
}

/* Those who wait now; NULL if nobody does: then the thread ends. */
static GPtrArray *take_waiting(struct view_thread *v)
{
    pthread_mutex_lock(&v->lock);
    GPtrArray *taken = v->waiting->len > 0 ? v->waiting : NULL;
    if (taken)
        v->waiting = g_ptr_array_new();
    else
        v->running = false;
    pthread_mutex_unlock(&v->lock);
    return taken;
}

static void *run(void *arg)
{
    struct view_thread *v = arg;
    GPtrArray *questions;
    pthread_setname_np(pthread_self(), v->name);
    while ((questions = take_waiting(v))) {
        v->answer(v->ctx, questions);
        g_ptr_array_unref(questions);
    }
    return NULL;
}

void view_thread_ask(struct view_thread *v, struct state_question *q)
{
    int err = 0;
    pthread_mutex_lock(&v->lock);
    if (!v->running) {
        if (v->started)
            pthread_join(v->thread, NULL); /* it has nothing left to do */
        err = pthread_create(&v->thread, NULL, run, v);
        v->started = v->running = err == 0;
    }
    if (err == 0)
        g_ptr_array_add(v->waiting, q);
    pthread_mutex_unlock(&v->lock);
    if (err != 0)
        state_answer_error(q, err);
}
