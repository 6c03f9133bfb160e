/* Programs that replace a file in two steps: they remove it, and then write a new one. */
#include <errno.h>
#include <fcntl.h>
#include "fs/fuse/callers/rule.h"

/* rsync replaces a file by renaming another, so its removals are meant. */
static bool removes_to_replace(struct history *h, struct operation *op)
{
    return operation_runs(op, PROGRAM_REPLACER) || history_command(h, op)->is_git_update ||
           (operation_runs(op, PROGRAM_COPIER) && !operation_runs(op, PROGRAM_RSYNC));
}

void pretend_removal(struct history *h, struct operation *op, struct ruling *r)
{
    history_add(h, op, OPERATION_UNLINK, op->file.path)->outcome = OUTCOME_PRETENDED;
    r->type = RULING_PRETEND_DONE;
}

/* No later write can undo a cancellation, so it is refused before the program shows what it meant. Without guards, a
 * copier is told that the file is gone, and its plan joins the running one. */
void rule_replaced_plan(struct history *h, struct operation *op, struct ruling *r)
{
    const struct policy *policy = op->mount->policy;
    if (op->mount->is_raw || !operation_is_on(op, PATH_CANCELS))
        return;
    bool replaces = removes_to_replace(h, op);
    if (!policy->guard && replaces && operation_runs(op, PROGRAM_COPIER)) {
        pretend_removal(h, op, r);
        return;
    }
    replaces = replaces || operation_runs(op, PROGRAM_PATCH) || operation_runs(op, PROGRAM_VIM) ||
               (policy->guard && operation_runs(op, PROGRAM_RSYNC));
    if (!replaces || !policy->guards_moves)
        return;
    g_autofree char *why = g_strdup_printf("this program removes the file in order to replace or move it, which would "
                                           "cancel the running moves. To add a plan: "
                                           "cat PLAN > %s. To cancel the moves, use rm",
            op->file.path + 1);
    ruling_refuse(r, EPERM, why);
}

/* The policy decides, because only the cluster knows whether the file has values by now. */
void rule_replaced_settings(struct history *h, struct operation *op, struct ruling *r)
{
    r->begins_replacement = op->mount->policy->guard && operation_is_on(op, PATH_SETTINGS) && removes_to_replace(h, op);
}

/* ---- between the removal and the write ---- */

/* A poll brings a topic's removed config back as an empty one. */
static bool expects_no_file(struct history *h, struct operation *op)
{
    const struct history_entry *removal = history_find(h, op, OPERATION_UNLINK, op->file.path);
    if (!removal || op->file.is_directory)
        return false;
    if (removal->outcome != OUTCOME_DONE)
        return removal->outcome == OUTCOME_PRETENDED;
    return op->mount->is_polled && !op->mount->policy->has_settings(op->mount->mirror, op->file.path);
}

/* The kernel refuses an exclusive creation by itself if it finds the name, so the remover's lookup must miss it. The
 * process can then create the file as a new one, although the tree has it. */
void rule_removed_name(struct history *h, struct operation *op, struct ruling *r)
{
    if (!op->file.exists || !expects_no_file(h, op))
        return;
    if (op->type == OPERATION_LOOKUP) {
        r->type = RULING_PRETEND_ABSENT;
        return;
    }
    struct history_entry *removal = history_find(h, op, OPERATION_UNLINK, op->file.path);
    r->flags = (op->flags & ~O_EXCL) | O_TRUNC;
    if (removal->outcome == OUTCOME_PRETENDED) {
        r->is_copy |= op->file.type == OPERAND_ZNODE && operation_is_on(op, PATH_KEPT);
        removal->outcome = OUTCOME_VOID;
    }
}

void note_change_for_replacements(struct history *h, struct operation *op, enum outcome outcome)
{
    if (outcome != OUTCOME_DONE || !operation_is_on(op, PATH_SETTINGS) || operation_process(op) == 0)
        return;
    struct history_entry *removal = history_find(h, op, OPERATION_UNLINK, op->file.path);
    if (op->type == OPERATION_UNLINK)
        history_add(h, op, OPERATION_UNLINK, op->file.path)->outcome = OUTCOME_DONE;
    else if (removal)
        removal->outcome = OUTCOME_VOID;
}

bool rules_replaces_removed_file(struct history *h, struct operation *op)
{
    const struct history_entry *removal = history_find(h, op, OPERATION_UNLINK, op->file.path);
    return removal && removal->outcome == OUTCOME_DONE;
}
