#include "fs/fuse/editor.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include "fs/fuse/caller.h"
#include "fs/fuse/notify.h"
#include "fs/fuse/refusal.h"
#include "fs/fuse/removal.h"
#include "fs/tree/path.h"

/* vim tries 4913, 5036, ... until a name is free. */
enum { PROBE_FIRST = 4913, PROBE_STEP = 123, PROBE_LAST = PROBE_FIRST + 100 * PROBE_STEP };

/* ---- names ---- */

static bool has_vim_flags(int flags)
{
    return (flags & O_EXCL) && (flags & O_NOFOLLOW);
}

static bool is_probe_name(const char *name)
{
    int32_t n;
    return path_number(name, &n) && n >= PROBE_FIRST && n <= PROBE_LAST && (n - PROBE_FIRST) % PROBE_STEP == 0;
}

/* Swap, lock, auto-save and numbered backup files, and any backup of `.data`. */
static bool is_editor_name(const char *name)
{
    static const char *const patterns[] = {".*.sw[a-x]", ".sw[a-x]", ".*.kate-swp", "#*#", ".#*", "*.~[0-9]*~",
            ".data[.~]*", "*___jb_old___", "*___jb_bak___"};
    for (size_t i = 0; i < G_N_ELEMENTS(patterns); i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

bool editor_tries_name(const char *name, int flags)
{
    return (flags & O_EXCL) && (is_editor_name(name) || (has_vim_flags(flags) && is_probe_name(name)));
}

/* GTK, JetBrains and VS Code. */
static bool is_staging_name(const char *name)
{
    return g_str_has_prefix(name, ".goutputstream-") || g_str_has_suffix(name, "___jb_tmp___") ||
           g_str_has_suffix(name, ".vsctmp");
}

/* Is it the path of an existing file followed by a backup suffix? */
static bool is_backup_of_file(struct mount *m, const char *path)
{
    static const char *const suffixes[] = {"~", ".bak", ".backup", ".orig", ".rej", ".save", ".swp", ".tmp", NULL};
    const char *name = path_name(path), *suffix = strrchr(name, g_str_has_suffix(name, "~") ? '~' : '.');
    if (!suffix || suffix == name || !g_strv_contains(suffixes, suffix))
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
    bool vim = has_vim_flags(flags), staging = is_staging_name(path_name(entry->path));
    if (!(vim || staging || policy->guard) || m->raw || entry->node || !policy->managed ||
            !policy->managed(entry->path))
        return EDITOR_NONE;
    const char *name = path_name(entry->path);
    if (vim && is_probe_name(name))
        return EDITOR_PROBE;
    if (policy->name_in_use(m->mirror, entry->path))
        return EDITOR_NONE;
    if (staging)
        return EDITOR_STAGING;
    bool tilde = g_str_has_suffix(name, "~"), backup = is_backup_of_file(m, entry->path);
    if (is_editor_name(name) || (backup && (tilde || g_str_has_suffix(name, ".tmp"))))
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
    bool impossible = m->policy->is_impossible && m->policy->is_impossible(m->mirror, entry->path);
    bool would_be_held = m->policy->holds_writes && (flags & O_EXCL) && m->policy->is_entity(entry->path) &&
                         g_regex_match_simple("^\\.o[[:alnum:]]{6}$", suffix, 0, 0);
    if (!impossible && !would_be_held)
        return false;
    g_autofree char *original = g_strndup(entry->path, (size_t)(suffix - entry->path)), *program = caller_program(req);
    return (strcmp(suffix, ".new") == 0 || g_strcmp0(program, "patch") == 0) && mirror_exists(m->mirror, original);
}

void editor_refuse(fuse_req_t req, const struct entry *entry)
{
    refuse(req, EPERM, entry->path,
            "this looks like an editor's backup, which must not reach the cluster: "
            "cp the file to a directory outside the mount, or mount with -o noguard to use this name");
}

void editor_warn(struct mount *m, const struct entry *entry, int flags)
{
    if (!has_vim_flags(flags))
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
    bool saving = from->node && m->policy->managed(from->path) && inode_has_temp_of(m->inodes, caller_process(req));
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
    if (h->opener > 0 && process_is_vim(h->opener))
        h->inode->read_by_vim = h->opener;
}

bool editor_reads_again(const struct inode *i, pid_t pid)
{
    return pid > 0 && i->read_by_vim == pid;
}
