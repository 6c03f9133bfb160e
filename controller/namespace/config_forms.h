#pragma once
/* The forms of `kafka-configs.sh --add-config` and `--add-config-file` in the value of a `key=value` line. Pure. */
#include "controller/config/entity.h"

/* Removes the brackets of a `[list]` from `value`. Refuses the forms that would be stored as one wrong value: EINVAL
 * with a reason, which never quotes the value. */
int config_forms_read(const struct config_entity *e, const char *key, char *value, char **ret_why);
