#include "controller/namespace/notified_topic.h"
#include <string.h>
#include "controller/admin/reread.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"

/* On kafka://, the topic may be newer than the last poll. Returns false if the brokers cannot tell. */
static bool refresh_topic(const struct admin *a, const char *topic)
{
    if (!admin_kind(a).polled || lookup_topic_exists(a->mirror, topic))
        return true;
    g_autofree char *path = path_join("/brokers/topics", topic);
    struct plan refusal = {0};
    bool is_current = admin_reread(a, path, &refusal);
    plan_clear(&refusal);
    return is_current;
}

/* Returns the topic that the notification names, to be freed, if the tree is current for it. Otherwise NULL. */
static char *read_notified_topic(const struct admin *a, const struct bytes *value)
{
    g_autofree char *entity = NULL;
    if (!config_change_decode(value, &entity, NULL) || !g_str_has_prefix(entity, "topics/"))
        return NULL;
    const char *topic = entity + strlen("topics/");
    if (*topic == '\0' || strchr(topic, '/')) /* The brokers report a malformed path. */
        return NULL;
    return refresh_topic(a, topic) ? g_strdup(topic) : NULL;
}

static void check_notification(const struct admin *a, const struct bytes *value, struct plan *plan)
{
    g_autofree char *topic = read_notified_topic(a, value);
    if (topic)
        missing_topic_warn(a, topic, "notification", plan);
}

bool strict_refuse_notification(const struct admin *a, const struct bytes *value, struct plan *plan)
{
    g_autofree char *topic = a->strict ? read_notified_topic(a, value) : NULL;
    return topic && strict_refuse_topic(a, topic, plan);
}

void notified_topic_check(const struct admin *a, const struct request *r, bool adds_notification, struct plan *plan)
{
    /* A copy of a tree may bring its topics later. A removal cleans up, so it needs no warning either. */
    if (plan->type != PLAN_TXN || r->context != CONTEXT_TREE || !r->value)
        return;
    const char *path = r->new_path ? r->new_path : r->path;
    const char *configured = path_child_of(path, "/config/topics");
    if (configured && adds_notification)
        missing_topic_warn(a, configured, "configuration", plan);
    else if (path_child_of(path, "/config/changes"))
        check_notification(a, r->value, plan);
}
