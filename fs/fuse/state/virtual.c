#include "fs/fuse/state/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/state/pending.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/terminal/progress.h"
#include "fs/tree/path.h"

void virtual_lookup(fuse_req_t req, struct inode *dir, const char *name)
{
    bool top = strcmp(dir->virtual_file->path, STATE_ROOT) == 0;
    g_autofree char *path = path_join(dir->virtual_file->path, name);
    if (dir->virtual_file->kind != VIRTUAL_DIRECTORY)
        fuse_reply_err(req, ENOTDIR);
    else if (!path_valid_name(name))
        fuse_reply_err(req, ENOENT);
    else if (top && virtual_journal(mount_of(req), name))
        virtual_reply_entry(req, path, VIRTUAL_JOURNAL);
    else if (top && strcmp(name, "settled") == 0)
        virtual_reply_entry(req, path, VIRTUAL_SETTLED);
    else if (top && mount_of(req)->last && strcmp(name, "last") == 0)
        virtual_reply_entry(req, path, VIRTUAL_LAST);
    else
        question_ask(req, &(struct question){.query = STATE_LOOKUP, .path = path});
}

static void store_answered(struct txn *txn, void *arg)
{
    const struct mount *m = arg;
    settle_release(m->settle, settle_background(txn->gen));
    txn_free(txn);
}

/* What others have changed by now is work, too, until it is shown. On a polled store that includes the end of
 * moves, so it is background work. */
static void hold_others(struct mount *m)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn->gen = settle_hold_background_now(m->settle);
    txn->refreshes = true;
    txn->done = store_answered;
    txn->arg = m;
    store_submit(m->config.store, txn);
}

void virtual_open(fuse_req_t req, struct inode *i, int flags)
{
    struct mount *m = mount_of(req);
    enum virtual_kind kind = i->virtual_file->kind;
    if ((flags & O_ACCMODE) != O_RDONLY && kind != VIRTUAL_WRITABLE) {
        refuse_in_state(req, EACCES, REQ_SET, i->virtual_file->path);
        return;
    }
    struct handle *h = handle_new(m->handles, i, flags);
    if (!h) {
        refuse_inode(req, ENFILE, i, NULL);
        return;
    }
    h->opener = fuse_req_ctx(req)->pid;
    h->was_emptied = (flags & O_TRUNC) && (flags & O_ACCMODE) != O_RDONLY;
    if (kind == VIRTUAL_SETTLED) {
        if (m->policy->settling)
            h->at_open = m->policy->settling(m->policy->ctx);
        if (!store_is_embedded(m->config.store))
            hold_others(m);
        h->bound = settle_begin(m->settle);
    } else if (i->virtual_file->snapshot) {
        computed_opened(m, h);
    }
    reply_opened(req, h);
    handle_unref(h);
}

/* ---- settled ---- */

struct settled_read {
    struct pending pending;
    struct mount *mount;
    struct handle *handle;
    size_t size;
    struct requester requester;
    struct progress_reader *progress;
    struct settle_waiter *waiter; /* this and the next: pending.lock */
    bool fired;
};

static void settled_free(struct pending *p)
{
    struct settled_read *r = (struct settled_read *)p;
    progress_release(r->progress);
    handle_unref(r->handle);
    g_free(r);
}

static struct settle_waiter *steal_waiter(struct settled_read *r)
{
    pthread_mutex_lock(&r->pending.lock);
    struct settle_waiter *w = g_steal_pointer(&r->waiter);
    pthread_mutex_unlock(&r->pending.lock);
    return w;
}

/* The reader has been interrupted. If the waiter can be cancelled, its reference is dropped here, else on_settled()
 * drops it. */
static void stop_waiting(struct pending *p)
{
    struct settled_read *r = (struct settled_read *)p;
    struct settle_waiter *w = steal_waiter(r);
    if (w && settle_cancel(r->mount->settle, w))
        pending_unref(p);
}

static void settled_interrupted(struct pending *p, fuse_req_t req)
{
    progress_end(((struct settled_read *)p)->progress);
    fuse_reply_err(req, EINTR);
    stop_waiting(p);
}

static void reply_settled(struct settled_read *r, fuse_req_t req)
{
    g_autofree char *text = g_strdup_printf("%" G_GINT64_FORMAT "\n", mirror_zxid(r->mount->mirror));
    struct bytes *value = bytes_from_string(text);
    pthread_mutex_lock(&r->handle->lock);
    bytes_unref(r->handle->value);
    r->handle->value = bytes_ref(value);
    pthread_mutex_unlock(&r->handle->lock);
    reply_slice(req, value->data, value->len, r->size, 0);
    bytes_unref(value);
}

static int settled_error(const struct settled_read *r)
{
    const struct policy *policy = r->mount->policy;
    if (!store_in_reach(r->mount->config.store))
        return ETIMEDOUT;
    return policy->settled ? policy->settled(policy->ctx, r->handle->at_open) : 0;
}

/* On the thread of the last release, or at once. */
static void on_settled(void *arg)
{
    struct settled_read *r = arg;
    WORK_FOR(r->requester);
    fuse_req_t req = pending_take(&r->pending);
    if (req) {
        progress_end(r->progress);
        snapshots_expire(r->mount);
        int err = settled_error(r);
        if (err == 0)
            reply_settled(r, req);
        else
            fuse_reply_err(req, err);
        pending_answered(&r->pending);
    }
    pthread_mutex_lock(&r->pending.lock);
    r->fired = true;
    pthread_mutex_unlock(&r->pending.lock);
    struct settle_waiter *w = steal_waiter(r);
    if (w)
        settle_cancel(r->mount->settle, w);
    pending_unref(&r->pending);
}

static void wait_settled(fuse_req_t req, struct handle *h, size_t size)
{
    struct mount *m = mount_of(req);
    struct settled_read *r = g_new0(struct settled_read, 1);
    pending_init(m->pending, &r->pending, req, settled_free, settled_interrupted);
    r->mount = m;
    r->handle = handle_ref(h);
    r->size = size;
    r->progress = progress_begin(m->progress);
    r->requester = *requester_current();
    pending_wait(&r->pending);
    pending_ref(&r->pending); /* on_settled()'s */
    struct settle_waiter *w = settle_wait(m->settle, h->bound, on_settled, r);
    pthread_mutex_lock(&r->pending.lock);
    bool over = r->fired;
    if (!over)
        r->waiter = w;
    bool waiting = r->pending.req;
    pthread_mutex_unlock(&r->pending.lock);
    if (over)
        settle_cancel(m->settle, w);
    else if (!waiting)
        stop_waiting(&r->pending);
    pending_unref(&r->pending);
}

static void read_settled(fuse_req_t req, struct handle *h, size_t size, off_t off)
{
    pthread_mutex_lock(&h->lock);
    struct bytes *value = bytes_ref(h->value);
    pthread_mutex_unlock(&h->lock);
    if (value)
        reply_slice(req, value->data, value->len, size, off);
    else
        wait_settled(req, h, size);
    bytes_unref(value);
}

/* ---- journals ---- */

/* A read at the offset where the last one ended goes on there, and is told of lines that were dropped meanwhile. Any
 * other offset counts from the beginning of the view. */
static void read_journal(fuse_req_t req, struct handle *h, size_t size, off_t off)
{
    const struct virtual_file *v = h->inode->virtual_file;
    g_autofree char *buf = g_malloc(size);
    pthread_mutex_lock(&h->lock);
    if ((uint64_t)off != h->offset && (size_t)off < MAX(v->header_len, 1))
        h->position = 0;
    else if ((uint64_t)off != h->offset)
        h->position = journal_seek(v->journal, v->view.first + (uint64_t)off - v->header_len);
    size_t n = journal_read(v->journal, &h->position, buf, size);
    h->offset = (uint64_t)off + n;
    pthread_mutex_unlock(&h->lock);
    fuse_reply_buf(req, buf, n);
}

/* ---- the policy's files ---- */

void virtual_read(fuse_req_t req, struct handle *h, struct read_range range)
{
    enum virtual_kind kind = h->inode->virtual_file->kind;
    if (kind == VIRTUAL_JOURNAL)
        read_journal(req, h, range.size, range.off);
    else if (kind == VIRTUAL_SETTLED)
        read_settled(req, h, range.size, range.off);
    else if (h->inode->virtual_file->snapshot)
        computed_read(req, h, range);
    else
        fuse_reply_err(req, EISDIR);
}

void virtual_readdir(fuse_req_t req, struct inode *dir, size_t size, off_t off, bool plus)
{
    struct virtual_file *v = dir->virtual_file;
    if (off == 0 && policy_path_is(mount_of(req)->policy, v->path, PATH_PLANNED)) {
        struct operation op =
                callers_describe(req, OPERATION_LIST, (struct operand){.type = OPERAND_STATE, .path = v->path});
        callers_judge(mount_of(req), &op);
    }
    if (!v->listings)
        v->listings = listings_new();
    GPtrArray *entries = off > 0 ? listings_find(v->listings, off) : NULL;
    if (entries)
        listings_reply(req, dir, entries, listing_number(off), off, size, plus);
    else
        question_ask(req, &(struct question){.query = STATE_LIST,
                                  .path = v->path,
                                  .inode = dir,
                                  .range = {.size = size, .off = off},
                                  .plus = plus});
}

void virtual_readlink(fuse_req_t req, struct inode *i)
{
    question_ask(req, &(struct question){.query = STATE_READLINK, .path = i->virtual_file->path});
}
