/* What may stand in a broker's properties file. */
#include <errno.h>
#include "controller/config/manager.h"
#include "controller/config/requirements.h"
#include "controller/config/value.h"

/* The first reason is enough. */
static void keep_first(void *arg, const char *key, const char *why)
{
    char **first = arg;
    if (!*first)
        *first = g_strdup_printf("%s: %s", key, why);
}

int config_static_validate(const struct dialect *d, const struct broker_config *config, char **ret_why)
{
    const struct config_table *table = config_release(d)->broker;
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        const char *value = g_hash_table_lookup(config->values, def->name);
        if (value && config_value_parse(def, value, NULL, ret_why) < 0)
            return -EINVAL;
    }
    struct dynamic_broker *b = dynamic_broker_new(d, config);
    g_autofree char *why = NULL;
    requirements_of_broker(b, keep_first, &why);
    dynamic_broker_free(b);
    int r = why ? -EINVAL : 0;
    if (why && ret_why)
        *ret_why = g_steal_pointer(&why);
    return r;
}
