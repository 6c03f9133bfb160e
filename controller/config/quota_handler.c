/* The handlers of users, clients, their pairs, and ips (UserConfigHandler, ClientIdConfigHandler, IpConfigHandler). */
#include "controller/config/manager_core.h"
#include "controller/config/node_name.h"

/* Parsed values; NULL if one is bad and the old ones stay. `lenient`: bad ones are left out. */
static GHashTable *read_values(struct config_manager *m, const struct config_entity *e, bool lenient)
{
    g_autoptr(GHashTable) config = NULL;
    g_autoptr(GHashTable) values = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_autoptr(GPtrArray) reasons = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter it;
    gpointer key, text;
    if (!manager_read(m, e->path, &config))
        return lenient ? g_steal_pointer(&values) : NULL;
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, &text)) {
        g_autofree char *why = NULL;
        char *value = NULL;
        if (config_entity_check_key(e, key, NULL) < 0) /* kept in the tree, unused */
            continue;
        if (config_entity_parse_value(e, key, text, &value, &why) == 0) {
            g_hash_table_insert(values, g_strdup(key), value);
            continue;
        }
        g_ptr_array_add(reasons, g_steal_pointer(&why));
        if (!lenient)
            break;
    }
    manager_refuse_all(m, e->path, reasons);
    return lenient || reasons->len == 0 ? g_steal_pointer(&values) : NULL;
}

static const char *value_of(GHashTable *values, const char *key)
{
    return values ? g_hash_table_lookup(values, key) : NULL;
}

static void keep(GHashTable *table, const char *key, GHashTable *values)
{
    if (g_hash_table_size(values) > 0)
        g_hash_table_insert(table, g_strdup(key), g_hash_table_ref(values));
    else
        g_hash_table_remove(table, key);
}

void quota_handler_apply(struct config_manager *m, const struct config_entity *e, bool start)
{
    g_autoptr(GHashTable) values = read_values(m, e, start);
    if (!values)
        return;
    GHashTable *old = g_hash_table_lookup(m->entities, e->path);
    const struct config_table *table = config_entity_table(&e->dialect, e->kind);
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        manager_changed(m, e->path, def->name, def, value_of(old, def->name), value_of(values, def->name));
    }
    if (e->kind != ENTITY_IP)
        quota_table_set(m->quotas, e, values);
    keep(m->entities, e->path, values);
    g_autofree char *user = e->kind == ENTITY_USER ? quota_real_name(e->name) : NULL;
    if (user)
        keep(m->users, user, values);
}
