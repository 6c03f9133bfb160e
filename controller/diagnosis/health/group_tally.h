#pragma once
/* Sums up what a rule about consumers finds in the partitions of one group. */
#include "controller/diagnosis/health/rules.h"
#include "controller/admin/readers/unread_offsets.h"

#define MAY_BE_NO_MESSAGES "kafkafs counts offsets, and these may be compacted, aborted or markers"

/* Returns the offsets in question, or UNKNOWN. It returns 0 for a partition that its rule does not judge. */
typedef int64_t offset_counter(const struct snapshot *s, const struct group *g, const struct group_partition *p);

struct tally {
    const struct group_partition *worst; /* NULL if no partition has such offsets */
    int64_t in_worst, in_all, partitions;
    bool is_upper_bound; /* some of them may not be messages */
    bool exceeds_age;    /* some may be older than the age that --ignore allows */
    const char *doubt;   /* why there may be more, or NULL */
};

struct tally tally_group(struct judging *j, const struct group *g, offset_counter *count);
/* Counts the unread offsets that are older than `max_lag_ms`. */
int64_t count_old(const struct snapshot *s, const struct group_partition *p);
const char *why_partition_unknown(const struct snapshot *s, const struct group_partition *p);
/* Returns NULL if the group's present members and commits are known. */
const char *why_group_unknown(const struct snapshot *s, const struct group *g);
