/*
 * Recursive removals. Each unlink(2) of `rm -r` looks deliberate. But listings begin with nodes that cannot be removed
 * (policy.sentinels), so a recursive removal tries one of them first, and from then on its process may remove nothing.
 */
#include <errno.h>
#include "fs/fuse/callers/rule.h"
#include "fs/tree/path.h"

/* After git has deleted a file, it tries to remove the directory too, and goes on if that fails. */
void rule_tidying_by_git(struct history *h, struct operation *op, struct ruling *r)
{
    const struct policy *policy = op->mount->policy;
    if (!policy->guard || !operation_is_in_tree(op) || !operation_is_on(op, PATH_PERMANENT) ||
            g_strv_contains(policy->sentinels, op->file.path))
        return;
    if (history_command(h, op)->is_git_update)
        ruling_refuse(r, EPERM, NULL);
}

/* Returns whether these names include each permanent directory in the root, as those of a glob do. */
static bool names_whole_root(const struct mount_facts *m, GHashTable *arguments)
{
    g_autoptr(GPtrArray) names = mirror_children(m->mirror, "/");
    unsigned named = 0;
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = path_join("/", names->pdata[i]);
        if (!policy_path_is(m->policy, path, PATH_PERMANENT) || !policy_path_is(m->policy, path, PATH_DIRECTORY))
            continue;
        if (!g_hash_table_contains(arguments, names->pdata[i]))
            return false;
        named++;
    }
    return named > 1;
}

/* rsync and a shell's glob sort the names, so they do not meet a sentinel first. */
static bool removes_root_in_name_order(struct history *h, struct operation *op)
{
    if (operation_is_by(op, PROGRAM_RSYNC)) {
        const char *directory = operation_fact(op, FACT_DIRECTORY)->directory;
        return directory && path_is_under(op->mount->mountpoint, directory);
    }
    return operation_is_by(op, PROGRAM_RM) && names_whole_root(op->mount, history_command(h, op)->names);
}

/* Other permanent files do not count, and nor does a copier, which removes each file that it replaces. */
static bool shows_recursion(struct operation *op)
{
    if (op->file.type != OPERAND_ZNODE)
        return false;
    if (op->file.is_directory)
        return operation_is_on(op, PATH_PERMANENT);
    return g_strv_contains(op->mount->policy->sentinels, op->file.path) && !operation_runs(op, PROGRAM_COPIER);
}

void rule_recursive_removal(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->mount->policy->guard || operation_process(op) == 0 || !operation_is_in_tree(op))
        return;
    struct process_history *p = history_process(h, op);
    if (p->recursion == RECURSION_UNCHECKED)
        p->recursion = removes_root_in_name_order(h, op) ? RECURSION_SEEN : RECURSION_NOT_SEEN;
    if (p->recursion == RECURSION_SEEN) {
        g_autofree char *why = g_strdup_printf(
                "process %d appears to be removing the mount recursively, so its removals are refused: unmount with "
                "fusermount3 -u first, or remove this entry with a separate rm",
                operation_process(op));
        ruling_refuse(r, EPERM, why);
    } else if (shows_recursion(op)) { /* The policy refuses this one, with its own reason. */
        p->recursion = RECURSION_SEEN;
    }
}

/* `rm -r` skips a directory in which something was refused, so the policy never sees the request that the user meant.
 * This finds the highest directory above the path that the command line names. */
void rule_named_directory(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->mount->policy->asks_recursion || !operation_is_in_tree(op))
        return;
    const struct command *command = history_command(h, op);
    unsigned depth = (unsigned)path_depth(op->file.path);
    if (!command->program) {
        /* Any file may be part of a recursive removal, which would have emptied a directory first. */
        r->recursion = op->file.is_directory ? 0 : depth;
        return;
    }
    for (unsigned level = 1; level < depth && r->recursion == 0; level++) {
        g_autofree char *name = path_component(op->file.path, level - 1);
        if (g_hash_table_contains(command->names, name))
            r->recursion = depth - level;
    }
}

/* In `.state`, with or without guards, the rmdir of a directory that has files is a command. Most recursive removals
 * list that directory before. The others first try to remove something else, which counts like a listing of all. */
void rule_recursion_in_state(struct history *h, struct operation *op, struct ruling *r)
{
    static const char all[] = "/.state";
    if (op->file.type != OPERAND_STATE)
        return;
    const char *path = op->file.path;
    g_autofree char *parent = path_parent(path);
    bool is_command = op->type == OPERATION_RMDIR && operation_is_on(op, PATH_PLANNED) &&
                      policy_path_is(op->mount->policy, parent, PATH_PLANNED);
    if (!is_command)
        history_add(h, op, OPERATION_LIST, op->type == OPERATION_LIST ? path : all)->is_lasting = true;
    else if (history_find(h, op, OPERATION_LIST, path) || history_find(h, op, OPERATION_LIST, all))
        ruling_refuse(r, EPERM, "a recursive removal deletes nothing in .state: use a separate rmdir");
}
