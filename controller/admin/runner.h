#pragma once
/* Runs an admin operation, and decides its outcome: done, partly done, unknown or refused. Each operation is one op_*.c
 * file with one struct operation. The steps run in this order: prepare, guard, validate, review, foresee, rehearse,
 * undo, execute. The steps foresee and rehearse run only if the write is about to be held for a confirmation. */
#include "controller/admin/executor.h"
#include "controller/admin/write.h"

/* `op` is the operation's own state. A step ends the operation early by making the plan a refusal or PLAN_NOTHING. */
typedef void operation_step(const struct admin *a, void *op, struct plan *plan);

/* The steps that depend on whether the cluster is changed through znodes or through requests. */
struct operation_way {
    operation_step *validate; /* checks that only this kind of cluster needs; may be NULL */
    operation_step *execute;  /* if NULL, this kind of cluster refuses the operation */
    operation_step *rehearse; /* lets the cluster validate a write that is about to be held; may be NULL */
    /* For a write that is about to be held, adds the warnings that would otherwise appear only when it is executed. It
     * changes nothing. An `execute` that only fills the transaction does not need it. May be NULL. */
    operation_step *foresee;
    bool acts_at_once; /* `execute` may take effect before the transaction commits, as requests always do */
};

struct operation {
    operation_step *prepare; /* reads the current state, and validates against it; may be NULL */
    operation_step *guard;   /* refuses likely accidents; runs only with admin.guard; may be NULL */
    /* Tells the write's review, if it has one, what would change and what would be lost. It also runs for PLAN_NOTHING.
     * It changes the plan's type only to refuse, for example if the current state cannot be read. It is required. */
    operation_step *review;
    /* The steps in `znodes` add to the plan's transaction. Those in `requests` send requests to brokers (writer.h). */
    struct operation_way znodes, requests;
    /* Records how to undo the change (undo.h), only with decisions.records_undo. It runs before `execute`, and again if
     * `execute` is known to have applied only a part. It is required. */
    operation_step *undo;
    bool in_brokers; /* brokers store the data, not ZooKeeper, so `requests` is used on zk:// too */
};

/* Runs the steps of `type` on the state `op`. If `plan` already has a transaction, the operation adds to it. */
void admin_run(const struct admin *a, const struct operation *type, void *op, struct plan *plan);

/* One of several changes that share their requests. Each has its own review, outcome and record. */
struct batch_item {
    void *op;
    struct review *review; /* may be NULL */
    struct plan *plan;
};
typedef void batch_step(const struct admin *a, const struct batch_item *items, size_t n);
/* Like admin_run() for each item, in a step of --apply. A single call of `execute` replaces the operation's own step,
 * and gets the items that have passed the earlier steps. The array is overwritten. */
void admin_run_batch(
        const struct admin *a, const struct operation *type, batch_step *execute, struct batch_item *items, size_t n);

/* If the query has failed, moves the failure into the plan as a refusal, and returns true. */
bool refuse_if_query_failed(struct query *q, struct plan *plan);

/* Merges `more` into `plan`, which must be a PLAN_TXN, and clears `more`. A refusal in `more` refuses `plan` too. */
void admin_merge_plans(struct plan *plan, struct plan *more);

/* `execute` reports work outside the transaction with the next three functions. This one reports that a part of the
 * change has taken effect. `name` is its topic or partition, or NULL if the written path already names it. */
void outcome_done(struct plan *plan, const char *name);
/* Reports that a part may have taken effect. Give the reason with outcome_failed(). */
void outcome_unknown(struct plan *plan, const char *name);
/* Refuses the plan with this error. If the plan is already refused, the earlier error goes to `.state/errors`. */
void outcome_failed(const struct admin *a, struct plan *plan, int err, const char *fmt, ...) G_GNUC_PRINTF(4, 5);
