#pragma once
/* Do the copies of a written plan fit on the disks? */
#include "controller/admin/admin.h"

/* `moves`: struct move. Warns of each disk that they take beyond the limit, and of sizes that are unknown. It tells the
 * review only of copies that exceed the free bytes. It does nothing without `live`, or if no move adds a replica that
 * its partition does not have or copy already. Moves that have waited under max_moves are checked
 * only for an overflow, because their plan got the other warnings. */
void reassign_check_space(const struct admin *a, const GArray *moves, bool has_waited, struct plan *plan);
