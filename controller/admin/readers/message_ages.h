#pragma once
/* Finds out whether the messages that groups have not committed are old. That needs no history: ListOffsets for a time
 * gives the first offset that is not older, so a commit below it has old messages waiting. */
#include "controller/admin/readers/inventory.h"

/* The groups must have their end offsets. Each judged or unowned partition with group_partition_lags() gets a `log`
 * with `start`, `stable` and the `at_time` of `time_ms`. If some stay unknown, it fails the query. It returns whether
 * any may have old or deleted messages. Only then does it read their `settings` and `oldest_ms`. */
bool read_message_ages(struct query *q, const group_list *groups, int64_t time_ms);
/* Sets `at_limit` of the partitions that have a `limit_ms`, with one search for each distinct limit. */
void read_ages_at_limits(struct query *q, const group_list *groups, int64_t now_ms);
