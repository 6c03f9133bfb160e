#include "controller/server/resources.h"
#include "controller/admin/lookup.h"

GHashTable *resource_config(const struct call *call, const char *path)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    g_autoptr(Bytes) data = lookup_data(call->server->config.mirror, znode);
    GHashTable *config;
    return config_entity_decode(data, &config, NULL) ? config : config_pairs(NULL);
}
