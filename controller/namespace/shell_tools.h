#pragma once
/* What fs/ must know of Kafka's tree to keep editors, copies and recursive removals from doing harm. */
#include "controller/admin/executor.h"

void shell_tools_install(struct policy *table, const struct admin *a);
/* Is the write at this path part of an attempt to remove a topic, or all of its partitions? Only then may a refusal
 * advise to delete the topic. */
bool shell_tools_remove_topic(const struct admin *a, const char *path);
