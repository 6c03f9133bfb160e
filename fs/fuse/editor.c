#include "fs/fuse/editor.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/notify.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/removal.h"
#include "fs/fuse/replacement.h"
#include "fs/tree/path.h"

/* ---- names ---- */

bool editor_tries_name(const char *name, int flags)
{
    return (flags & O_EXCL) && (name_is_editor_file(name) || (opens_like_vim(flags) && name_is_vim_probe(name)));
}

/* Is it the path of an existing file followed by a backup suffix? */
static bool is_backup_of_file(struct mount *m, const char *path)
{
    const char *suffix = name_backup_suffix(path_name(path));
    if (!suffix)
        return false;
    g_autofree char *original = g_strndup(path, (size_t)(suffix - path));
    mirror_rdlock(m->mirror);
    const struct znode *n = mirror_find(m->mirror, original);
    bool file = n && !znode_is_directory(n);
    mirror_unlock(m->mirror);
    return file;
}

enum editor_file editor_file(struct mount *m, const struct entry *entry, int flags)
{
    const struct policy *policy = m->policy;
    bool vim = opens_like_vim(flags), staging = name_is_staging_file(path_name(entry->path));
    if (!(vim || staging || policy->guard) || m->raw || entry->node ||
            !policy_path_is(policy, entry->path, PATH_MANAGED))
        return EDITOR_NONE;
    const char *name = path_name(entry->path);
    if (vim && name_is_vim_probe(name))
        return EDITOR_PROBE;
    if (policy->name_in_use(m->mirror, entry->path))
        return EDITOR_NONE;
    if (staging)
        return EDITOR_STAGING;
    bool tilde = g_str_has_suffix(name, "~"), backup = is_backup_of_file(m, entry->path);
    if (name_is_editor_file(name) || (backup && (tilde || g_str_has_suffix(name, ".tmp"))))
        return EDITOR_PRIVATE;
    if (tilde || backup)
        return vim ? EDITOR_PRIVATE : EDITOR_AMBIGUOUS;
    return EDITOR_NONE;
}

bool editor_saves_beside(fuse_req_t req, const struct entry *entry, int flags)
{
    struct mount *m = mount_of(req);
    const char *suffix = strrchr(path_name(entry->path), '.');
    if (!suffix || !(flags & (O_TRUNC | O_EXCL)))
        return false;
    unsigned traits = policy_describe(m->policy, entry->path).flags;
    bool impossible = (traits & PATH_NEEDS_NAME_IN_USE) && !m->policy->name_in_use(m->mirror, entry->path);
    bool would_be_held =
            m->policy->holds_writes && (flags & O_EXCL) && (traits & PATH_ENTITY) && suffix_is_patch_output(suffix);
    if (!impossible && !would_be_held)
        return false;
    g_autofree char *original = g_strndup(entry->path, (size_t)(suffix - entry->path)), *program = caller_program(req);
    return (strcmp(suffix, ".new") == 0 || program_is(program, PROGRAM_PATCH)) && mirror_exists(m->mirror, original);
}

bool editor_is_vim_backup(fuse_req_t req, const struct entry *entry)
{
    struct mount *m = mount_of(req);
    if (m->raw || !g_str_has_suffix(entry->path, "~") || !policy_path_is(m->policy, entry->path, PATH_MANAGED))
        return false;
    g_autoptr(GHashTable) arguments = caller_argument_names(req);
    bool is_being_edited = g_hash_table_contains(arguments, path_name(entry->path));
    return !is_being_edited && process_is_vim(fuse_req_ctx(req)->pid);
}

bool editor_is_git_output(fuse_req_t req, const struct entry *entry, int flags)
{
    const char *suffix = strrchr(path_name(entry->path), '~');
    if (!suffix || !(flags & O_EXCL) || !suffix_is_git_output(suffix))
        return false;
    g_autofree char *original = g_strndup(entry->path, (size_t)(suffix - entry->path));
    return replacement_outcome_for_caller(req, original) != REMOVAL_NONE;
}

void editor_refuse(fuse_req_t req, const struct entry *entry)
{
    refuse(req, EPERM, entry->path,
            "this looks like an editor's backup, which must not reach the cluster: "
            "cp the file to a directory outside the mount, or mount with -o noguard to use this name");
}

void editor_warn(struct mount *m, const struct entry *entry, int flags)
{
    if (!opens_like_vim(flags))
        journal_error(m->errors, 0, entry->path,
                "this file is kept in memory only: it is not listed, and is lost at unmount");
}

/* ---- backups by rename ---- */

/* Makes `to` a private copy of `from`. 0 or an errno. */
static int copy_to_private(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    struct inode *source = entry_inode(m, from);
    if (!source)
        return ESTALE;
    struct stat st;
    mirror_rdlock(m->mirror);
    struct bytes *value = shown_value(source, from->node);
    attr_of_node(m, source, from->node, &st);
    mirror_unlock(m->mirror);
    inode_forget(m->inodes, source->ino, 1);
    inode_unref(source);

    if (to->temp)
        inode_unlink_temp(m->inodes, to->temp);
    struct inode *copy = entry_new_temp(req, parent, name, st.st_mode, /* backup= */ true);
    int err = copy ? -staging_set(copy->temp->content, value->data, value->len) : ESTALE;
    bytes_unref(value);
    if (!copy)
        return err;
    copy->temp->uid = st.st_uid;
    copy->temp->gid = st.st_gid;
    if (err != 0)
        inode_unlink_temp(m->inodes, copy);
    inode_forget(m->inodes, copy->ino, 1);
    inode_unref(copy);
    return err;
}

/* `sed -i.bak` renames NAME to NAME.bak, and then its temporary file to NAME. The second rename may be refused, so the
 * first must not remove the node. mv has no temporary file, and is never told that a node has moved when it has not. */
bool editor_rename(
        fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent, const char *name)
{
    struct mount *m = mount_of(req);
    if (!m->policy->guard)
        return false;
    bool backup = editor_file(m, to, 0) != EDITOR_NONE;
    bool saving = from->node && policy_path_is(m->policy, from->path, PATH_MANAGED) &&
                  inode_has_temp_of(m->inodes, caller_process(req));
    if (!backup && !saving)
        return false;
    if (from->node) /* vim follows a refused rename with a copy and an unlink */
        removal_ban_path(req, from->path);
    if (!saving) {
        editor_refuse(req, to);
        return true;
    }
    if (!backup) {
        refuse(req, EPERM, to->path, "a backup with this name would reach the cluster: use the suffix ~, or no backup");
        return true;
    }
    int err = copy_to_private(req, from, to, parent, name);
    if (err == 0) { /* the kernel gives the node's inode the new name */
        gen_t gen = settle_hold_now(m->settle);
        notify_entry(m->notifier, parent, name, gen);
        settle_release(m->settle, gen);
        editor_warn(m, to, 0);
        fuse_reply_err(req, 0);
    } else {
        refuse_plainly(req, err, to->path);
    }
    return true;
}

/* ---- backups by copy ---- */

void editor_note_read(const struct handle *h)
{
    bool opener_is_waiting = h->opener > 0 && h->opener == requester_current()->pid;
    if (opener_is_waiting && process_is_vim(h->opener))
        h->inode->read_by_vim = h->opener;
}

bool editor_reads_again(const struct inode *i, pid_t pid)
{
    return pid > 0 && i->read_by_vim == pid;
}
