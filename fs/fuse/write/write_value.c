#include "fs/fuse/write/write_value.h"

#include <errno.h>
#include "fs/fuse/callers/temporary.h"
#include "fs/fuse/refusal.h"

int value_stage(struct mount *m, struct handle *h)
{
    if (h->staging)
        return 0;
    struct staging *s = staging_new(&m->budget, MAX_STAGED);
    struct znode *n = h->fresh ? NULL : inode_node(m->inodes, h->inode);
    int rc = 0;
    if (n) {
        mirror_rdlock(m->mirror);
        struct bytes *value = shown_value(h->inode, n);
        mirror_unlock(m->mirror);
        rc = staging_set(s, value->data, value->len);
        bytes_unref(value);
        znode_unref(n);
    }
    if (rc == 0)
        h->staging = s;
    else
        staging_free(s);
    return rc;
}

void value_resized(struct handle *h)
{
    if (h->inode->type == INODE_STAGED)
        h->inode->staged->size = staging_len(h->staging);
}

bool value_is_json(const struct handle *h)
{
    return h->inode->format == FORMAT_JSON ||
           (h->inode->format == FORMAT_CONFIG && h->staging && staging_begins_object(h->staging));
}

bool is_taken_at_close(struct mount *m, const struct handle *h)
{
    const struct inode *i = h->inode;
    return m->raw || (i->type == INODE_STAGED && i->staged->action && !inode_has_node(m->inodes, h->inode));
}

void value_refused(struct mount *m, struct handle *h)
{
    bool lines = h->inode->format == FORMAT_CONFIG && !h->appending && !value_is_json(h);
    h->state = write_state_after(h->state, lines || is_taken_at_close(m, h) ? WRITE_SPOILED : WRITE_REFUSED);
}

static void refused(struct edit *e, int err)
{
    value_answer(e, GPOINTER_TO_INT(e->arg), err);
}

void value_refuse(fuse_req_t req, struct handle *h, enum answer answer, int err, const char *why)
{
    struct edit *e = value_edit(req, h, REQ_SET, refused);
    e->arg = GINT_TO_POINTER(answer);
    e->call = value_call(answer);
    edit_submit_refusal(e, err, why);
}

void value_refuse_size(fuse_req_t req, struct handle *h, int rc)
{
    value_refused(mount_of(req), h);
    value_refuse(req, h, ANSWER_WRITE, -rc, rc == -EFBIG ? TOO_LARGE : NULL);
}

void value_improve_reason(struct mount *m, const struct handle *h, char **why)
{
    char *better =
            m->policy->why_refused ? m->policy->why_refused(staging_data(h->staging), staging_len(h->staging)) : NULL;
    if (better) {
        g_free(*why);
        *why = better;
    }
}

/* ---- applying ---- */

enum edit_call value_call(enum answer answer)
{
    if (answer == ANSWER_FLUSH)
        return CALL_CLOSE;
    return answer == ANSWER_NONE ? CALL_LAST_CLOSE : CALL_OTHER;
}

struct edit *value_edit(
        fuse_req_t req, struct handle *h, enum request_type type, void (*finish)(struct edit *e, int err))
{
    bool in_state = h->inode->type == INODE_VIRTUAL;
    g_autofree char *path =
            in_state ? g_strdup(h->inode->virtual_file->path) : inode_path(mount_of(req)->inodes, h->inode);
    struct edit *e = edit_new(req, type, path, finish);
    e->request.context = in_state ? CONTEXT_STATE : CONTEXT_TREE;
    e->handle = handle_ref(h);
    g_assert(!atomic_load_explicit(&h->busy, memory_order_relaxed)); /* one change of a handle at a time */
    atomic_store_explicit(&h->busy, true, memory_order_relaxed);
    return e;
}

void value_made(struct edit *e)
{
    struct mount *m = e->mount;
    struct handle *h = e->handle;
    pthread_mutex_lock(&h->lock);
    h->value = bytes_unref(h->value);
    pthread_mutex_unlock(&h->lock);
    temporary_written(m, e->result_path, e->type != REQ_SET && !inode_has_node(m->inodes, h->inode));
    if (h->inode->type != INODE_STAGED)
        return;
    mirror_rdlock(m->mirror);
    struct znode *n = mirror_find_shown(m->mirror, e->result_path);
    if (n)
        inode_made(m->inodes, h->inode, n);
    mirror_unlock(m->mirror);
}

void value_answer(struct edit *e, enum answer answer, int err)
{
    if (err != 0 && (answer == ANSWER_FLUSH || answer == ANSWER_NONE))
        note_lost_write(e->mount, edit_target(e), e->reason ? e->reason : refusal_words(err));
    /* The answer brings the next request. */
    atomic_store_explicit(&e->handle->busy, false, memory_order_release);
    if (answer == ANSWER_NONE)
        ;
    else if (err != 0 || answer == ANSWER_FLUSH)
        fuse_reply_err(e->req, err);
    else if (answer == ANSWER_WRITE)
        fuse_reply_write(e->req, e->count);
    else
        reply_attr(e->req, e->handle->inode);
    edit_free(e);
}

static void committed(struct edit *e, int err)
{
    struct handle *h = e->handle;
    enum answer answer = GPOINTER_TO_INT(e->arg);
    h->state = write_state_after(h->state, err == 0 ? WRITE_TAKEN : WRITE_REFUSED);
    if (err == 0) {
        value_made(e);
    } else if (h->staging && (answer == ANSWER_WRITE || answer == ANSWER_ATTR)) {
        staging_undo(h->staging);
        value_resized(h);
    }
    value_answer(e, answer, err);
}

/* An edit that makes the first `len` staged bytes the value. */
static struct edit *staged_edit(fuse_req_t req, struct handle *h, size_t len, void (*finish)(struct edit *e, int err))
{
    struct mount *m = mount_of(req);
    bool made = inode_has_node(m->inodes, h->inode);
    struct edit *e = value_edit(req, h, REQ_SET, finish);
    if (!inode_is_data(h->inode) && (!made || h->fresh))
        e->creation = !made && h->inode->staged->exclusive ? CREATION_EXCLUSIVE : CREATION_IF_MISSING;
    e->node = h->fresh ? NULL : inode_node(m->inodes, h->inode);
    e->request.context = h->copy ? CONTEXT_COPY : CONTEXT_TREE;
    e->value = bytes_new(staging_data(h->staging), len);
    return e;
}

void value_commit(fuse_req_t req, struct handle *h, enum answer answer, size_t count)
{
    struct edit *e = staged_edit(req, h, staging_len(h->staging), committed);
    e->count = count;
    e->arg = GINT_TO_POINTER(answer);
    e->call = value_call(answer);
    edit_submit(e);
}

static void dry_run_done(struct edit *e, int err)
{
    if (err != 0) {
        value_refused(e->mount, e->handle);
        staging_undo(e->handle->staging);
        value_resized(e->handle);
    }
    value_answer(e, ANSWER_WRITE, err);
}

void value_dry_run(fuse_req_t req, struct handle *h, size_t count)
{
    struct edit *e = staged_edit(req, h, h->checked, dry_run_done);
    e->request.dry_run = true;
    e->count = count;
    edit_submit(e);
}

void value_patch(fuse_req_t req, struct handle *h, const char *data, size_t len, int64_t offset)
{
    struct edit *e = value_edit(req, h, REQ_SET, committed);
    e->extent = data ? EXTENT_AT_OFFSET : EXTENT_TRUNCATION;
    e->node = inode_node(e->mount->inodes, h->inode);
    if (!inode_is_data(h->inode) && !e->node)
        e->creation = CREATION_IF_MISSING;
    e->value = data ? bytes_new(data, len) : NULL;
    e->offset = offset;
    e->count = len;
    e->arg = GINT_TO_POINTER(data ? ANSWER_WRITE : ANSWER_ATTR);
    edit_submit(e);
}
