#include "fs/fuse/state/pending.h"

#include <errno.h>
#include "fs/fuse/callers/caller.h"

struct pending_list {
    pthread_mutex_t lock;
    pthread_cond_t answered;
    GQueue waiting; /* of struct pending, by their links; each holds a reference */
    unsigned answering;
    bool closed;
};

struct pending_list *pending_list_new(void)
{
    struct pending_list *k = g_new0(struct pending_list, 1);
    pthread_mutex_init(&k->lock, NULL);
    pthread_cond_init(&k->answered, NULL);
    g_queue_init(&k->waiting);
    return k;
}

void pending_list_free(struct pending_list *k)
{
    if (!k)
        return;
    pthread_cond_destroy(&k->answered);
    pthread_mutex_destroy(&k->lock);
    g_free(k);
}

void pending_init(struct pending_list *k, struct pending *p, fuse_req_t req, void (*free)(struct pending *p),
        void (*interrupted)(struct pending *p, fuse_req_t req))
{
    *p = (struct pending){.list = k, .free = free, .interrupted = interrupted, .req = req, .link.data = p};
    atomic_init(&p->refs, 1);
    pthread_mutex_init(&p->lock, NULL);
}

struct pending *pending_ref(struct pending *p)
{
    atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
    return p;
}

struct pending *pending_unref(struct pending *p)
{
    if (!p || atomic_fetch_sub_explicit(&p->refs, 1, memory_order_acq_rel) != 1)
        return NULL;
    pthread_mutex_destroy(&p->lock);
    p->free(p);
    return NULL;
}

/* Takes `p` off the list, with the list's reference. */
static void unlink_pending(struct pending *p)
{
    struct pending_list *k = p->list;
    pthread_mutex_lock(&k->lock);
    bool linked = p->linked;
    if (linked)
        g_queue_unlink(&k->waiting, &p->link);
    p->linked = false;
    pthread_mutex_unlock(&k->lock);
    if (linked)
        pending_unref(p);
}

static fuse_req_t take(struct pending *p)
{
    pthread_mutex_lock(&p->lock);
    fuse_req_t req = p->req;
    p->req = NULL;
    pthread_mutex_unlock(&p->lock);
    return req;
}

/* libfuse calls this on the FUSE thread with the request's own lock held. */
static void interrupt(fuse_req_t same, void *arg)
{
    struct pending *p = arg;
    fuse_req_t req = p->patient && !caller_has_signal(same) ? NULL : take(p);
    if (!req)
        return;
    if (p->interrupted)
        p->interrupted(p, req);
    else
        fuse_reply_err(req, EINTR);
    unlink_pending(p);
}

static void count(struct pending_list *k, int more)
{
    pthread_mutex_lock(&k->lock);
    g_assert(more > 0 || k->answering > 0);
    k->answering += (unsigned)more;
    pthread_cond_broadcast(&k->answered);
    pthread_mutex_unlock(&k->lock);
}

void pending_answered(struct pending *p)
{
    count(p->list, -1);
}

fuse_req_t pending_take(struct pending *p)
{
    count(p->list, 1); /* before it is taken, or pending_list_close() would see neither */
    fuse_req_t req = take(p);
    if (!req) {
        count(p->list, -1);
        return NULL;
    }
    /* This waits for an interrupt that libfuse is handling, so that none comes after the answer. */
    fuse_req_interrupt_func(req, NULL, NULL);
    unlink_pending(p);
    return req;
}

static void shut_down(struct pending *p)
{
    fuse_req_t req = pending_take(p);
    if (!req)
        return;
    fuse_reply_err(req, ESHUTDOWN);
    pending_answered(p);
}

void pending_wait(struct pending *p)
{
    struct pending_list *k = p->list;
    pthread_mutex_lock(&k->lock);
    bool closed = k->closed;
    if (!closed) {
        pending_ref(p);
        p->linked = true;
        g_queue_push_tail_link(&k->waiting, &p->link);
    }
    pthread_mutex_unlock(&k->lock);
    fuse_req_interrupt_func(p->req, interrupt, p);
    if (closed)
        shut_down(p);
}

void pending_list_close(struct pending_list *k)
{
    for (;;) {
        pthread_mutex_lock(&k->lock);
        k->closed = true;
        GList *first = g_queue_peek_head_link(&k->waiting);
        struct pending *p = first ? pending_ref(first->data) : NULL;
        while (!p && k->answering > 0)
            pthread_cond_wait(&k->answered, &k->lock);
        pthread_mutex_unlock(&k->lock);
        if (!p)
            return;
        shut_down(p);
        unlink_pending(p); /* if another took it, it may not have come to this yet */
        pending_unref(p);
    }
}
