/* Operations on names: mkdir, mknod, unlink, rmdir, rename. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "fs/fuse/aftermath.h"
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/callers/temporary.h"
#include "fs/fuse/copy.h"
#include "fs/fuse/edit.h"
#include "fs/fuse/editor.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/removal.h"
#include "fs/fuse/replacement.h"
#include "fs/fuse/virtual.h"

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
    if (err == 0 && store_is_polled(e->mount->config.store) && policy_path_is(e->mount->policy, e->path, PATH_MARKER))
        aftermath_marker_made(e);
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
    } else if (!copy_refuses_marker(req, &entry, mode)) {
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
    } else if (editor_file(mount_of(req), &entry, 0) != EDITOR_NONE) {
        editor_refuse(req, &entry);
    } else if (!copy_refuses_marker(req, &entry, mode)) {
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

static enum git_command git_command_of_caller(fuse_req_t req)
{
    g_autofree char *program = caller_program(req);
    g_autoptr(GHashTable) arguments = program_is(program, PROGRAM_GIT) ? caller_argument_names(req) : NULL;
    return arguments ? git_command_of(arguments) : GIT_NONE;
}

static void remove_file(fuse_req_t req, const struct entry *entry)
{
    /* neovim takes a file that it could not write for a broken one, and removes it. */
    if (replacement_bars_removal(req, entry->path)) {
        refuse(req, EPERM, entry->path,
                "this program could not save the file, and may not remove it: read the file again, or remove it with "
                "rm");
        return;
    }
    /* Without its `.data` a node has null data. */
    struct edit *e = edit_new(req, entry->type == ENTRY_DATA ? REQ_SET : REQ_UNLINK, entry->path, edit_reply_err);
    e->request.recursion = removal_recursion(req, entry);
    e->call = CALL_NAME_CHANGE;
    e->is_restorable = policy_path_is(e->mount->policy, entry->path, PATH_RESTORED);
    e->may_be_skipped = e->is_restorable && git_command_of_caller(req) == GIT_CHECKOUT;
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
    } else if (copy_replaces(req, &entry)) {
        fuse_reply_err(req, 0);
    } else if (!removal_refused(req, &entry)) {
        remove_file(req, &entry);
    }
    entry_clear(&entry);
}

/* After git has deleted a file, it tries to remove the directory too. That is no recursive removal of the mount. */
static bool is_tidying_by_git(fuse_req_t req, const char *path)
{
    const struct policy *policy = mount_of(req)->policy;
    if (!policy->guard || !policy_path_is(policy, path, PATH_PERMANENT) || g_strv_contains(policy->sentinels, path))
        return false;
    enum git_command command = git_command_of_caller(req);
    return command == GIT_PATCH || command == GIT_CHECKOUT;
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
    } else if (is_tidying_by_git(req, entry.path)) {
        fuse_reply_err(req, EPERM); /* It is not logged, because git goes on and succeeds. */
    } else if (!removal_refused(req, &entry)) {
        struct edit *e = edit_new(req, REQ_RMDIR, entry.path, edit_reply_err);
        e->request.recursion = removal_recursion(req, &entry);
        e->call = CALL_NAME_CHANGE;
        edit_submit(e);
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

static void rename_found(fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t new_parent,
        const char *new_name, bool replace)
{
    if (from->type == ENTRY_VIRTUAL) {
        refuse_in_state(req, EPERM, REQ_RENAME, from->path);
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
    } else if (editor_rename(req, from, to, new_parent, new_name) ||
               temporary_rename(req, from, to, new_parent, new_name, replace)) {
        return;
    } else if (from->type == ENTRY_DATA || (from->type == ENTRY_NODE && to->type == ENTRY_DATA)) {
        refuse(req, EPERM, from->path, "a directory's .data cannot be renamed or replaced with mv: copy it with cp");
    } else if (from->temp ? !copy_refuses_marker(req, to, from->temp->temp->mode) : !removal_refused(req, from)) {
        struct edit *e = from->type == ENTRY_TEMP ? rename_temp(req, from, to) : rename_node(req, from, to);
        e->request.replace = replace;
        e->arg = to->type == ENTRY_TEMP ? inode_ref(to->temp) : NULL;
        edit_submit(e);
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
