#include <errno.h>
#include "controller/config/manager_core.h"

static void free_map(void *map)
{
    g_hash_table_unref(map);
}

static void apply(struct config_manager *m, const struct config_entity *e, bool start)
{
    switch (e->kind) {
    case ENTITY_TOPIC:
        topic_handler_apply(m, e, start);
        break;
    case ENTITY_BROKER:
        broker_handler_apply(m, e, start);
        break;
    default:
        quota_handler_apply(m, e, start);
        break;
    }
}

static void changed(void *manager, const struct config_entity *e)
{
    apply(manager, e, /* start= */ false);
}

struct config_manager *config_manager_new(
        const struct broker_config *config, int64_t change_expiry_ms, const struct config_manager_env *env)
{
    struct config_manager *m = g_new0(struct config_manager, 1);
    m->config = config;
    m->env = *env;
    m->broker = dynamic_broker_new(&env->dialect, config);
    m->topics = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, topic_state_free);
    m->throttles = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, topic_throttle_free);
    m->entities = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_map);
    m->quotas = quota_table_new();
    m->listener = notification_listener_new(env, config->broker_id, change_expiry_ms, changed, m);
    return m;
}

void config_manager_free(struct config_manager *m)
{
    if (!m)
        return;
    notification_listener_free(m->listener);
    quota_table_free(m->quotas);
    g_hash_table_unref(m->entities);
    g_hash_table_unref(m->throttles);
    g_hash_table_unref(m->topics);
    dynamic_broker_free(m->broker);
    g_free(m);
}

/* ---- the start ---- */

static void start_entity(struct config_manager *m, const char *path)
{
    struct config_entity e = {0};
    g_autofree char *why = NULL;
    if (config_entity_parse(&m->env.dialect, path, &e, &why) < 0) {
        manager_complain(m, EINVAL, path, why);
        return;
    }
    apply(m, &e, /* start= */ true);
    config_entity_clear(&e);
}

static void start_children(struct config_manager *m, const char *path)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    g_autoptr(GPtrArray) names = m->env.children(m->env.ctx, znode);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *child = g_strconcat(path, "/", names->pdata[i], NULL);
        start_entity(m, child);
    }
}

/* Topics without a configuration are read, too: logs that are on the disk already have what is read now. */
static void start_topics(struct config_manager *m)
{
    g_autoptr(GPtrArray) topics = m->env.children(m->env.ctx, "/brokers/topics");
    start_children(m, "topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autofree char *path = g_strconcat("topics/", topics->pdata[i], NULL);
        if (!g_hash_table_contains(m->topics, topics->pdata[i]))
            start_entity(m, path);
    }
}

static void start_pairs(struct config_manager *m)
{
    g_autoptr(GPtrArray) users = m->env.children(m->env.ctx, "/config/users");
    for (guint i = 0; users && i < users->len; i++) {
        g_autofree char *clients = g_strconcat("users/", users->pdata[i], "/clients", NULL);
        start_children(m, clients);
    }
}

void config_manager_startup(struct config_manager *m)
{
    g_autofree char *own = g_strdup_printf("brokers/%d", m->config->broker_id);
    notification_listener_start(m->listener); /* first: what is changed meanwhile has a notification after these */
    start_entity(m, "brokers/" ENTITY_DEFAULT);
    start_entity(m, own);
    start_topics(m);
    static const char *const types[] = {"clients", "users", "ips"};
    for (size_t i = 0; i < G_N_ELEMENTS(types); i++)
        start_children(m, types[i]);
    start_pairs(m);
    m->running = true;
}

void config_manager_change_created(struct config_manager *m, const char *name, bool sequential)
{
    notification_listener_created(m->listener, name, sequential);
}
