#pragma once
/* brokers_port.describe and .validate for hosted brokers. They wait for the engine thread. */
#include "controller/config/entity.h"

int config_queries_describe(
        void *engine, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why);
int config_queries_validate(
        void *engine, const struct config_entity *e, const GPtrArray *changed, GHashTable *config, char **ret_why);
