#pragma once
/* Reads offsets, log sizes, disk capacities and groups from a live cluster's brokers, for --with-offsets. */
#include "controller/clone/contents.h"
#include "controller/source/source.h"

/* `tree` has just been read from the source. The caller frees `*ret`, which stays NULL if there are no brokers to ask.
 * Blocks, and returns 0 or -errno with a reason. After -EBUSY the cluster has changed, and a newer tree may help. */
int clone_read_offsets(const struct source *s, struct mirror *tree, struct contents **ret, char **ret_why);
