/* Programs that copy a tree into the mount. fs/fuse/copy.h describes how they race with the cluster. */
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

/* Without /proc, the first lookup of a file is taken for its creation, and all later ones for a use. After a writer has
 * closed the file, the next lookup is for setting its attributes. */
static bool is_first_visit(struct history *h, struct operation *op)
{
    const struct history_entry *earlier = history_latest(h, OPERATION_LOOKUP, op->file.path);
    if (earlier && earlier->ino == op->file.ino)
        return false;
    struct history_entry *e = history_add(h, op, OPERATION_LOOKUP, op->file.path);
    e->ino = op->file.ino;
    e->is_lasting = true;
    return true;
}

void rule_copied_tree(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->type == OPERATION_CLOSE && !op->mount->is_raw && is_kept(op))
        is_first_visit(h, op);
    if (!op->copies_tree)
        return;
    if (op->type == OPERATION_CREATE && (op->flags & O_EXCL)) {
        r->flags = (op->flags & ~O_EXCL) | O_TRUNC;
        r->is_copy = true;
    } else if (op->type == OPERATION_LOOKUP && op->file.exists) {
        enum system_call call = operation_syscall(op);
        if (call == SYSCALL_CREATE_EXCLUSIVE || (call == SYSCALL_UNKNOWN && is_first_visit(h, op)))
            r->type = RULING_PRETEND_ABSENT;
    }
}

/* The kernel gives the EEXIST itself, so only the lookup shows it. Reading /proc takes longer than a lookup, so that
 * ends for a thread that only looks. */
static void note_lookup(struct history *h, struct operation *op)
{
    enum { ENOUGH_LOOKUPS = 8 };
    if (!op->file.exists || op->file.is_directory || !is_kept(op))
        return;
    struct thread_history *thread = history_thread(h, op);
    if (thread->lookups >= ENOUGH_LOOKUPS)
        return;
    if (operation_syscall(op) == SYSCALL_CREATE_EXCLUSIVE)
        thread->refused_ino = op->file.ino;
    else
        thread->lookups++;
}

/* tar removes a file that it could not create, and tries again. rule_new_file() then lets it create the file. */
void rule_extracted_file(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->mount->is_raw || !operation_is_in_tree(op))
        return;
    if (op->type == OPERATION_LOOKUP) {
        note_lookup(h, op);
        return;
    }
    if (!history_find_process(h, op) || (op->type == OPERATION_CREATE && !(op->flags & O_EXCL)))
        return;
    struct thread_history *thread = history_thread(h, op);
    bool was_refused = op->file.exists && thread->refused_ino == op->file.ino;
    thread->lookups = 0;
    if (op->type == OPERATION_CREATE) {
        thread->refused_ino = 0;
        r->is_copy |= was_refused && op->file.type == OPERAND_ZNODE;
    } else if (was_refused) {
        history_note_removal(h, history_add(h, op, OPERATION_UNLINK, op->file.path), ON_PRETENDED);
        r->type = RULING_PRETEND_DONE;
    }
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

/* A second creation of the name is a new request, and must not meet the first. */
static bool is_finishing_copy(struct operation *op)
{
    bool sets_mode =
            operation_is_by(op, PROGRAM_MKDIR) && mkdir_sets_mode(operation_fact(op, FACT_ARGUMENTS)->arguments);
    if (operation_runs(op, PROGRAM_COPIER) || sets_mode)
        return !operation_may_create(op);
    return operation_syscall(op) == SYSCALL_SET_ATTRIBUTES || operation_syscall(op) == SYSCALL_TOUCH;
}

/* Many libraries create a file only if they cannot touch it. A polled tree may not show yet that the topic is a new
 * one, so a process that has begun with a touch once never finds an old marker with another. */
static bool touches_before_creating(struct history *h, struct operation *op, bool has_made_marker)
{
    if (!op->mount->is_polled || !operation_is_on(op, PATH_MARKER) || operation_syscall(op) != SYSCALL_TOUCH)
        return false;
    struct process_history *p = history_process(h, op);
    p->touches_first |= !has_made_marker;
    return p->touches_first;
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
    if (touches_before_creating(h, op, made != NULL))
        return;
    if (made && made->outcome == OUTCOME_CONSUMED && is_finishing_copy(op))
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
