#pragma once
/* What requests about configuration have in common. */
#include "controller/server/call.h"

/* org.apache.kafka.common.config.ConfigResource.Type */
enum resource_type {
    RESOURCE_TOPIC = 2,
    RESOURCE_BROKER = 4,
    RESOURCE_BROKER_LOGGER = 8,
    RESOURCE_CLIENT_METRICS = 16
};

bool resource_type_is_known(int8_t type);
/* Integer.parseInt, which also reads 01 and +1. */
bool resource_broker_id(const char *name, int32_t *ret);

/* What the tree has for an entity (char* -> char*), `path` below /config; read as Kafka reads it: nothing if there is
 * none. */
GHashTable *resource_config(const struct call *call, const char *path);
