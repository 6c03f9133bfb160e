#include "controller/readers/topic_definition.h"

#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/readers/reread.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

int topic_definition_check_list(struct mirror *m, char **ret_why)
{
    int err = tree_unreadable(m, "/brokers/topics", "topics", ret_why);
    return err != 0 ? err : tree_unreadable(m, "/admin/delete_topics", "deletions", ret_why);
}

/* Before Kafka 2.4, only the plan tells the new replicas of a move from the old ones. */
static int32_t final_factor(const char *topic, const struct partition_assignment *p, GHashTable *targets)
{
    g_autofree char *name = partition_name(topic, p->partition);
    const struct broker_ids *planned = g_hash_table_lookup(targets, name);
    g_autoptr(BrokerIds) staying = broker_ids_without(p->replicas, p->removing);
    return (int32_t)(planned ? planned->n : staying->n);
}

int topic_definition_counts(
        struct mirror *m, const char *topic, GHashTable *targets, struct topic_counts *ret, char **ret_why)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    if (!t || t->partitions->len == 0) {
        g_autofree char *path = path_join("/brokers/topics", topic);
        if (!lookup_topic_is_taken(m, topic))
            return ENOENT;
        int err = tree_unreadable(m, path, "assignment", ret_why);
        return err != 0 ? err : explain(EIO, ret_why, "its assignment is damaged: see .state/check");
    }
    const struct partition_assignment *zero = topic_assignment_find(t, 0);
    *ret = (struct topic_counts){(int32_t)t->partitions->len, zero ? final_factor(topic, zero, targets) : 0};
    return 0;
}

static bool brokers_can_parse(const struct bytes *data)
{
    g_autoptr(cJSON) doc = json_parse_as_kafka(data->data, data->len);
    const cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    for (const cJSON *item = config ? config->child : NULL; item; item = item->next)
        if (!cJSON_IsString(item))
            return false;
    return cJSON_IsObject(doc) && (!config || cJSON_IsObject(config));
}

int topic_definition_config(struct mirror *m, const char *topic, GHashTable **ret, char **ret_why)
{
    g_autofree char *path = path_join("/config/topics", topic);
    g_autoptr(Bytes) data = lookup_data(m, path);
    int err = tree_unreadable(m, path, "configuration", ret_why);
    if (err != 0)
        return err;
    if (bytes_error(data) != 0)
        return explain(EBUSY, ret_why, "its configuration has only just been read; try again");
    if (data && data->len > 0 && !brokers_can_parse(data))
        return explain(EIO, ret_why, "its configuration is damaged: see .state/check");
    if (ret)
        *ret = config_pairs(data);
    return 0;
}
