#pragma once
/* What file operations mean on a polled cluster, which has no znodes: only admin operations reach it. */
#include "controller/namespace/actions.h"

/* Call this before any other rule. Returns true if it has made the plan, which it does only on a polled cluster. */
bool polled_rules_begin(const struct actions *actions, const struct request *r, struct plan *ret);
/* Refuses a plain transaction, unless it makes or removes an empty directory that later writes need. */
void polled_rules_apply(const struct admin *a, struct plan *plan);
