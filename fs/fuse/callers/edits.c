#include "fs/fuse/callers/edits.h"

#include <errno.h>

static enum operation_type type_of(const struct edit *e)
{
    bool changes_name = e->call == CALL_NAME_CHANGE;
    if (e->request.context == CONTEXT_TEMPORARY || e->request.context == CONTEXT_STATE)
        return OPERATION_NONE;
    if (changes_name && (e->type == REQ_UNLINK || (e->type == REQ_SET && !e->value)))
        return OPERATION_UNLINK;
    if (changes_name && (e->type == REQ_MKDIR || e->type == REQ_CREATE))
        return OPERATION_CREATE;
    return e->handle || e->value || e->type == REQ_RENAME ? OPERATION_WRITE : OPERATION_NONE;
}

struct operation callers_describe_edit(const struct edit *e)
{
    struct operation op = {.type = OPERATION_NONE};
    if (e->handle)
        op = callers_describe_handle(e->mount, e->handle, type_of(e), edit_target(e));
    else if (e->call != CALL_LAST_CLOSE)
        op = callers_describe(e->req, type_of(e), (struct operand){.path = edit_target(e)});
    op.file.is_directory = e->type == REQ_MKDIR;
    op.value = e->value;
    op.topic = e->topic;
    op.old_value = e->shown;
    op.is_dry_run = e->request.dry_run;
    return op;
}

void callers_begin_edit(struct edit *e)
{
    struct operation op = callers_describe_edit(e);
    if (op.type == OPERATION_NONE || op.type == OPERATION_UNLINK)
        return;
    e->topic = mount_topic_of(op.mount, op.file.path);
    struct history *h = callers_lock(e->mount);
    e->request.in_saved_tree = e->handle ? e->handle->in_saved_tree : rules_copies_saved_tree(h, &op);
    if (e->type == REQ_MKDIR && e->request.context == CONTEXT_COPY)
        e->request.is_named = rules_names_file(h, &op);
    callers_unlock(e->mount, &op);
}

/* A new request can be gone already: it is done or skipped, or its name was the prefix of a sequential znode. A removal
 * is noted only now, because its caller may have waited longer than the history lasts. */
void callers_end_edit(struct edit *e)
{
    struct operation op = callers_describe_edit(e);
    if (e->err != 0 || op.type == OPERATION_NONE || op.is_dry_run || e->call == CALL_LAST_CLOSE)
        return;
    bool is_consumed = (e->type == REQ_MKDIR || e->type == REQ_CREATE) && !mirror_exists(e->mount->mirror, e->path);
    if (!is_consumed && op.type != OPERATION_UNLINK)
        return;
    rules_note(callers_lock(e->mount), &op, is_consumed ? OUTCOME_CONSUMED : OUTCOME_DONE);
    callers_unlock(e->mount, &op);
}

static enum outcome outcome_of(const struct edit *e, const struct operation *op)
{
    const struct plan *plan = &e->plan;
    if (e->err == 0)
        return OUTCOME_DONE;
    bool is_declined_write = plan->type == PLAN_ASK && op->type == OPERATION_WRITE;
    if (plan->refusal == REFUSAL_HELD || is_declined_write)
        return OUTCOME_HELD;
    bool is_stale = e->err == EBUSY && plan->refusal == REFUSAL_FINAL && e->handle && op->mount->is_polled;
    return is_stale ? OUTCOME_STALE : OUTCOME_VOID;
}

void callers_note_step(const struct edit *e)
{
    struct operation op = callers_describe_edit(e);
    if (op.type == OPERATION_NONE || op.type == OPERATION_UNLINK || (op.is_dry_run && e->err == 0))
        return;
    rules_note(callers_lock(e->mount), &op, outcome_of(e, &op));
    callers_unlock(e->mount, &op);
}
