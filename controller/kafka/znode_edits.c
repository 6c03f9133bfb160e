#include "controller/kafka/znode_edits.h"

#include <string.h>

size_t znode_put(struct txn *txn, const char *path, struct bytes *value, const struct zstat *seen)
{
    if (!seen)
        return txn_create(txn, path, value, 0);
    size_t op = txn_set(txn, path, value, -1);
    txn_expect(txn, op, seen);
    return op;
}

bool znode_create_parents(struct mirror *m, const char *path, struct plan *plan)
{
    bool missing = false;
    for (const char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        g_autofree char *parent = g_strndup(path, (size_t)(slash - path));
        missing = missing || !mirror_exists(m, parent);
        if (missing)
            txn_create(plan->txn, parent, NULL, 0);
    }
    plan->plan_again |= missing;
    return missing;
}
