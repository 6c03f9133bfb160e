#include "controller/admin/settings.h"

#include <errno.h>
#include "controller/admin/executor.h"
#include "controller/admin/live_brokers.h"
#include "controller/kafka/lookup.h"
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

static void clear_settings(void *item)
{
    struct broker_settings *s = item;
    g_clear_pointer(&s->effective, g_hash_table_unref);
    g_free(s->why);
}

GArray *settings_of_brokers(const struct admin *a, const GArray *ids, const char *const *keys)
{
    const struct live_brokers live = {.client = a->executor->client, .mirror = a->mirror};
    g_autoptr(GPtrArray) requests = request_list_new();
    GArray *all = g_array_new(FALSE, FALSE, sizeof(struct broker_settings));
    g_array_set_clear_func(all, clear_settings);
    for (guint i = 0; live.client && i < ids->len; i++)
        g_ptr_array_add(requests, live_brokers_ask(&live, g_array_index(ids, int32_t, i), keys));
    for (guint i = 0; i < ids->len; i++) {
        struct broker_settings s = {.id = g_array_index(ids, int32_t, i), .effective = config_pairs(NULL)};
        g_autoptr(GHashTable) in_file = config_pairs(NULL);
        if (live.client)
            s.err = live_brokers_read(requests->pdata[i], s.effective, in_file, &s.why);
        else
            s.err = a->brokers.describe(a->brokers.ctx, s.id, keys, s.effective, in_file, &s.why);
        if (s.err != 0)
            g_clear_pointer(&s.effective, g_hash_table_unref);
        g_array_append_val(all, s);
    }
    return all;
}
