#include "fs/fuse/callers/copy.h"

#include <string.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/name.h"
#include "fs/tree/path.h"

/* ---- who has made a directory ---- */

void copy_made(fuse_req_t req, struct inode *directory)
{
    struct znode *n = inode_node(mount_of(req)->inodes, directory);
    if (n)
        znode_set_maker(n, fuse_req_ctx(req)->pid);
    znode_unref(n);
}

static bool made_by_caller(fuse_req_t req, const char *path)
{
    struct mirror *mirror = mount_of(req)->mirror;
    mirror_rdlock(mirror);
    const struct znode *n = mirror_find(mirror, path);
    pid_t maker = n ? znode_maker(n) : 0;
    mirror_unlock(mirror);
    return maker != 0 && caller_is(req, maker);
}

static bool is_kept(const struct mount *m, const char *path, bool data)
{
    return !m->raw && policy_path_is(m->policy, path, data ? PATH_DATA_KEPT : PATH_KEPT);
}

static bool entry_is_kept(const struct mount *m, const struct entry *entry)
{
    return (entry->type == ENTRY_NODE || entry->type == ENTRY_DATA) &&
           is_kept(m, entry->path, entry->type == ENTRY_DATA);
}

/* Has the caller made this directory, and those above it up to the first that the cluster does not keep by itself? */
static bool made_all(fuse_req_t req, const char *path)
{
    if (!made_by_caller(req, path))
        return false;
    g_autofree char *above = is_kept(mount_of(req), path, false) ? path_parent(path) : NULL;
    return !above || made_all(req, above);
}

bool copy_makes(fuse_req_t req, const struct entry *entry)
{
    if (!entry_is_kept(mount_of(req), entry))
        return false;
    g_autofree char *directory = entry->type == ENTRY_DATA ? g_strdup(entry->path) : path_parent(entry->path);
    return made_all(req, directory) && !(entry->directory && made_by_caller(req, entry->path));
}

void copy_note_mtime(fuse_req_t req, struct inode *i)
{
    struct mount *m = mount_of(req);
    g_autofree char *path = inode_path(m->inodes, i), *parent = path_parent(path);
    bool is_below_top = is_kept(m, path, false);
    if (!is_below_top && !is_kept(m, path, true))
        return;
    struct operation op = callers_describe(req, OPERATION_SET_MTIME,
            (struct operand){.type = inode_is_data(i) ? OPERAND_DATA : OPERAND_ZNODE, .path = path});
    op.copies_tree = made_all(req, is_below_top ? parent : path);
    callers_judge(m, &op);
}

/* The kernel gives the EEXIST itself, after a lookup, so this is the last request that is known to belong to a copy. */
void copy_warn_if_unseen(fuse_req_t req, const struct entry *directory, mode_t mode)
{
    const struct mount *m = mount_of(req);
    if (fuse_req_ctx(req)->pid != 0 || !mode_may_be_copied(mode) || !is_kept(m, directory->path, true))
        return;
    g_autofree char *path = g_strconcat(m->config.mountpoint, directory->path, "/" NAME_DATA, NULL);
    g_autofree char *quoted = g_shell_quote(path);
    journal_error(m->errors, 0, directory->path,
            "created by a process outside the daemon's PID namespace, where a recursive copy fails (\"File exists\") "
            "on the entries that the cluster creates itself; copy only the assignment: cp SOURCE/" NAME_DATA " %s",
            quoted);
}

/* ---- what a value is made from ---- */

/* The last two names of a path, with the slashes before them; of a shorter path all of it. */
static const char *tail(const char *path)
{
    const char *end = path + strlen(path);
    for (int names = 0; end > path && names < 2; names += *end == '/')
        end--;
    return end;
}

bool copy_has_source(fuse_req_t req, const char *path, bool data)
{
    const struct mount *m = mount_of(req);
    if (!is_kept(m, path, data) || (data && !made_by_caller(req, path)))
        return false;
    g_autofree char *file = name_encode_path(path);
    g_autofree char *itself = g_strconcat(m->config.mountpoint, file, data ? "/" NAME_DATA : NULL, NULL);
    return caller_has_open(req, data ? "/" NAME_DATA : tail(file), itself);
}

bool copy_has_original_open(fuse_req_t req, const char *path)
{
    g_autofree char *file = name_encode_path(path), *itself = g_strconcat(mount_of(req)->config.mountpoint, file, NULL);
    return caller_has_open(req, tail(file), itself);
}
