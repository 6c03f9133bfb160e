#include <errno.h>
#include "controller/config/manager_core.h"

static void free_map(void *map)
{
    g_hash_table_unref(map);
}

static void free_data(void *data)
{
    bytes_unref(data);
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
    struct config_manager *m = manager;
    apply(m, e, /* start= */ false);
    const char *why = manager_why_refused(m, e->path);
    g_autofree char *text = why ? g_strdup_printf("has refused the stored config of %s (%s)", e->path, why) : NULL;
    if (m->env.processed)
        m->env.processed(m->env.ctx, e->path, text);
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
    m->users = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_map);
    m->level_paths[LEVEL_DEFAULT] = g_strdup("brokers/" ENTITY_DEFAULT);
    m->level_paths[LEVEL_BROKER] = g_strdup_printf("brokers/%d", config->broker_id);
    m->last_read = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_data);
    m->refusals = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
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
    g_free(m->conflict);
    g_hash_table_unref(m->refusals);
    g_hash_table_unref(m->last_read);
    g_free(m->level_paths[LEVEL_DEFAULT]);
    g_free(m->level_paths[LEVEL_BROKER]);
    g_hash_table_unref(m->users);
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
        manager_refuse(m, path, why);
        return;
    }
    apply(m, &e, /* start= */ true);
    config_entity_clear(&e);
}

/* Adds the paths of the children of `path` to `paths`. All are below /config. */
static void list_children(struct config_manager *m, const char *path, GPtrArray *paths)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    g_autoptr(GPtrArray) names = m->env.children(m->env.ctx, znode);
    for (guint i = 0; names && i < names->len; i++)
        g_ptr_array_add(paths, g_strconcat(path, "/", names->pdata[i], NULL));
}

/* Takes the list over. */
static void start_entities(struct config_manager *m, GPtrArray *paths)
{
    for (guint i = 0; i < paths->len; i++)
        start_entity(m, paths->pdata[i]);
    g_ptr_array_unref(paths);
}

/* Topics without a configuration are read, too: logs that are on the disk already have what is read now. */
static void start_topics(struct config_manager *m)
{
    g_autoptr(GPtrArray) topics = m->env.children(m->env.ctx, "/brokers/topics");
    GPtrArray *configured = g_ptr_array_new_with_free_func(g_free);
    list_children(m, "topics", configured);
    start_entities(m, configured);
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autofree char *path = g_strconcat("topics/", topics->pdata[i], NULL);
        if (!g_hash_table_contains(m->topics, topics->pdata[i]))
            start_entity(m, path);
    }
}

static GPtrArray *list_quotas(struct config_manager *m)
{
    static const char *const types[] = {"clients", "users", "ips"};
    GPtrArray *paths = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < G_N_ELEMENTS(types); i++)
        list_children(m, types[i], paths);
    g_autoptr(GPtrArray) users = m->env.children(m->env.ctx, "/config/users");
    for (guint i = 0; users && i < users->len; i++) {
        g_autofree char *clients = g_strconcat("users/", users->pdata[i], "/clients", NULL);
        list_children(m, clients, paths);
    }
    return paths;
}

void config_manager_startup(struct config_manager *m)
{
    notification_listener_start(m->listener); /* first: what is changed meanwhile has a notification after these */
    start_entity(m, m->level_paths[LEVEL_DEFAULT]);
    start_entity(m, m->level_paths[LEVEL_BROKER]);
    start_topics(m);
    start_entities(m, list_quotas(m));
    m->running = true;
}

void config_manager_find_others_behind(struct config_manager *m, GHashTable *paths)
{
    g_autoptr(GPtrArray) stored = list_quotas(m);
    for (enum broker_level level = 0; level < N_BROKER_LEVELS; level++)
        g_ptr_array_add(stored, g_strdup(m->level_paths[level]));
    for (guint i = 0; i < stored->len; i++)
        if (!g_hash_table_contains(m->last_read, stored->pdata[i]) && manager_is_behind(m, stored->pdata[i]))
            g_hash_table_add(paths, g_strdup(stored->pdata[i]));
    GHashTableIter iter; /* This also finds the entities that were removed. */
    g_hash_table_iter_init(&iter, m->last_read);
    for (gpointer path; g_hash_table_iter_next(&iter, &path, NULL);)
        if (manager_is_behind(m, path))
            g_hash_table_add(paths, g_strdup(path));
}

void config_manager_change_created(struct config_manager *m, const char *name)
{
    notification_listener_created(m->listener, name);
}

int64_t config_manager_last_change(const struct config_manager *m)
{
    return notification_listener_last(m->listener);
}
