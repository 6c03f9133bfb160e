#pragma once
/* Parts of the transactions of admin operations. Pure. */
#include "fs/tree/policy.h"

/* Takes `value` over, and returns the operation's index. `seen` NULL: the node is created. */
size_t znode_put(struct txn *txn, const char *path, struct bytes *value, const struct zstat *seen);
/* True: some were missing. */
bool znode_create_parents(struct mirror *m, const char *path, struct plan *plan);
