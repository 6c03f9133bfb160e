/* The documents that are written to `admin/create_topics` and `admin/topics`. */
#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/json.h"
#include "controller/moves/throttle_ledger.h"
#include "controller/namespace/config_text.h"
#include "controller/namespace/state_actions.h"
#include "controller/namespace/topic_actions.h"
#include "controller/namespace/values.h"
#include "controller/namespace/written_text.h"
#include "fs/base/text.h"

static bool check_document(const cJSON *doc, char **ret_why)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(doc, "version");
    int64_t number;
    if (!cJSON_IsObject(cJSON_GetObjectItemCaseSensitive(doc, "topics")))
        return json_fail(ret_why, "topics: expected an object, such as {\"orders\":{\"partitions\":3}}");
    for (const cJSON *item = doc->child; item; item = item->next) /* it could be meant as a default for all */
        if (item != version && strcmp(item->string, "topics") != 0)
            return json_fail(ret_why, "%s: expected version or topics", text_clip(item->string));
    return !version || json_integer(version, 1, 1, &number) || json_fail(ret_why, "version must be 1");
}

/* ---- admin/create_topics ---- */

void plan_create_topics(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *why = NULL;
    g_autoptr(cJSON) doc = json_parse(text, strlen(text), &why);
    g_autoptr(GArray) ops = g_array_new(FALSE, FALSE, sizeof(struct create_topic));
    g_autoptr(GPtrArray) configs = g_ptr_array_new_with_free_func((GDestroyNotify)g_array_unref);
    if (!doc || !check_document(doc, &why)) {
        plan_refuse(ret, EINVAL, "%s%s", why, doc ? "" : "; expected " NO_TOPICS_DOCUMENT " with the topics in it");
        return;
    }
    for (cJSON *item = cJSON_GetObjectItemCaseSensitive(doc, "topics")->child; item; item = item->next) {
        struct create_topic op;
        GArray *config = config_edits_new();
        g_ptr_array_add(configs, config);
        int err = topic_parse_counts(item->string, item, config, &op, &why);
        if (err != 0) {
            plan_refuse(ret, err, "topic \"%s\": %s", text_clip(item->string), why);
            return;
        }
        g_array_append_val(ops, op);
    }
    if (ops->len > 0)
        admin_create_topics(a, &g_array_index(ops, struct create_topic, 0), ops->len, ret);
    else
        ret->type = PLAN_NOTHING;
}

/* ---- admin/topics ---- */

enum { TOPIC_DEPTH = 2 }; /* in struct json_key */

/* Returns where a key is, such as "line 2, column 11". `path` has the keys that lead to it, and ends with NULL. */
static char *position_of(const char *text, const char *const *path)
{
    g_autoptr(GArray) keys = json_list_keys(text, strlen(text));
    size_t offset = 0;
    int found = 0;
    for (guint i = 0; i < keys->len && path[found]; i++) {
        const struct json_key *key = &g_array_index(keys, struct json_key, i);
        if (key->depth == found + 1 && strcmp(key->name, path[found]) == 0) {
            offset = key->offset;
            found++;
        }
    }
    return json_position(text, offset);
}

char *topics_why_malformed(const char *written, size_t len)
{
    g_autoptr(Bytes) raw = bytes_new(written, len), text = written_text_clean(raw);
    g_autofree char *why = NULL;
    g_autoptr(cJSON) doc = json_parse(text->data, text->len, &why);
    if (doc)
        return NULL;
    g_autoptr(GArray) keys = json_list_keys(text->data, text->len);
    for (guint i = keys->len; i-- > 0;) {
        const struct json_key *key = &g_array_index(keys, struct json_key, i);
        if (key->depth == TOPIC_DEPTH)
            return g_strdup_printf("%s, in or after topic \"%s\"", why, text_clip(key->name));
    }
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
    if (strcmp(field->string, "version") == 0)
        return check_version(topic, 1, /* required= */ true, ret_why);
    return json_fail(ret_why, "%s: expected partitions, replication_factor or config", text_clip(field->string));
}

/* Refuses the plan and returns false if the topic's entry is malformed. */
static bool parse_topic(const char *text, const cJSON *topic, struct create_topic *ret, struct plan *plan)
{
    g_autofree char *why = g_strdup(topic_name_why_bad(topic->string));
    if (!why && !cJSON_IsObject(topic))
        why = g_strdup("expected an object, such as {\"partitions\":3}");
    const cJSON *field = why ? NULL : topic->child;
    while (field && parse_field(topic, field, ret, &why))
        field = field->next;
    if (!why)
        return true;
    g_autofree char *position =
            position_of(text, (const char *[]){"topics", topic->string, field ? field->string : NULL, NULL});
    plan_refuse(plan, EINVAL, "%s: topic \"%s\": %s", position, text_clip(topic->string), why);
    return false;
}

/* These keys belong to the moves of one cluster, and name its brokers. */
static void drop_throttled_replicas(const struct admin *a, const char *topic, GArray *config, struct plan *plan)
{
    for (guint i = config->len; i-- > 0;) {
        const struct config_edit *edit = &g_array_index(config, struct config_edit, i);
        if (!g_strv_contains(throttle_list_keys, edit->key))
            continue;
        g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
        g_autoptr(Bytes) stored = lookup_data(a->mirror, path);
        g_autoptr(GHashTable) pairs = config_pairs(stored);
        if (g_strcmp0(g_hash_table_lookup(pairs, edit->key), edit->value) != 0)
            plan_warn(plan, "%s: this file ignores %s. To set it, write to %s", topic, edit->key, path + 1);
        g_array_remove_index(config, i);
    }
}

static const char *find_bad_member(const cJSON *doc)
{
    if (!cJSON_IsObject(doc) || !doc->child)
        return NULL;
    for (const cJSON *item = doc->child; item; item = item->next)
        if (strcmp(item->string, "topics") == 0 ? !cJSON_IsObject(item) : strcmp(item->string, "version") != 0)
            return item->string;
    return "version";
}

static void plan_document(const struct admin *a, const char *text, struct plan *ret)
{
    g_autofree char *why = NULL;
    g_autoptr(cJSON) doc = json_parse(text, strlen(text), NULL);
    if (!doc) {
        plan_refuse_with(ret, EINVAL, topics_why_malformed(text, strlen(text)));
        return;
    }
    if (!check_document(doc, &why)) {
        g_autofree char *position = position_of(text, (const char *[]){find_bad_member(doc), NULL});
        plan_refuse(ret, EINVAL, "%s: %s", position, why);
        return;
    }
    g_autoptr(GArray) wanted = g_array_new(FALSE, FALSE, sizeof(struct create_topic));
    g_autoptr(GPtrArray) configs = g_ptr_array_new_with_free_func((GDestroyNotify)g_array_unref);
    for (const cJSON *item = cJSON_GetObjectItemCaseSensitive(doc, "topics")->child; item; item = item->next) {
        GArray *config = config_edits_new();
        struct create_topic topic = {.name = item->string, .config = config, .scope = SCOPE_KEYS};
        g_ptr_array_add(configs, config);
        if (!parse_topic(text, item, &topic, ret))
            return;
        config_text_object(item, config);
        drop_throttled_replicas(a, topic.name, config, ret);
        g_array_append_val(wanted, topic);
    }
    admin_apply_topics(a, (const struct create_topic *)(void *)wanted->data, wanted->len, ret);
}

/* A document is applied as soon as it is complete, which a surplus brace can make it before the writer has ended. */
void plan_topics(const struct admin *a, const char *text, struct plan *ret)
{
    plan_document(a, text, ret);
    if (ret->type == PLAN_REFUSE && ret->reason && a->write->request->follows_lines)
        plan_refuse(
                ret, ret->err, "the text began with a whole document, which was applied. In the rest: %s", ret->reason);
}
