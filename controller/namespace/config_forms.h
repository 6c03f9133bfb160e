#pragma once
/* Handles the syntax of `kafka-configs.sh --add-config` and `--add-config-file` in a `key=value` line's value. Pure. */
#include "controller/config/entity.h"

/* Removes the brackets of a `[list]` from `value`. Returns 0, or EINVAL for syntax that would be stored as a wrong
 * value, such as a second setting on the line. The reason never quotes the value. */
int config_forms_read(const struct config_entity *e, const char *key, char *value, char **ret_why);
