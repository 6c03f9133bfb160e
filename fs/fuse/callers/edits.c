#include "fs/fuse/callers/edits.h"

#include <errno.h>

static enum operation_type type_of(const struct edit *e)
{
    bool changes_name = e->call == CALL_NAME_CHANGE;
    if (e->request.context == CONTEXT_TEMPORARY || (e->type == REQ_TOUCH && e->plan.type == PLAN_NOTHING))
        return OPERATION_NONE;
    if (e->request.context == CONTEXT_STATE)
        return OPERATION_OTHER_CHANGE;
    if (e->is_restorable)
        return OPERATION_UNLINK;
    if (changes_name && (e->type == REQ_MKDIR || e->type == REQ_CREATE))
        return OPERATION_CREATE;
    return e->handle || e->value || e->type == REQ_RENAME ? OPERATION_WRITE : OPERATION_OTHER_CHANGE;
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
    op.began_ms = e->began_ms;
    op.old_value = e->is_restorable && e->plan.fresh_value ? e->plan.fresh_value : e->shown;
    op.is_dry_run = e->request.dry_run;
    return op;
}

void callers_begin_edit(struct edit *e)
{
    struct operation op = callers_describe_edit(e);
    if (op.type == OPERATION_NONE || op.type == OPERATION_OTHER_CHANGE)
        return;
    e->topic = mount_topic_of(op.mount, op.file.path);
    struct history *h = callers_lock(e->mount);
    if (op.type != OPERATION_UNLINK)
        e->request.in_saved_tree = e->handle ? e->handle->in_saved_tree : rules_copies_saved_tree(h, &op);
    if (e->type == REQ_MKDIR && e->request.context == CONTEXT_COPY)
        e->request.is_named = rules_names_file(h, &op);
    e->waiting_process = history_find_process(h, &op);
    if (e->waiting_process) {
        history_begin_wait(h, e->waiting_process);
        bool follows_dry_run = e->handle && e->handle->dry_run_began_ms != 0;
        e->began_ms = follows_dry_run ? e->handle->dry_run_began_ms : history_real_clock(h, e->waiting_process);
    }
    callers_unlock(e->mount, &op);
}

void callers_count_question(const struct edit *e, int difference)
{
    if (!e->waiting_process)
        return;
    history_count_question(callers_lock(e->mount), e->waiting_process, difference);
    callers_unlock(e->mount, NULL);
}

/* A new request can be gone already: it is done or skipped, or its name was the prefix of a sequential znode. */
static void note_if_consumed(const struct edit *e)
{
    bool has_made_znode = (e->type == REQ_MKDIR || e->type == REQ_CREATE) && e->request.context != CONTEXT_STATE;
    if (e->err != 0 || !has_made_znode || e->request.dry_run || e->call == CALL_LAST_CLOSE ||
            mirror_exists(e->mount->mirror, e->path))
        return;
    struct operation op = callers_describe_edit(e);
    rules_note(callers_lock(e->mount), &op, OUTCOME_CONSUMED);
    callers_unlock(e->mount, &op);
}

void callers_end_edit(struct edit *e)
{
    note_if_consumed(e);
    if (!e->waiting_process)
        return;
    if (e->handle)
        e->handle->dry_run_began_ms = e->request.dry_run && e->err == 0 ? e->began_ms : 0;
    history_end_wait(callers_lock(e->mount), e->waiting_process);
    callers_unlock(e->mount, NULL);
}

static enum outcome outcome_of(const struct edit *e, const struct operation *op)
{
    const struct plan *plan = &e->plan;
    if (e->err == 0 && !op->was_skipped)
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
    if (op.type == OPERATION_NONE || (op.is_dry_run && e->err == 0))
        return;
    op.was_skipped = e->may_be_skipped && e->err == 0 && e->plan.type == PLAN_REFUSE;
    rules_note(callers_lock(e->mount), &op, outcome_of(e, &op));
    callers_unlock(e->mount, &op);
}
