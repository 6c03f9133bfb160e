#include "fs/fuse/callers/writer.h"

#include <fcntl.h>
#include <string.h>
#include "fs/base/terminal.h"
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/terminal/notices.h"

bool writer_can_be_asked(const struct mount *m, pid_t pid)
{
    return m->config.terminal && process_is_in_foreground(pid, terminal_session(m->config.terminal));
}

bool writer_is_vim(const struct edit *e)
{
    if (e->requester.is_closing || e->call == CALL_LAST_CLOSE)
        return e->handle && e->handle->is_of_vim;
    return process_is_vim(e->pid);
}

static void note_writer(fuse_req_t req, struct handle *h)
{
    h->writer = notices_requester(mount_of(req)->config.notices);
    h->can_ask = writer_can_be_asked(mount_of(req), fuse_req_ctx(req)->pid);
}

void writer_note_write(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    const struct temp *t = h->inode->type == INODE_TEMP ? h->inode->temp : NULL;
    note_writer(req, h);
    if (!t || t->parent == 0 || !m->policy->private_file_changed || name_may_stay_private(t->name))
        return;
    g_autofree char *path = refusal_path(m, t->parent, t->name);
    m->policy->private_file_changed(m->policy->ctx, h->inode->ino, path);
}

/* Callers outside the daemon's PID namespace all have the id 0, so their opens cannot be related. The two opens of one
 * file can have different inodes, so the paths are compared. */
static void note_truncation(struct mount *m, struct handle *h)
{
    struct handle *previous = h->opener != 0 ? handle_note_truncation(m->handles, h) : NULL;
    if (!previous)
        return;
    g_autofree char *path = refusal_path(m, h->inode->ino, NULL);
    g_autofree char *previous_path = refusal_path(m, previous->inode->ino, NULL);
    if (strcmp(path, previous_path) == 0)
        previous->is_reopened = true;
    handle_unref(previous);
}

bool writer_uses_other_handle(const struct handle *h)
{
    return h->is_reopened && !atomic_load_explicit(&h->busy, memory_order_acquire) && !h->staging;
}

/* Each read of /proc costs about as much as a request, so only those are made that can be needed. */
void writer_note_open(fuse_req_t req, struct handle *h)
{
    note_writer(req, h);
    if (h->flags & O_TRUNC)
        note_truncation(mount_of(req), h);
    if (h->inode->type != INODE_VIRTUAL && h->inode->type != INODE_TEMP) {
        g_autofree char *path = inode_path(mount_of(req)->inodes, h->inode);
        struct operation op = callers_describe(req, OPERATION_OPEN, (struct operand){.path = path});
        h->in_saved_tree = rules_copies_saved_tree(callers_lock(mount_of(req)), &op);
        callers_unlock(mount_of(req), &op);
    }
    h->process = caller_process_id(req);
    h->user = fuse_req_ctx(req)->uid;
    if (mount_of(req)->policy->holds_writes)
        h->is_of_vim = process_is_vim(fuse_req_ctx(req)->pid);
}
