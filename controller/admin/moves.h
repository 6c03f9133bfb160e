#pragma once
/* AlterPartitionReassignments, which both kinds of live cluster need. `moves`: struct move. */
#include "controller/admin/writer.h"

/* TOPIC-PARTITION of each. */
GPtrArray *moves_names(const GArray *moves);
/* Sends them to the controller, and reports the results. Returns the request, which has ended. */
Request *moves_send(const struct admin *a, const GArray *moves, struct plan *plan);
