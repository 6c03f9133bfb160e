#include "controller/admin/readers/settings.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/results.h"
#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/manager.h"
#include "controller/kafka/lookup.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

Request *settings_request(int32_t id, const char *const *keys)
{
    Request *request = describe_configs_request();
    g_autofree char *name = g_strdup_printf("%d", id);
    describe_configs_add(request, RESOURCE_BROKER, name, keys);
    return request;
}

int settings_from_response(
        Request *request, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why)
{
    const struct DescribeConfigsResponse *response = request_wait(request);
    if (!response)
        return explain(request->err, ret_why, "%s", request->why);
    int error = response->Results.n == 1 ? response->Results.items[0].ErrorCode : KERR_UNKNOWN_SERVER_ERROR;
    if (error != KERR_NONE)
        return explain(error_meaning(error).err, ret_why, "DescribeConfigs failed with %s", kafka_error_name(error));
    bool reported = false;
    for (int32_t i = 0; i < response->Results.items[0].Configs.n; i++) {
        const struct DescribeConfigsResponse_DescribeConfigsResourceResult *e =
                &response->Results.items[0].Configs.items[i];
        if (!g_strv_contains(keys, e->Name))
            continue;
        reported = true;
        if (e->Value)
            g_hash_table_replace(effective, g_strdup(e->Name), g_strdup(e->Value));
        /* Some services report no synonyms. */
        if (e->Value && e->Synonyms.n <= 0 && e->ConfigSource == SOURCE_STATIC_BROKER)
            g_hash_table_replace(in_file, g_strdup(e->Name), g_strdup(e->Value));
        for (int32_t k = 0; k < e->Synonyms.n; k++) {
            const struct DescribeConfigsResponse_DescribeConfigsSynonym *synonym = &e->Synonyms.items[k];
            if (synonym->Source == SOURCE_STATIC_BROKER && synonym->Value)
                g_hash_table_replace(in_file, g_strdup(synonym->Name), g_strdup(synonym->Value));
        }
    }
    return reported ? 0 : explain(EOPNOTSUPP, ret_why, "it does not report this setting");
}

static Request *ask_once(struct query *q, int32_t broker)
{
    if (!q->settings)
        q->settings = g_hash_table_new(NULL, NULL);
    Request *request = g_hash_table_lookup(q->settings, GINT_TO_POINTER(broker));
    if (!request) {
        request = query_send(q, broker, settings_request(broker, NULL));
        g_hash_table_insert(q->settings, GINT_TO_POINTER(broker), request);
    }
    return request;
}

void settings_ask(struct query *q, const GArray *ids)
{
    for (guint i = 0; q->kind.remote_brokers && i < ids->len; i++)
        ask_once(q, g_array_index(ids, int32_t, i));
}

int settings_describe(struct query *q, int32_t broker, const char *const *keys, GHashTable *effective,
        GHashTable *in_file, char **ret_why)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    if (!q->kind.remote_brokers)
        return brokers->describe(brokers->ctx, broker, keys, effective, in_file, ret_why);
    Request *request = ask_once(q, broker);
    query_wait(q, request);
    return settings_from_response(request, keys, effective, in_file, ret_why);
}

typedef struct DescribeConfigsResponse_DescribeConfigsResourceResult config_entry;

static const config_entry *find_entry(const struct DescribeConfigsResponse *response, const char *key)
{
    if (response && response->Results.n == 1)
        WIRE_FOREACH (e, response->Results.items->Configs)
            if (strcmp(e->Name, key) == 0)
                return e;
    return NULL;
}

bool settings_have_key(const struct DescribeConfigsResponse *response, const char *key)
{
    return find_entry(response, key) != NULL;
}

const char *settings_inherited_value(const struct DescribeConfigsResponse *response, const char *key)
{
    const config_entry *e = find_entry(response, key);
    return e && e->ConfigSource != SOURCE_TOPIC ? e->Value : NULL;
}

bool settings_omit(struct query *q, int32_t broker, const char *key)
{
    return q->kind.polled && !find_entry(query_wait(q, ask_once(q, broker)), key);
}

const struct DescribeConfigsResponse *settings_of_topic(struct query *q, const char *topic)
{
    Request *r = describe_configs_request();
    describe_configs_add(r, RESOURCE_TOPIC, topic, NULL);
    struct failure earlier = query_take_failure(q);
    const struct DescribeConfigsResponse *response = query_ask_any(q, r, -1);
    q->failure = earlier;
    bool is_told = response && response->Results.n == 1 && response->Results.items->ErrorCode == KERR_NONE;
    return is_told ? response : NULL;
}

static int describe(struct query *q, int32_t broker, const char *key, char **ret, char **ret_why)
{
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    int err = settings_describe(q, broker, (const char *[]){key, NULL}, effective, in_file, ret_why);
    *ret = g_strdup(g_hash_table_lookup(effective, key));
    return err != 0 || *ret ? err : explain(EOPNOTSUPP, ret_why, "it does not report this setting");
}

char *settings_of_broker(struct query *q, int32_t broker, const char *key)
{
    char *value;
    describe(q, broker, key, &value, NULL);
    return value;
}

int settings_of_cluster(struct query *q, const char *key, char **ret, char **ret_why)
{
    g_autoptr(GArray) brokers = lookup_brokers(q->tree);
    for (guint i = 0; i < brokers->len; i++) {
        g_autofree char *why = NULL;
        int32_t id = g_array_index(brokers, int32_t, i);
        int err = describe(q, id, key, ret, &why);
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

GArray *settings_of_brokers(struct query *q, const GArray *ids, const char *const *keys)
{
    GArray *all = g_array_new(FALSE, FALSE, sizeof(struct broker_settings));
    g_array_set_clear_func(all, clear_settings);
    settings_ask(q, ids);
    for (guint i = 0; i < ids->len; i++) {
        struct broker_settings s = {.id = g_array_index(ids, int32_t, i), .effective = config_pairs(NULL)};
        g_autoptr(GHashTable) in_file = config_pairs(NULL);
        s.err = settings_describe(q, s.id, keys, s.effective, in_file, &s.why);
        if (s.err != 0)
            g_clear_pointer(&s.effective, g_hash_table_unref);
        g_array_append_val(all, s);
    }
    return all;
}

struct pending_topics {
    const char *only;
    GHashTable *found;
};

static void note_pending_topics(void *pending_topics, const struct hosted_view *b)
{
    const struct pending_topics *topics = pending_topics;
    if (!b->now.configs)
        return;
    if (!topics->only)
        config_manager_find_topics_behind(b->now.configs, topics->found);
    else if (config_manager_topic_is_behind(b->now.configs, topics->only))
        g_hash_table_add(topics->found, g_strdup(topics->only));
}

GHashTable *settings_find_pending_topics(struct query *q, const char *only)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    struct pending_topics topics = {only, text_set_new()};
    brokers->inspect(brokers->ctx, -1, note_pending_topics, &topics);
    return topics.found;
}
