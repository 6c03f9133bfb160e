#pragma once
/* The limits on partitions, which every way to create topics or to add partitions shares. They are checked before any
 * replica is placed and before any change is sent, because even a validation can exhaust a controller's memory. */
#include "controller/admin/admin.h"

/* Returns the reason, to be freed, if a topic may not get this many partitions. Otherwise it returns NULL. */
char *partitions_why_too_many(int32_t count);
/* Refuses the plan and returns true if these topics get more partitions than one write may add, or if a hosted cluster
 * clearly lacks the memory for them and its other ones. Once stored, such a write would make this mount and every later
 * one run out of memory. The topics may exist already. */
bool partitions_refuse_excess(const struct admin *a, const struct create_topic *topics, size_t n, struct plan *plan);
