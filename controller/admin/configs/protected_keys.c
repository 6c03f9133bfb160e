#include "controller/admin/configs/protected_keys.h"

#include <string.h>
#include "controller/admin/write_polls.h"
#include "controller/config/value.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/settings.h"
#include "controller/admin/readers/unclean.h"

/* The next four functions return whether `then` is worse than `now`. Both values are as Kafka prints them. */

/* A negative value means no limit. */
static bool is_lower(const char *now, const char *then)
{
    int64_t a = g_ascii_strtoll(now, NULL, 10), b = g_ascii_strtoll(then, NULL, 10);
    return b >= 0 && (a < 0 || b < a);
}

/* Adding either policy is worse, because each removes messages that the other keeps. */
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

const struct protected_key protected_keys[N_PROTECTED_KEYS] = {
        {"cleanup.policy", adds_policy, "", RISK_POLICY},
        {"delete.retention.ms", is_lower, "-1", RISK_COMPACTION},
        {"local.retention.bytes", is_lower, "-1", RISK_SAFETY},
        {"local.retention.ms", is_lower, "-1", RISK_SAFETY},
        {"max.compaction.lag.ms", is_lower, "-1", RISK_COMPACTION},
        {"min.compaction.lag.ms", is_lower, "-1", RISK_COMPACTION},
        {"min.insync.replicas", is_lower, "-1", RISK_SAFETY},
        {"remote.log.copy.disable", turns_off, "true", RISK_SAFETY},
        {"remote.log.delete.on.disable", turns_on, "false", RISK_ALL},
        {"remote.storage.enable", turns_off, "true", RISK_ALL},
        {"retention.bytes", is_lower, "-1", RISK_SIZE},
        {"retention.ms", is_lower, "-1", RISK_AGE},
        {"unclean.leader.election.enable", turns_on, "false", RISK_SAFETY},
};

static const struct config_def *definition(const struct config_entity *e, const struct protected_key *k)
{
    return config_def_find(config_release(&e->dialect)->topic, k->name);
}

/* Returns the key's first broker-level synonym, or NULL. The other synonyms cannot be set dynamically. */
static const char *broker_key(const struct config_entity *e, const struct protected_key *k)
{
    const struct config_def *def = definition(e, k);
    return def->synonyms ? def->synonyms[0].key : NULL;
}

static const struct protected_key *find_key(const struct config_entity *e, const char *key)
{
    for (const struct protected_key *k = protected_keys; k < protected_keys + N_PROTECTED_KEYS; k++)
        if ((e->kind == ENTITY_TOPIC && strcmp(k->name, key) == 0) ||
                (e->kind == ENTITY_BROKER && g_strcmp0(broker_key(e, k), key) == 0))
            return k;
    return NULL;
}

bool protected_is_worse(const struct dialect *d, const struct protected_key *k, const char *now, const char *then)
{
    const struct config_def *def = config_def_find(config_release(d)->topic, k->name);
    g_autofree char *a = NULL, *b = NULL;
    return !then || (now && config_value_parse(def, now, &a, NULL) < 0) ||
           config_value_parse(def, then, &b, NULL) < 0 || k->is_worse(now ? a : k->safest, b);
}

bool protected_value_is_worse(const struct config_entity *e, const char *key, const char *now, const char *then)
{
    const struct protected_key *k = find_key(e, key);
    return k && protected_is_worse(&e->dialect, k, now, then);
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

/* Adds this broker's fallback values to `values`. Returns NULL, or the reason why they are unknown. */
static char *add_fallbacks(const struct admin *a, const struct config_entity *e, const struct protected_key *k,
        int32_t broker, GPtrArray *values)
{
    __attribute__((cleanup(fallback_clear))) struct fallback f;
    bool of_topic = e->kind == ENTITY_TOPIC, of_default = !of_topic && strcmp(e->name, ENTITY_DEFAULT) == 0;
    fallback_read(a->write->query, definition(e, k), broker, NULL, &f);
    char *stored = fallback_stored(&f, of_topic ? FROM_OWN : of_default ? FROM_FILE : FROM_DEFAULT);
    if (!stored)
        return g_strdup_printf("its fallback value on broker %d is unknown (%s)", broker, f.why);
    g_ptr_array_add(values, stored);
    if (f.running && of_topic)
        g_ptr_array_add(values, fallback_running(&f));
    return NULL;
}

/* Returns the sorted ids of the brokers that the entity's config applies to. */
static GArray *affected_brokers(struct mirror *m, const struct config_entity *e)
{
    g_autoptr(GHashTable) brokers = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) running = lookup_brokers(m);
    bool of_topic = e->kind == ENTITY_TOPIC, of_default = !of_topic && strcmp(e->name, ENTITY_DEFAULT) == 0;
    g_autoptr(GPtrArray) topics = of_default ? mirror_children(m, "/brokers/topics") : NULL;
    for (guint i = 0; (of_topic || of_default) && i < running->len; i++)
        g_hash_table_add(brokers, GINT_TO_POINTER(g_array_index(running, int32_t, i)));
    for (guint i = 0; topics && i < topics->len; i++)
        fallback_add_hosts(brokers, m, topics->pdata[i]);
    if (of_topic)
        fallback_add_hosts(brokers, m, e->name);
    else if (!of_default)
        g_hash_table_add(brokers, GINT_TO_POINTER((int32_t)g_ascii_strtoll(e->name, NULL, 10)));
    return ids_sorted_keys(brokers);
}

/* Adds every value that the key may have without the override. Returns NULL, or the reason why some are unknown. */
static char *find_fallbacks(
        const struct admin *a, const struct config_entity *e, const struct protected_key *k, GPtrArray *values)
{
    if (!broker_key(e, k)) {
        g_ptr_array_add(values, g_strdup(definition(e, k)->value));
        return NULL;
    }
    g_autofree char *unread = NULL;
    if (query_reread_unknown(
                a->write->query, "/config/brokers", "/config/brokers/" ENTITY_DEFAULT, "broker defaults", &unread) != 0)
        return g_strdup_printf("its fallback value is unknown (%s)", unread);
    g_autoptr(GArray) brokers = affected_brokers(a->mirror, e);
    settings_ask(a->write->query, brokers);
    char *why = brokers->len == 0 ? g_strdup("its fallback value is unknown (no broker is registered)") : NULL;
    for (guint i = 0; !why && i < brokers->len; i++)
        why = add_fallbacks(a, e, k, g_array_index(brokers, int32_t, i), values);
    __attribute__((cleanup(unclean_default_clear))) struct unclean_default of_controllers = {0};
    if (!why && e->kind == ENTITY_TOPIC && strcmp(k->name, UNCLEAN) == 0)
        unclean_default_read(a->write->query, &of_controllers);
    if (of_controllers.on)
        g_ptr_array_add(values, g_strdup("true"));
    return why;
}

static bool is_absent_topic(const struct admin *a, const struct config_entity *e)
{
    return e->kind == ENTITY_TOPIC && !lookup_topic_is_taken(a->mirror, e->name);
}

char *protected_reason(const struct admin *a, const struct config_entity *e, const char *key, const char *value)
{
    const struct protected_key *k = find_key(e, key);
    if (protected_is_secret(e, key))
        return g_strdup(config_entity_def(e, key) ? "it is a secret" : "it is unknown to Kafka and may be a secret");
    if (!k || is_absent_topic(a, e))
        return NULL;
    g_autoptr(GPtrArray) fallbacks = g_ptr_array_new_with_free_func(g_free);
    char *why = find_fallbacks(a, e, k, fallbacks);
    for (guint i = 0; !why && i < fallbacks->len; i++)
        if (protected_is_worse(&e->dialect, k, value, fallbacks->pdata[i]))
            why = g_strdup_printf("it would fall back to %s", (char *)fallbacks->pdata[i]);
    return why;
}

/* Kafka compacts the offsets and transaction topics in every release. For other internal topics, the override tells. */
bool protected_compaction_ends(
        const struct admin *a, const struct config_entity *e, GHashTable *before, GHashTable *after)
{
    static const char key[] = "cleanup.policy", *const always[] = {"__consumer_offsets", "__transaction_state", NULL};
    const char *old = g_hash_table_lookup(before, key), *value = g_hash_table_lookup(after, key);
    if (!a->write->is_guarded || e->kind != ENTITY_TOPIC || !lookup_is_internal(e->name) ||
            (old ? strstr(old, "delete") != NULL : !g_strv_contains(always, e->name)))
        return false;
    g_autofree char *worse_default = old && !value ? protected_reason(a, e, key, old) : NULL;
    return worse_default || (value && strstr(value, "delete"));
}

bool protected_override_is_worse(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value)
{
    return !is_absent_topic(a, e) && protected_value_is_worse_than_default(a, e, key, value);
}

bool protected_value_is_worse_than_default(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value)
{
    const struct protected_key *k = find_key(e, key);
    if (!k || (k->is_worse == is_lower && strcmp(value, "-1") == 0)) /* -1 means no limit, so it is safest. */
        return false;
    g_autoptr(GPtrArray) fallbacks = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *unknown = find_fallbacks(a, e, k, fallbacks);
    bool worse = unknown != NULL;
    for (guint i = 0; !worse && i < fallbacks->len; i++)
        worse = protected_is_worse(&e->dialect, k, fallbacks->pdata[i], value);
    return worse;
}
