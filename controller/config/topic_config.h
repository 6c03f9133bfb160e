#pragma once
/*
 * The configuration in force of one topic on one broker (LogConfig): the topic's overrides over the broker's values by
 * its synonyms over Kafka's defaults. Pure.
 */
#include "controller/config/dynamic_broker.h"

/* All values of a topic's entity, parsed: `*ret` maps key -> value as Kafka prints it (an unknown key: as it is). 0, or
 * -EINVAL with the first reason: then nothing of it is good. */
int topic_config_parse(const struct dialect *d, GHashTable *config, GHashTable **ret, char **ret_why);
/* The same for a log that has no old configuration to keep: what is bad is left out, with a reason each (char*). */
GPtrArray *topic_config_parse_lenient(const struct dialect *d, GHashTable *config, GHashTable **ret);

/* The value in force, newly allocated; NULL: unknown key. `overrides` may be NULL. */
char *topic_config_value(const struct dynamic_broker *broker, GHashTable *overrides, const char *key);
const char *topic_config_source(const struct dynamic_broker *broker, GHashTable *overrides, const char *key);
/* All keys to be shown, sorted: Kafka's, and unknown ones of the overrides. */
GPtrArray *topic_config_keys(const struct dialect *d, GHashTable *overrides);
/* What Kafka warns of, newly allocated, usually NULL: a message format that it ignores; for the topic's logs, a
 * retention below the limit of the timestamp difference. */
char *topic_config_format_warning(const struct dynamic_broker *broker, GHashTable *overrides);
char *topic_config_retention_warning(GHashTable *overrides);
/* The first of them, for a broker with this inter.broker.protocol.version. */
char *topic_config_protocol_warning(const char *protocol, GHashTable *overrides);
