#pragma once
/* Requests for a topic or partition that does not exist. ZooKeeper stores them, and the cluster then drops them. */
#include "controller/admin/admin.h"

/* Warns, with the nearest name, if the topic does not exist. `what` has no effect then: "configuration" or
 * "notification". A plan gets each warning only once. */
void missing_topic_warn(const struct admin *a, const char *topic, const char *what, struct plan *plan);

/* These two are for --wait=strict, and do nothing without it. They return true if they have refused the plan. On
 * kafka://, the caller must have read the topics again. */
bool strict_refuse_topic(const struct admin *a, const char *topic, struct plan *plan);
/* `entries` holds struct reassignment_entry. An unknown partition of a known topic gets the error `if_no_partition`. */
bool strict_refuse_partitions(const struct admin *a, const GArray *entries, int if_no_partition, struct plan *plan);
