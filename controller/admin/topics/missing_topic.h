#pragma once
/* Warns of or refuses a write for a missing topic or partition. ZooKeeper would store it, and Kafka would drop it. */
#include "controller/admin/admin.h"

/* If the topic does not exist, warns that `what` has no effect, and suggests a similar name. `what` is "configuration"
 * or "notification". A plan gets each warning only once. */
void missing_topic_warn(const struct admin *a, const char *topic, const char *what, struct plan *plan);

/* With --wait=strict, these two refuse the plan and return true if a topic or partition does not exist. The second also
 * refuses a topic that is being deleted. On kafka://, the caller must have read the topics again. */
bool strict_refuse_topic(const struct admin *a, const char *topic, struct plan *plan);
/* `entries` holds struct reassignment_entry. An unknown partition of a known topic gets the error `if_no_partition`. */
bool strict_refuse_partitions(const struct admin *a, const GArray *entries, int if_no_partition, struct plan *plan);
