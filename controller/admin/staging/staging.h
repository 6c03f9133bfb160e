#pragma once
/* The code that the staging operations share. To stage a value is to tell a hosted cluster to report it. Offsets,
 * sizes, disks and group members can be staged. */
#include "controller/admin/runner.h"

#define STAGING_CLONE_ADVICE "To rehearse with those of this one, run kafkafs --clone --with-offsets"

/* Refuses the plan and returns true if the cluster is a live one. `what` is a plural noun, such as "offsets". */
bool staging_refuses_live(const struct admin *a, const char *what, const char *advice, struct plan *plan);
/* Runs a staging operation. `prepare` must build the whole transaction, because only that shows whether anything
 * changes. */
void staging_run(const struct admin *a, operation_step *prepare, operation_step *review, void *state, struct plan *ret);
