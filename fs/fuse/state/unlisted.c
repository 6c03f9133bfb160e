/*
 * Frees the inodes of names that have disappeared from a directory of `.state`.
 *
 * No commit announces that a group or a held write has gone. The kernel would keep its dentry until memory is short,
 * and so the mount would keep its inodes and their contents. A new listing shows which names are gone.
 */
#include <string.h>
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/state/stamps.h"
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

struct listed {
    const char *directory;
    size_t len;
    GHashTable *names;
};

/* Returns whether the path leads through a name that the listing lacks. */
static bool is_unlisted(const char *path, void *listed)
{
    const struct listed *l = listed;
    if (strncmp(path, l->directory, l->len) != 0 || path[l->len] != '/')
        return false;
    const char *rest = path + l->len + 1;
    g_autofree char *name = g_strndup(rest, strcspn(rest, "/"));
    return !g_hash_table_contains(l->names, name);
}

void unlisted_forget(struct mount *m, const struct inode *dir, const GPtrArray *entries)
{
    const char *directory = dir->virtual_file->path;
    /* Only the directories directly in `.state` are checked. Each check scans all virtual inodes, so one for each
     * topic's directory would take quadratic time. */
    if (!path_child_of(directory, STATE_ROOT))
        return;
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < entries->len; i++)
        g_hash_table_add(names, ((struct virtual_entry *)entries->pdata[i])->name);
    struct listed listed = {directory, strlen(directory), names};
    stamps_forget(m->stamps, is_unlisted, &listed);
    g_autoptr(GPtrArray) paths = inode_find_virtuals(m->inodes, is_unlisted, &listed);
    for (guint i = 0; i < paths->len; i++) {
        const char *name = path_child_of(paths->pdata[i], directory);
        if (name) /* The kernel also drops all that is below it. */
            notify_entry(m->unlisted_notifier, dir->ino, name, 0);
    }
}
