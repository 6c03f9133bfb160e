/* The kernel ends some changes by itself after their lookup, which is then the only chance to log a reason. */
#include <errno.h>
#include "fs/fuse/callers/rule.h"

/* One call can look a name up several times. But a shell is one process for many commands, and each needs its line. */
static bool is_new_failure(struct history *h, struct operation *op)
{
    enum { SAME_CALL_MS = 200 };
    const struct history_entry *logged = history_find(h, op, OPERATION_FAILED_LOOKUP, op->file.path);
    if (logged && (operation_runs(op, PROGRAM_REMOVER) || history_age_ms(h, logged) < SAME_CALL_MS))
        return false;
    history_add(h, op, OPERATION_FAILED_LOOKUP, op->file.path);
    return true;
}

/* A missing name is news only to a remover. Any other failure gets a line, because a lookup does not tell whether a
 * change was to follow. The terminal shows it only for the programs that do nothing but change the tree. */
void rule_failed_lookup(struct history *h, struct operation *op, struct ruling *r)
{
    bool removes = operation_runs(op, PROGRAM_REMOVER);
    if ((op->err == ENOENT && !removes) || !is_new_failure(h, op))
        return;
    r->reason = g_strdup(op->why);
    r->is_quiet = !removes && !operation_runs(op, PROGRAM_MKDIR);
}

/* The line is a warning, because the call may be creating a name inside the directory, and may succeed. */
void rule_failed_creation(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->why && operation_runs(op, PROGRAM_MKDIR) && is_new_failure(h, op))
        r->reason = g_strdup(op->why);
}

/* `mkdir -p MARKER/x` does not find the marker that it has made, and says that it could not create it. */
void rule_marker_on_the_way(struct history *h, struct operation *op, struct ruling *r)
{
    if (op->file.exists || !op->mount->is_polled || !operation_is_on(op, PATH_MARKER))
        return;
    const struct history_entry *made = history_find(h, op, OPERATION_MKDIR, op->file.path);
    if (!made || history_find(h, op, OPERATION_FAILED_LOOKUP, op->file.path) || !operation_is_by(op, PROGRAM_MKDIR))
        return;
    history_add(h, op, OPERATION_FAILED_LOOKUP, op->file.path);
    r->reason = g_strdup(
            "mkdir -p has created this entry on its way, which has started the deletion, although mkdir fails");
}
