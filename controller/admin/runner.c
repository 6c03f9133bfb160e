#include "controller/admin/runner.h"

#include <errno.h>
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fresh_tree.h"

/* Runs `step` unless it is NULL. Returns false if the plan is now a refusal or has nothing to do. */
static bool run_step(operation_step *step, const struct admin *a, void *op, struct plan *plan)
{
    if (step)
        step(a, op, plan);
    return plan->type == PLAN_TXN;
}

/* Logs the warnings of a partly applied write. Its refusal has overwritten them in the plan, but they still hold. */
static void log_warnings(const struct admin *a, const char *warnings)
{
    g_auto(GStrv) lines = g_strsplit(warnings ? warnings : "", "\n", -1);
    for (char **line = lines; *line; line++)
        journal_error(a->errors, 0, "/", "%s", *line);
}

/* Runs the steps for -o confirm. If the write must be held and `execute` would take effect at once, this refuses the
 * plan to stop the operation. confirm/confirm.c holds other writes later, when their plan is complete. */
static void run_review_steps(const struct admin *a, const struct operation *type, const struct operation_way *way,
        void *op, struct plan *plan)
{
    a->write->review->operations++;
    type->review(a, op, plan);
    if (plan->type != PLAN_REFUSE && review_is_about_to_hold(a->write->review))
        run_step(way->foresee, a, op, plan);
    /* A refusal, even by a later operation, overwrites the warnings in plan->reason, so the review keeps a copy. */
    if (plan->type != PLAN_REFUSE)
        review_keep_warnings(a->write->review, plan->reason);
    if (plan->type != PLAN_TXN || !(plan->carried_out || way->acts_at_once))
        return;
    if (review_is_about_to_hold(a->write->review))
        run_step(way->rehearse, a, op, plan);
    if (review_holds(a->write->review, plan->type == PLAN_REFUSE))
        plan_refuse_with(plan, EPERM, NULL);
}

static bool only_rewrites_same_data(struct mirror *m, const struct txn *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        const struct op *op = &txn->ops[i];
        g_autoptr(Bytes) old = lookup_data(m, op->path);
        bool rewrites = op->type == OP_SET && bytes_error(old) == 0 && bytes_equal(old, op->data);
        if (!rewrites && op->type != OP_CHECK)
            return false;
    }
    return txn->n_ops > 0;
}

/* Runs the steps that come before `execute`. Returns the way to execute, or NULL if the operation has ended. */
static const struct operation_way *run_first_steps(
        const struct admin *a, const struct operation *type, void *op, struct plan *plan)
{
    bool by_requests = admin_kind(a).polled || (type->in_brokers && admin_kind(a).remote_brokers);
    const struct operation_way *way = by_requests ? &type->requests : &type->znodes;
    if (!plan->txn)
        plan_txn(plan, /* plan_again= */ true);
    plan->reviewed = true;
    plan->keeps_all_warnings = review_is_preview(a->write->review);
    plan->carried_out = by_requests;
    if (!way->execute)
        plan_refuse(plan, EPERM, "this source does not support the operation");
    if (!way->execute || !run_step(type->prepare, a, op, plan) || !run_step(a->guard ? type->guard : NULL, a, op, plan))
        return NULL;
    run_step(way->validate, a, op, plan);
    if (a->write->review && plan->type != PLAN_REFUSE)
        run_review_steps(a, type, way, op, plan);
    if (plan->type != PLAN_TXN)
        return NULL;
    if (a->decisions.records_undo) {
        record_begin(a, plan);
        type->undo(a, op, plan);
    }
    return way;
}

/* Corrects the record and the reason after `execute` has failed. `warnings` are those that the plan had before. */
static void note_failure(
        const struct admin *a, const struct operation *type, void *op, const char *warnings, struct plan *plan)
{
    struct record *record = plan->record;
    if (record->applied || record->in_doubt)
        plan->refusal = REFUSAL_FINAL;
    if (record->contradicted || (record->applied && !record->in_doubt)) {
        record_forget_undo(record);
        if (record->applied)
            type->undo(a, op, plan);
    }
    if (record->contradicted)
        undo_comment(plan, NULL, "it is unknown whether this write or another client made the change");
    if (!record->applied)
        return;
    log_warnings(a, warnings);
    plan_refuse(plan, plan->err, "%s (a part of the change was applied)", plan->reason);
}

static void run_steps(const struct admin *a, const struct operation *type, void *op, struct plan *plan)
{
    const struct operation_way *way = run_first_steps(a, type, op, plan);
    if (!way)
        return;
    g_autofree char *warnings = g_strdup(plan->reason);
    way->execute(a, op, plan);
    if (!a->decisions.records_undo)
        return;
    if (plan->type != PLAN_TXN)
        note_failure(a, type, op, warnings, plan);
    else if (way == &type->znodes && !way->acts_at_once && only_rewrites_same_data(a->mirror, plan->txn))
        record_forget_undo(plan->record);
}

void admin_run_batch(
        const struct admin *a, const struct operation *type, batch_step *execute, struct batch_item *items, size_t n)
{
    size_t due = 0;
    for (size_t i = 0; i < n; i++) {
        a->write->review = items[i].review;
        if (run_first_steps(a, type, items[i].op, items[i].plan))
            items[due++] = items[i];
    }
    a->write->review = NULL;
    if (due > 0)
        execute(a, items, due);
    for (size_t i = 0; i < due; i++)
        if (items[i].plan->type != PLAN_TXN)
            note_failure(a, type, items[i].op, NULL, items[i].plan);
}

void admin_run(const struct admin *a, const struct operation *type, void *op, struct plan *plan)
{
    if (a->write) {
        run_steps(a, type, op, plan);
        return;
    }
    __attribute__((cleanup(write_end))) struct write_context w;
    const struct admin writing = write_begin(a, &w, NULL, NULL);
    run_steps(&writing, type, op, plan);
}

bool refuse_if_query_failed(struct query *q, struct plan *plan)
{
    struct failure failure = query_take_failure(q);
    if (failure.err != 0)
        plan_refuse_with(plan, failure.err, g_strdup(failure.why));
    return failure.err != 0;
}

void outcome_done(struct plan *plan, const char *name)
{
    plan->record->applied = true;
    record_name(plan, name);
}

void outcome_unknown(struct plan *plan, const char *name)
{
    plan->record->in_doubt = true;
    if (name)
        g_hash_table_add(plan->record->unknown, g_strdup(name));
}

void outcome_failed(const struct admin *a, struct plan *plan, int err, const char *fmt, ...)
{
    va_list args;
    if (plan->type == PLAN_REFUSE)
        journal_error(a->errors, plan->err, "/", "%s", plan->reason);
    va_start(args, fmt);
    plan_refuse_with(plan, err, g_strdup_vprintf(fmt, args));
    va_end(args);
}

static void add_name_to_record(void *name, void *unused, void *plan)
{
    record_name(plan, name);
}

void admin_merge_plans(struct plan *plan, struct plan *more)
{
    struct record *record = more->record;
    if (more->type == PLAN_REFUSE) {
        plan_refuse_with(plan, more->err, g_steal_pointer(&more->reason));
    } else if (more->type == PLAN_TXN) {
        txn_append(plan->txn, g_steal_pointer(&more->txn));
        plan->plan_again = true;
        plan->carried_out = false;
        if (record && record->command)
            undo_add(plan, record->command, record->steps);
        for (guint i = 0; record && record->details && i < record->details->len; i++)
            record_detail(plan, "%s", (char *)record->details->pdata[i]);
        if (record)
            g_hash_table_foreach(record->done, add_name_to_record, plan);
        g_auto(GStrv) warnings = g_strsplit(more->reason ? more->reason : "", "\n", -1);
        for (char **line = warnings; *line; line++)
            plan_warn(plan, "%s", *line);
    }
    plan_clear(more);
}
