#include "controller/server/resources.h"
#include "controller/kafka/lookup.h"

bool resource_type_is_known(int8_t type)
{
    return type == RESOURCE_TOPIC || type == RESOURCE_BROKER || type == RESOURCE_BROKER_LOGGER ||
           type == RESOURCE_CLIENT_METRICS;
}

bool resource_broker_id(const char *name, int32_t *ret)
{
    gint64 id = 0;
    bool valid = g_ascii_string_to_signed(name, 10, INT32_MIN, INT32_MAX, &id, NULL);
    *ret = (int32_t)id;
    return valid;
}

GHashTable *resource_config(const struct call *call, const char *path)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    g_autoptr(Bytes) data = lookup_data(call->server->config.mirror, znode);
    GHashTable *config;
    return config_entity_decode(data, &config, NULL) ? config : config_pairs(NULL);
}
