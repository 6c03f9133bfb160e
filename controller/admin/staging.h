#pragma once
/* What the operations share that tell a hosted cluster what to report. */
#include "controller/admin/runner.h"

#define STAGING_CLONE_ADVICE "To rehearse with those of this one, run kafkafs --clone --with-offsets"

/* True: the cluster is a live one, and the plan is a refusal. `what` is a plural, such as "offsets". */
bool staging_refuses_live(const struct admin *a, const char *what, const char *advice, struct plan *plan);
/* `prepare` makes the whole transaction, because only that shows whether anything changes. */
void staging_run(const struct admin *a, operation_step *prepare, operation_step *review, void *state, struct plan *ret);
