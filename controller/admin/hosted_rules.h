#pragma once
/* What a real broker refuses beyond the definitions of the keys. A cluster that runs elsewhere judges by itself. Pure.
 */
#include "controller/admin/configs.h"

/* 0, or EINVAL with a reason. `asked` is the broker that got a client's request: like Kafka, it judges the whole
 * result. Without it the controller's settings count, and what is stored already is not refused. */
int hosted_rules_check(const struct admin *a, const struct entity_update *u, const int32_t *asked, char **ret_why);
/* Adds the warnings that hosted brokers give when they apply the config. */
void hosted_rules_foresee(const struct admin *a, const struct entity_update *u, struct plan *plan);
