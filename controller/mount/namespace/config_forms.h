#pragma once
/* Handles the syntax of `kafka-configs.sh --add-config` and `--add-config-file` in a `key=value` line's value. Pure. */
#include "controller/config/entity.h"

/* Removes the brackets of a `[list]` from `value`. Returns 0, or EINVAL for syntax that would be stored as a wrong
 * value, such as a second setting on the line. The reason never quotes the value. */
int config_forms_read(const struct config_entity *e, const char *key, char *value, char **ret_why);
/* Kafka's tools print a whole quota as a double, such as 1024.0 or 1.048576E7, but brokers read only digits from a
 * znode. Replaces such a `*value` with its digits. The same goes for a rate such as 1024.0000001, which Kafka
 * counts as whole. Any other value stays, also another fraction or one that is too large. */
void config_forms_read_rate(const struct config_entity *e, const char *key, char **value);
/* Returns whether the text can be the beginning of such a value. */
bool config_forms_may_begin_rate(const struct config_entity *e, const char *key, const char *text);
