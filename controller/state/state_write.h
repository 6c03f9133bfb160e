#pragma once
/* A write under `.state`. It is an admin operation (admin/runner.h) that can also use what `.state` reads. */
#include "controller/state/query.h"

struct state_write {
    struct query *query;       /* of the path */
    const struct admin *admin; /* to run the operation with */
    const struct request *request;
    /* The finished lines of one write(2) (REQ_APPEND), or a JSON object (REQ_SET). NULL for mkdir and rmdir. */
    const char *text;
};

/* Fills in a zeroed plan. Runs on the planner thread, and may block. */
typedef void state_operation(const struct state_write *w, struct plan *ret);

/* Turns the query's failure, if any, into the plan's refusal. True: it has one. */
static inline bool query_refuses(struct query *q, struct plan *plan)
{
    struct failure failure = query_take_failure(q);
    if (failure.err != 0)
        plan_refuse_with(plan, failure.err, g_strdup(failure.why));
    return failure.err != 0;
}
