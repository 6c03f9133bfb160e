#pragma once
/* The moves requested through this mount, for which `.state/settled` waits. Pure. */
#include "fs/tree/mirror.h"

struct own_moves {
    GArray *entries;    /* struct reassignment_entry */
    int64_t copying_ms; /* when one was last requested, or seen copying */
};

/* Forgets those that have ended. True: one is still making progress. */
bool own_moves_pending(struct own_moves *o, struct mirror *m, int64_t now_ms);
