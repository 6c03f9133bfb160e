#include "controller/admin/missing_topic.h"
#include "controller/config/nearest.h"
#include "controller/kafka/lookup.h"

void missing_topic_warn(const struct admin *a, const char *topic, const char *what, struct plan *plan)
{
    if (lookup_topic_exists(a->mirror, topic))
        return;
    g_autoptr(GPtrArray) topics = mirror_children(a->mirror, "/brokers/topics");
    const char *nearest = topics ? config_nearest_name(topics, topic) : NULL;
    if (nearest)
        plan_warn(plan, "topic %s does not exist, so this %s has no effect; did you mean %s?", topic, what, nearest);
    else
        plan_warn(plan, "topic %s does not exist, so this %s has no effect", topic, what);
}
