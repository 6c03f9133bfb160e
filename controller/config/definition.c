#include <stdlib.h>
#include <string.h>
#include "controller/config/definition.h"

extern const struct config_table config_table_topic3, config_table_broker3, config_table_topic4, config_table_broker4;

const struct config_release *config_release(const struct dialect *d)
{
    static const struct config_release kafka3 = {"3.9", &config_table_topic3, &config_table_broker3};
    static const struct config_release kafka4 = {"4.4", &config_table_topic4, &config_table_broker4};
    return dialect_is_kafka4(d) ? &kafka4 : &kafka3;
}

static int compare_name(const void *key, const void *def)
{
    return strcmp(key, ((const struct config_def *)def)->name);
}

const struct config_def *config_def_find(const struct config_table *table, const char *key)
{
    return bsearch(key, table->defs, table->n, sizeof(*table->defs), compare_name);
}

bool config_is_broker_key_of_any_release(const char *key)
{
    return config_def_find(&config_table_broker3, key) || config_def_find(&config_table_broker4, key);
}

const char *config_listener_key(const char *key)
{
    static const char prefix[] = "listener.name.";
    if (strncmp(key, prefix, sizeof(prefix) - 1) != 0)
        return NULL;
    const char *dot = strchr(key + sizeof(prefix) - 1, '.');
    return dot && dot[1] ? dot + 1 : NULL;
}

/* `<mechanism>.<key>`: the mechanism has no fixed form, so the key is recognized by its end (ListenerMechanismConfigs).
 */
static const struct config_def *find_mechanism(const struct dialect *d, const char *key)
{
    const struct config_table *table = config_release(d)->broker;
    size_t len = strlen(key);
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        size_t n = strlen(def->name);
        if (def->mechanism && len > n && strcmp(key + len - n, def->name) == 0 && key[len - n - 1] == '.')
            return def;
    }
    return NULL;
}

const struct config_def *config_def_broker(const struct dialect *d, const char *key)
{
    const struct config_def *def = config_def_find(config_release(d)->broker, key);
    if (!def)
        def = config_def_find(&config_table_quota_broker, key);
    const char *base = def ? NULL : config_listener_key(key);
    if (!base)
        return def;
    def = config_def_find(config_release(d)->broker, base);
    return def ? def : find_mechanism(d, base);
}

bool config_def_is_secret(const struct config_def *def)
{
    return def->type == TYPE_PASSWORD || def->rule == RULE_SCRAM;
}
