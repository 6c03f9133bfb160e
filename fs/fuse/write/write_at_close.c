#include <fcntl.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/write/write.h"
#include "fs/fuse/write/write_value.h"

/*
 * `-o raw`: bytes as they are, taken whole at each close of a handle that has written. The kernel says of a close no
 * more than FLUSH, which comes for each close of a duplicate too. So, with nothing written: a new file that was opened
 * exclusively, or neither with truncation nor to append, is made at the first FLUSH (nothing can be meant to follow
 * that could not be seen then); one opened as a shell does it (`: > f`: FLUSH by its dup2, FLUSH by its end) at the
 * second by the same process, or at the last close. (A process outside the daemon's PID namespace has no number.)
 *
 * In every mount it is so for a node whose creation is an action, if it is opened in a way that a value may follow.
 */

static void changed(struct handle *h)
{
    h->state = WRITE_BEGUN;
    h->flushed_by = 0;
    value_resized(h);
}

/* No value is checked here, so what will be refused at the close can be told now, where every shell sees it. Answers if
 * it is. */
static bool refused_at_once(fuse_req_t req, struct handle *h, const char *data, size_t len)
{
    struct mount *m = mount_of(req);
    g_autofree char *path = inode_path(m->inodes, h->inode);
    struct bytes *value = bytes_new(data, len);
    const struct request request = {
            .type = inode_has_node(m->inodes, h->inode) ? REQ_SET : REQ_CREATE,
            .path = path,
            .value = value,
            .raw = m->raw,
            .context = h->copy ? CONTEXT_COPY : CONTEXT_TREE,
            .dry_run = true,
            .can_ask = h->can_ask,
    };
    struct plan plan = {0};
    m->policy->plan(m->policy->ctx, &request, &plan);
    bool refused = plan.type == PLAN_REFUSE;
    if (refused) {
        h->state = write_state_after(h->state, WRITE_REFUSED); /* nor is an empty value what was meant */
        value_refuse(req, h, ANSWER_WRITE, plan.err, plan.reason);
    }
    plan_clear(&plan);
    bytes_unref(value);
    return refused;
}

void write_at_close(fuse_req_t req, struct handle *h, const char *data, size_t len, off_t off)
{
    struct mount *m = mount_of(req);
    if (h->state != WRITE_BEGUN && refused_at_once(req, h, data, len))
        return;
    int rc = value_stage(m, h);
    if (rc == 0)
        rc = staging_write(h->staging, h->flags & O_APPEND ? staging_len(h->staging) : (size_t)off, data, len);
    if (rc < 0) {
        value_refuse_size(req, h, rc);
        return;
    }
    changed(h);
    fuse_reply_write(req, len);
}

void truncate_at_close(fuse_req_t req, struct handle *h, size_t len)
{
    struct mount *m = mount_of(req);
    int rc = value_stage(m, h);
    if (rc == 0)
        rc = staging_truncate(h->staging, len);
    if (rc < 0) {
        value_refuse_size(req, h, rc);
        return;
    }
    changed(h);
    reply_attr(req, h->inode);
}

/* Is there an empty value that has not been taken: of a truncation, or of a new file? */
static bool empty_is_due(struct mount *m, const struct handle *h)
{
    return h->state == WRITE_NONE && (h->fresh || !inode_has_node(m->inodes, h->inode));
}

static void commit(fuse_req_t req, struct handle *h, enum answer answer)
{
    int rc = value_stage(mount_of(req), h);
    if (rc == 0)
        value_commit(req, h, answer, 0);
    else if (answer == ANSWER_FLUSH)
        value_refuse_size(req, h, rc);
}

void flush_at_close(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    pid_t pid = fuse_req_ctx(req)->pid;
    bool written = h->state == WRITE_BEGUN;
    bool at_first = !inode_has_node(m->inodes, h->inode) && ((h->flags & O_EXCL) || !(h->flags & (O_TRUNC | O_APPEND)));
    if (!written && !empty_is_due(m, h)) {
        fuse_reply_err(req, 0);
    } else if (caller_is_killed(req)) {
        h->state = WRITE_ABANDONED;
        fuse_reply_err(req, 0);
    } else if (written || at_first || (pid != 0 && h->flushed_by == pid)) {
        commit(req, h, ANSWER_FLUSH);
    } else {
        h->flushed_by = pid;
        fuse_reply_err(req, 0);
    }
}

/* Requests that come later must see the value, and the kernel does not wait for this one, so the FUSE
 * thread waits for one commit. An action may take longer: it is not waited for. */
void release_at_close(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    if (!empty_is_due(m, h))
        return;
    commit(req, h, ANSWER_NONE);
    if (h->inode->type != INODE_STAGED || !h->inode->staged->action)
        edit_wait(m, h);
}
