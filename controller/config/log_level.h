#pragma once
/* Log levels look like broker settings, but Kafka takes them only as the entity type `broker-loggers`. Pure. */
#include "controller/config/entity.h"

/* If the pair is a log level in a broker's config: what to do instead, newly allocated. Else NULL. */
char *log_level_advice(const struct config_entity *e, const char *key, const char *value);
