#pragma once
/* Counts the offsets that a group has not read. An offset need not be a message: it may have been compacted or aborted,
 * or be a transaction's marker. Pure. */
#include "controller/admin/readers/inventory.h"

/* The value of `oldest_ms` if no message of the partition has a timestamp. */
#define NO_TIMESTAMPS INT64_MAX

bool group_is_rebalancing(const struct group *g);
/* Returns whether the group has no members, and is expected to read all partitions of the topics that it has commits
 * in. */
bool group_awaits_consumer(const struct group *g);
/* Returns whether the group has a commit in the partition, and is expected to go on from there. */
bool group_commit_is_judged(const struct group *g, const struct group_partition *p);

/* Returns the first offset that the group has not read, or UNKNOWN. */
int64_t first_unread(const struct group_partition *p);
/* Returns whether more than one offset is known to be unread. A single one can be a transaction's marker, which many
 * consumers never commit. */
bool group_partition_lags(const struct group_partition *p);

/* These return UNKNOWN if they cannot tell. The last two need read_message_ages(), and leave out a single offset. */
int64_t count_beyond_end(const struct group_partition *p);
int64_t count_before_start(const struct group_partition *p);
/* Counts the unread offsets that are older than the time of `search`, which is `p->log` or `p->at_limit`. */
int64_t count_older(const struct group_partition *p, const struct partition_info *search);
/* Returns why count_older() cannot tell although the brokers have responded, or NULL. */
const char *why_ages_are_unknown(const struct group_partition *p, const struct partition_info *search);
