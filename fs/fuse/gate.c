#include "fs/fuse/gate.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/cache/first_read.h"
#include "fs/fuse/name.h"
#include "fs/fuse/cache/refresher.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"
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

static bool is_unread(const struct znode *n)
{
    return znode_data(n) == &bytes_unread;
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
        const struct znode *found = child ? znode_child(m->mirror, i->node, child) : NULL;
        if (!found)
            err = bytes_error(znode_data(i->node));
        else if (is_unread(found) && !znode_is_directory(found)) /* A lookup would show a wrong size. */
            err = ETIMEDOUT;
        mirror_unlock(m->mirror);
    }
    inode_unref(i);
    return err;
}

/* What a request shows of its system call. The kernel asks for names and attributes before any of them. */
enum intent { READS, MAY_CHANGE, CHANGES };

/* Outside `.state`, a mere read gets no line, because any program may look at the tree at any time. */
static void reply_unknown(
        fuse_req_t req, int err, fuse_ino_t ino, const char *name, const char *why, enum intent intent)
{
    g_autofree char *path = refusal_path(mount_of(req), ino, name && *name ? name : NULL);
    if (intent == CHANGES)
        journal_error(mount_of(req)->errors, err, path, "%s", why);
    else if (intent == MAY_CHANGE)
        callers_note_failed_lookup(req, err, path, why);
    fuse_reply_err(req, err);
}

/* Each failure in `.state` has its reason in `errors`. */
static void reply_unreachable(fuse_req_t req, fuse_ino_t ino, const char *name, enum intent intent)
{
    struct inode *i = inode_get(mount_of(req)->inodes, ino);
    if (i && i->type == INODE_VIRTUAL)
        refuse(req, ETIMEDOUT, i->virtual_file->path, UNREACHABLE);
    else
        reply_unknown(req, ETIMEDOUT, ino, name, UNREACHABLE, intent);
    inode_unref(i);
}

static void reply_unreadable(fuse_req_t req, int err, fuse_ino_t ino, const char *name, enum intent intent)
{
    const struct policy *policy = mount_of(req)->policy;
    g_autofree char *path = refusal_path(mount_of(req), ino, NULL);
    const char *advice =
            err == EOPNOTSUPP && policy->unsupported_advice ? policy->unsupported_advice(policy->ctx, path) : NULL;
    g_autofree char *why =
            g_strjoin("; ", "the mount cannot read this part of the tree, so it cannot change it", advice, NULL);
    reply_unknown(req, err, ino, name, why, intent);
}

/* True: it has been refused. `content`: more is asked for than what it is. */
static bool refuses(fuse_req_t req, fuse_ino_t ino, const char *name, bool content, enum intent intent)
{
    struct mount *m = mount_of(req);
    if (!store_in_reach(m->config.store) && !is_allowed(m, ino, name)) {
        reply_unreachable(req, ino, name, intent);
        return true;
    }
    int err = content ? read_error(m, ino, name) : 0;
    if (err != 0)
        reply_unreadable(req, err, ino, name, intent);
    return err != 0;
}

/* Returns the node that must be read before a request about `n` and `name` is handled, or NULL. The caller holds the
 * mirror's read lock. A request that waits can lock its directory, and `.state` must stay within reach. So nothing
 * waits in the root. The kernel asks for the attributes of an unread directory before it uses it, and that request
 * waits. */
static struct znode *find_unread(struct mount *m, struct znode *n, const char *name)
{
    char buf[NAME_MAX_BYTES + 1];
    if (is_unread(n))
        return n;
    if (!name || !znode_parent(n) || strlen(name) > NAME_MAX_BYTES)
        return NULL;
    if (strcmp(name, ALL_NAMES) == 0) { /* An unread directory may turn out not to exist. */
        for (const struct znode *child = znode_next_child(n, 0); child; child = znode_next_child(n, znode_ino(child)))
            if (is_unread(child) && znode_is_directory(child))
                return n;
        return NULL;
    }
    const char *resolved = name_resolve(m->mirror, name, buf);
    struct znode *child = resolved ? znode_child(m->mirror, n, resolved) : NULL;
    return child && is_unread(child) ? child : NULL;
}

/* Handles the request at once, or after the first reading of the node that it needs. */
static void handle_when_read(fuse_req_t req, struct gated_request g)
{
    struct mount *m = mount_of(req);
    struct inode *i = m->first_reads ? inode_get(m->inodes, g.ino) : NULL;
    g_autofree char *path = NULL;
    if (i && i->type == INODE_NODE) {
        mirror_rdlock(m->mirror);
        const struct znode *unread = inode_alive(i) ? find_unread(m, i->node, g.name) : NULL;
        path = unread ? znode_path(unread) : NULL;
        mirror_unlock(m->mirror);
    }
    inode_unref(i);
    if (path)
        first_reads_defer(m->first_reads, req, path, &g);
    else
        g.handle(req, &g);
}

static void lookup_if_known(fuse_req_t req, struct gated_request *g)
{
    if (is_virtual(req, g->ino) || !refuses(req, g->ino, g->name, true, MAY_CHANGE))
        op_lookup(req, g->ino, g->name);
}

void gate_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    handle_when_read(req, (struct gated_request){.ino = parent, .name = name, .handle = lookup_if_known});
}

static void getattr_if_known(fuse_req_t req, struct gated_request *g)
{
    if (!refuses(req, g->ino, NULL, false, MAY_CHANGE))
        op_getattr(req, g->ino, NULL);
}

void gate_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (is_virtual(req, ino))
        op_getattr(req, ino, fi);
    else
        handle_when_read(req, (struct gated_request){.ino = ino, .handle = getattr_if_known});
}

void gate_readlink(fuse_req_t req, fuse_ino_t ino)
{
    if (!refuses(req, ino, NULL, true, READS))
        op_readlink(req, ino);
}

static void open_if_known(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, NULL, true, (fi->flags & O_ACCMODE) == O_RDONLY ? READS : CHANGES))
        op_open(req, ino, fi);
}

/* A refresh can turn a readable file into an unreadable one, and back, so the gate comes after it. */
void gate_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    refresher_open(mount_of(req)->refresher, req, ino, fi, open_if_known);
}

void gate_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, NULL, true, READS))
        op_read(req, ino, size, off, fi);
}

/* Some programs ignore a failed read of a directory, or repeat it without end. The root always opens, because programs
 * open it to reach `.state` during an outage. */
static void opendir_if_known(fuse_req_t req, struct gated_request *g)
{
    if (!mount_of(req)->config.is_live || g->ino == FUSE_ROOT_ID || !refuses(req, g->ino, ALL_NAMES, true, READS))
        op_opendir(req, g->ino, &g->fi);
}

void gate_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    handle_when_read(req, (struct gated_request){ino, ALL_NAMES, *fi, opendir_if_known});
}

void gate_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, ALL_NAMES, true, READS))
        op_readdir(req, ino, size, off, fi);
}

void gate_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi)
{
    if (!refuses(req, ino, ALL_NAMES, true, READS))
        op_readdirplus(req, ino, size, off, fi);
}

void gate_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size)
{
    if (is_virtual(req, ino) || !refuses(req, ino, NULL, true, READS))
        op_getxattr(req, ino, name, size);
}

void gate_statfs(fuse_req_t req, fuse_ino_t ino)
{
    if (!refuses(req, ino, ALL_NAMES, false, READS))
        op_statfs(req, ino);
}
