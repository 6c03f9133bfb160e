#include "fs/fuse/gate.h"

#include <errno.h>
#include <string.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/name.h"
#include "fs/fuse/refresher.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/virtual.h"
#include "fs/tree/path.h"

/* In the place of a name: all that the directory holds. */
#define ALL_NAMES ""
#define UNREACHABLE "the cluster is unreachable: see .state/source"

static bool is_virtual(fuse_req_t req, fuse_ino_t ino)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    bool found = i && i->type == INODE_VIRTUAL;
    inode_unref(i);
    return found;
}

/* May `name` be looked up in the directory, or (NULL) its own inode be used? */
static bool is_allowed(struct mount *m, fuse_ino_t ino, const char *name)
{
    struct inode *i = inode_get(m->inodes, ino);
    bool allowed = false;
    if (i && i->type == INODE_VIRTUAL) {
        g_autofree char *path = name ? path_join(i->virtual_file->path, name) : g_strdup(i->virtual_file->path);
        allowed = outage_admits(m, path);
    } else if (ino == FUSE_ROOT_ID) { /* without it nobody would get to `.state` */
        allowed = !name || strcmp(name, NAME_STATE) == 0;
    }
    inode_unref(i);
    return allowed;
}

/* The errno if its content could not be read. `name`: of a child, which may be known all the same. */
static int read_error(struct mount *m, fuse_ino_t ino, const char *name)
{
    char buf[NAME_MAX_BYTES + 1];
    struct inode *i = inode_get(m->inodes, ino);
    int err = 0;
    if (i && (i->type == INODE_NODE || i->type == INODE_DATA)) {
        const char *child = name && strlen(name) <= NAME_MAX_BYTES ? name_resolve(m->mirror, name, buf) : NULL;
        mirror_rdlock(m->mirror);
        err = child && znode_child(m->mirror, i->node, child) ? 0 : bytes_error(znode_data(i->node));
        mirror_unlock(m->mirror);
    }
    inode_unref(i);
    return err;
}

/* Outside `.state` only a change gets a line, because any program may look at the tree at any time. */
static void reply_unknown(fuse_req_t req, int err, fuse_ino_t ino, const char *name, const char *why)
{
    g_autofree char *path = refusal_path(mount_of(req), ino, name && *name ? name : NULL);
    if (caller_opens_to_write(req) || caller_syscall(req, NULL) == SYSCALL_CREATE_EXCLUSIVE) {
        refuse(req, err, path, "%s", why);
        return;
    }
    callers_note_failed_lookup(req, err, path, why);
    fuse_reply_err(req, err);
}

/* Each failure in `.state` has its reason in `errors`. */
static void reply_unreachable(fuse_req_t req, fuse_ino_t ino, const char *name)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (i && i->type == INODE_VIRTUAL)
        refuse(req, ETIMEDOUT, i->virtual_file->path, UNREACHABLE);
    else
        reply_unknown(req, ETIMEDOUT, ino, name, UNREACHABLE);
    inode_unref(i);
}

static void reply_unreadable(fuse_req_t req, int err, fuse_ino_t ino, const char *name)
{
    const struct policy *policy = mount_of(req)->policy;
    g_autofree char *path = refusal_path(mount_of(req), ino, NULL);
    const char *advice =
            err == EOPNOTSUPP && policy->unsupported_advice ? policy->unsupported_advice(policy->ctx, path) : NULL;
    g_autofree char *why =
            g_strjoin("; ", "the mount cannot read this part of the tree, so it cannot change it", advice, NULL);
    reply_unknown(req, err, ino, name, why);
}

/* True: it has been refused. `content`: more is asked for than what it is. */
static bool refuses(fuse_req_t req, fuse_ino_t ino, const char *name, bool content)
{
    struct mount *m = mount_of(req);
    if (!store_in_reach(m->config.store) && !is_allowed(m, ino, name)) {
        reply_unreachable(req, ino, name);
        return true;
    }
    int err = content ? read_error(m, ino, name) : 0;
    if (err != 0)
        reply_unreadable(req, err, ino, name);
    return err != 0;
}

void gate_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    if (is_virtual(req, parent) || !refuses(req, parent, name, true))
        op_lookup(req, parent, name);
}

void gate_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (is_virtual(req, ino) || !refuses(req, ino, NULL, false))
        op_getattr(req, ino, fi);
}

void gate_readlink(fuse_req_t req, fuse_ino_t ino)
{
    if (!refuses(req, ino, NULL, true))
        op_readlink(req, ino);
}

static void open_if_known(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, NULL, true))
        op_open(req, ino, fi);
}

/* A refresh can turn a readable file into an unreadable one, and back, so the gate comes after it. */
void gate_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    refresher_open(mount_of(req)->refresher, req, ino, fi, open_if_known);
}

void gate_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, NULL, true))
        op_read(req, ino, size, off, fi);
}

/* Some programs ignore a failed read of a directory, or repeat it without end. The root always opens, because programs
 * open it to reach `.state` during an outage. */
void gate_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (!mount_of(req)->config.is_live || ino == FUSE_ROOT_ID || !refuses(req, ino, ALL_NAMES, true))
        op_opendir(req, ino, fi);
}

void gate_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, ALL_NAMES, true))
        op_readdir(req, ino, size, off, fi);
}

void gate_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, ALL_NAMES, true))
        op_readdirplus(req, ino, size, off, fi);
}

void gate_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
    if (is_virtual(req, ino) || !refuses(req, ino, NULL, true))
        op_getxattr(req, ino, name, size);
}

void gate_statfs(fuse_req_t req, fuse_ino_t ino)
{
    if (!refuses(req, ino, ALL_NAMES, false))
        op_statfs(req, ino);
}
