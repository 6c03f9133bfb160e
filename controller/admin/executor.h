#pragma once
/* The interface through which partition moves reach a live cluster in ZooKeeper mode. */
#include "controller/admin/admin.h"
#include "controller/kafka/move.h"

struct executor {
    void *ctx;
    /* Starts or cancels `moves` (struct move), which a transaction alone cannot always do. `all` is true if `moves`
     * cancel the whole reassignment. It blocks. */
    void (*reassign)(const struct admin *a, const GArray *moves, bool all, struct plan *plan);
};
