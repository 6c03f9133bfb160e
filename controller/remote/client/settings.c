#include "controller/remote/client/settings.h"

#include <string.h>
#include "controller/remote/client/messages.h"
#include "fs/tree/path.h"

/* DescribeConfigsResponse.ConfigSource */
enum { SOURCE_STATIC_BROKER = 4 };

typedef struct DescribeConfigsResponse_DescribeConfigsResourceResult entry_result;

static void clear(gpointer item)
{
    struct remote_settings *s = item;
    broker_config_free(s->config);
    g_free(s->why);
}

static GPtrArray *ask_all(struct client *client, struct mirror *tree)
{
    GPtrArray *requests = request_list_new();
    g_autoptr(GPtrArray) names = mirror_children(tree, "/brokers/ids");
    for (guint i = 0; names && i < names->len; i++) {
        int32_t id;
        if (!path_number(names->pdata[i], &id))
            continue;
        Request *r = describe_configs_request();
        describe_configs_add(r, RESOURCE_BROKER, names->pdata[i], NULL);
        request_send_to(r, client, tree, id);
        g_ptr_array_add(requests, r);
    }
    return requests;
}

/* What the file says, also where something dynamic lies over it. */
static void add_static(GHashTable *values, const entry_result *e)
{
    for (int32_t i = 0; i < e->Synonyms.n; i++) {
        const struct DescribeConfigsResponse_DescribeConfigsSynonym *s = &e->Synonyms.items[i];
        if (s->Source == SOURCE_STATIC_BROKER && s->Value && strcmp(s->Name, e->Name) == 0)
            g_hash_table_replace(values, g_strdup(e->Name), g_strdup(s->Value));
    }
}

static bool describes(const struct DescribeConfigsResponse_DescribeConfigsResult *result, const char *key)
{
    WIRE_FOREACH (e, result->Configs)
        if (strcmp(e->Name, key) == 0)
            return true;
    return false;
}

static void read_answer(const Request *i, struct remote_settings *ret)
{
    const struct DescribeConfigsResponse *r = i->response;
    if (!r || r->Results.n != 1 || r->Results.items[0].ErrorCode != KERR_NONE) {
        ret->why =
                r ? g_strdup_printf("it returned %s", kafka_error_name(r->Results.n == 1 ? r->Results.items[0].ErrorCode
                                                                                         : KERR_UNKNOWN_SERVER_ERROR))
                  : g_strdup(i->why);
        return;
    }
    if (!describes(r->Results.items, "log.dir")) { /* Kafka describes all keys, also those that are not set. */
        ret->why = g_strdup("it describes only a few of them");
        return;
    }
    g_autofree char *name = g_strdup_printf("broker %d", i->broker);
    GHashTable *values = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    for (int32_t k = 0; k < r->Results.items[0].Configs.n; k++)
        add_static(values, &r->Results.items[0].Configs.items[k]);
    if (g_hash_table_contains(values, "process.roles")) /* ids are never generated there, and may be high */
        g_hash_table_replace(values, g_strdup("broker.id.generation.enable"), g_strdup("false"));
    broker_config_from(name, values, &ret->config, &ret->why);
}

GArray *remote_settings_ask(struct client *client, struct mirror *tree)
{
    GArray *all = g_array_new(FALSE, TRUE, sizeof(struct remote_settings));
    g_autoptr(GPtrArray) items = ask_all(client, tree);
    g_array_set_clear_func(all, clear);
    for (guint i = 0; i < items->len; i++) {
        Request *item = items->pdata[i];
        request_wait(item);
        struct remote_settings s = {.broker = item->broker};
        read_answer(item, &s);
        g_array_append_val(all, s);
    }
    g_array_sort(all, id_compare);
    return all;
}
