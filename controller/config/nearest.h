#pragma once
/* The key or name that somebody meant who wrote one that Kafka does not know. Pure. */
#include <glib.h>
#include "controller/config/definition.h"

/* The same setting under its broker's name (log.retention.ms of a topic), or the key with the fewest letters changed.
 * NULL: none is near. */
const char *config_nearest_key(const struct config_table *table, const char *key);
/* For a key that no supported Kafka knows of a broker: the broker's name of that topic setting, or the key that it
 * misspells. NULL if there is none: plugins have keys of their own. */
const char *config_meant_broker_key(const struct dialect *d, const char *key);
/* Returns the one of `names` (char *) that differs least from `name`, or NULL if none is near. */
const char *config_nearest_name(const GPtrArray *names, const char *name);
