#pragma once
/* How moves reach a cluster in ZooKeeper mode that runs elsewhere. */
#include "controller/admin/admin.h"
#include "controller/kafka/move.h"

struct executor {
    void *ctx;
    /* Carries out `moves` (struct move) where a transaction cannot. `all`: they cancel the whole plan. Blocks. */
    void (*reassign)(const struct admin *a, const GArray *moves, bool all, struct plan *plan);
};
