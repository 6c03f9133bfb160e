#pragma once
/* While a partition moves, its assignment lists both its old and its new replicas. A topic that is made from such an
 * assignment gets all of them. */
#include "controller/admin/admin.h"

/* Warns if `assignment` has a move that the topic itself does not have, and returns whether it has warned. Call it
 * before the operation, so that a preview has the warning too. */
bool saved_move_warn(const struct admin *a, const char *topic, const struct bytes *assignment, struct plan *plan);
/* If Kafka has refused a new topic as invalid, adds that the saved move gives its partitions unequal replica counts. */
void saved_move_explain_refusal(const struct admin *a, const char *topic, struct plan *plan);
