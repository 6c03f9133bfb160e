/* New files that no value has come for, where the znode begins with one: `touch f` fails, and of `: > f`, whose close
 * nobody looks at, `.state/errors` says it. The words are the policy's refusal of an empty value. */
#include "fs/fuse/edit.h"
#include "fs/fuse/write.h"

static bool is_unmade(struct mount *m, struct inode *i)
{
    if (m->raw || i->type != INODE_STAGED || i->staged->action || i->staged->made)
        return false;
    return !inode_has_node(m->inodes, i) && i->staged->size == 0;
}

static void offer_empty(fuse_req_t req, struct inode *i, enum edit_call call, void (*finish)(struct edit *e, int err))
{
    struct edit *e = edit_new(req, REQ_SET, i->staged->path, finish);
    if (!i->staged->data) /* somebody else may have made it */
        e->creation = CREATION_IF_MISSING;
    e->value = bytes_new("", 0);
    e->inode = inode_ref(i);
    e->call = call;
    edit_submit(e);
}

static void touched(struct edit *e, int err)
{
    e->inode->staged->refused = err != 0;
    if (err != 0)
        fuse_reply_err(e->req, err);
    else
        reply_attr(e->req, e->inode);
    edit_free(e);
}

bool empty_touch(fuse_req_t req, struct inode *i)
{
    bool unmade = is_unmade(mount_of(req), i);
    if (unmade)
        offer_empty(req, i, CALL_OTHER, touched);
    return unmade;
}

static void released(struct edit *e, int err)
{
    if (err != 0)
        e->mount->failed_at_close = true;
    edit_free(e);
}

void empty_warn(struct mount *m, struct inode *i)
{
    g_autofree char *path = inode_path(m->inodes, i);
    struct bytes *data = NULL;
    mirror_get(m->mirror, path, &data, NULL);
    if (data && data->len > 0 && i->format != FORMAT_OPAQUE)
        journal_error(m->errors, 0, path, "an empty value changes nothing: the old value stays");
    bytes_unref(data);
}

void empty_release(fuse_req_t req, struct handle *h)
{
    /* Lines can be applied and leave no node: they remove a key, or the cluster does not show it. */
    bool has_taken_lines = h->appending && h->inode->format == FORMAT_CONFIG;
    if (h->created && !has_taken_lines && is_unmade(mount_of(req), h->inode) && !h->inode->staged->refused)
        offer_empty(req, h->inode, CALL_LAST_CLOSE, released);
    else if (h->fresh && !h->created)
        empty_warn(mount_of(req), h->inode);
}
