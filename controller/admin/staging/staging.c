#include "controller/admin/staging/staging.h"

#include <errno.h>
#include "controller/admin/record.h"
#include "controller/admin/undo.h"

bool staging_refuses_live(const struct admin *a, const char *what, const char *advice, struct plan *plan)
{
    bool is_remote = admin_kind(a).remote_brokers;
    if (is_remote)
        plan_refuse(plan, EPERM, "only a hosted cluster can be told which %s to report. %s", what, advice);
    return is_remote;
}

static void skip_if_unchanged(const struct admin *a, void *state, struct plan *plan)
{
    if (plan->txn->n_ops == 0)
        plan->type = PLAN_NOTHING;
}

/* Records the change without an undo, because staged values set up a rehearsal that may include the undo script. */
static void undo(const struct admin *a, void *state, struct plan *plan)
{
    undo_nothing(plan, "staged values stay");
    plan->record->alters_cluster = true;
}

static void keep_transaction(const struct admin *a, void *state, struct plan *plan)
{
}

void staging_run(const struct admin *a, operation_step *prepare, operation_step *review, void *state, struct plan *ret)
{
    const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes = {.validate = skip_if_unchanged, .execute = keep_transaction},
            .requests = {.execute = keep_transaction},
            .undo = undo};
    admin_run(a, &type, state, ret);
}
