#pragma once
/* Warns when a throttled copy falls behind, because producers write faster than the rate allows. Pure. */
#include "controller/admin/moves/reconciler.h"

/* Returns STEP_MEASURE or STEP_WAIT. */
struct step backlog_next(struct reconciler *r, int64_t now_ms);

/* The largest number of bytes that a new replica of a partition has yet to copy. */
struct backlog_sample {
    const char *topic;
    int32_t partition;
    int64_t bytes;
};
/* Takes the result of a STEP_MEASURE. `samples` (struct backlog_sample) lacks the moves that have no backlog, and those
 * whose sizes are unknown. */
void backlog_measured(struct reconciler *r, const GArray *samples, int64_t now_ms);
