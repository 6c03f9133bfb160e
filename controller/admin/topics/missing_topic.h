#pragma once
/* Warns of or refuses a write for a missing topic or partition. ZooKeeper would store it, and Kafka would drop it. */
#include "controller/admin/admin.h"

/* If the topic does not exist, warns that its config has no effect, and suggests a similar name. */
void missing_topic_warn(const struct admin *a, const char *topic, struct plan *plan);

/* For a strict write, these two refuse the plan and return true if a topic or partition does not exist. The second also
 * refuses a topic that is being deleted. On kafka://, the caller must have read the topics again. */
bool missing_topic_refuse(const struct admin *a, const char *topic, struct plan *plan);
/* `entries` holds struct reassignment_entry. */
bool missing_partitions_refuse(const struct admin *a, const GArray *entries, struct plan *plan);
