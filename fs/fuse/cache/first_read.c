#include "fs/fuse/cache/first_read.h"

#include <errno.h>
#include "fs/base/clock.h"
#include "fs/fuse/state/pending.h"
#include "fs/tree/path.h"

enum { RETRY_AFTER_MS = 1000 };

struct first_reads {
    struct mount *mount;
    struct worker *worker;
    struct { /* The last failure belongs to the worker. */
        char *directory;
        pid_t pid;
        int64_t at_ms;
    } failure;
};

struct waiting_request {
    struct pending pending;
    struct gated_request request;
    char *path;
    struct requester requester;
    int64_t asked_ms;
};

static void waiting_request_free(struct pending *p)
{
    struct waiting_request *w = (struct waiting_request *)p;
    g_free((char *)w->request.name);
    g_free(w->path);
    g_free(w);
}

/* Returns the directory that is or holds the node, or NULL if the node is not unread. */
static char *unread_directory(struct mirror *mirror, const char *path)
{
    char *directory = NULL;
    mirror_rdlock(mirror);
    const struct znode *n = mirror_find(mirror, path);
    if (n && znode_data(n) == &bytes_unread)
        directory = znode_is_directory(n) ? g_strdup(path) : path_parent(path);
    mirror_unlock(mirror);
    return directory;
}

/* A request does not wait again if it has waited behind a failure in the same directory. Neither do the next requests
 * of that failure's process, or `grep -r` would wait for a timeout at each file. */
static bool shares_failure(const struct first_reads *f, const struct waiting_request *w)
{
    g_autofree char *directory = unread_directory(f->mount->mirror, w->path);
    int64_t until_ms = f->failure.at_ms + (f->failure.pid == w->requester.pid ? RETRY_AFTER_MS : 0);
    return directory && g_strcmp0(directory, f->failure.directory) == 0 && w->asked_ms < until_ms;
}

/* Returns why the store has failed, or NULL. */
static char *read_node(struct first_reads *f, const struct waiting_request *w)
{
    char *why = NULL;
    store_read_unread(f->mount->config.store, w->path, w->asked_ms, &why);
    char *directory = unread_directory(f->mount->mirror, w->path);
    if (directory) {
        g_free(f->failure.directory);
        f->failure.directory = directory;
        f->failure.pid = w->requester.pid;
        f->failure.at_ms = monotonic_ms();
    }
    return why;
}

static void read_and_handle(struct first_reads *f, struct waiting_request *w)
{
    struct mount *m = f->mount;
    WORK_FOR(w->requester);
    g_autofree char *why = atomic_load(&m->serving) && !shares_failure(f, w) ? read_node(f, w) : NULL;
    fuse_req_t req = pending_take(&w->pending);
    if (req) {
        if (why)
            journal_error(m->errors, ETIMEDOUT, w->path, "cannot read it: %s", why);
        pthread_mutex_lock(&m->handling);
        w->request.handle(req, &w->request);
        pthread_mutex_unlock(&m->handling);
        pending_answered(&w->pending);
    }
    pending_unref(&w->pending);
}

static void work(void *first_reads, GPtrArray *requests)
{
    for (guint i = 0; i < requests->len; i++)
        read_and_handle(first_reads, requests->pdata[i]);
}

void first_reads_defer(struct first_reads *f, fuse_req_t req, const char *path, const struct gated_request *g)
{
    struct waiting_request *w = g_new(struct waiting_request, 1);
    *w = (struct waiting_request){
            .request = *g, .path = g_strdup(path), .requester = *requester_current(), .asked_ms = monotonic_ms()};
    w->request.name = g_strdup(g->name);
    pending_init(f->mount->pending, &w->pending, req, waiting_request_free, NULL);
    w->pending.patient = true;
    pending_wait(&w->pending);
    int err = worker_add(f->worker, w);
    if (err == 0)
        return;
    if (pending_take(&w->pending)) {
        fuse_reply_err(req, err);
        pending_answered(&w->pending);
    }
    pending_unref(&w->pending);
}

struct first_reads *first_reads_new(struct mount *m)
{
    struct first_reads *f = g_new0(struct first_reads, 1);
    f->mount = m;
    f->worker = worker_new("first reads", work, f);
    return f;
}

void first_reads_free(struct first_reads *f)
{
    if (!f)
        return;
    worker_free(f->worker);
    g_free(f->failure.directory);
    g_free(f);
}
