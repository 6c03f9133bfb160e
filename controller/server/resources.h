#pragma once
/* What requests about configuration have in common. */
#include "controller/server/call.h"

/* org.apache.kafka.common.config.ConfigResource.Type */
enum resource_type { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, RESOURCE_BROKER_LOGGER = 8 };

/* What the tree has for an entity (char* -> char*), `path` below /config; read as Kafka reads it: nothing if there is
 * none. */
GHashTable *resource_config(const struct call *call, const char *path);
