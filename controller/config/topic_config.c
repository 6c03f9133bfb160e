#include <errno.h>
#include <string.h>
#include "controller/config/topic_config.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "fs/base/text.h"

/* Adds one parsed value to `map`. */
static int parse_into(const struct dialect *d, GHashTable *map, const char *key, const char *value, char **ret_why)
{
    const struct config_def *def = config_def_find(config_release(d)->topic, key);
    char *parsed = NULL;
    if (!def)
        parsed = g_strdup(value);
    else if (config_value_parse(def, value, &parsed, ret_why) < 0)
        return -EINVAL;
    g_hash_table_insert(map, g_strdup(key), parsed);
    return 0;
}

int topic_config_parse(const struct dialect *d, GHashTable *config, GHashTable **ret, char **ret_why)
{
    g_autoptr(GHashTable) map = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, &value))
        if (parse_into(d, map, key, value, ret_why) < 0)
            return -EINVAL;
    *ret = g_steal_pointer(&map);
    return 0;
}

GPtrArray *topic_config_parse_lenient(const struct dialect *d, GHashTable *config, GHashTable **ret)
{
    GPtrArray *reasons = g_ptr_array_new_with_free_func(g_free);
    GHashTable *map = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, &value)) {
        char *why = NULL;
        if (parse_into(d, map, key, value, &why) < 0)
            g_ptr_array_add(reasons, why);
    }
    *ret = map;
    return reasons;
}

/* The key has one synonym, which is the same setting under another name. A broker key that replaces an older one
 * counts once it differs from its default (KafkaConfig.logMessageTimestampBeforeMaxMs). */
static char *only_synonym(const struct dynamic_broker *broker, const char *key)
{
    const struct config_def *def = config_def_find(config_release(dynamic_broker_dialect(broker))->broker, key);
    char *value = dynamic_broker_value(broker, key);
    if (!def->older || g_strcmp0(value, def->value) != 0)
        return value;
    g_free(value);
    return dynamic_broker_value(broker, def->older);
}

/* What the broker's keys say, in the unit of the topic's key; NULL: none is set and none has a default. */
static char *broker_value(const struct dynamic_broker *broker, const struct config_def *def)
{
    if (def->synonyms && !def->synonyms[1].key)
        return only_synonym(broker, def->synonyms[0].key);
    for (const struct config_synonym *s = def->synonyms; s && s->key; s++) {
        g_autofree char *value = dynamic_broker_value(broker, s->key);
        int64_t n;
        if (!value || !java_parse_long(value, &n) || __builtin_mul_overflow(n, s->factor, &n))
            continue;
        return g_strdup_printf("%" G_GINT64_FORMAT, n < 0 ? -1 : n); /* any negative time is "unlimited" */
    }
    return NULL;
}

static const char format_key[] = "message.format.version";

/* From inter-broker protocol 3.0 on there is one message format, whatever topics and brokers say. */
static bool protocol_has_one_format(const char *protocol)
{
    return config_version_order(protocol) >= config_version_order("3.0-IV1");
}

static bool formats_are_one(const struct dynamic_broker *broker)
{
    g_autofree char *protocol = dynamic_broker_value(broker, "inter.broker.protocol.version");
    return protocol_has_one_format(protocol);
}

/* TopicConfigHandler.excludedConfigs */
static bool protocol_ignores(const char *protocol, const char *format)
{
    return protocol_has_one_format(protocol) || config_version_order(format) > config_version_order(protocol);
}

static bool format_ignored(const struct dynamic_broker *broker, const char *format)
{
    g_autofree char *protocol = dynamic_broker_value(broker, "inter.broker.protocol.version");
    return protocol_ignores(protocol, format);
}

/* The topic's own value, if it counts. */
static const char *override_of(const struct dynamic_broker *broker, GHashTable *overrides, const char *key)
{
    const char *value = overrides ? g_hash_table_lookup(overrides, key) : NULL;
    return value && strcmp(key, format_key) == 0 && format_ignored(broker, value) ? NULL : value;
}

char *topic_config_value(const struct dynamic_broker *broker, GHashTable *overrides, const char *key)
{
    const struct config_def *def = config_def_find(config_release(dynamic_broker_dialect(broker))->topic, key);
    const char *override = override_of(broker, overrides, key);
    if (override || !def)
        return g_strdup(override);
    char *value = strcmp(key, format_key) == 0 && formats_are_one(broker) ? NULL : broker_value(broker, def);
    return value ? value : g_strdup(def->value);
}

/* DescribeConfigs looks at the first synonym only: a static log.retention.hours shows as DEFAULT_CONFIG. */
const char *topic_config_source(const struct dynamic_broker *broker, GHashTable *overrides, const char *key)
{
    if (override_of(broker, overrides, key))
        return "DYNAMIC_TOPIC_CONFIG";
    const struct config_def *def = config_def_find(config_release(dynamic_broker_dialect(broker))->topic, key);
    return def && def->synonyms ? dynamic_broker_source(broker, def->synonyms[0].key) : "DEFAULT_CONFIG";
}

GPtrArray *topic_config_keys(const struct dialect *d, GHashTable *overrides)
{
    const struct config_table *table = config_release(d)->topic;
    GPtrArray *keys = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        if (!def->internal || (overrides && g_hash_table_contains(overrides, def->name)))
            g_ptr_array_add(keys, g_strdup(def->name));
    }
    GHashTableIter it;
    gpointer key;
    if (overrides) {
        g_hash_table_iter_init(&it, overrides);
        while (g_hash_table_iter_next(&it, &key, NULL))
            if (!config_def_find(table, key))
                g_ptr_array_add(keys, g_strdup(key));
    }
    g_ptr_array_sort(keys, text_compare);
    return keys;
}

char *topic_config_format_warning(const struct dynamic_broker *broker, GHashTable *overrides)
{
    g_autofree char *protocol = dynamic_broker_value(broker, "inter.broker.protocol.version");
    return topic_config_protocol_warning(protocol, overrides);
}

char *topic_config_protocol_warning(const char *protocol, GHashTable *overrides)
{
    const char *format = g_hash_table_lookup(overrides, format_key);
    if (!format || !protocol_ignores(protocol, format))
        return NULL;
    if (!protocol_has_one_format(protocol))
        return g_strdup_printf(
                "message.format.version=%s is above the inter-broker protocol version; it is ignored", format);
    if (config_version_order(format) >= config_version_order("0.11.0-IV0"))
        return NULL;
    return g_strdup_printf("message.format.version=%s predates record format v2; it is ignored because the "
                           "inter-broker protocol version is 3.0 or newer",
            format);
}

char *topic_config_retention_warning(GHashTable *overrides)
{
    const char *retention = g_hash_table_lookup(overrides, "retention.ms");
    const char *difference = g_hash_table_lookup(overrides, "message.timestamp.difference.max.ms");
    int64_t kept, limit;
    if (!retention || !difference || !java_parse_long(retention, &kept) || !java_parse_long(difference, &limit) ||
            kept < 0 || kept >= limit || limit == INT64_MAX)
        return NULL;
    return g_strdup_printf(
            "retention.ms=%s is below message.timestamp.difference.max.ms=%s: old timestamps may roll the "
            "log often",
            retention, difference);
}
