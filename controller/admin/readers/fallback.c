#include "controller/admin/readers/fallback.h"

#include "controller/config/java_text.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/explain.h"

/* A key's first synonym that is set decides its value. So the value is unknown if the broker omits an earlier one. */
static int check_all_told(
        struct query *q, const struct config_def *def, int32_t broker, GHashTable *running, char **ret_why)
{
    for (const struct config_synonym *s = def->synonyms; s->key && !g_hash_table_contains(running, s->key); s++)
        if (settings_omit(q, broker, s->key))
            return explain(EOPNOTSUPP, ret_why, "it does not report %s", s->key);
    return 0;
}

void fallback_read(
        struct query *q, const struct config_def *def, int32_t broker, const char *why_not, struct fallback *ret)
{
    g_autofree char *own = g_strdup_printf("/config/brokers/%d", broker);
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    g_autoptr(GHashTable) running = config_pairs(NULL), in_file = config_pairs(NULL);
    for (const struct config_synonym *s = def->synonyms; s && s->key; s++)
        g_ptr_array_add(names, (char *)s->key);
    g_ptr_array_add(names, NULL);
    *ret = (struct fallback){.def = def, .why = def->synonyms ? g_strdup(why_not) : NULL};
    bool told = !def->synonyms;
    if (def->synonyms && !why_not) {
        int err = settings_describe(q, broker, (const char *const *)names->pdata, running, in_file, &ret->why);
        if (err == 0)
            err = check_all_told(q, def, broker, running, &ret->why);
        told = err == 0;
        ret->never_told = err == EOPNOTSUPP;
    }
    if (told || tree_unreadable(q->tree, own, "settings", NULL) == 0) {
        ret->levels[FROM_OWN] = config_pairs_at(q->tree, own);
        ret->levels[FROM_DEFAULT] = config_pairs_at(q->tree, "/config/brokers/" ENTITY_DEFAULT);
    }
    if (told) {
        ret->levels[FROM_FILE] = g_steal_pointer(&in_file);
        ret->running = g_steal_pointer(&running);
    }
}

void fallback_clear(struct fallback *f)
{
    for (size_t i = 0; i < N_LEVELS; i++)
        g_clear_pointer(&f->levels[i], g_hash_table_unref);
    g_clear_pointer(&f->running, g_hash_table_unref);
    g_free(f->why);
}

/* Returns the key's value in these settings, converted to the topic key's unit, or NULL if no synonym is set. */
static char *value_in(GHashTable *settings, const struct config_def *def)
{
    for (const struct config_synonym *s = def->synonyms; s && s->key; s++) {
        const char *value = g_hash_table_lookup(settings, s->key);
        int64_t n;
        if (value && s->factor > 1 && java_parse_long(value, &n) && !__builtin_mul_overflow(n, s->factor, &n))
            return g_strdup_printf("%" G_GINT64_FORMAT, MAX(n, -1));
        if (value)
            return g_strdup(value);
    }
    return NULL;
}

char *fallback_stored(const struct fallback *f, enum settings_level first)
{
    for (size_t i = first; i < N_LEVELS; i++) {
        char *value = f->levels[i] ? value_in(f->levels[i], f->def) : NULL;
        if (value || !f->levels[i])
            return value;
    }
    return g_strdup(f->def->value);
}

char *fallback_running(const struct fallback *f)
{
    return f->running ? fallback_of_settings(f->running, f->def) : NULL;
}

char *fallback_of_settings(GHashTable *settings, const struct config_def *def)
{
    return value_in(settings, def) ?: g_strdup(def->value);
}

char *fallback_dynamic(struct mirror *m, int32_t broker, const char *key)
{
    g_autofree char *path = g_strdup_printf("/config/brokers/%d", broker);
    g_autoptr(GHashTable) own = config_pairs_at(m, path), all = config_pairs_at(m, "/config/brokers/" ENTITY_DEFAULT);
    return g_strdup(g_hash_table_lookup(own, key) ?: g_hash_table_lookup(all, key));
}

void fallback_add_hosts(GHashTable *brokers, struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    for (guint i = 0; t && i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++)
            g_hash_table_add(brokers, GINT_TO_POINTER(ids->id[k]));
    }
}
