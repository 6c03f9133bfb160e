#pragma once
/* What a live mount keeps of its changes: a line in the log for each, and the script `.state/undo`. */
#include "fs/tree/policy.h"

/* Adds how to undo a transaction of plain znode edits (controller/admin/undo.h). */
void record_plain_undo(struct mirror *m, bool raw, struct plan *plan);
/* Puts who changed what in front of the plan's `record` and `undo`. */
void record_finish(const struct request *r, struct plan *plan);
