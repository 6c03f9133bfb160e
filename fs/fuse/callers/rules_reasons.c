/* The kernel ends some changes by itself after their lookup, which is then the only chance to log a reason. */
#include "fs/fuse/callers/rule.h"

/* rm looks a name up several times. */
void rule_failed_removal(struct history *h, struct operation *op, struct ruling *r)
{
    if (!operation_is_by(op, PROGRAM_REMOVER) || history_find(h, op, OPERATION_FAILED_LOOKUP, op->file.path))
        return;
    history_add(h, op, OPERATION_FAILED_LOOKUP, op->file.path)->is_lasting = true;
    r->err = op->err;
    r->reason = g_strdup(op->why);
}

/* The line is a warning, because the call may be creating a name inside the directory, and may succeed. */
void rule_failed_creation(struct history *h, struct operation *op, struct ruling *r)
{
    /* One call can look a name up twice. But a shell is one process for many commands, and each needs its line. */
    enum { SAME_CALL_MS = 200 };
    if (!op->why)
        return;
    const struct history_entry *logged = history_find(h, op, OPERATION_FAILED_LOOKUP, op->file.path);
    if ((logged && history_age_ms(h, logged) < SAME_CALL_MS) || !operation_may_create(op))
        return;
    history_add(h, op, OPERATION_FAILED_LOOKUP, op->file.path);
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
