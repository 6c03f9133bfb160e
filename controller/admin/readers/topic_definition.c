#include "controller/admin/readers/topic_definition.h"

#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/kafka/json.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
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

bool topic_counts_have_factor(const struct topic_counts *counts, int32_t factor)
{
    return factor == counts->replication_factor || (factor != 0 && factor == counts->moving_factor);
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
    *ret = (struct topic_counts){.partitions = (int32_t)t->partitions->len,
            .replication_factor = zero ? final_factor(topic, zero, targets) : 0};
    g_strlcpy(ret->topic_id, t->topic_id, sizeof ret->topic_id);
    for (guint i = 0; i < t->partitions->len && ret->moving_factor == 0; i++) {
        const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, i);
        int32_t before = (int32_t)p->replicas->n - (int32_t)p->adding->n, after = final_factor(topic, p, targets);
        if (!partition_is_moving(p) || before == after)
            continue;
        if (after == ret->replication_factor)
            ret->moving_factor = before;
        else if (before == ret->replication_factor)
            ret->moving_factor = after;
    }
    for (guint i = 0; i < t->partitions->len && ret->other_factor == 0; i++) {
        int32_t factor = final_factor(topic, &g_array_index(t->partitions, struct partition_assignment, i), targets);
        if (!topic_counts_have_factor(ret, factor))
            ret->other_factor = factor;
    }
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

/* A partition that moves has a replica that is not in sync. */
bool topic_definition_is_doubtful(struct mirror *m, const char *topic, const struct topic_counts *counts)
{
    g_autoptr(Bytes) moves = lookup_data(m, REASSIGN_PARTITIONS);
    if (bytes_error(moves) == 0)
        return false;
    g_autoptr(BrokerIds) in_sync = lookup_in_sync(m, topic, 0);
    return !in_sync || (int32_t)in_sync->n < counts->replication_factor;
}

/* Values are printed as a broker describes them, so that every source of a cluster gives the same bytes. */
static void append_config(GString *out, const struct config_entity *topic, GHashTable *config)
{
    g_autoptr(GPtrArray) keys = text_sorted_keys(config);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *stored = g_hash_table_lookup(config, key);
        g_autofree char *parsed = NULL;
        if (config_entity_def(topic, key))
            config_entity_parse_value(topic, key, stored, &parsed, NULL);
        json_append_string(g_string_append(out, i > 0 ? "," : ""), key);
        json_append_string(g_string_append_c(out, ':'), parsed ? parsed : stored);
    }
}

void topic_definition_append(
        GString *out, const struct dialect *d, const char *topic, const struct topic_counts *counts, GHashTable *config)
{
    bool is_first = out->str[out->len - 1] == '{';
    json_append_string(g_string_append(out, is_first ? "\n" : ",\n"), topic);
    g_string_append_printf(out, ":{\"partitions\":%d,", counts->partitions);
    if (counts->replication_factor > 0)
        g_string_append_printf(out, "\"replication_factor\":%d,", counts->replication_factor);
    g_string_append(out, "\"config\":{");
    append_config(out, &(struct config_entity){.kind = ENTITY_TOPIC, .name = (char *)topic, .dialect = *d}, config);
    g_string_append(out, "}}");
}
