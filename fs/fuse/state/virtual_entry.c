/* The inode that a lookup in `.state` gives. */
#include <string.h>
#include "fs/fuse/state/snapshot.h"
#include "fs/fuse/state/virtual.h"
#include "fs/tree/path.h"

struct journal *virtual_journal(const struct mount *m, const char *name)
{
    return strcmp(name, "errors") == 0     ? m->errors
           : strcmp(name, "events") == 0   ? m->events
           : strcmp(name, "requests") == 0 ? m->config.requests
                                           : NULL;
}

static void look_at_journal(struct virtual_file *v, struct journal *j)
{
    char header[64];
    v->journal = j;
    v->view = journal_extent(j);
    if (v->view.lost > 0)
        v->header_len = (size_t)g_snprintf(header, sizeof header, "lost %" G_GUINT64_FORMAT "\n", v->view.lost);
}

static char *backing_znode_of(const struct policy *policy, const char *path)
{
    const char *name = policy->backed_dirs.state ? path_child_of(path, policy->backed_dirs.state) : NULL;
    return name ? path_join(policy->backed_dirs.tree, name) : NULL;
}

struct inode *virtual_enter(fuse_req_t req, const char *path, enum virtual_kind kind)
{
    struct mount *m = mount_of(req);
    struct virtual_file *v = g_new0(struct virtual_file, 1);
    v->path = g_strdup(path);
    v->kind = kind;
    if (kind == VIRTUAL_JOURNAL)
        look_at_journal(v, virtual_journal(m, path_name(path)));
    else if (kind == VIRTUAL_DIRECTORY)
        v->backing_znode = backing_znode_of(m->policy, path);
    else if (kind != VIRTUAL_SETTLED)
        v->snapshot = snapshot_new(m, v->path);
    return inode_lookup_virtual(m->inodes, v, fuse_req_ctx(req)->pid);
}

void virtual_reply_entry(fuse_req_t req, const char *path, enum virtual_kind kind)
{
    struct inode *i = virtual_enter(req, path, kind);
    /* `.state` and the directories in it stay as long as the mount. */
    bool stays = kind == VIRTUAL_DIRECTORY && (strcmp(path, STATE_ROOT) == 0 || path_child_of(path, STATE_ROOT));
    reply_inode(req, i, stays || i->virtual_file->backing_znode ? LONG_TIMEOUT : 0);
    inode_unref(i);
}
