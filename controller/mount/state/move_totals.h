#pragma once
/* How far the moves have come, for `.state/status` and for a reader that waits for `.state/settled`. */
#include "controller/admin/readers/inventory.h"
#include "controller/mount/state/file.h"

struct move_totals {
    int64_t unfinished, partitions; /* the second includes those that have ended since the moves began */
    int64_t copied, bytes;
    int64_t unsized; /* the partitions that have ended, and are not in the bytes */
    bool sizes_known;
};

/* The inventory must have all moves, and the logs of their topics. */
struct move_totals total_moves(struct state_file *f, const struct inventory *v);
/* Returns a text such as "[####------] 12 of 40 partitions, 3.1 GB of 9.8 GB". */
const char *move_totals_text(struct query *q, const struct move_totals *m, unsigned bar_width);
