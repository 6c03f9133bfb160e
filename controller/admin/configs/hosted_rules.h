#pragma once
/* Makes a hosted cluster refuse the configs that a real broker refuses although each value fits its key's definition. A
 * live cluster does these checks itself. Pure. */
#include "controller/admin/configs/configs.h"

/* Returns 0, or EINVAL with a reason. `asked` is the broker that got a client's request, and checks the whole resulting
 * config as Kafka does. If `asked` is NULL, the controller's settings are used, and a conflict that is already stored
 * is not refused. */
int hosted_rules_check(const struct admin *a, const struct entity_update *u, const int32_t *asked, char **ret_why);
/* Adds the warnings that hosted brokers give when they apply the config. */
void hosted_rules_add_warnings(const struct admin *a, const struct entity_update *u, struct plan *plan);
