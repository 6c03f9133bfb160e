#pragma once
/* Where the groups of a hosted cluster are stored (docs/reference/formats.md). Pure. */
#include <stdbool.h>
#include "fs/tree/zstat.h"

#define CONSUMERS "/consumers"
/* The groups whose ids cannot be znode names, under percent-encoded names. They cannot be in CONSUMERS, because every
 * name there is the id of another group. */
#define ENCODED_GROUPS "/cluster/staged_groups"

/* Two children of a group, each with the znodes TOPIC/PARTITION. The first holds the offsets. The second holds the
 * metadata string of each commit, and so shows which offsets were committed instead of written by hand. */
#define GROUP_OFFSETS "offsets"
#define GROUP_COMMITS "commits"

/* A commit writes both znodes in one transaction. Any later write of the offset has replaced the commit. */
static inline bool commit_is_current(const struct zstat *commit, const struct zstat *offset)
{
    return commit->mzxid == offset->mzxid;
}

/* Returns the partition of __consumer_offsets that holds the group, or -1 if the id is not UTF-8. */
int32_t group_offsets_partition(const char *id, int32_t partitions);
