/* mkdir, rmdir and unlink in `.state`. */
#include <errno.h>
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/write/edit.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"

static void submit(fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err))
{
    struct edit *e = edit_new(req, type, path, finish);
    e->request.context = CONTEXT_STATE;
    edit_submit(e);
}

static void made(struct edit *e, int err)
{
    if (err == 0)
        virtual_reply_entry(e->req, e->path, VIRTUAL_DIRECTORY);
    else
        fuse_reply_err(e->req, err);
    edit_free(e);
}

void virtual_mkdir(fuse_req_t req, const char *path)
{
    if (policy_path_is(mount_of(req)->policy, path, PATH_PLANNED))
        submit(req, REQ_MKDIR, path, made);
    else
        refuse_in_state(req, EPERM, REQ_MKDIR, path);
}

static void removed(struct edit *e, int err)
{
    if (err == 0)
        inode_unlink_virtual(e->mount->inodes, e->path);
    edit_reply_err(e, err);
}

void virtual_remove(fuse_req_t req, const char *path, bool directory)
{
    const struct policy *policy = mount_of(req)->policy;
    g_autofree char *parent = g_path_get_dirname(path);
    enum request_type type = directory ? REQ_RMDIR : REQ_UNLINK;
    bool planned =
            policy_path_is(policy, path, PATH_PLANNED) && (!directory || policy_path_is(policy, parent, PATH_PLANNED));
    const struct operand file = {.type = OPERAND_STATE, .path = path};
    struct operation op = callers_describe(req, directory ? OPERATION_RMDIR : OPERATION_UNLINK, file);
    if (edit_judge(req, &op).type == RULING_REFUSE)
        return;
    if (!planned)
        refuse_in_state(req, EPERM, type, path);
    else
        submit(req, type, path, removed);
}
