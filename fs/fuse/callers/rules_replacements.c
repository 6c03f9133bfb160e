/* Many programs replace a file by removing it and writing a new one. If that fails, the files (PATH_RESTORED) that the
 * process has just removed get their old values back. */
#include <fcntl.h>
#include <string.h>
#include "fs/fuse/callers/rule.h"
#include "fs/tree/path.h"

static struct history_entry *removal_of(struct history *h, struct operation *op, const char *path)
{
    return history_find(h, op, OPERATION_UNLINK, path);
}

/* ---- following changes ---- */

void note_change_for_replacements(struct history *h, struct operation *op, enum outcome outcome)
{
    bool is_removal = op->type == OPERATION_UNLINK && operation_is_on(op, PATH_RESTORED);
    bool is_written = op->type == OPERATION_WRITE && outcome == OUTCOME_DONE;
    struct history_entry *e = history_latest(h, OPERATION_UNLINK, op->file.path);
    if (e && (is_removal || is_written)) {
        e->outcome = OUTCOME_VOID;
        e->seems_removed = false;
    }
    if (!is_removal)
        return;
    e = history_add(h, op, OPERATION_UNLINK, op->file.path);
    e->outcome = outcome == OUTCOME_DONE && !op->old_value ? OUTCOME_VOID : outcome;
    e->seems_removed = op->was_skipped;
    history_set_value(h, e, op->old_value);
}

bool rules_is_replacing(struct history *h, struct operation *op)
{
    const struct history_entry *removal = removal_of(h, op, op->file.path);
    return removal && removal->outcome == OUTCOME_DONE;
}

/* ---- between the removal and the write ---- */

void rule_checkout(struct history *h, struct operation *op, struct ruling *r)
{
    if (operation_is_on(op, PATH_RESTORED) && history_command(h, op)->git == GIT_CHECKOUT)
        r->type = RULING_PRETEND_IF_REFUSED;
}

/* A poll brings a topic's removed config back as an empty one. */
static bool expects_no_file(const struct operation *op, const struct history_entry *removal)
{
    if (!removal || op->file.is_directory)
        return false;
    if (removal->outcome == OUTCOME_DONE)
        return !op->file.exists || op->mount->is_polled;
    return removal->seems_removed;
}

static void judge_lookup(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->file.exists) { /* A restored file must be visible as soon as the failed write returns. */
        const struct history_entry *latest = history_latest(h, OPERATION_UNLINK, op->file.path);
        if (latest && latest->outcome == OUTCOME_DONE)
            r->type = RULING_PRETEND_ABSENT;
        return;
    }
    if (op->process == 0 || !expects_no_file(op, removal_of(h, op, op->file.path)))
        return;
    /* The kernel refuses an exclusive creation by itself if it finds the name. */
    if (operation_syscall(op) == SYSCALL_CREATE_EXCLUSIVE || operation_syscall(op) == SYSCALL_UNKNOWN)
        r->type = RULING_PRETEND_ABSENT;
}

/* A process that has removed a file can create it as new, even if the tree has it. */
void rule_new_file(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->type == OPERATION_LOOKUP) {
        judge_lookup(h, op, r);
        return;
    }
    struct history_entry *removal = removal_of(h, op, op->file.path);
    if (!(op->flags & O_EXCL) || !expects_no_file(op, removal))
        return;
    r->flags = (op->flags & ~O_EXCL) | O_TRUNC;
    removal->seems_removed = false;
}

/* ---- after a failure ---- */

/* A new FILE.SUFFIX counts as a temporary file of FILE, unless the cluster uses that name, as for a topic. */
static bool writes_temporary_of_removed(struct history *h, struct operation *op)
{
    const char *path = op->file.path, *suffix = op->has_created ? strrchr(path_name(path), '.') : NULL;
    if (!suffix)
        return false;
    g_autofree char *original = g_strndup(path, (size_t)(suffix - path));
    return removal_of(h, op, original) && !op->mount->policy->name_in_use(op->mount->mirror, path);
}

void rule_failed_replacement(struct history *h, struct operation *op, struct ruling *r)
{
    const struct process_history *p = history_find_process(h, op);
    if (!p)
        return;
    bool has_removed_target = removal_of(h, op, op->file.path) && operation_is_on(op, PATH_RESTORED);
    if (!has_removed_target && !writes_temporary_of_removed(h, op) && p->command.git == GIT_NONE)
        return;
    r->type = RULING_RESTORE;
    /* Among callers that cannot be identified, another one may have removed the other files on purpose. */
    r->paths = op->process != 0 ? history_paths(h, op, OPERATION_UNLINK) : g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_insert(r->paths, 0, g_strdup(op->file.path));
}

bool rules_take_removal(struct history *h, struct operation *op, const char *path, struct bytes **ret_value)
{
    struct history_entry *removal = removal_of(h, op, path);
    if (!removal || (removal->outcome != OUTCOME_DONE && removal->outcome != OUTCOME_HELD))
        return false;
    *ret_value = removal->outcome == OUTCOME_DONE ? bytes_ref(removal->value) : NULL;
    removal->outcome = OUTCOME_VOID;
    return true;
}
