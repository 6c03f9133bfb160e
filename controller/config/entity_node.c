/* The node of an entity, for the handlers: what it says, and what they say about it. */
#include <errno.h>
#include "controller/config/manager_core.h"
#include "controller/config/value.h"
#include "fs/base/text.h"

enum { MAX_COMPLAINTS = 40 };

void manager_complain(struct config_manager *m, int err, const char *path, const char *what)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    m->env.error(m->env.ctx, err, znode, "broker %d: %s", m->config->broker_id, what);
}

void manager_complain_all(struct config_manager *m, int err, const char *path, GPtrArray *what)
{
    for (guint i = 0; i < what->len && i < MAX_COMPLAINTS; i++)
        manager_complain(m, err, path, what->pdata[i]);
    if (what->len > MAX_COMPLAINTS) {
        g_autofree char *rest = g_strdup_printf("and %u more", what->len - MAX_COMPLAINTS);
        manager_complain(m, err, path, rest);
    }
}

static const char *shown(const struct config_def *def, const char *value)
{
    return text_clip(!value ? "none" : config_def_is_secret(def) ? "[hidden]" : value);
}

void manager_changed(struct config_manager *m, const char *path, const char *key, const struct config_def *def,
        const char *old, const char *now)
{
    bool secret = config_def_is_secret(def);
    if (!m->running || (secret ? !old == !now : g_strcmp0(old, now) == 0))
        return;
    m->env.event(m->env.ctx, "broker %d config %s %s=%s (was %s)", m->config->broker_id, path, text_clip(key),
            shown(def, now), shown(def, old));
}

int64_t manager_topic_czxid(struct config_manager *m, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    struct zstat stat;
    return m->env.get(m->env.ctx, path, NULL, &stat) == ZOK ? stat.czxid : 0;
}

int64_t manager_topic_mzxid(struct config_manager *m, const char *topic)
{
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
    struct zstat stat;
    return m->env.get(m->env.ctx, path, NULL, &stat) == ZOK ? stat.mzxid : 0;
}

/* Kafka reads anything that is no JSON object as no configuration. */
static bool is_object(const struct bytes *data, char **ret_why)
{
    cJSON *root = json_parse_with_nul(data->data, data->len, ret_why);
    bool object = cJSON_IsObject(root);
    if (root && !object)
        *ret_why = g_strdup("it is not a JSON object");
    cJSON_Delete(root);
    return object;
}

bool manager_read(struct config_manager *m, const char *path, GHashTable **ret)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL), *why = NULL;
    struct bytes *data = NULL;
    bool good = true;
    int rc = m->env.get(m->env.ctx, znode, &data, NULL);
    g_hash_table_remove(m->refusals, path);
    if (data && !g_str_has_prefix(path, "topics/"))
        g_hash_table_insert(m->last_read, g_strdup(path), bytes_ref(data));
    else
        g_hash_table_remove(m->last_read, path);
    if (rc != ZOK || !data || data->len == 0) {
        *ret = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    } else if (!is_object(data, &why)) {
        g_autofree char *what = g_strconcat("treated as an empty configuration: ", why, NULL);
        manager_refuse(m, path, what);
        *ret = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    } else if (!config_entity_decode(data, ret, &why)) {
        manager_refuse(m, path, why);
        good = false;
    }
    bytes_unref(data);
    return good;
}
