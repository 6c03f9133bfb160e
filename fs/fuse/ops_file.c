/* Operations on open files: open, create, read, write, close. What a write means: write.c. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/callers/writer.h"
#include "fs/fuse/callers/copy.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/write.h"
#include "fs/fuse/write/write_value.h"

/* ---- open ---- */

static bool wants_truncation(int flags)
{
    return (flags & O_TRUNC) && (flags & O_ACCMODE) != O_RDONLY;
}

/* Answers with a new handle of an inode that exists: an open, or a create that found it. */
static void answer_open(fuse_req_t req, struct inode *i, struct handle *h, bool create)
{
    if (create)
        reply_created(req, i, LONG_TIMEOUT, h);
    else
        reply_opened(req, h);
}

/* The truncation of a node without a format has been made. */
static void truncated(struct edit *e, int err)
{
    struct mount *m = e->mount;
    struct handle *h = e->handle;
    bool create = e->call == CALL_CREATE;
    struct inode *i = inode_ref(h->inode);
    atomic_store_explicit(&h->busy, false, memory_order_release);
    if (err == 0) {
        answer_open(e->req, i, h, create);
    } else {
        handle_close(m->handles, h);
        if (create)
            inode_forget(m->inodes, i->ino, 1);
        fuse_reply_err(e->req, err);
    }
    inode_unref(i);
    edit_free(e);
}

static void truncate_at_open(fuse_req_t req, struct handle *h, bool create)
{
    struct edit *e = value_edit(req, h, REQ_SET, truncated);
    e->node = inode_node(e->mount->inodes, h->inode);
    e->value = bytes_new("", 0);
    e->call = create ? CALL_CREATE : CALL_OTHER;
    edit_submit(e);
}

/* A new handle; NULL: there are too many, which has been answered. `create`: with the lookup that a create counts. */
static struct handle *open_handle(fuse_req_t req, struct inode *i, int flags, bool create)
{
    struct mount *m = mount_of(req);
    struct handle *h = handle_new(m->handles, i, flags);
    if (h) {
        h->opener = fuse_req_ctx(req)->pid;
        return h;
    }
    g_autofree char *path = refusal_path(m, i->ino, NULL);
    if (create)
        inode_forget(m->inodes, i->ino, 1);
    refuse_plainly(req, ENFILE, path);
    return NULL;
}

/* Opens the file of a znode, or a staged one. */
static void open_node(fuse_req_t req, struct inode *i, int flags, bool create, bool copy)
{
    struct mount *m = mount_of(req);
    struct handle *h = open_handle(req, i, flags, create);
    if (!h)
        return;
    h->copy = copy;
    bool truncate = wants_truncation(flags);
    if (truncate && !m->raw && i->format == FORMAT_OPAQUE) {
        truncate_at_open(req, h, create);
    } else {
        h->fresh = truncate;
        answer_open(req, i, h, create);
    }
    handle_unref(h);
}

static void open_temp(fuse_req_t req, struct inode *i, int flags, bool create)
{
    struct handle *h = open_handle(req, i, flags, create);
    if (!h)
        return;
    if (wants_truncation(flags))
        staging_truncate(i->temp->content, 0);
    answer_open(req, i, h, create);
    handle_unref(h);
}

static bool is_dead(struct mount *m, struct inode *i)
{
    if (i->type == INODE_TEMP)
        return inode_temp_is_replaced(i);
    if (i->type != INODE_NODE && i->type != INODE_DATA)
        return false;
    mirror_rdlock(m->mirror);
    bool alive = inode_alive(i);
    mirror_unlock(m->mirror);
    return !alive;
}

/* After ESTALE, the kernel looks the name up again, but only once. With several writers, a request such as a plan can
 * be done between the lookup and the open both times. So it can still be replaced, which creates the next request. */
void op_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct mount *m = mount_of(req);
    struct inode *i = inode_get(m->inodes, ino);
    if (!i || (is_dead(m, i) && !(i->is_request && wants_truncation(fi->flags))))
        fuse_reply_err(req, ESTALE);
    else if (i->type == INODE_VIRTUAL)
        virtual_open(req, i, fi->flags);
    else if (i->type == INODE_TEMP)
        open_temp(req, i, fi->flags, false);
    else
        open_node(req, i, fi->flags, false, false);
    inode_unref(i);
}

/* ---- create ---- */

static void create_temp(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, int flags, bool backup)
{
    struct inode *i = entry_new_temp(req, parent, name, mode & ~fuse_req_ctx(req)->umask, backup);
    if (i)
        open_temp(req, i, flags, true);
    else
        fuse_reply_err(req, ESTALE);
    inode_unref(i);
}

static void reply_new(fuse_req_t req, struct inode *i, int flags, double timeout, bool made)
{
    struct handle *h = open_handle(req, i, flags, true);
    if (!h)
        return;
    h->created = true;
    h->copy = i->type == INODE_STAGED && i->staged->copy;
    h->fresh = true;
    h->state = made ? WRITE_TAKEN : WRITE_NONE; /* its empty value is there */
    atomic_store(&i->creator, fuse_req_ctx(req)->pid);
    reply_created(req, i, timeout, h);
    handle_unref(h);
}

static bool is_action(struct mount *m, const struct entry *entry)
{
    return entry->type == ENTRY_NODE && policy_path_is(m->policy, entry->path, PATH_CREATED_EMPTY);
}

static void create_staged(fuse_req_t req, const struct entry *entry, int flags)
{
    struct mount *m = mount_of(req);
    struct staged *s = g_new0(struct staged, 1);
    s->path = g_strdup(entry->path);
    s->data = entry->type == ENTRY_DATA;
    s->action = is_action(m, entry);
    s->exclusive = flags & O_EXCL;
    s->copy = entry->copy;
    struct inode *i = inode_new_staged(m->inodes, s);
    reply_new(req, i, flags, 0, false);
    inode_unref(i);
}

static void created(struct edit *e, int err)
{
    struct mount *m = e->mount;
    if (err == 0) {
        struct inode *i = entry_made(m, e->result_path, e->path, e->type == REQ_SET ? MADE_DATA : MADE_FILE);
        reply_new(e->req, i, GPOINTER_TO_INT(e->arg), strcmp(e->result_path, e->path) == 0 ? LONG_TIMEOUT : 0, true);
        inode_unref(i);
    } else {
        fuse_reply_err(e->req, err);
    }
    edit_free(e);
}

/* A node without a format, or whose creation is an action: it is made at once, and empty. */
static void create_empty(fuse_req_t req, const struct entry *entry, int flags)
{
    struct edit *e = edit_new(req, entry->type == ENTRY_DATA ? REQ_SET : REQ_CREATE, entry->path, created);
    e->value = bytes_new("", 0);
    e->arg = GINT_TO_POINTER(flags);
    e->call = CALL_NAME_CHANGE;
    edit_submit(e);
}

static void open_existing(fuse_req_t req, const struct entry *entry, int flags)
{
    struct inode *i = entry_inode(mount_of(req), entry);
    if (i)
        open_node(req, i, flags, true, entry->copy);
    else if (must_be_staged(mount_of(req), entry->path)) /* It has gone since it was found. */
        create_staged(req, entry, flags);
    else
        fuse_reply_err(req, ESTALE);
    inode_unref(i);
}

static void create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, int flags, struct entry *entry)
{
    struct mount *m = mount_of(req);
    struct operation op = callers_describe(req, OPERATION_CREATE, callers_operand(entry));
    op.flags = flags;
    op.mode = mode;
    op.copies_tree = copy_makes(req, entry);
    const struct ruling ruling = edit_judge(req, &op);
    if (ruling.type == RULING_REFUSE)
        return;
    flags = ruling.flags;
    entry->copy = ruling.is_copy;
    if (entry->exists && (flags & O_EXCL)) {
        refuse_plainly(req, EEXIST, entry->path);
    } else if (entry->type == ENTRY_VIRTUAL) {
        refuse_in_state(req, EPERM, REQ_CREATE, entry->path);
    } else if (entry->directory) {
        refuse_plainly(req, EISDIR, entry->path);
    } else if (entry->type == ENTRY_TEMP) {
        inode_lookup_again(m->inodes, entry->temp);
        open_temp(req, entry->temp, flags, true);
    } else if (entry->exists) {
        open_existing(req, entry, flags);
    } else if (ruling.type == RULING_PRETEND_TEMPORARY || ruling.type == RULING_PRETEND_BACKUP) {
        create_temp(req, parent, name, mode, flags, ruling.type == RULING_PRETEND_BACKUP);
    } else if (is_action(m, entry) ? !opens_like_touch(flags) : must_be_staged(m, entry->path)) {
        create_staged(req, entry, flags);
    } else {
        create_empty(req, entry, flags);
    }
}

void op_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, struct fuse_file_info *fi)
{
    struct entry entry;
    if (!entry_find_or_refuse(req, parent, name, &entry))
        return;
    create(req, parent, name, mode, fi->flags, &entry);
    entry_clear(&entry);
}

/* ---- read and write ---- */

static void note_read(fuse_req_t req, const struct handle *h, struct bytes *data)
{
    struct mount *m = mount_of(req);
    g_autofree char *path = inode_path(m->inodes, h->inode);
    struct operation op = callers_describe(req, OPERATION_READ, (struct operand){.path = path, .ino = h->inode->ino});
    if (op.thread != h->opener || callers_judge(m, &op).type == RULING_GO_ON)
        m->policy->data_was_read(m->policy->ctx, path, data);
}

/* The value as it is shown. A read from offset 0 takes the present one, the reads after it go on in that. */
static struct bytes *value_for(fuse_req_t req, struct handle *h, off_t off)
{
    struct mount *m = mount_of(req);
    struct znode *n = inode_node(m->inodes, h->inode);
    g_autoptr(Bytes) data = NULL;
    pthread_mutex_lock(&h->lock);
    bool takes_present = n && (off == 0 || !h->value);
    if (takes_present) {
        bytes_unref(h->value);
        mirror_rdlock(m->mirror);
        h->value = shown_value(h->inode, n);
        data = bytes_ref(znode_data(n));
        mirror_unlock(m->mirror);
    }
    struct bytes *value = bytes_ref(h->value);
    pthread_mutex_unlock(&h->lock);
    znode_unref(n);
    if (takes_present && m->policy->data_was_read)
        note_read(req, h, data);
    return value;
}

static void read_node(fuse_req_t req, struct handle *h, size_t size, off_t off)
{
    bool busy = atomic_load_explicit(&h->busy, memory_order_acquire);
    if (!busy && h->state == WRITE_BEGUN && !h->appending) { /* the writer reads what he has written */
        reply_slice(req, staging_data(h->staging), staging_len(h->staging), size, off);
        return;
    }
    struct bytes *value = value_for(req, h, off);
    reply_slice(req, value ? value->data : "", value ? value->len : 0, size, off);
    bytes_unref(value);
}

void op_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    struct handle *h = handle_get(mount_of(req)->handles, fi->fh);
    size = MIN(size, 1u << 20);
    if (!h || (h->flags & O_ACCMODE) == O_WRONLY)
        fuse_reply_err(req, EBADF);
    else if (off < 0)
        fuse_reply_err(req, EINVAL);
    else if (h->inode->type == INODE_VIRTUAL)
        virtual_read(req, h, (struct read_range){.size = size, .off = off, .paged = fi->lock_owner == 0});
    else if (h->inode->type == INODE_TEMP)
        reply_slice(req, staging_data(h->inode->temp->content), staging_len(h->inode->temp->content), size, off);
    else
        read_node(req, h, size, off);
    handle_unref(h);
}

static void write_temp(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off)
{
    struct temp *t = h->inode->temp;
    if (t->taken) {
        refuse_inode(req, ESTALE, h->inode, NULL);
        return;
    }
    size_t at = h->flags & O_APPEND ? staging_len(t->content) : (size_t)MAX(off, 0);
    int rc = staging_write(t->content, at, data, len);
    clock_gettime(CLOCK_REALTIME, &t->mtime);
    t->ctime = t->mtime;
    if (rc < 0)
        refuse_inode(req, -rc, h->inode, NULL);
    else
        fuse_reply_write(req, len);
}

void op_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t len, off_t off, struct fuse_file_info *fi)
{
    struct handle *h = handle_get(mount_of(req)->handles, fi->fh);
    if (h) {
        writer_note_write(req, h);
        h->has_lone_line = !h->was_written && len > 0 && data[len - 1] != '\n';
        h->was_written = true;
    }
    if (!h || (h->flags & O_ACCMODE) == O_RDONLY)
        fuse_reply_err(req, EBADF);
    else if (h->inode->type == INODE_VIRTUAL)
        virtual_write(req, h, data, len);
    else if (h->inode->type == INODE_TEMP)
        write_temp(req, h, data, len, off);
    else
        write_data(req, h, data, len, off);
    handle_unref(h);
}

static bool writes_node(const struct handle *h)
{
    return (h->flags & O_ACCMODE) != O_RDONLY && h->inode->type != INODE_VIRTUAL && h->inode->type != INODE_TEMP;
}

/* What happens at a close is told to the writer. By then, a shell may have undone its `2> /dev/null`, and an exiting
 * process has no stderr any more. */
static void work_for_writer(const struct handle *h, bool has_left)
{
    if (!h || !h->writer.exists)
        return;
    *requester_current() = h->writer;
    requester_current()->has_left = has_left;
    requester_current()->is_closing = !has_left;
}

void op_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct handle *h = handle_get(mount_of(req)->handles, fi->fh);
    work_for_writer(h, /* has_left= */ false);
    bool is_used = h && !writer_uses_other_handle(h);
    if (is_used && h->inode->type == INODE_VIRTUAL)
        virtual_flush(req, h);
    else if (is_used && writes_node(h))
        write_flush(req, h);
    else
        fuse_reply_err(req, 0);
    handle_unref(h);
}

void op_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct mount *m = mount_of(req);
    struct handle *h = handle_get(m->handles, fi->fh);
    work_for_writer(h, /* has_left= */ true);
    if (h) {
        bool is_used = !writer_uses_other_handle(h);
        if (is_used && writes_node(h) && !atomic_load_explicit(&h->busy, memory_order_acquire))
            write_release(req, h);
        if (is_used && h->inode->type == INODE_VIRTUAL)
            virtual_lines_release(req, h);
        if (h->created)
            atomic_store(&h->inode->creator, 0);
        notify_poll_end(m->notifier, h);
        handle_close(m->handles, h);
        if (h->inode->type == INODE_VIRTUAL)
            computed_closed(h->inode);
    }
    handle_unref(h);
    fuse_reply_err(req, 0);
}

void op_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
    struct handle *h = handle_get(mount_of(req)->handles, fi->fh);
    if (h && writes_node(h))
        write_sync(req, h);
    else
        fuse_reply_err(req, 0); /* what has been acknowledged is durable */
    handle_unref(h);
}
