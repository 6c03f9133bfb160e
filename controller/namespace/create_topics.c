/* The document of `admin/create_topics`. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/kafka/json.h"
#include "controller/namespace/state_actions.h"
#include "controller/namespace/topic_actions.h"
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
