#pragma once
/* Makes up group ids that map to given partitions of __consumer_offsets, for the probes of group_proof.h. Pure. */
#include "controller/kafka/service.h"
#include "controller/admin/readers/group.h"

/* Returns one id for each partition, in their order, or none if there are too many partitions. */
group_ids probe_ids(struct arena *memory, int32_t partitions, enum group_hash hash);
/* Returns the partition in which Redpanda keeps a group. The id must be shorter than 32 bytes. */
int32_t redpanda_offsets_partition(const char *id, int32_t partitions);
