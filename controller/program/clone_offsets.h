#pragma once
/* Reads offsets, log sizes, disk capacities and groups from a live cluster's brokers, for --with-offsets. */
#include "controller/program/clone/contents.h"
#include "controller/program/source/source.h"

/* Asks the brokers about the partitions in `tree`, which must have just been read from the source. The caller frees
 * `*ret`, which stays NULL if there are no brokers to ask. Blocks, and returns 0 or -errno with a reason. -EBUSY means
 * that the cluster has changed meanwhile, so another try with a newer tree may succeed. */
int clone_read_offsets(const struct source *s, struct mirror *tree, struct contents **ret, char **ret_why);
