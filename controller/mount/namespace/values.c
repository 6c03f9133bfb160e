#include "controller/mount/namespace/values.h"
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include "controller/kafka/znodes.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* Each election adds one to an epoch. A value that leaves no room for them is a mistake. */
#define ELECTIONS_LEFT 1000

bool bad_value(char **ret_why, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    *ret_why = g_strdup_vprintf(fmt, args);
    va_end(args);
    return false;
}

char *shown_item(const cJSON *item)
{
    if (cJSON_IsNumber(item) && item->valuestring) /* cJSON would round it, or print 1.0 as 1. */
        return g_strdup(text_clip(item->valuestring));
    char *text = cJSON_PrintUnformatted(item);
    char *shown = g_strdup(text_clip(text));
    cJSON_free(text);
    return shown;
}

bool check_object(const cJSON *doc, char **ret_why)
{
    if (cJSON_IsObject(doc))
        return true;
    g_autofree char *shown = shown_item(doc);
    return bad_value(ret_why, "%s is not a JSON object", shown);
}

bool check_version(const cJSON *doc, int max, bool required, char **ret_why)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(doc, "version");
    int64_t value;
    if (!version && !required)
        return true;
    if (!version)
        return bad_value(ret_why, "version is missing");
    if (json_integer(version, 1, max, &value))
        return true;
    g_autofree char *shown = shown_item(version);
    const char *hint = cJSON_IsString(version) ? " (a number, without quotes)" : "";
    if (max == 1)
        return bad_value(ret_why, "version: expected 1, not %s", shown);
    return bad_value(ret_why, "version: %s is not supported; expected 1 to %d%s", shown, max, hint);
}

bool check_int(const cJSON *object, const char *where, const char *key, int64_t min, int64_t max, char **ret_why)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, key);
    int64_t value;
    if (!item)
        return bad_value(ret_why, "%s%s is missing", where, key);
    if (json_integer(item, min, max, &value))
        return true;
    g_autofree char *shown = shown_item(item);
    return bad_value(ret_why, "%s%s: %s is not an integer from %" PRId64 " to %" PRId64, where, key, shown, min, max);
}

bool check_string(const cJSON *object, const char *where, const char *key, char **ret_why)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, key);
    if (!item)
        return bad_value(ret_why, "%s%s is missing", where, key);
    if (cJSON_IsString(item))
        return true;
    g_autofree char *shown = shown_item(item);
    return bad_value(ret_why, "%s%s: %s is not a string", where, key, shown);
}

bool check_broker_ids(const cJSON *list, const char *where, bool may_be_empty, GArray **ret_sorted, char **ret_why)
{
    enum { MAX_REPLICAS = 1000 }; /* No cluster has more brokers, and the work grows with the square of a list. */
    if (!cJSON_IsArray(list)) {
        g_autofree char *shown = shown_item(list);
        return bad_value(ret_why, "%s: %s is not a list of broker ids", where, shown);
    }
    if (cJSON_GetArraySize(list) > MAX_REPLICAS)
        return bad_value(ret_why, "%s: the list has %d entries, and a partition can have at most %d replicas", where,
                cJSON_GetArraySize(list), MAX_REPLICAS);
    g_autoptr(GArray) ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
    {
        int64_t id;
        if (!json_integer(item, 0, INT32_MAX, &id)) {
            g_autofree char *shown = shown_item(item);
            return bad_value(ret_why, "%s[%u]: %s is not a broker id (a non-negative integer)", where, ids->len, shown);
        }
        int32_t id32 = (int32_t)id;
        g_array_append_val(ids, id32);
    }
    if (ids->len == 0 && !may_be_empty)
        return bad_value(ret_why, "%s: the list is empty", where);
    g_array_sort(ids, id_compare);
    for (guint i = 1; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        if (id == g_array_index(ids, int32_t, i - 1))
            return bad_value(ret_why, "%s: broker %" PRId32 " is repeated", where, id);
    }
    if (ret_sorted)
        *ret_sorted = g_steal_pointer(&ids);
    return true;
}

/* ---- topics ---- */

static bool contains_id(GArray *sorted, int32_t id)
{
    return g_array_binary_search(sorted, &id, id_compare, NULL);
}

/* Every id of `list`, which is sorted, is in `replicas`. */
static bool check_part_of(GArray *list, const cJSON *replicas, const char *where, char **ret_why)
{
    g_autoptr(GArray) all = NULL;
    if (!check_broker_ids(replicas, where, /* may_be_empty= */ false, &all, ret_why))
        return false;
    for (guint i = 0; i < list->len; i++) {
        int32_t id = g_array_index(list, int32_t, i);
        if (!contains_id(all, id))
            return bad_value(ret_why, "%s: broker %" PRId32 " is not among the partition's replicas", where, id);
    }
    return true;
}

/* adding_replicas, removing_replicas: of partitions that exist, and part of their replicas. `by_name`: the lists of
 * "partitions" by their keys. */
static bool check_moving(const cJSON *doc, const char *key, GHashTable *by_name, char **ret_why)
{
    const cJSON *moving = cJSON_GetObjectItemCaseSensitive(doc, key), *list;
    if (!moving)
        return true;
    if (!cJSON_IsObject(moving)) {
        g_autofree char *shown = shown_item(moving);
        return bad_value(ret_why, "%s: %s is not an object of partitions", key, shown);
    }
    cJSON_ArrayForEach(list, moving)
    {
        g_autofree char *where = g_strdup_printf("%s[\"%s\"]", key, text_clip(list->string));
        const cJSON *replicas = g_hash_table_lookup(by_name, list->string);
        g_autoptr(GArray) ids = NULL;
        if (!replicas)
            return bad_value(ret_why, "%s: this partition is not listed in \"partitions\"", where);
        if (!check_broker_ids(list, where, /* may_be_empty= */ true, &ids, ret_why) ||
                !check_part_of(ids, replicas, where, ret_why))
            return false;
    }
    return true;
}

/* Fills `by_name` with the lists by their keys. */
static bool check_partitions(const cJSON *partitions, GHashTable *by_name, char **ret_why)
{
    const cJSON *list;
    if (!partitions)
        return bad_value(ret_why, "partitions is missing");
    if (!cJSON_IsObject(partitions)) {
        g_autofree char *shown = shown_item(partitions);
        return bad_value(ret_why, "partitions: %s is not an object of partitions", shown);
    }
    cJSON_ArrayForEach(list, partitions)
    {
        int32_t id;
        const char *name = text_clip(list->string);
        g_autofree char *where = g_strdup_printf("partitions[\"%s\"]", name);
        if (!path_number(list->string, &id))
            return bad_value(ret_why, "%s: \"%s\" is not a partition number", where, name);
        if (!check_broker_ids(list, where, /* may_be_empty= */ false, NULL, ret_why))
            return false;
        g_hash_table_insert(by_name, list->string, (gpointer)list);
    }
    return true;
}

static bool check_counts(const cJSON *doc, char **ret_why)
{
    return check_int(doc, "", "partitions", 1, INT32_MAX, ret_why) &&
           (!cJSON_GetObjectItemCaseSensitive(doc, "replication_factor") ||
                   check_int(doc, "", "replication_factor", 1, INT16_MAX, ret_why)) &&
           check_config(doc, /* quote= */ true, ret_why);
}

bool topic_has_counts(const cJSON *doc)
{
    const cJSON *partitions = cJSON_GetObjectItemCaseSensitive(doc, "partitions");
    return cJSON_IsNumber(partitions) || cJSON_IsString(partitions);
}

static bool lacks_counts(const cJSON *doc)
{
    return !topic_has_counts(doc);
}

const struct json_field topic_fields[] = {FIELD("version partitions"),
        FIELD("replication_factor config", .only_if = topic_has_counts,
                .advice = "config and replication_factor are ignored with an explicit assignment. Give a partition "
                          "count, or write to config/topics"),
        FIELD("topic_id adding_replicas removing_replicas", .only_if = lacks_counts), {0}};

bool check_topic(const cJSON *doc, char **ret_why)
{
    if (topic_has_counts(doc))
        return check_counts(doc, ret_why);
    if (!check_object(doc, ret_why) || !check_version(doc, 3, /* required= */ false, ret_why))
        return false;
    g_autoptr(GHashTable) by_name = g_hash_table_new(g_str_hash, g_str_equal);
    if (!check_partitions(cJSON_GetObjectItemCaseSensitive(doc, "partitions"), by_name, ret_why) ||
            !check_moving(doc, "adding_replicas", by_name, ret_why) ||
            !check_moving(doc, "removing_replicas", by_name, ret_why))
        return false;
    const cJSON *id = cJSON_GetObjectItemCaseSensitive(doc, "topic_id");
    if (!id || (cJSON_IsString(id) && uuid_valid(id->valuestring)))
        return true;
    g_autofree char *shown = shown_item(id);
    return bad_value(ret_why, "topic_id: %s is not a topic id (22 characters of URL-safe base64)", shown);
}

bool check_partition_state(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 1, /* required= */ false, ret_why) ||
            !check_int(doc, "", "leader", -1, INT32_MAX, ret_why) ||
            !check_int(doc, "", "leader_epoch", 0, INT32_MAX - ELECTIONS_LEFT, ret_why) ||
            !check_int(doc, "", "controller_epoch", 0, INT32_MAX, ret_why))
        return false;
    const cJSON *isr = cJSON_GetObjectItemCaseSensitive(doc, "isr");
    if (!isr)
        return bad_value(ret_why, "isr is missing");
    g_autoptr(GArray) members = NULL;
    if (!check_broker_ids(isr, "isr", /* may_be_empty= */ false, &members, ret_why))
        return false;
    int32_t leader = (int32_t)cJSON_GetObjectItemCaseSensitive(doc, "leader")->valuedouble;
    if (leader >= 0 && !contains_id(members, leader))
        return bad_value(ret_why, "leader: broker %" PRId32 " is not in the isr", leader);
    return !cJSON_GetObjectItemCaseSensitive(doc, "leader_recovery_state") ||
           check_int(doc, "", "leader_recovery_state", 0, 1, ret_why);
}

/* ---- lists of partitions ---- */

/* `entries[i]` has a topic and a partition that no earlier one has. */
static bool check_entry(const cJSON *entry, int i, GHashTable *seen, char **ret_why)
{
    char where[32];
    g_snprintf(where, sizeof(where), "partitions[%d].", i);
    if (!cJSON_IsObject(entry)) {
        g_autofree char *shown = shown_item(entry);
        return bad_value(ret_why, "partitions[%d]: %s is not an object", i, shown);
    }
    if (!check_string(entry, where, "topic", ret_why) || !check_int(entry, where, "partition", 0, INT32_MAX, ret_why))
        return false;
    const char *topic = cJSON_GetObjectItemCaseSensitive(entry, "topic")->valuestring;
    const char *bad_name = topic_name_why_bad(topic);
    if (bad_name)
        return bad_value(ret_why, "%stopic: \"%s\": %s", where, text_clip(topic), bad_name);
    int partition = (int)cJSON_GetObjectItemCaseSensitive(entry, "partition")->valuedouble;
    if (!g_hash_table_add(seen, g_strdup_printf("%s-%d", topic, partition)))
        return bad_value(ret_why, "partitions[%d]: partition %d of topic %s is listed twice", i, partition, topic);
    return true;
}

static bool check_entries(const cJSON *doc, bool with_replicas, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 1, /* required= */ false, ret_why))
        return false;
    const cJSON *entries = cJSON_GetObjectItemCaseSensitive(doc, "partitions"), *entry;
    if (!entries)
        return bad_value(ret_why, "partitions is missing");
    if (!cJSON_IsArray(entries)) {
        g_autofree char *shown = shown_item(entries);
        return bad_value(ret_why, "partitions: %s is not a list", shown);
    }
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    int i = 0;
    cJSON_ArrayForEach(entry, entries)
    {
        if (!check_entry(entry, i, seen, ret_why))
            return false;
        const cJSON *replicas = cJSON_GetObjectItemCaseSensitive(entry, "replicas");
        char where[48];
        g_snprintf(where, sizeof(where), "partitions[%d].replicas", i);
        if (with_replicas && !replicas)
            return bad_value(ret_why, "%s is missing", where);
        if (with_replicas && !check_broker_ids(replicas, where, /* may_be_empty= */ false, NULL, ret_why))
            return false;
        i++;
    }
    return true;
}

bool check_deletions(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 1, /* required= */ false, ret_why))
        return false;
    const cJSON *topics = cJSON_GetObjectItemCaseSensitive(doc, "topics"), *topic;
    if (!topics)
        return bad_value(ret_why, "topics is missing");
    if (!cJSON_IsArray(topics) || cJSON_GetArraySize(topics) == 0) {
        g_autofree char *shown = shown_item(topics);
        return bad_value(ret_why, "topics: expected a non-empty list of topic names, not %s", shown);
    }
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    int i = 0;
    cJSON_ArrayForEach(topic, topics)
    {
        const char *name = cJSON_GetStringValue(topic),
                   *bad_name = name ? topic_name_why_bad(name) : "expected a string";
        if (bad_name) {
            g_autofree char *shown = shown_item(topic);
            return bad_value(ret_why, "topics[%d]: %s: %s", i, shown, bad_name);
        }
        if (!g_hash_table_add(seen, (gpointer)name))
            return bad_value(ret_why, "topics[%d]: topic %s is listed twice", i, name);
        i++;
    }
    return true;
}

bool check_reassignment(const cJSON *doc, char **ret_why)
{
    return check_entries(doc, /* with_replicas= */ true, ret_why);
}

bool check_partition_list(const cJSON *doc, char **ret_why)
{
    return check_entries(doc, /* with_replicas= */ false, ret_why);
}
