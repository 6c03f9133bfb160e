#include "fs/fuse/cache/refresher.h"

#include <fcntl.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/state/pending.h"

/* A process that opens one stale file after another is warned again after this time. */
#define WARN_AGAIN_US (5L * G_USEC_PER_SEC)

struct refresher {
    struct mount *mount;
    struct worker *worker;
    /* The worker's own. */
    pid_t warned;
    int64_t warned_us;
};

struct waiting_open {
    struct pending pending;
    fuse_ino_t ino;
    struct fuse_file_info fi;
    char *path;
    struct requester requester;
    open_function *open;
};

static void waiting_open_free(struct pending *p)
{
    struct waiting_open *w = (struct waiting_open *)p;
    g_free(w->path);
    g_free(w);
}

static void warn(struct refresher *r, const struct waiting_open *w, const char *warning)
{
    int64_t now_us = g_get_monotonic_time();
    bool is_repeated = r->warned_us != 0 && r->warned == w->requester.pid && now_us - r->warned_us < WARN_AGAIN_US;
    bool will_open = store_in_reach(r->mount->config.store) && mirror_exists(r->mount->mirror, w->path);
    if (is_repeated || !will_open)
        return;
    r->warned = w->requester.pid;
    r->warned_us = now_us;
    journal_error(r->mount->errors, 0, w->path, "%s", warning);
}

static void refresh_and_open(struct refresher *r, struct waiting_open *w)
{
    WORK_FOR(w->requester);
    bool is_serving = atomic_load(&r->mount->serving);
    g_autofree char *warning = is_serving ? store_refresh(r->mount->config.store, w->path) : NULL;
    fuse_req_t req = pending_take(&w->pending);
    if (req) {
        if (warning)
            warn(r, w, warning);
        w->open(req, w->ino, &w->fi);
        pending_answered(&w->pending);
    }
    pending_unref(&w->pending);
}

static void work(void *refresher, GPtrArray *opens)
{
    for (guint i = 0; i < opens->len; i++)
        refresh_and_open(refresher, opens->pdata[i]);
}

/* Returns the path of the inode's node if that must be read again, and NULL otherwise. */
static char *outdated_path(fuse_req_t req, fuse_ino_t ino)
{
    struct mount *m = mount_of(req);
    struct inode *i = inode_get(m->inodes, ino);
    g_autofree char *path = i && inode_has_node(m->inodes, i) ? inode_path(m->inodes, i) : NULL;
    inode_unref(i);
    if (!path || !store_is_outdated(m->config.store, path))
        return NULL;
    struct operation op = callers_describe(req, OPERATION_REFRESH, (struct operand){.path = path, .ino = ino});
    return callers_judge(m, &op).type == RULING_GO_ON ? g_steal_pointer(&path) : NULL;
}

/* An open for writing refreshes nothing, because the guards of a write compare the old copy with the cluster. */
void refresher_open(struct refresher *r, fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, open_function *open)
{
    char *path = r && (fi->flags & O_ACCMODE) == O_RDONLY ? outdated_path(req, ino) : NULL;
    if (!path) {
        open(req, ino, fi);
        return;
    }
    struct waiting_open *w = g_new(struct waiting_open, 1);
    *w = (struct waiting_open){.ino = ino, .fi = *fi, .path = path, .requester = *requester_current(), .open = open};
    pending_init(r->mount->pending, &w->pending, req, waiting_open_free, NULL);
    w->pending.patient = true;
    pending_wait(&w->pending);
    if (worker_add(r->worker, w) != 0) /* No thread can be started, so this one has to wait. */
        refresh_and_open(r, w);
}

struct refresher *refresher_new(struct mount *m)
{
    struct refresher *r = g_new0(struct refresher, 1);
    r->mount = m;
    r->worker = worker_new("refresher", work, r);
    return r;
}

void refresher_free(struct refresher *r)
{
    if (r)
        worker_free(r->worker);
    g_free(r);
}
