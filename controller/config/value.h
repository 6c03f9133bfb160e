#pragma once
/*
 * One value: parsed, validated and printed as Kafka's ConfigDef does (trimmed; booleans in any case; lists split at
 * commas; numbers as Java reads and prints them). Pure.
 */
#include <glib.h>
#include "controller/config/definition.h"

/* 0 with the value as Kafka prints it in `*ret` (newly allocated), or -EINVAL with the reason (newly allocated; never
 * the value of a secret). Both outputs may be NULL. */
int config_value_parse(const struct config_def *def, const char *text, char **ret, char **ret_why);
/* KRaft accepts and stores a quota of the type LONG or INT that is within a millionth of a whole number. Returns that
 * number, or else `rate`. A rate just above 0 stays too, because KRaft refuses 0. */
double config_value_round_quota(double rate);
/* Can a good value begin with `text`? True also where only the end shows that it is wrong. */
bool config_value_may_begin(const struct config_def *def, const char *text);
/* MetadataVersion.fromVersionString(): the place of a release in the order of all, of a release without `-IV` that of
 * its last one; -1: unknown. The first two parts of the number (three of 0.x) decide. */
int config_version_order(const char *text);
