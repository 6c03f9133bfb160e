#include "controller/admin/topics/missing_topic.h"

#include <errno.h>
#include "controller/admin/write_polls.h"
#include "controller/config/nearest.h"
#include "controller/kafka/lookup.h"

/* Returns "; did you mean NAME?", or an empty string if no topic has a similar name. The caller frees it. */
static char *suggest_name(const struct admin *a, const char *topic)
{
    g_autoptr(GPtrArray) topics = mirror_children(a->mirror, "/brokers/topics");
    const char *nearest = topics ? config_nearest_name(topics, topic) : NULL;
    return nearest ? g_strdup_printf("; did you mean %s?", nearest) : g_strdup("");
}

void missing_topic_warn(const struct admin *a, const char *topic, struct plan *plan)
{
    if (lookup_topic_exists(a->mirror, topic))
        return;
    g_autofree char *suggestion = suggest_name(a, topic);
    plan_warn(plan, "topic %s does not exist, so this configuration has no effect%s", topic, suggestion);
}

bool missing_topic_refuse(const struct admin *a, const char *topic, struct plan *plan)
{
    if (!a->write->is_strict || lookup_topic_exists(a->mirror, topic))
        return false;
    if (!admin_catch_up(a, "topics", plan))
        return true;
    if (lookup_topic_exists(a->mirror, topic))
        return false;
    g_autofree char *suggestion = suggest_name(a, topic);
    plan_refuse(plan, ENOENT, "topic %s does not exist%s%s", topic,
            admin_kind(a).polled ? ", or this user may not describe it" : "", suggestion);
    return true;
}

bool missing_partitions_refuse(const struct admin *a, const GArray *entries, struct plan *plan)
{
    if (!a->write->is_strict)
        return false;
    if (!admin_catch_up(a, "topics", plan))
        return true;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (missing_topic_refuse(a, e->topic, plan))
            return true;
        if (!topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL)) {
            plan_refuse(plan, ENOENT, "topic %s has no partition %d", e->topic, e->partition);
            return true;
        }
        if (lookup_topic_is_marked(a->mirror, e->topic)) {
            plan_refuse(plan, EBUSY, "topic %s is being deleted", e->topic);
            return true;
        }
    }
    return false;
}
