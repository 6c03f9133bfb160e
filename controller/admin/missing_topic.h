#pragma once
#include "controller/admin/admin.h"

/* Warns, with the nearest name, if the topic does not exist. `what` has no effect then: "configuration" or
 * "notification". A plan gets each warning only once. */
void missing_topic_warn(const struct admin *a, const char *topic, const char *what, struct plan *plan);
