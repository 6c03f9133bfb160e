#include "controller/admin/protected_keys.h"

#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/admin/reread.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"

/* ---- which of two values is worse; both are as Kafka prints them ---- */

/* A negative limit is none. */
static bool is_lower(const char *now, const char *then)
{
    int64_t a = g_ascii_strtoll(now, NULL, 10), b = g_ascii_strtoll(then, NULL, 10);
    return b >= 0 && (a < 0 || b < a);
}

/* Each policy removes messages that the other keeps. */
static bool adds_policy(const char *now, const char *then)
{
    return (strstr(then, "delete") && !strstr(now, "delete")) || (strstr(then, "compact") && !strstr(now, "compact"));
}

static bool turns_off(const char *now, const char *then)
{
    return strcmp(now, "true") == 0 && strcmp(then, "true") != 0;
}

static bool turns_on(const char *now, const char *then)
{
    return strcmp(now, "true") != 0 && strcmp(then, "true") == 0;
}

/* Topic keys. Their broker-level synonyms come from the definitions. */
static const struct protected_key {
    const char *name;
    bool (*is_worse)(const char *now, const char *then);
} keys[] = {
        {"cleanup.policy", adds_policy},
        {"delete.retention.ms", is_lower},
        {"local.retention.bytes", is_lower},
        {"local.retention.ms", is_lower},
        {"max.compaction.lag.ms", is_lower},
        {"min.compaction.lag.ms", is_lower},
        {"min.insync.replicas", is_lower},
        {"remote.log.copy.disable", turns_off},
        {"remote.log.delete.on.disable", turns_on},
        {"remote.storage.enable", turns_off},
        {"retention.bytes", is_lower},
        {"retention.ms", is_lower},
        {"unclean.leader.election.enable", turns_on},
};

static const struct config_def *definition(const struct config_entity *e, const struct protected_key *k)
{
    return config_def_find(config_release(&e->dialect)->topic, k->name);
}

/* Only the first synonym can be set dynamically. */
static const char *broker_key(const struct config_entity *e, const struct protected_key *k)
{
    const struct config_def *def = definition(e, k);
    return def->synonyms ? def->synonyms[0].key : NULL;
}

static const struct protected_key *find_key(const struct config_entity *e, const char *key)
{
    for (size_t i = 0; i < G_N_ELEMENTS(keys); i++)
        if ((e->kind == ENTITY_TOPIC && strcmp(keys[i].name, key) == 0) ||
                (e->kind == ENTITY_BROKER && g_strcmp0(broker_key(e, &keys[i]), key) == 0))
            return &keys[i];
    return NULL;
}

static bool is_worse(const struct config_entity *e, const struct protected_key *k, const char *now, const char *then)
{
    g_autofree char *a = NULL, *b = NULL;
    return config_value_parse(definition(e, k), now, &a, NULL) < 0 ||
           config_value_parse(definition(e, k), then, &b, NULL) < 0 || k->is_worse(a, b);
}

bool protected_value_is_worse(const struct config_entity *e, const char *key, const char *now, const char *then)
{
    const struct protected_key *k = find_key(e, key);
    return k && is_worse(e, k, now, then);
}

const char *protected_fallback_key(const struct config_entity *e, const char *key)
{
    const struct protected_key *k = find_key(e, key);
    return k ? broker_key(e, k) : NULL;
}

bool protected_is_secret(const struct config_entity *e, const char *key)
{
    const struct config_def *def = config_entity_def(e, key);
    return def ? config_def_is_secret(def) : e->kind == ENTITY_BROKER || e->kind == ENTITY_USER;
}

/* ---- fallbacks ---- */

/* The value that a broker's settings give the topic key, in its unit. */
static char *value_in(GHashTable *settings, const struct config_def *def)
{
    for (const struct config_synonym *s = def->synonyms; s->key; s++) {
        const char *value = g_hash_table_lookup(settings, s->key);
        int64_t n;
        if (value && s->factor > 1 && java_parse_long(value, &n) && !__builtin_mul_overflow(n, s->factor, &n))
            return g_strdup_printf("%" G_GINT64_FORMAT, MAX(n, -1));
        if (value)
            return g_strdup(value);
    }
    return g_strdup(def->value);
}

static char *dynamic_value(struct mirror *m, const char *entity, const char *key)
{
    g_autofree char *path = g_strconcat("/config/brokers/", entity, NULL);
    g_autoptr(Bytes) data = lookup_data(m, path);
    g_autoptr(GHashTable) pairs = config_pairs(data);
    return g_strdup(g_hash_table_lookup(pairs, key));
}

/* The first dynamic value below the entity's level; NULL: the properties file decides. */
static char *dynamic_fallback(struct mirror *m, const struct config_entity *e, const char *key, int32_t broker)
{
    g_autofree char *id = g_strdup_printf("%d", broker);
    char *own = e->kind == ENTITY_TOPIC ? dynamic_value(m, id, key) : NULL;
    return own || strcmp(e->name, ENTITY_DEFAULT) == 0 ? own : dynamic_value(m, ENTITY_DEFAULT, key);
}

/* A broker can lag behind the tree or have rejected a change, so both the stored and the effective value count.
 * Returns NULL, or why they are unknown. */
static char *add_fallbacks(const struct admin *a, const struct config_entity *e, const struct protected_key *k,
        int32_t broker, GPtrArray *values)
{
    const struct config_def *def = definition(e, k);
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    for (const struct config_synonym *s = def->synonyms; s->key; s++)
        g_ptr_array_add(names, (char *)s->key);
    g_ptr_array_add(names, NULL);
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    g_autofree char *why = NULL, *fallback = dynamic_fallback(a->mirror, e, broker_key(e, k), broker);
    int err = a->brokers.describe(a->brokers.ctx, broker, (const char *const *)names->pdata, effective, in_file, &why);
    g_autofree char *own = g_strdup_printf("/config/brokers/%d", broker);
    if (err != 0 && (!fallback || admin_unreadable(a->mirror, own, "settings", NULL) != 0))
        return g_strdup_printf("its fallback value on broker %d is unknown (%s)", broker, why);
    g_ptr_array_add(values, fallback ? g_steal_pointer(&fallback) : value_in(in_file, def));
    if (err == 0 && e->kind == ENTITY_TOPIC)
        g_ptr_array_add(values, value_in(effective, def));
    return NULL;
}

static void add_hosts(GArray *brokers, struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    for (guint i = 0; t && i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        g_array_append_vals(brokers, ids->id, ids->n);
    }
}

/* Sorted, with repetitions. Dead brokers that hold replicas count: they apply the fallback when they return. */
static GArray *affected_brokers(struct mirror *m, const struct config_entity *e)
{
    GArray *brokers = lookup_brokers(m);
    if (e->kind == ENTITY_TOPIC) {
        add_hosts(brokers, m, e->name);
    } else if (strcmp(e->name, ENTITY_DEFAULT) == 0) {
        g_autoptr(GPtrArray) topics = mirror_children(m, "/brokers/topics");
        for (guint i = 0; topics && i < topics->len; i++)
            add_hosts(brokers, m, topics->pdata[i]);
    } else {
        g_array_set_size(brokers, 1);
        g_array_index(brokers, int32_t, 0) = (int32_t)g_ascii_strtoll(e->name, NULL, 10);
    }
    g_array_sort(brokers, id_compare);
    return brokers;
}

/* Every value that the key may have without the override. Returns NULL, or why some are unknown. */
static char *find_fallbacks(
        const struct admin *a, const struct config_entity *e, const struct protected_key *k, GPtrArray *values)
{
    if (e->kind == ENTITY_TOPIC && !lookup_topic_exists(a->mirror, e->name))
        return NULL;
    if (!broker_key(e, k)) {
        g_ptr_array_add(values, g_strdup(definition(e, k)->value));
        return NULL;
    }
    g_autofree char *unread = NULL;
    if (admin_unknown(a, "/config/brokers", "/config/brokers/" ENTITY_DEFAULT, "broker defaults", &unread) != 0)
        return g_strdup_printf("its fallback value is unknown (%s)", unread);
    g_autoptr(GArray) brokers = affected_brokers(a->mirror, e);
    const int32_t *id = (const int32_t *)brokers->data;
    char *why = brokers->len == 0 ? g_strdup("its fallback value is unknown (no broker is registered)") : NULL;
    for (guint i = 0; !why && i < brokers->len; i++)
        if (i == 0 || id[i] != id[i - 1])
            why = add_fallbacks(a, e, k, id[i], values);
    return why;
}

char *protected_reason(const struct admin *a, const struct config_entity *e, const char *key, const char *value)
{
    const struct protected_key *k = find_key(e, key);
    if (protected_is_secret(e, key))
        return g_strdup(config_entity_def(e, key) ? "it is a secret" : "it is unknown to Kafka and may be a secret");
    if (!k)
        return NULL;
    g_autoptr(GPtrArray) fallbacks = g_ptr_array_new_with_free_func(g_free);
    char *why = find_fallbacks(a, e, k, fallbacks);
    for (guint i = 0; !why && i < fallbacks->len; i++)
        if (is_worse(e, k, value, fallbacks->pdata[i]))
            why = g_strdup_printf("it would fall back to %s", (char *)fallbacks->pdata[i]);
    return why;
}

bool protected_override_is_worse(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value)
{
    const struct protected_key *k = find_key(e, key);
    if (!k || (k->is_worse == is_lower && strcmp(value, "-1") == 0)) /* no fallback keeps more */
        return false;
    g_autoptr(GPtrArray) fallbacks = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *unknown = find_fallbacks(a, e, k, fallbacks);
    bool worse = unknown != NULL;
    for (guint i = 0; !worse && i < fallbacks->len; i++)
        worse = is_worse(e, k, fallbacks->pdata[i], value);
    return worse;
}
