#pragma once
/* Sends AlterPartitionReassignments, which both kafka:// and zk:// need. The arrays hold struct move. */
#include "controller/admin/writer.h"

/* Returns the name (char*) of each move's partition, as TOPIC-PARTITION. */
GPtrArray *moves_names(const GArray *moves);
/* Sends the moves to the controller, and reports the results. Returns the finished request, which the caller frees. */
Request *moves_send(const struct admin *a, const GArray *moves, struct plan *plan);
