/* Programs that copy a tree into the mount. fs/fuse/callers/copy.h describes how they race with the cluster. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/fuse/callers/rule.h"
#include "fs/tree/path.h"

static bool is_kept(const struct operation *op)
{
    return operation_is_on(op, op->file.type == OPERAND_DATA ? PATH_DATA_KEPT : PATH_KEPT);
}

/* Returns the directory that the copy of this node began with, such as its topic, to be freed. */
static char *top_of_copy(const struct operation *op)
{
    char *path = g_strdup(op->file.path);
    while (policy_path_is(op->mount->policy, path, PATH_KEPT)) {
        g_autofree char *below = path;
        path = path_parent(below);
    }
    return path;
}

/* Python's copytree makes each directory without a look, and gives each file the time of its original. That shows a
 * copy, which ends when the top directory gets its time too. */
static void note_mtime(struct history *h, struct operation *op)
{
    g_autofree char *top = top_of_copy(op);
    bool has_ended = op->file.type == OPERAND_ZNODE && strcmp(top, op->file.path) == 0;
    history_add(h, op, OPERATION_SET_MTIME, top)->outcome = has_ended ? OUTCOME_VOID : OUTCOME_DONE;
}

/* For a program that is no known copier. If /proc hides the program, it may be one. */
static bool seems_to_copy(struct history *h, struct operation *op)
{
    if (!operation_fact(op, FACT_PROGRAM)->program)
        return true;
    if (!op->file.is_directory)
        return operation_fact(op, FACT_ORIGINAL)->has_original_open;
    g_autofree char *top = top_of_copy(op);
    const struct history_entry *dated = history_find(h, op, OPERATION_SET_MTIME, top);
    return dated && dated->outcome == OUTCOME_DONE;
}

/* A known copier misses a name until it has created it. A program that only seems to copy misses it once. */
void rule_copied_tree(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->copies_tree)
        return;
    if (op->type == OPERATION_SET_MTIME) {
        note_mtime(h, op);
        return;
    }
    if (op->type == OPERATION_LOOKUP) {
        if (history_find(h, op, OPERATION_LOOKUP, op->file.path))
            return;
        bool is_copier = operation_runs(op, PROGRAM_COPIER);
        if (is_copier || seems_to_copy(h, op))
            r->type = RULING_PRETEND_ABSENT;
        if (is_copier || r->type == RULING_GO_ON)
            return;
    } else if (op->flags & O_EXCL) {
        r->flags = (op->flags & ~O_EXCL) | O_TRUNC;
        r->is_copy = true;
    }
    history_add(h, op, OPERATION_LOOKUP, op->file.path)->is_lasting = true;
}

/* tar removes a file that it could not create, and tries again. rule_removed_name() then lets it create the file. */
void rule_extracted_file(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->mount->is_raw || !operation_is_in_tree(op) || !is_kept(op) || !operation_runs(op, PROGRAM_COPIER))
        return;
    pretend_removal(h, op, r);
    if (operation_runs(op, PROGRAM_RSYNC)) /* It will not create the file again. */
        r->reason = g_strdup("not removed: the cluster maintains this node; to remove it anyway, use rm");
}

/* A directory on the command line may be called like a topic, so for a marker the word `delete_topics` is needed too.
 */
bool rules_names_file(struct history *h, struct operation *op)
{
    if (!g_hash_table_contains(history_command(h, op)->names, path_name(op->file.path)))
        return false;
    if (!operation_is_on(op, PATH_MARKER))
        return true;
    g_autofree char *parent = path_parent(op->file.path);
    for (char **argument = operation_fact(op, FACT_ARGUMENTS)->arguments; argument && *argument; argument++)
        if (strstr(*argument, path_name(parent)))
            return true;
    const char *directory = operation_fact(op, FACT_DIRECTORY)->directory;
    return directory && g_str_has_suffix(directory, parent);
}

/* Any other program shows that it copies by having the original open. It opens no directory in order to copy it. */
bool rules_copies_saved_tree(struct history *h, struct operation *op)
{
    if (op->mount->is_raw || operation_is_by(op, PROGRAM_SHELL))
        return false;
    bool copies = operation_runs(op, PROGRAM_COPIER) ||
                  (!op->file.is_directory && operation_fact(op, FACT_ORIGINAL)->has_original_open);
    return copies && !rules_names_file(h, op);
}

static bool sets_mode_afterwards(struct operation *op, const struct history_entry *made)
{
    if (operation_is_by(op, PROGRAM_MKDIR)) /* Of these, only install creates files. */
        return made->type == OPERATION_CREATE || mkdir_sets_mode(operation_fact(op, FACT_ARGUMENTS)->arguments);
    return operation_runs(op, PROGRAM_COPIER);
}

/* A delete marker or a plan is gone before the call that made it returns. But `mkdir -m`, or a program that copies
 * files, goes on to set the mode and the times. Nobody else finds the name, because the kernel does not cache it. */
void rule_consumed_znode(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->file.exists || op->file.type != OPERAND_ZNODE)
        return;
    const struct history_entry *made = history_find(h, op, OPERATION_MKDIR, op->file.path);
    if (!made)
        made = history_find(h, op, OPERATION_CREATE, op->file.path);
    if (made && made->outcome == OUTCOME_CONSUMED && sets_mode_afterwards(op, made))
        r->type = made->type == OPERATION_MKDIR ? RULING_PRETEND_DIRECTORY : RULING_PRETEND_FILE;
}

/* A marker is shown without the owner's write bit, and a copy keeps that mode. */
static bool has_copied_mode(struct operation *op)
{
    if (!(op->mode & S_IWUSR))
        return true;
    if (!mode_may_be_copied(op->mode))
        return false;
    bool is_unknown = !operation_fact(op, FACT_PROGRAM)->program;
    return is_unknown || operation_is_by(op, PROGRAM_COPIER) || operation_is_by(op, PROGRAM_BUSYBOX);
}

void rule_copied_marker(struct history *h, struct operation *op, struct ruling *r)
{
    const struct policy *policy = op->mount->policy;
    bool is_rename = op->type == OPERATION_RENAME;
    const struct operand *made = is_rename ? &op->target : &op->file;
    bool brings_new_file = is_rename ? op->file.type == OPERAND_PRIVATE : !op->file.exists;
    if (!policy->guard || !brings_new_file || made->ino != 0 || !policy_path_is(policy, made->path, PATH_MARKER))
        return;
    /* Python sets the mode of a copy afterwards. But while it copies a file, it has the original open. */
    if (!has_copied_mode(op) && !(S_ISREG(op->mode) && operation_fact(op, FACT_ORIGINAL)->has_original_open))
        return;
    g_autofree char *quoted = g_shell_quote(made->path + 1);
    g_autofree char *why = g_strconcat("a copied delete marker starts no deletion; to start one: mkdir ", quoted, NULL);
    ruling_refuse(r, EPERM, why);
    r->subject = made->path;
}
