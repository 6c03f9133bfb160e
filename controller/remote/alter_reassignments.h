#pragma once
/* The AlterPartitionReassignments request. */
#include "controller/admin/executor.h"

struct arena;
struct client;

/* The request for `moves` (struct move), which it borrows. */
const void *alter_reassignments_body(struct arena *memory, const GArray *moves);

/* Sends `moves` (struct move; NULL: none) once, and waits. 0, or an errno with a reason (may be NULL if not wanted):
 * EBUSY: nothing was changed; ETIMEDOUT: the outcome is unknown; EINVAL: some partitions were refused. */
int alter_reassignments(struct client *client, struct mirror *m, int32_t broker, const GArray *moves, char **ret_why);
