#pragma once
/* What file operations mean on a polled cluster (kafka://). It has no znodes, so only admin operations change it. */
#include "controller/mount/namespace/actions.h"

/* Calls admin_read_needs() if the request can reach an admin operation. Returns false if it has refused the plan. */
bool polled_rules_read_needs(const struct admin *a, const struct request *r, struct plan *ret);
/* Handles the renames, touches and removals that differ on kafka://, and rereads a topic before a write to it. Call it
 * before any other rule. Returns true if it has made the plan, which it does only on a polled cluster. */
bool polled_rules_begin(const struct actions *actions, const struct request *r, struct plan *ret);
/* Refuses a znode transaction, unless it makes or removes an empty directory that later writes need. It accepts and
 * drops a config change notification. */
void polled_rules_apply(const struct admin *a, struct plan *plan);
