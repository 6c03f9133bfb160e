#include "controller/mount/namespace/topic_documents.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/namespace/values.h"
#include "controller/mount/namespace/written_text.h"
#include "fs/base/json_reader.h"
#include "fs/base/text.h"

/* 32 MiB hold fewer topics as kafkafs prints them. A topic in a write takes about 1 KB of memory. */
enum { MAX_TOPICS = 650000 };

static bool keeps_topic(const cJSON *topic)
{
    return cJSON_IsFalse(cJSON_GetObjectItemCaseSensitive(topic, "delete"));
}

#define TOPIC_FIELDS FIELD("version partitions replication_factor config")
static const struct json_field document_fields[] = {FIELD("version topics"), {0}};
static const struct json_field fields_in_directory[] = {TOPIC_FIELDS, FIELD("delete"), {0}};
static const struct json_field fields_in_mount[] = {TOPIC_FIELDS,
        FIELD("delete", .only_if = keeps_topic, .advice = "only --apply reads it. In a mount, use admin/delete_topics"),
        {0}};

/* Returns the member that is wrong, or `doc` if one is missing, with a reason. Returns NULL if all is well. */
static const cJSON *find_bad_member(const cJSON *doc, char **ret_why)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(doc, "version");
    const cJSON *topics = cJSON_GetObjectItemCaseSensitive(doc, "topics");
    const cJSON *unsupported = json_find_unsupported(doc, document_fields, NULL, ret_why);
    if (unsupported)
        return unsupported;
    if (cJSON_GetArraySize(topics) > MAX_TOPICS) {
        *ret_why = g_strdup_printf("a document may have at most %d topics", MAX_TOPICS);
        return topics;
    }
    if (cJSON_IsObject(topics))
        return check_version(doc, 1, /* required= */ false, ret_why) ? NULL : version;
    *ret_why = g_strdup("topics: expected an object, such as {\"orders\":{\"partitions\":3}}");
    return topics ? topics : doc;
}

static void unquote_count(cJSON *count)
{
    int64_t number;
    if (!cJSON_IsString(count) || !json_decimal(count->valuestring, strlen(count->valuestring), 0, INT32_MAX, &number))
        return;
    g_clear_pointer(&count->valuestring, cJSON_free);
    count->type = cJSON_Number;
    cJSON_SetNumberHelper(count, (double)number);
}

void topic_unquote_counts(cJSON *topic)
{
    unquote_count(cJSON_GetObjectItemCaseSensitive(topic, "partitions"));
    unquote_count(cJSON_GetObjectItemCaseSensitive(topic, "replication_factor"));
}

static void quote_value(cJSON *value)
{
    g_autofree char *text = json_bare_text(value);
    if (!text)
        return;
    cJSON_free(value->valuestring);
    value->type = cJSON_String;
    value->valuestring = memcpy(cJSON_malloc(strlen(text) + 1), text, strlen(text) + 1);
}

/* Parses a document. It turns quoted counts into numbers, and the values of configs into strings. */
static cJSON *parse_json(const char *text, char **ret_why)
{
    cJSON *doc = json_read(text, strlen(text), JSON_OBJECT_COMMA, ret_why);
    const cJSON *topics = cJSON_GetObjectItemCaseSensitive(doc, "topics");
    for (cJSON *topic = topics ? topics->child : NULL; topic; topic = topic->next) {
        const cJSON *config = cJSON_GetObjectItemCaseSensitive(topic, "config");
        topic_unquote_counts(topic);
        for (cJSON *value = cJSON_IsObject(config) ? config->child : NULL; value; value = value->next)
            quote_value(value);
    }
    return doc;
}

char *topics_why_malformed(const char *written, size_t len)
{
    g_autoptr(Bytes) raw = bytes_new(written, len), text = written_text_clean(raw);
    g_autofree char *why = NULL;
    g_autoptr(cJSON) doc = json_read(text->data, text->len, JSON_OBJECT_COMMA, &why);
    if (doc)
        return NULL;
    g_autofree char *topic = json_key_before_fault(text->data, text->len, JSON_OBJECT_COMMA);
    if (topic)
        return g_strdup_printf("%s, in or after topic \"%s\"", why, text_clip(topic));
    return g_strconcat(why, "; a document looks like {\"topics\":{\"orders\":{\"partitions\":3}}}", NULL);
}

static bool parse_field(const cJSON *topic, const cJSON *field, struct create_topic *ret, char **ret_why)
{
    if (strcmp(field->string, "partitions") == 0) {
        ret->partitions = field->valueint;
        return check_int(topic, "", field->string, 1, INT32_MAX, ret_why);
    }
    if (strcmp(field->string, "replication_factor") == 0) {
        ret->replication_factor = field->valueint;
        return check_int(topic, "", field->string, 1, INT16_MAX, ret_why);
    }
    if (strcmp(field->string, "config") == 0) {
        ret->scope = SCOPE_DOCUMENT;
        return check_config(topic, /* quote= */ true, ret_why);
    }
    return strcmp(field->string, "version") != 0 || check_version(topic, 1, /* required= */ true, ret_why);
}

static bool parse_topic(
        const char *text, const cJSON *topic, GHashTable *deletions, struct create_topic *ret, char **ret_why)
{
    g_autofree char *why = g_strdup(topic_name_why_bad(topic->string));
    if (!why && !cJSON_IsObject(topic))
        why = g_strdup("expected an object, such as {\"partitions\":3}");
    const cJSON *field =
            why ? NULL : json_find_unsupported(topic, deletions ? fields_in_directory : fields_in_mount, NULL, &why);
    for (const cJSON *next = topic->child; next && !why; next = next->next)
        field = parse_field(topic, next, ret, &why) ? NULL : next;
    const cJSON *id = why ? NULL : cJSON_GetObjectItemCaseSensitive(topic, "delete");
    if (id && !keeps_topic(topic))
        g_hash_table_insert(deletions, g_strdup(topic->string), g_strdup(cJSON_IsString(id) ? id->valuestring : ""));
    if (!why)
        return true;
    g_autofree char *position = json_position(text, json_offset(field ? field : topic));
    return json_fail(ret_why, "%s: topic \"%s\": %s", position, text_clip(topic->string), why);
}

/* Drops the lists of throttled replicas, because they belong to the moves of one cluster and name its brokers. */
static void drop_throttled_replicas(const struct admin *a, const char *topic, GArray *config, struct plan *plan)
{
    for (guint i = config->len; i-- > 0;) {
        const struct config_edit *edit = &g_array_index(config, struct config_edit, i);
        if (!g_strv_contains(throttle_list_keys, edit->key))
            continue;
        g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
        g_autoptr(GHashTable) pairs = config_pairs_at(a->mirror, path);
        if (g_strcmp0(g_hash_table_lookup(pairs, edit->key), edit->value) != 0)
            plan_warn(plan, "%s: this file ignores %s. To set it, write to %s", topic, edit->key, path + 1);
        g_array_remove_index(config, i);
    }
}

static void clear_topic(void *item)
{
    struct create_topic *topic = item;
    g_free((char *)topic->name);
    g_array_unref((GArray *)topic->config);
}

GArray *topics_parse(const char *text, GHashTable *deletions, char **ret_why)
{
    g_autofree char *why = NULL;
    g_autoptr(cJSON) doc = parse_json(text, NULL);
    if (!doc) {
        *ret_why = topics_why_malformed(text, strlen(text)) ?: g_strdup("the text is not JSON");
        return NULL;
    }
    const cJSON *bad = find_bad_member(doc, &why);
    if (bad) {
        g_autofree char *position = json_position(text, json_offset(bad));
        *ret_why = g_strdup_printf("%s: %s", position, why);
        return NULL;
    }
    g_autoptr(GArray) topics = g_array_new(FALSE, FALSE, sizeof(struct create_topic));
    g_array_set_clear_func(topics, clear_topic);
    for (const cJSON *item = cJSON_GetObjectItemCaseSensitive(doc, "topics")->child; item; item = item->next) {
        struct create_topic topic = {.scope = SCOPE_KEYS};
        if (!parse_topic(text, item, deletions, &topic, ret_why))
            return NULL;
        GArray *config = config_edits_new();
        config_text_object(item, config);
        topic.name = g_strdup(item->string);
        topic.config = config;
        g_array_append_val(topics, topic);
    }
    return g_steal_pointer(&topics);
}

/* Refuses a document that a hosted cluster may lack the memory to compare. A comma stands for a value, and a brace for
 * a topic. Their costs are a fifth above the measured ones. */
static bool refuse_for_memory(const struct admin *a, const char *text, struct plan *ret)
{
    uint64_t needed = 0;
    for (const char *c = text; *c; c++)
        needed += *c == ',' ? 350 : *c == '{' ? 1050 : 0;
    if (!a->memory_limit || needed <= a->memory_limit())
        return false;
    plan_refuse(ret, ENOMEM,
            "nothing was changed: the document may need more memory than kafkafs can use. Write fewer topics at a "
            "time, or raise the limit of ulimit or of the container");
    return true;
}

static void plan_document(const struct admin *a, const char *text, enum if_existing mode, struct plan *ret)
{
    char *why = NULL;
    if (refuse_for_memory(a, text, ret))
        return;
    g_autoptr(GArray) wanted = topics_parse(text, NULL, &why);
    if (!wanted) {
        plan_refuse_with(ret, EINVAL, why);
        return;
    }
    for (guint i = 0; i < wanted->len; i++) {
        const struct create_topic *topic = &g_array_index(wanted, struct create_topic, i);
        if (mode == EXISTING_IS_UPDATED) {
            drop_throttled_replicas(a, topic->name, (GArray *)topic->config, ret);
        } else if (topic->partitions == 0) {
            plan_refuse(ret, EINVAL, "topic \"%s\": expected a number of partitions, such as {\"partitions\":3}",
                    topic->name);
            return;
        }
    }
    admin_apply_topics(a, (const struct create_topic *)(void *)wanted->data, wanted->len, mode, ret);
}

void plan_create_topics(const struct admin *a, const char *text, struct plan *ret)
{
    plan_document(a, text, EXISTING_IS_REFUSED, ret);
}

/* Plans a write to admin/topics. A document is applied as soon as its braces balance, so after an extra `}` the rest
 * comes as a second write. If that is refused, the reason says that the first part was applied. */
void plan_topics(const struct admin *a, const char *text, struct plan *ret)
{
    plan_document(a, text, EXISTING_IS_UPDATED, ret);
    if (ret->type == PLAN_REFUSE && ret->reason && a->write->request->follows_lines)
        plan_refuse(
                ret, ret->err, "the text began with a whole document, which was applied. In the rest: %s", ret->reason);
}
