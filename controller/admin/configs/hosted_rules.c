#include "controller/admin/configs/hosted_rules.h"

#include <errno.h>
#include <string.h>
#include "controller/config/java_text.h"
#include "controller/config/requirements.h"
#include "controller/config/topic_config.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fallback.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

static const char remote_key[] = "remote.storage.enable";

/* Refuses a negative quota, as Kafka's ZkAdminManager.alterClientQuotas does. */
static int check_quotas(const struct entity_update *u, char **ret_why)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const struct config_def *def = config_entity_def(&u->entity, keys->pdata[i]);
        const char *value = g_hash_table_lookup(u->after, keys->pdata[i]);
        int64_t n;
        if (def && def->type == TYPE_LONG && value && java_parse_long(value, &n) && n < 0)
            return explain(EINVAL, ret_why, "%s must not be negative; remove the key for no limit", def->name);
    }
    return 0;
}

/* Returns whether the broker's properties enable Tiered Storage, or some topic already uses it. A topic counts because
 * a clone of a cluster may lack the brokers' properties. */
static bool has_tiered_storage(const struct admin *a, int32_t broker)
{
    g_autofree char *enabled = a->brokers.file_value(a->brokers.ctx, broker, "remote.log.storage.system.enable");
    bool found = enabled && g_ascii_strcasecmp(g_strstrip(enabled), "true") == 0;
    g_autoptr(GPtrArray) topics = found ? NULL : mirror_children(a->mirror, "/config/topics");
    for (guint i = 0; !found && topics && i < topics->len; i++) {
        g_autofree char *path = path_join("/config/topics", topics->pdata[i]);
        g_autoptr(GHashTable) config = config_pairs_at(a->mirror, path);
        found = requirements_is_true(config, remote_key);
    }
    return found;
}

/* Returns the broker's default for a topic key, in the unit of that key, or NULL if there is none. It reads the
 * properties file instead of asking the broker, which may be down. */
static char *broker_value(const struct admin *a, int32_t broker, const struct config_def *def)
{
    g_autoptr(GHashTable) in_file = config_pairs(NULL);
    for (const struct config_synonym *s = def->synonyms; s->key; s++)
        g_hash_table_insert(in_file, g_strdup(s->key), a->brokers.file_value(a->brokers.ctx, broker, s->key));
    return fallback_dynamic(a->mirror, broker, def->synonyms->key) ?: fallback_of_settings(in_file, def);
}

/* Returns why the topic's keys conflict, or NULL. The broker supplies the values that the topic does not set. */
static const char *why_conflicting(const struct admin *a, int32_t broker, GHashTable *config)
{
    static const char *const keys[] = {"min.compaction.lag.ms", "max.compaction.lag.ms", "cleanup.policy",
            "retention.ms", "local.retention.ms", "retention.bytes", "local.retention.bytes"};
    enum { WITHOUT_REMOTE = 2 };
    bool remote = requirements_is_true(config, remote_key);
    g_autoptr(GHashTable) effective = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
    g_hash_table_insert(effective, (char *)remote_key, g_strdup(remote ? "true" : "false"));
    for (size_t i = 0; i < (remote ? G_N_ELEMENTS(keys) : WITHOUT_REMOTE); i++) {
        const char *own = g_hash_table_lookup(config, keys[i]);
        g_hash_table_insert(effective, (char *)keys[i],
                own ? g_strdup(own)
                    : broker_value(a, broker, config_def_find(config_release(&a->dialect)->topic, keys[i])));
    }
    return requirements_of_topic(effective);
}

static bool turns_on(const struct entity_update *u, bool whole, const char *key)
{
    return requirements_is_true(u->after, key) && (whole || !requirements_is_true(u->before, key));
}

/* Makes the checks of Kafka's LogConfig.validate. */
static int check_topic(const struct admin *a, const struct entity_update *u, const int32_t *asked, char **ret_why)
{
    static const char *const kraft_keys[] = {"remote.log.copy.disable", "remote.log.delete.on.disable"};
    for (size_t i = 0; !a->dialect.canonical && i < G_N_ELEMENTS(kraft_keys); i++)
        if (turns_on(u, asked != NULL, kraft_keys[i]))
            return explain(EINVAL, ret_why, "%s must not be true in ZooKeeper mode", kraft_keys[i]);
    int32_t broker = asked ? *asked : lookup_controller(a->mirror);
    if (broker < 0)
        return 0;
    if (turns_on(u, false, remote_key) && !has_tiered_storage(a, broker))
        return explain(EINVAL, ret_why,
                "%s needs Tiered Storage (remote.log.storage.system.enable), which is disabled in broker %d",
                remote_key, broker);
    const char *why = why_conflicting(a, broker, u->after);
    if (why && (asked || why != why_conflicting(a, broker, u->before)))
        return explain(EINVAL, ret_why, "%s (values that the topic does not set come from broker %d)", why, broker);
    return 0;
}

int hosted_rules_check(const struct admin *a, const struct entity_update *u, const int32_t *asked, char **ret_why)
{
    if (!admin_kind(a).hosted_brokers || u->entity.kind == ENTITY_BROKER)
        return 0;
    return u->entity.kind == ENTITY_TOPIC ? check_topic(a, u, asked, ret_why) : check_quotas(u, ret_why);
}

void hosted_rules_add_warnings(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    static const char protocol_key[] = "inter.broker.protocol.version";
    if (!admin_kind(a).hosted_brokers || u->entity.kind != ENTITY_TOPIC)
        return;
    g_autofree char *of_retention = topic_config_retention_warning(u->after);
    if (of_retention)
        plan_warn(plan, "%s", of_retention);
    const struct config_def *def = config_def_broker(&a->dialect, protocol_key);
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    for (guint i = 0; def && i < brokers->len; i++) {
        g_autofree char *own = a->brokers.file_value(a->brokers.ctx, g_array_index(brokers, int32_t, i), protocol_key);
        g_autofree char *of_format = topic_config_protocol_warning(own ? own : def->value, u->after);
        if (of_format)
            plan_warn(plan, "%s", of_format);
    }
}
