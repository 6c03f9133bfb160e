#include "controller/config/describe.h"
#include <string.h>
#include "controller/config/topic_config.h"

static void clear_origin(void *p)
{
    struct config_origin *o = p;
    g_free(o->name);
    g_free(o->value);
}

static void clear_entry(void *p)
{
    struct config_entry *e = p;
    g_free(e->name);
    g_free(e->value);
    g_array_unref(e->origins);
}

static GArray *new_list(size_t size, void (*clear)(void *item))
{
    GArray *list = g_array_new(FALSE, TRUE, (guint)size);
    g_array_set_clear_func(list, clear);
    return list;
}

/* DynamicBrokerConfig.brokerConfigSynonyms: the names under which the setting counts, the strongest first. `ret` has
 * room for 4 and ends with NULL. */
static void find_names(const struct dialect *d, const char *key, const char *ret[4])
{
    const struct config_table *table = config_release(d)->topic;
    const char *base = config_listener_key(key);
    ret[0] = key;
    ret[1] = base;
    ret[base ? 2 : 1] = NULL;
    for (size_t i = 0; i < table->n; i++) {
        const struct config_synonym *s = table->defs[i].synonyms;
        size_t n = 0;
        bool found = false;
        for (; s && s[n].key && n < 3; n++)
            found |= strcmp(s[n].key, key) == 0;
        for (size_t k = 0; found && k <= n; k++)
            ret[k] = k < n ? s[k].key : NULL;
        if (found)
            return;
    }
}

/* What is set for the key, from the broker's own configuration down to Kafka's defaults. Other names of the setting
 * that are stronger than `key` are left out. */
static GArray *find_origins(const struct dynamic_broker *b, const char *key, bool sensitive)
{
    GArray *all = new_list(sizeof(struct config_origin), clear_origin);
    const char *names[4];
    find_names(dynamic_broker_dialect(b), key, names);
    for (enum config_source source = SOURCE_DYNAMIC_BROKER; source <= SOURCE_DEFAULT; source++)
        for (size_t i = 0; names[i]; i++) {
            g_autofree char *value = dynamic_broker_set_by(b, source, names[i]);
            if (!value || (all->len == 0 && strcmp(names[i], key) != 0))
                continue;
            struct config_origin o = {g_strdup(names[i]), sensitive ? NULL : g_steal_pointer(&value), source};
            g_array_append_val(all, o);
        }
    return all;
}

enum config_source config_entry_source(const struct config_entry *e)
{
    return e->origins->len > 0 ? g_array_index(e->origins, struct config_origin, 0).source : SOURCE_DEFAULT;
}

/* ---- the lists ---- */

static GArray *describe_topics(const struct dynamic_broker *b)
{
    const struct config_table *table = config_release(dynamic_broker_dialect(b))->topic;
    GArray *entries = new_list(sizeof(struct config_entry), clear_entry);
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        struct config_entry e = {.def = def, .name = g_strdup(def->name)};
        e.value = topic_config_value(b, NULL, def->name);
        e.origins = def->synonyms ? find_origins(b, def->synonyms[0].key, false)
                                  : new_list(sizeof(struct config_origin), clear_origin);
        g_array_append_val(entries, e);
    }
    return entries;
}

static struct config_entry describe_key(const struct dynamic_broker *b, const char *key)
{
    const struct config_def *def = config_def_broker(dynamic_broker_dialect(b), key);
    struct config_entry e = {.def = def, .name = g_strdup(key), .is_sensitive = !def || config_def_is_secret(def)};
    e.value = e.is_sensitive ? NULL : dynamic_broker_value(b, key);
    e.is_read_only = !def || def->update == UPDATE_READ_ONLY || config_listener_key(key);
    e.origins = find_origins(b, key, e.is_sensitive);
    return e;
}

static GArray *describe_broker(const struct dynamic_broker *b)
{
    GArray *entries = new_list(sizeof(struct config_entry), clear_entry);
    g_autoptr(GPtrArray) keys = dynamic_broker_keys(b);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        struct config_entry e = {0};
        /* Throttle rates are not in Kafka's own list until they are set. */
        if (config_def_find(&config_table_quota_broker, key) && !dynamic_broker_text(b, key))
            continue;
        e = describe_key(b, key);
        g_array_append_val(entries, e);
    }
    return entries;
}

static GArray *describe_cluster(const struct dynamic_broker *b)
{
    GArray *entries = new_list(sizeof(struct config_entry), clear_entry);
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, dynamic_broker_level(b, LEVEL_DEFAULT));
    while (g_hash_table_iter_next(&it, &key, &value)) {
        struct config_entry e = describe_key(b, key);
        g_free(e.value);
        e.value = e.is_sensitive ? NULL : g_strdup(value);
        for (guint i = e.origins->len; i-- > 0;)
            if (g_array_index(e.origins, struct config_origin, i).source != SOURCE_DYNAMIC_DEFAULT_BROKER)
                g_array_remove_index(e.origins, i);
        g_array_append_val(entries, e);
    }
    return entries;
}

struct broker_configs *broker_configs_new(const struct dynamic_broker *b, bool with_broker)
{
    struct broker_configs *c = g_new0(struct broker_configs, 1);
    c->dialect = *dynamic_broker_dialect(b);
    c->topic = describe_topics(b);
    c->broker = with_broker ? describe_broker(b) : NULL;
    c->cluster = describe_cluster(b);
    return c;
}

void broker_configs_visit_topic(const struct broker_configs *c, GHashTable *config,
        void (*visit)(void *arg, const struct config_entry *e, const char *own), void *arg)
{
    GHashTable *parsed;
    G_GNUC_UNUSED g_autoptr(GPtrArray) bad = topic_config_parse_lenient(&c->dialect, config, &parsed);
    GHashTableIter it;
    gpointer key, value;
    for (guint i = 0; i < c->topic->len; i++) {
        const struct config_entry *e = &g_array_index(c->topic, struct config_entry, i);
        const char *own = g_hash_table_lookup(parsed, e->name);
        if (own || !e->def->internal)
            visit(arg, e, own);
    }
    g_hash_table_iter_init(&it, parsed);
    while (g_hash_table_iter_next(&it, &key, &value)) {
        if (config_def_find(config_release(&c->dialect)->topic, key))
            continue;
        struct config_entry custom = {.name = key, .is_sensitive = true};
        custom.origins = new_list(sizeof(struct config_origin), clear_origin);
        visit(arg, &custom, value);
        g_array_unref(custom.origins);
    }
    g_hash_table_unref(parsed);
}

void broker_configs_free(struct broker_configs *c)
{
    if (!c)
        return;
    g_array_unref(c->topic);
    g_clear_pointer(&c->broker, g_array_unref);
    g_array_unref(c->cluster);
    g_free(c);
}
