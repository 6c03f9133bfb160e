/* The inode that a lookup in `.state` gives. */
#include <string.h>
#include "fs/fuse/snapshot.h"
#include "fs/fuse/virtual.h"
#include "fs/tree/path.h"

static void look_at_journal(struct virtual_file *v, struct journal *j)
{
    char header[64];
    v->journal = j;
    v->view = journal_extent(j);
    if (v->view.lost > 0)
        v->header_len = (size_t)g_snprintf(header, sizeof header, "lost %" G_GUINT64_FORMAT "\n", v->view.lost);
}

void virtual_reply_entry(fuse_req_t req, const char *path, enum virtual_kind kind)
{
    struct mount *m = mount_of(req);
    struct virtual_file *v = g_new0(struct virtual_file, 1);
    v->path = g_strdup(path);
    v->kind = kind;
    if (kind == VIRTUAL_JOURNAL)
        look_at_journal(v, strcmp(path_name(path), "errors") == 0 ? m->errors : m->events);
    else if (kind != VIRTUAL_DIRECTORY && kind != VIRTUAL_SETTLED)
        v->snapshot = snapshot_new(m, v->path);
    /* `.state` and the directories in it stay as long as the mount. */
    bool stays = kind == VIRTUAL_DIRECTORY && (strcmp(path, STATE_ROOT) == 0 || path_child_of(path, STATE_ROOT));
    struct inode *i = inode_lookup_virtual(m->inodes, v);
    reply_inode(req, i, stays ? LONG_TIMEOUT : 0);
    inode_unref(i);
}
