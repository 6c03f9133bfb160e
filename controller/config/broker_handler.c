/* BrokerConfigHandler. */
#include <errno.h>
#include <string.h>
#include "controller/config/manager_core.h"
#include "fs/base/text.h"

/* The keys whose values may change: those that the entity has now, and those that it had before. */
static GPtrArray *keys_concerned(struct dynamic_broker *b, GHashTable *config)
{
    g_autoptr(GHashTable) keys = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter it;
    gpointer key;
    dynamic_broker_add_keys(b, keys);
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, NULL))
        g_hash_table_add(keys, key);
    return text_sorted_keys(keys);
}

/* The value in force of each key, NULL if it has none. */
static GPtrArray *values_of(const struct dynamic_broker *b, const GPtrArray *keys)
{
    GPtrArray *values = g_ptr_array_new_full(keys->len, g_free);
    for (guint i = 0; i < keys->len; i++)
        g_ptr_array_add(values, dynamic_broker_value(b, keys->pdata[i]));
    return values;
}

/* Writes events about values in force that have changed; true if any has. Custom keys have no event: they may be
 * secrets, and there may be many. */
static bool note_changes(struct config_manager *m, const char *path, const GPtrArray *keys, const GPtrArray *before)
{
    bool changed = false;
    for (guint i = 0; i < keys->len; i++) {
        const struct config_def *def = config_def_broker(&m->env.dialect, keys->pdata[i]);
        g_autofree char *now = dynamic_broker_value(m->broker, keys->pdata[i]);
        changed |= g_strcmp0(before->pdata[i], now) != 0;
        if (def)
            manager_changed(m, path, keys->pdata[i], def, before->pdata[i], now);
    }
    return changed;
}

static bool unclean_allowed(struct config_manager *m)
{
    g_autofree char *value = dynamic_broker_value(m->broker, "unclean.leader.election.enable");
    return g_strcmp0(value, "true") == 0;
}

void broker_handler_apply(struct config_manager *m, const struct config_entity *e, bool start)
{
    enum broker_level level = strcmp(e->name, ENTITY_DEFAULT) == 0 ? LEVEL_DEFAULT : LEVEL_BROKER;
    if (level == LEVEL_BROKER && g_ascii_strtoll(e->name, NULL, 10) != m->config->broker_id)
        return;
    g_autoptr(GHashTable) config = NULL;
    if (!manager_read(m, e->path, &config))
        return;
    g_autoptr(GPtrArray) keys = keys_concerned(m->broker, config), before = values_of(m->broker, keys);
    bool unclean = unclean_allowed(m);
    g_autoptr(GPtrArray) ignored = dynamic_broker_take(m->broker, level, config);
    g_autoptr(GPtrArray) conflicts = dynamic_broker_try(m->broker, !start);
    manager_refuse_all(m, e->path, ignored);
    manager_complain_all(m, EINVAL, e->path, conflicts);
    g_free(m->conflict);
    m->conflict = manager_join_reasons(conflicts);
    if (note_changes(m, e->path, keys, before))
        m->env.broker_changed(m->env.ctx);
    if (!start && !unclean && unclean_allowed(m))
        m->env.unclean_enabled(m->env.ctx, NULL);
}

char *config_manager_refusal(const struct config_manager *m, bool of_all, GHashTable *config)
{
    return dynamic_broker_refusal(m->broker, of_all ? LEVEL_DEFAULT : LEVEL_BROKER, config);
}
