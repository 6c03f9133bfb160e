/*
 * Editors. Their backup, swap and probe files must stay out of the cluster's directories (PATH_MANAGED), so they become
 * private files. A name that could also be meant as a znode is refused, because a private file would hide that the
 * write had no effect. Without policy.guard, only unmistakable files are recognized.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/rule.h"
#include "fs/tree/path.h"

#define LOOKS_LIKE_BACKUP                                                                                              \
    "this looks like an editor's backup, which must not reach the cluster: "                                           \
    "cp the file to a directory outside the mount, or mount with -o noguard to use this name"
#define IN_MEMORY_ONLY "this file is kept in memory only: it is not listed, and is lost at unmount"

/* ---- new files ---- */

enum editor_file {
    EDITOR_NONE,
    EDITOR_BACKUP,
    EDITOR_STAGING, /* It is about to be renamed over the file that is being saved. */
    EDITOR_AMBIGUOUS,
    EDITOR_PROBE, /* If vim cannot create it, vim overwrites the file instead of renaming it. */
};

/* Returns whether this is the path of an existing file followed by a backup suffix. */
static bool is_backup_of_file(struct mirror *mirror, const char *path)
{
    const char *suffix = name_backup_suffix(path_name(path));
    if (!suffix)
        return false;
    g_autofree char *original = g_strndup(path, (size_t)(suffix - path));
    mirror_rdlock(mirror);
    const struct znode *n = mirror_find(mirror, original);
    bool is_file = n && !znode_is_directory(n);
    mirror_unlock(mirror);
    return is_file;
}

static enum editor_file classify(const struct mount_facts *m, const struct operand *file, int flags)
{
    const struct policy *policy = m->policy;
    const char *name = path_name(file->path);
    bool vim = opens_like_vim(flags), staging = name_is_staging_file(name);
    if (!(vim || staging || policy->guard) || m->is_raw || file->ino != 0 ||
            !policy_path_is(policy, file->path, PATH_MANAGED))
        return EDITOR_NONE;
    if (vim && name_is_vim_probe(name))
        return EDITOR_PROBE;
    if (policy->name_in_use(m->mirror, file->path))
        return EDITOR_NONE;
    if (staging)
        return EDITOR_STAGING;
    bool tilde = g_str_has_suffix(name, "~"), backup = is_backup_of_file(m->mirror, file->path);
    if (name_is_editor_file(name) || (backup && (tilde || g_str_has_suffix(name, ".tmp"))))
        return EDITOR_BACKUP;
    if (tilde || backup)
        return vim ? EDITOR_BACKUP : EDITOR_AMBIGUOUS;
    return EDITOR_NONE;
}

/* Returns whether this is `F.new` or the output of patch(1), beside a file F, where the cluster can hold no such file.
 * See also policy.holds_writes. */
static bool saves_beside(struct operation *op, int flags)
{
    const struct mount_facts *m = op->mount;
    const char *path = op->file.path, *suffix = strrchr(path_name(path), '.');
    if (!suffix || !(flags & (O_TRUNC | O_EXCL)))
        return false;
    unsigned traits = policy_describe(m->policy, path).flags;
    bool impossible = (traits & PATH_NEEDS_NAME_IN_USE) && !m->policy->name_in_use(m->mirror, path);
    bool would_be_held =
            m->policy->holds_writes && (flags & O_EXCL) && (traits & PATH_ENTITY) && suffix_is_patch_output(suffix);
    if (!impossible && !would_be_held)
        return false;
    g_autofree char *original = g_strndup(path, (size_t)(suffix - path));
    return (strcmp(suffix, ".new") == 0 || operation_is_by(op, PROGRAM_PATCH)) && mirror_exists(m->mirror, original);
}

/* neovim opens its backup, NAME~, like any other file. */
static bool is_vim_backup(struct history *h, struct operation *op)
{
    if (op->mount->is_raw || !g_str_has_suffix(op->file.path, "~") || !operation_is_on(op, PATH_MANAGED))
        return false;
    bool is_being_edited = g_hash_table_contains(history_command(h, op)->names, path_name(op->file.path));
    return !is_being_edited && operation_fact(op, FACT_VIM)->is_vim;
}

/* If `git apply` may not remove a file, it writes another beside it, and renames that. */
static bool is_git_output(struct operation *op, int flags)
{
    const char *suffix = strrchr(path_name(op->file.path), '~');
    return suffix && (flags & O_EXCL) && suffix_is_git_output(suffix) && operation_is_by(op, PROGRAM_GIT) &&
           operation_is_on(op, PATH_MANAGED);
}

/* An editor tries to create such files beside any file that it opens or saves, and can do without them. */
static bool is_optional_file(const char *name, int flags)
{
    return (flags & O_EXCL) && (name_is_editor_file(name) || (opens_like_vim(flags) && name_is_vim_probe(name)));
}

static void judge_name(struct operation *op, struct ruling *r)
{
    switch (saves_beside(op, r->flags) ? EDITOR_BACKUP : classify(op->mount, &op->file, r->flags)) {
    case EDITOR_PROBE:
        ruling_refuse(r, EPERM, NULL);
        break;
    case EDITOR_AMBIGUOUS:
        ruling_refuse(r, EPERM, LOOKS_LIKE_BACKUP);
        break;
    case EDITOR_BACKUP:
        r->type = RULING_PRETEND_BACKUP;
        if (!opens_like_vim(r->flags)) /* vim removes its files. */
            r->reason = g_strdup(IN_MEMORY_ONLY);
        break;
    case EDITOR_STAGING:
        r->type = RULING_PRETEND_TEMPORARY;
        break;
    case EDITOR_NONE:
        break;
    }
}

void rule_editor_file(struct history *h, struct operation *op, struct ruling *r)
{
    bool is_znode = op->file.type == OPERAND_ZNODE;
    if (op->file.exists)
        return;
    if (op->type == OPERATION_MKNOD) {
        if (classify(op->mount, &op->file, 0) != EDITOR_NONE)
            ruling_refuse(r, EPERM, LOOKS_LIKE_BACKUP);
    } else if (op->file.type == OPERAND_STATE) {
        if (is_optional_file(path_name(op->file.path), r->flags))
            ruling_refuse(r, EPERM, NULL);
    } else if (is_znode && is_git_output(op, r->flags)) { /* The refused removal has logged the reason. */
        ruling_refuse(r, EPERM, NULL);
    } else if (is_znode && opens_like_mkstemp(op->mode, r->flags)) {
        r->type = RULING_PRETEND_TEMPORARY;
    } else if (is_znode && is_vim_backup(h, op)) {
        r->type = RULING_PRETEND_BACKUP;
    } else {
        judge_name(op, r);
    }
}

/* ---- backups ---- */

/* `sed -i.bak` renames NAME to NAME.bak, and then its temporary file to NAME. The second rename may be refused, so the
 * first must not remove the node. mv has no temporary file, and is never told that a node has moved when it has not. */
void rule_backup_by_rename(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->mount->policy->guard)
        return;
    bool has_backup_name = classify(op->mount, &op->target, 0) != EDITOR_NONE;
    bool is_saving = op->has_private_file && operation_is_in_tree(op) && operation_is_on(op, PATH_MANAGED);
    if (!has_backup_name && !is_saving)
        return;
    if (operation_is_in_tree(op) && operation_process(op) != 0)
        history_add(h, op, OPERATION_RENAME, op->file.path)->is_lasting = true;
    r->subject = op->target.path;
    if (!is_saving) {
        ruling_refuse(r, EPERM, LOOKS_LIKE_BACKUP);
    } else if (!has_backup_name) {
        ruling_refuse(r, EPERM, "a backup with this name would reach the cluster: use the suffix ~, or no backup");
    } else {
        r->type = RULING_PRETEND_BACKUP;
        r->reason = g_strdup(IN_MEMORY_ONLY);
    }
}

/* To save a file, vim first reads it again for its backup. The user does not see that value, so the read must not hide
 * another client's change from the guards of the write. */
void rule_read_for_backup(struct history *h, struct operation *op, struct ruling *r)
{
    struct history_entry *earlier = history_find(h, op, OPERATION_READ, op->file.path);
    if (earlier && earlier->ino == op->file.ino) {
        r->type = RULING_PRETEND_DONE;
    } else if (op->type == OPERATION_READ && operation_fact(op, FACT_VIM)->is_vim) {
        struct history_entry *e = history_add(h, op, OPERATION_READ, op->file.path);
        e->ino = op->file.ino;
        e->is_lasting = true;
    }
}

/* ---- after a failed save ---- */

/* Returns whether the write has the value from before the failed one, with or without a final newline. */
static bool writes_back(const struct operation *op, const struct history_entry *failed)
{
    const struct bytes *value = op->value, *old = failed->value;
    return value && old && value->len - old->len <= 1 && memcmp(value->data, old->data, old->len) == 0;
}

/* The entry of a write stands for a series of failures, and keeps the value and the handle of the first. */
void note_write_for_editors(struct history *h, struct operation *op, enum outcome outcome)
{
    struct history_entry *e = history_find(h, op, OPERATION_WRITE, op->file.path);
    if (e && outcome == OUTCOME_DONE) {
        e->outcome = OUTCOME_DONE;
        e->bars_removal = e->is_lasting = false;
    }
    if (outcome == OUTCOME_DONE || (op->handle == 0 && outcome == OUTCOME_VOID))
        return;
    bool is_first = !e || e->outcome == OUTCOME_DONE;
    if (e && history_age_ms(h, e) > HISTORY_RECENT_MS)
        e->bars_removal = false;
    e = history_add(h, op, OPERATION_WRITE, op->file.path);
    if (is_first)
        e->handle = op->handle;
    else if (op->handle != 0 && op->handle != e->handle && writes_back(op, e))
        e->bars_removal = true;
    if (op->has_emptied && !op->has_created && opens_like_libuv_copy(op->flags))
        e->bars_removal = true;
    if (is_first || outcome != OUTCOME_VOID) {
        e->outcome = outcome;
        history_set_value(h, e, op->old_value);
    }
    e->is_lasting = e->outcome != OUTCOME_VOID; /* vim may wait for a key before it writes the value back. */
}

/* After a failed write, vim opens the file again and writes its backup. That must neither undo the change of another
 * client, nor replace the held write. */
void rule_written_back(struct history *h, struct operation *op, struct ruling *r)
{
    struct history_entry *failed = history_find(h, op, OPERATION_WRITE, op->file.path);
    if (!failed || !writes_back(op, failed))
        return;
    if (failed->outcome == OUTCOME_STALE && op->handle != 0)
        ruling_refuse(
                r, EBUSY, "another client has changed this file, so its old value was not restored: read it again");
    else if (failed->outcome == OUTCOME_HELD && !op->is_dry_run && operation_fact(op, FACT_VIM)->is_vim)
        r->type = RULING_PRETEND_DONE;
    if (r->type != RULING_GO_ON)
        failed->outcome = OUTCOME_VOID;
}

/* vim follows a refused rename with a copy and an unlink. neovim and libuv take a file that they could not write for a
 * broken one. */
void rule_unsaved_file(struct history *h, struct operation *op, struct ruling *r)
{
    if (!operation_is_in_tree(op))
        return;
    const struct history_entry *write = history_find(h, op, OPERATION_WRITE, op->file.path);
    bool has_just_failed = write && write->bars_removal && history_age_ms(h, write) <= HISTORY_RECENT_MS;
    if (history_find(h, op, OPERATION_RENAME, op->file.path))
        ruling_refuse(r, EPERM, "an editor may not remove the file that it saves: overwrite it, or use rm");
    else if (has_just_failed && op->type == OPERATION_UNLINK)
        ruling_refuse(r, EPERM,
                "this program could not save the file, and may not remove it: read the file again, or remove it with "
                "rm");
}
