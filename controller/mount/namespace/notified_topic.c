#include "controller/mount/namespace/notified_topic.h"
#include <string.h>
#include "controller/admin/write_polls.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"

/* On kafka://, rereads a missing topic, which may be newer than the last poll. Returns false if that read fails. */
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

/* Returns the notification's topic, to be freed. Returns NULL if it names none, or the topic's existence is unknown. */
static char *read_notified_topic(const struct admin *a, const struct bytes *value)
{
    g_autofree char *entity = NULL;
    if (!config_change_decode(value, &entity, NULL) || !g_str_has_prefix(entity, "topics/"))
        return NULL;
    const char *topic = entity + strlen("topics/");
    if (*topic == '\0' || strchr(topic, '/')) /* Skip a malformed path, which the brokers report. */
        return NULL;
    return refresh_topic(a, topic) ? g_strdup(topic) : NULL;
}

bool notified_topic_refuse(const struct admin *a, const struct bytes *value, struct plan *plan)
{
    g_autofree char *topic = read_notified_topic(a, value);
    return topic && missing_topic_refuse(a, topic, plan);
}

void notified_topic_warn(const struct admin *a, const struct request *r, struct plan *plan)
{
    const char *topic = path_child_of(r->new_path ? r->new_path : r->path, "/config/topics");
    /* Do not warn of a removal, which cleans up, or during a copy of a tree, which may create the topic later. */
    if (topic && r->context == CONTEXT_TREE && r->value)
        missing_topic_warn(a, topic, plan);
}
