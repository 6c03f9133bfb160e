#pragma once
/* Finds out whether the messages that groups have not committed are old. That needs no history: ListOffsets for a time
 * gives the first offset that is not older, so a commit below it has old messages waiting. */
#include "controller/readers/inventory.h"

/* The groups must have their end offsets. For each of their partitions with group_partition_lags(), this adds `start`,
 * `stable` and the `at_time` of `time_ms` to its `log`. If some stay unknown, it fails the query. */
void read_message_ages(struct query *q, const group_list *groups, int64_t time_ms);
