#include "fs/fuse/refusal.h"

#include <errno.h>
#include "fs/tree/path.h"

const char *refusal_words(int err)
{
    switch (err) {
    case ENOENT:
        return "it does not exist, or has just been removed";
    case EEXIST:
        return "the name exists already";
    case ENOTEMPTY:
        return "the directory is not empty: see ls -A";
    case EISDIR:
        return "this is a directory; its own value is the file .data in it";
    case ENOTDIR:
        return "a file, or an ephemeral znode, cannot be used as a directory";
    case ESTALE:
        return "the file has been removed, renamed or changed since it was opened: open it again";
    case EBUSY:
        return "an earlier write to this open file has not ended yet";
    case EFBIG:
        return "the value is too large for this file";
    case ENOSPC:
        return "too much data is being written to the mount at once; try again later";
    case ENFILE:
        return "too many files of the mount are open";
    case ESHUTDOWN:
        return "kafkafs is shutting down";
    default:
        return g_strerror(err);
    }
}

void refuse(fuse_req_t req, int err, const char *path, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    journal_error_va(mount_of(req)->errors, err, path, fmt, ap);
    va_end(ap);
    fuse_reply_err(req, err);
}

void refuse_plainly(fuse_req_t req, int err, const char *path)
{
    refuse(req, err, path, "%s", refusal_words(err));
}

char *refusal_words_in_state(const struct mount *m, int err, enum request_type type, const char *path)
{
    return m->policy->why_fixed ? m->policy->why_fixed(path, type) : g_strdup(refusal_words(err));
}

void refuse_in_state(fuse_req_t req, int err, enum request_type type, const char *path)
{
    g_autofree char *why = refusal_words_in_state(mount_of(req), err, type, path);
    refuse(req, err, path, "%s", why);
}

void refuse_size(fuse_req_t req, struct inode *i, int err)
{
    g_autofree char *path = inode_path(mount_of(req)->inodes, i);
    if (err == EFBIG)
        refuse(req, err, path, TOO_LARGE);
    else
        refuse_plainly(req, err, path);
}

void note_lost_write(const struct mount *m, const char *path, const char *why)
{
    if (m->policy->write_was_lost)
        m->policy->write_was_lost(m->policy->ctx, path, why);
}

static char *path_of(struct mount *m, struct inode *i)
{
    if (i->type == INODE_VIRTUAL)
        return g_strdup(i->virtual_file->path);
    if (i->type == INODE_TEMP)
        return refusal_path(m, i->temp->parent, i->temp->name);
    return inode_path(m->inodes, i);
}

char *refusal_path(struct mount *m, fuse_ino_t ino, const char *name)
{
    struct inode *i = inode_get(m->inodes, ino);
    g_autofree char *path = i ? path_of(m, i) : g_strdup("(removed)");
    inode_unref(i);
    return name ? path_join(path, name) : g_steal_pointer(&path);
}

void refuse_inode(fuse_req_t req, int err, struct inode *i, const char *why)
{
    g_autofree char *path = path_of(mount_of(req), i);
    refuse(req, err, path, "%s", why ? why : refusal_words(err));
}
