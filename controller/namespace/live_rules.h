#pragma once
/*
 * Decides which plain znode edits, meaning those that no admin operation has made, a live cluster accepts. Inside
 * Kafka's part of the tree, such an edit is refused unless the row of its path in paths.c allows it. Pure.
 */
#include "controller/admin/admin.h"

/* Refuses a PLAN_TXN if one of its operations is not allowed. The reason says what to do instead. */
void live_rules_apply(const struct admin *a, struct plan *plan);
/* Is this a node that neither the brokers nor the controller read? */
bool live_rules_is_foreign(const char *path);
/* Is this edit accepted only because the guards are off? */
bool live_rules_need_noguard(const struct admin *a, const struct op *op);
