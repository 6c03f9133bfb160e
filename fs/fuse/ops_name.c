/* Operations on names: mkdir, mknod, unlink, rmdir, rename. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "fs/fuse/callers/caller.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/temporary.h"
#include "fs/fuse/callers/copy.h"
#include "fs/fuse/write/edit.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/state/virtual.h"

static struct ruling judge(fuse_req_t req, enum operation_type type, const struct entry *entry, mode_t mode)
{
    struct operation op = callers_describe(req, type, callers_operand(entry));
    op.mode = mode;
    return edit_judge(req, &op);
}

/* ---- making ---- */

static void reply_directory(fuse_req_t req, const char *path, const char *asked)
{
    struct inode *i = entry_made(mount_of(req), path, asked, MADE_DIRECTORY);
    copy_made(req, i);
    reply_inode(req, i, strcmp(path, asked) == 0 ? LONG_TIMEOUT : 0);
    inode_unref(i);
}

static void directory_made(struct edit *e, int err)
{
    if (err == 0)
        reply_directory(e->req, e->result_path, e->path);
    else
        fuse_reply_err(e->req, err);
    edit_free(e);
}

void op_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    struct entry entry;
    if (!entry_find_or_refuse(req, parent, name, &entry))
        return;
    bool copy = copy_makes(req, &entry);
    if (entry.exists && copy && entry.directory) {
        reply_directory(req, entry.path, entry.path);
    } else if (entry.exists) {
        refuse_plainly(req, EEXIST, entry.path);
    } else if (entry.type == ENTRY_VIRTUAL) {
        virtual_mkdir(req, entry.path);
    } else if (entry.type == ENTRY_DATA) {
        refuse(req, EINVAL, entry.path, "the name .data is reserved for the file that holds a directory's own value");
    } else if (judge(req, OPERATION_MKDIR, &entry, mode).type != RULING_REFUSE) {
        copy_warn_if_unseen(req, &entry, mode);
        struct edit *e = edit_new(req, REQ_MKDIR, entry.path, directory_made);
        e->call = CALL_NAME_CHANGE;
        e->request.context = copy ? CONTEXT_COPY : CONTEXT_TREE;
        e->request.mode = mode & 0777;
        edit_submit(e);
    }
    entry_clear(&entry);
}

static void file_made(struct edit *e, int err)
{
    struct inode *i = err == 0 ? entry_made(e->mount, e->result_path, e->path, MADE_FILE) : NULL;
    if (i)
        reply_inode(e->req, i, strcmp(e->result_path, e->path) == 0 ? LONG_TIMEOUT : 0);
    else
        fuse_reply_err(e->req, err);
    inode_unref(i);
    edit_free(e);
}

static void refuse_file_type(fuse_req_t req, fuse_ino_t parent, const char *name, const char *why)
{
    g_autofree char *path = refusal_path(mount_of(req), parent, name);
    refuse(req, EPERM, path, "%s", why);
}

void op_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t device)
{
    struct entry entry;
    if (!S_ISREG(mode)) {
        refuse_file_type(req, parent, name, "a znode cannot be a device, FIFO or socket: create it outside the mount");
        return;
    }
    if (!entry_find_or_refuse(req, parent, name, &entry))
        return;
    if (entry.exists) {
        refuse_plainly(req, EEXIST, entry.path);
    } else if (entry.type != ENTRY_NODE) {
        refuse(req, EPERM, entry.path, "mknod cannot create .data or a file in .state: write the value with >");
    } else if (judge(req, OPERATION_MKNOD, &entry, mode).type != RULING_REFUSE) {
        struct edit *e = edit_new(req, REQ_CREATE, entry.path, file_made);
        e->value = bytes_new("", 0);
        e->call = CALL_NAME_CHANGE;
        edit_submit(e);
    }
    entry_clear(&entry);
}

void op_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
    refuse_file_type(req, parent, name, "symbolic links are not supported: copy the value with cp");
}

void op_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name)
{
    refuse_file_type(req, parent, name, "hard links are not supported: copy the value with cp");
}

/* ---- removing ---- */

static void remove_file(fuse_req_t req, const struct entry *entry)
{
    const struct ruling ruling = judge(req, OPERATION_UNLINK, entry, 0);
    if (ruling.type == RULING_REFUSE)
        return;
    if (ruling.type == RULING_PRETEND_DONE) {
        fuse_reply_err(req, 0);
        return;
    }
    /* Without `.data`, the data is null. */
    struct edit *e = edit_new(req, entry->type == ENTRY_DATA ? REQ_SET : REQ_UNLINK, entry->path, edit_reply_err);
    e->request.recursion = ruling.recursion;
    e->call = CALL_NAME_CHANGE;
    e->request.begins_replacement = ruling.begins_replacement;
    edit_submit(e);
}

void op_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct entry entry;
    if (!entry_find_or_refuse(req, parent, name, &entry))
        return;
    if (entry.type == ENTRY_VIRTUAL) {
        virtual_remove(req, entry.path, /* directory= */ false);
    } else if (!entry.exists) {
        refuse_plainly(req, ENOENT, entry.path);
    } else if (entry.type == ENTRY_TEMP) {
        inode_unlink_temp(mount_of(req)->inodes, entry.temp);
        fuse_reply_err(req, 0);
    } else if (entry.directory) {
        refuse_plainly(req, EISDIR, entry.path);
    } else {
        remove_file(req, &entry);
    }
    entry_clear(&entry);
}

static void remove_directory(fuse_req_t req, const struct entry *entry)
{
    const struct ruling ruling = judge(req, OPERATION_RMDIR, entry, 0);
    if (ruling.type == RULING_REFUSE)
        return;
    struct edit *e = edit_new(req, REQ_RMDIR, entry->path, edit_reply_err);
    e->request.recursion = ruling.recursion;
    e->call = CALL_NAME_CHANGE;
    edit_submit(e);
}

void op_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct entry entry;
    if (!entry_find_or_refuse(req, parent, name, &entry))
        return;
    if (entry.type == ENTRY_VIRTUAL) {
        virtual_remove(req, entry.path, /* directory= */ true);
    } else if (!entry.exists) {
        refuse_plainly(req, ENOENT, entry.path);
    } else if (!entry.directory) {
        refuse_plainly(req, ENOTDIR, entry.path);
    } else {
        remove_directory(req, &entry);
    }
    entry_clear(&entry);
}

/* ---- renaming ---- */

/* A private file that had the new name is gone, but only now: a rename that fails takes nothing away. */
static void renamed(struct edit *e, int err)
{
    struct inode *replaced = e->arg;
    if (err == 0 && replaced)
        inode_unlink_temp(e->mount->inodes, replaced);
    inode_unref(replaced);
    edit_reply_err(e, err);
}

/* The private file has become a node's value, and its name is gone with it. */
static void temp_renamed(struct edit *e, int err)
{
    if (err == 0)
        inode_unlink_temp(e->mount->inodes, e->inode);
    else
        e->inode->temp->taken = false;
    renamed(e, err);
}

/* A private file over a name: one change of that node, which shows the errors of its value. */
static struct edit *rename_temp(fuse_req_t req, const struct entry *from, const struct entry *to)
{
    const struct temp *t = from->temp->temp;
    struct edit *e;
    if (to->type == ENTRY_DATA) {
        e = edit_new(req, REQ_SET, to->path, temp_renamed);
    } else {
        e = edit_new(req, REQ_RENAME, NULL, temp_renamed);
        e->new_path = g_strdup(to->path);
        e->call = CALL_NAME_CHANGE;
        e->request.context = t->dated ? CONTEXT_COPY : CONTEXT_TREE;
    }
    e->value = bytes_new(staging_data(t->content), staging_len(t->content));
    e->inode = inode_ref(from->temp);
    e->inode->temp->taken = true;
    return e;
}

static struct edit *rename_node(fuse_req_t req, const struct entry *from, const struct entry *to)
{
    struct edit *e = edit_new(req, REQ_RENAME, from->path, renamed);
    e->new_path = g_strdup(to->path);
    e->call = CALL_NAME_CHANGE;
    return e;
}

static void rename_to_backup(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    int err = entry_copy_to_private(req, from, to, parent, name);
    if (err != 0) {
        refuse_plainly(req, err, to->path);
        return;
    }
    gen_t gen = settle_hold_now(m->settle);
    notify_entry(m->notifier, parent, name, gen); /* The kernel gives the node's inode the new name. */
    settle_release(m->settle, gen);
    fuse_reply_err(req, 0);
}

static void rename_file(fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t new_parent,
        const char *new_name, bool replace)
{
    struct mount *m = mount_of(req);
    struct operation op = callers_describe(req, OPERATION_RENAME, callers_operand(from));
    op.target = callers_operand(to);
    op.mode = from->temp ? from->temp->temp->mode : 0;
    op.has_private_file = m->policy->guard && from->node && inode_has_temp_of(m->inodes, caller_process(req));
    enum ruling_type ruling = edit_judge(req, &op).type;
    if (ruling == RULING_REFUSE)
        return;
    if (ruling == RULING_PRETEND_BACKUP) {
        rename_to_backup(req, from, to, new_parent, new_name);
    } else if (from->type == ENTRY_DATA || (from->type == ENTRY_NODE && to->type == ENTRY_DATA)) {
        refuse(req, EPERM, from->path, "a directory's .data cannot be renamed or replaced with mv: copy it with cp");
    } else if (!temporary_rename(req, from, to, new_parent, new_name, replace)) {
        struct edit *e = from->type == ENTRY_TEMP ? rename_temp(req, from, to) : rename_node(req, from, to);
        e->request.replace = replace;
        e->arg = to->type == ENTRY_TEMP ? inode_ref(to->temp) : NULL;
        edit_submit(e);
    }
}

static void rename_found(fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t new_parent,
        const char *new_name, bool replace)
{
    if (from->type == ENTRY_VIRTUAL) {
        g_autofree char *why = refusal_words_in_state(mount_of(req), EPERM, REQ_RENAME, from->path);
        refuse(req, EPERM, from->path, "%s", why);
    } else if (to->type == ENTRY_VIRTUAL) {
        refuse_in_state(req, EPERM, REQ_RENAME, to->path);
    } else if (!from->exists) {
        refuse_plainly(req, ENOENT, from->path);
    } else if (from->directory) {
        refuse(req, EPERM, from->path, "a directory cannot be renamed: ZooKeeper has no such operation");
    } else if (to->exists && !replace) {
        refuse_plainly(req, EEXIST, to->path);
    } else if (to->directory) {
        refuse_plainly(req, EISDIR, to->path);
    } else {
        rename_file(req, from, to, new_parent, new_name, replace);
    }
}

void op_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t new_parent, const char *new_name,
        unsigned flags)
{
    struct entry from, to;
    if (flags & ~RENAME_NOREPLACE) {
        g_autofree char *path = refusal_path(mount_of(req), parent, name);
        refuse(req, EINVAL, path, "a rename cannot exchange two names, or leave a whiteout");
        return;
    }
    if (!entry_find_or_refuse(req, parent, name, &from))
        return;
    if (entry_find_or_refuse(req, new_parent, new_name, &to)) {
        rename_found(req, &from, &to, new_parent, new_name, !(flags & RENAME_NOREPLACE));
        entry_clear(&to);
    }
    entry_clear(&from);
}
