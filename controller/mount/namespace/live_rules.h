#pragma once
/*
 * Judges plain znode edits, meaning those that no admin operation has made, by the row of their path in paths.c. Every
 * source refuses those that would have no effect. A live cluster also refuses those that could do harm. Pure.
 */
#include "controller/admin/admin.h"

/* These refuse a PLAN_TXN if one of its operations would have no effect, or is not allowed on a live cluster. The
 * reason says what to do instead. */
void live_rules_refuse_no_effect(const struct admin *a, struct plan *plan);
void live_rules_apply(const struct admin *a, struct plan *plan);
/* Is this a node that neither the brokers nor the controller read? */
bool live_rules_is_foreign(const char *path);
/* Is this edit accepted only because the guards are off? */
bool live_rules_need_noguard(const struct admin *a, const struct op *op);
