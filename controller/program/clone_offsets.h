#pragma once
/* --with-offsets: what the brokers of a running cluster say of its messages, disks and groups. */
#include "controller/clone/contents.h"
#include "controller/source/source.h"

/* `tree` has just been read from the source. `*ret` is the caller's; it stays NULL if the tree itself has all there is.
 * Blocks. 0, or -errno with one line. -EBUSY: the cluster has changed, and a newer tree may help. */
int clone_read_offsets(const struct source *s, struct mirror *tree, struct contents **ret, char **ret_why);
