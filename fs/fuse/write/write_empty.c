/* Files that are left empty or blank, although their znodes need a value. `touch f` of a new one fails. Nobody looks at
 * the close of `: > f`, so that is a lost write. */
#include <errno.h>
#include "fs/fuse/refusal.h"
#include "fs/fuse/write/write.h"

static bool is_unmade(struct mount *m, struct inode *i)
{
    if (m->raw || i->type != INODE_STAGED || i->staged->action || i->staged->made)
        return false;
    return !inode_has_node(m->inodes, i);
}

static bool has_value(struct mount *m, const struct inode *i, const char *path)
{
    g_autoptr(Bytes) data = NULL;
    mirror_get(m->mirror, path, &data, NULL);
    return data && data->len > 0 && i->format != FORMAT_OPAQUE;
}

bool empty_touch(fuse_req_t req, struct inode *i)
{
    struct mount *m = mount_of(req);
    if (!is_unmade(m, i) || i->staged->size > 0 || has_value(m, i, i->staged->path)) /* Another writer was quicker. */
        return false;
    g_autofree char *why = m->policy->why_needed(i->staged->path, i->staged->data);
    i->staged->refused = true;
    refuse(req, EINVAL, i->staged->path, "%s", why);
    return true;
}

void empty_warn(struct mount *m, struct inode *i)
{
    g_autofree char *path = inode_path(m->inodes, i);
    if (has_value(m, i, path))
        journal_error(m->errors, 0, path, OLD_VALUE_STAYS);
}

void empty_release(fuse_req_t req, struct handle *h)
{
    struct mount *m = mount_of(req);
    struct inode *i = h->inode;
    /* Lines can be applied and leave no node: they remove a key, or the cluster does not show it. */
    if (!h->fresh || (h->appending && i->format == FORMAT_CONFIG))
        return;
    g_autofree char *path = inode_path(m->inodes, i), *why = NULL;
    if (h->created && is_unmade(m, i) && !i->staged->refused)
        why = m->policy->why_needed(path, i->staged->data);
    else if (!h->created && has_value(m, i, path))
        why = g_strdup(OLD_VALUE_STAYS);
    else if (!h->created && i->is_request && !mirror_exists(m->mirror, path)) /* It was done after the open. */
        why = m->policy->why_needed(path, false);
    if (why && h->in_saved_tree)
        journal_error(m->errors, 0, path, "not copied: %s", why);
    else if (why)
        value_refuse(req, h, ANSWER_NONE, EINVAL, why);
}
