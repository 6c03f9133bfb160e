/* Stat and read of the files of `.state` whose content is computed (snapshot.h). */
#include <errno.h>
#include <fcntl.h>
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/state/virtual.h"

/* How long the kernel may cache the size that a LOOKUP returns, in seconds. It only has to last for the rest of the
 * system call. */
#define LOOKUP_SIZE_TIMEOUT 0.1

/* ---- stat ---- */

/* Only lseek(2) and the like name a handle. */
static void note_seek(struct mount *m, const struct fuse_file_info *fi)
{
    struct handle *h = fi ? handle_get(m->handles, fi->fh) : NULL;
    if (!h)
        return;
    pthread_mutex_lock(&h->lock);
    if (!h->value)
        h->passes = 2;
    pthread_mutex_unlock(&h->lock);
    handle_unref(h);
}

void computed_getattr(fuse_req_t req, struct inode *i, const struct fuse_file_info *fi)
{
    struct mount *m = mount_of(req);
    const struct virtual_file *v = i->virtual_file;
    note_seek(m, fi);
    if (i->opens > 0 && snapshot_holds(v->snapshot)) {
        reply_attr(req, i);
    } else if (!outage_admits(m, v->path)) {
        computed_reply_size(req, i, NULL, snapshots_epoch(m));
    } else {
        enum state_query query = v->kind == VIRTUAL_LINK ? STATE_READLINK : STATE_READ;
        question_ask(req, &(struct question){.query = query, .path = v->path, .inode = i, .for_size = true});
    }
}

void computed_reply_size(fuse_req_t req, struct inode *i, struct bytes *value, uint64_t epoch)
{
    snapshot_set(i->virtual_file->snapshot, value, epoch, /* read= */ false);
    reply_attr(req, i);
}

void computed_reply_entry(fuse_req_t req, struct inode *i, struct bytes *value, uint64_t epoch)
{
    struct mount *m = mount_of(req);
    struct fuse_entry_param e;
    snapshot_set(i->virtual_file->snapshot, value, epoch, /* read= */ false);
    fill_entry(m, i, 0, &e);
    e.attr_timeout = LOOKUP_SIZE_TIMEOUT;
    i->virtual_file->size_is_cached = true;
    snapshots_note_cached(m, i->ino);
    if (fuse_reply_entry(req, &e) != 0)
        inode_forget(m->inodes, i->ino, 1);
}

void computed_opened(struct mount *m, const struct handle *h)
{
    if (h->inode->virtual_file->size_is_cached) /* A read can change the size, so fstat and lseek must ask. */
        snapshots_invalidate(m, h->inode->ino);
    if ((h->flags & O_ACCMODE) == O_WRONLY) /* its fstat computes nothing either */
        snapshot_set(h->inode->virtual_file->snapshot, NULL, snapshots_epoch(m), /* read= */ true);
}

void computed_closed(const struct inode *i)
{
    if (i->virtual_file->snapshot && i->opens == 0)
        snapshot_drop_if_read(i->virtual_file->snapshot);
}

/* ---- read ---- */

static void reply_value(fuse_req_t req, struct handle *h, struct bytes *value, struct read_range range)
{
    pthread_mutex_lock(&h->lock);
    bytes_unref(h->value);
    h->value = bytes_ref(value);
    if ((uint64_t)range.off + range.size > value->len)
        h->passes = 0;
    else if (range.off == 0 && h->passes > 0)
        h->passes--;
    pthread_mutex_unlock(&h->lock);
    reply_slice(req, value->data, value->len, range.size, range.off);
}

/* A read from offset 0 takes the present value, and the reads after it go on in that. */
void computed_read(fuse_req_t req, struct handle *h, struct read_range range)
{
    struct inode *i = h->inode;
    pthread_mutex_lock(&h->lock);
    struct bytes *value = range.off > 0 ? bytes_ref(h->value) : NULL;
    bool again = h->value && h->passes > 0;
    pthread_mutex_unlock(&h->lock);
    if (!value) {
        const struct policy *policy = mount_of(req)->policy;
        value = snapshot_take(i->virtual_file->snapshot, again);
        if (value && policy->was_read)
            policy->was_read(policy->ctx, i->virtual_file->path);
    }
    if (value)
        reply_value(req, h, value, range);
    else
        question_ask(
                req, &(struct question){
                             .query = STATE_READ, .path = i->virtual_file->path, .inode = i, .h = h, .range = range});
    bytes_unref(value);
}

void computed_reply_read(fuse_req_t req, struct handle *h, struct read_range range, struct bytes *value, uint64_t epoch)
{
    const struct virtual_file *v = h->inode->virtual_file;
    if (range.paged && value->len > snapshot_size(v->snapshot)) { /* the kernel would cut it off without an error */
        refuse(req, ESTALE, v->path, "the file has grown since it was opened: open it again");
        return;
    }
    snapshot_set(v->snapshot, value, epoch, /* read= */ true);
    reply_value(req, h, value, range);
}
