#include "controller/admin/settings.h"

#include <errno.h>
#include "controller/admin/lookup.h"
#include "fs/base/explain.h"

static int describe(const struct admin *a, int32_t broker, const char *key, char **ret, char **ret_why)
{
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    int err = a->brokers.describe(a->brokers.ctx, broker, (const char *[]){key, NULL}, effective, in_file, ret_why);
    *ret = g_strdup(g_hash_table_lookup(effective, key));
    return err != 0 || *ret ? err : explain(EOPNOTSUPP, ret_why, "it does not report this setting");
}

char *settings_of_broker(const struct admin *a, int32_t broker, const char *key)
{
    char *value;
    describe(a, broker, key, &value, NULL);
    return value;
}

int settings_of_cluster(const struct admin *a, const char *key, char **ret, char **ret_why)
{
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    for (guint i = 0; i < brokers->len; i++) {
        g_autofree char *why = NULL;
        int32_t id = g_array_index(brokers, int32_t, i);
        int err = describe(a, id, key, ret, &why);
        if (err == 0)
            return 0;
        if (i + 1 == brokers->len)
            return explain(err, ret_why, "broker %d: %s", id, why);
    }
    return explain(ETIMEDOUT, ret_why, "no broker is registered");
}
