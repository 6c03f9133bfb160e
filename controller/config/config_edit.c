#include "controller/config/config_edit.h"

#include <errno.h>
#include <string.h>
#include "controller/config/document.h"
#include "controller/kafka/lookup.h"
#include "controller/config/requirements.h"
#include "controller/config/node_name.h"
#include "controller/config/saved_secret.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static void clear_edit(void *item)
{
    struct config_edit *e = item;
    g_free(e->key);
    g_free(e->value);
    g_free(e->credential);
}

GArray *config_edits_new(void)
{
    GArray *edits = g_array_new(FALSE, FALSE, sizeof(struct config_edit));
    g_array_set_clear_func(edits, clear_edit);
    return edits;
}

void config_edits_add(GArray *edits, enum config_op op, const char *key, const char *value)
{
    struct config_edit e = {op, g_strdup(key), g_strdup(value), NULL, false};
    g_array_append_val(edits, e);
}

static const struct config_edit *find_edit(const struct alter_config *op, const char *key)
{
    for (guint i = 0; op->edits && i < op->edits->len; i++)
        if (strcmp(g_array_index(op->edits, struct config_edit, i).key, key) == 0)
            return &g_array_index(op->edits, struct config_edit, i);
    return NULL;
}

bool config_removes_on_purpose(const struct alter_config *op, const char *key)
{
    const struct config_edit *edit = find_edit(op, key);
    return edit && edit->op == CONFIG_DELETE;
}

bool config_is_throttle(const struct config_entity *e, const char *key)
{
    return strstr(key, ".replication.throttled.") && config_entity_def(e, key);
}

const struct credential *config_credential(const struct alter_config *op, const char *key)
{
    const struct config_edit *edit = credential_mechanism(key) != 0 ? find_edit(op, key) : NULL;
    return edit ? edit->credential : NULL;
}

GHashTable *config_pairs(const struct bytes *stored)
{
    GHashTable *pairs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_autoptr(cJSON) doc = stored ? json_parse_as_kafka(stored->data, stored->len) : NULL;
    const cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    for (const cJSON *item = cJSON_IsObject(config) ? config->child : NULL; item; item = item->next) {
        char *json = cJSON_IsString(item) ? NULL : cJSON_PrintUnformatted(item);
        g_hash_table_replace(pairs, g_strdup(item->string), g_strdup(json ? json : item->valuestring));
        cJSON_free(json);
    }
    return pairs;
}

GHashTable *config_pairs_at(struct mirror *m, const char *path)
{
    g_autoptr(Bytes) data = lookup_data(m, path);
    return config_pairs(data);
}

GPtrArray *config_changed_keys(GHashTable *before, GHashTable *after)
{
    g_autoptr(GHashTable) changed = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTable *sides[] = {before, after};
    for (size_t i = 0; i < 2; i++) {
        GHashTableIter it;
        gpointer key, value;
        g_hash_table_iter_init(&it, sides[i]);
        while (g_hash_table_iter_next(&it, &key, &value))
            if (g_strcmp0(g_hash_table_lookup(sides[1 - i], key), value) != 0)
                g_hash_table_add(changed, key);
    }
    return text_sorted_keys(changed);
}

/* ---- merging ---- */

/* String.split(","), which drops empty items at the end, but not a text that is empty. */
static GPtrArray *split_list(const char *list)
{
    g_auto(GStrv) items = g_strsplit(list, ",", -1);
    GPtrArray *out = g_ptr_array_new_with_free_func(g_free);
    guint n = g_strv_length(items);
    while (n > 0 && !*items[n - 1])
        n--;
    for (guint i = 0; i < n; i++)
        g_ptr_array_add(out, g_strdup(items[i]));
    if (!*list)
        g_ptr_array_add(out, g_strdup(""));
    return out;
}

/* The list with the items of `change`, or without one occurrence of each (prepareIncrementalConfigs). */
static char *change_list(const char *list, const char *change, bool append)
{
    g_autoptr(GPtrArray) out = split_list(list), items = split_list(change);
    if (!*list)
        g_ptr_array_set_size(out, 0);
    guint n_old = out->len, at;
    for (guint i = 0; i < items->len; i++) {
        bool found = g_ptr_array_find_with_equal_func(out, items->pdata[i], g_str_equal, &at) && at < n_old;
        if (append && !found)
            g_ptr_array_add(out, g_strdup(items->pdata[i]));
        else if (!append && found)
            g_ptr_array_remove_index(out, at);
    }
    g_ptr_array_add(out, NULL);
    return g_strjoinv(",", (char **)out->pdata);
}

static void copy_pair(void *key, void *value, void *pairs)
{
    g_hash_table_replace(pairs, g_strdup(key), g_strdup(value));
}

GHashTable *config_merge(const struct config_entity *e, GHashTable *before, const struct alter_config *op)
{
    GHashTable *after = config_pairs(NULL);
    if (op->scope == SCOPE_KEYS)
        g_hash_table_foreach(before, copy_pair, after);
    for (guint i = 0; op->edits && i < op->edits->len; i++) {
        const struct config_edit *edit = &g_array_index(op->edits, struct config_edit, i);
        if (edit->op == CONFIG_SET) {
            bool same = g_strcmp0(g_hash_table_lookup(before, edit->key), edit->value) == 0; /* it keeps its form */
            g_hash_table_replace(after, g_strdup(edit->key),
                    same ? g_strdup(edit->value) : config_entity_stored_value(e, edit->key, edit->value));
        } else if (edit->op == CONFIG_DELETE) {
            g_hash_table_remove(after, edit->key);
        } else {
            const struct config_def *def = config_entity_def(e, edit->key);
            const char *old = g_hash_table_lookup(after, edit->key);
            old = old ? old : def && def->value ? def->value : "";
            g_hash_table_replace(after, g_strdup(edit->key), change_list(old, edit->value, edit->op == CONFIG_APPEND));
        }
    }
    return after;
}

/* ---- validation ---- */

int config_check_pair(
        const struct config_entity *e, GHashTable *before, const char *key, const char *value, char **ret_why)
{
    if (g_strcmp0(g_hash_table_lookup(before, key), value) == 0)
        return 0;
    if (saved_secret_is_placeholder(e, key, value) && config_entity_parse_value(e, key, value, NULL, NULL) != 0) {
        g_autofree char *advice = saved_secret_advice(e, key);
        return explain(EINVAL, ret_why, "%s", advice);
    }
    return *key ? -config_entity_parse_value(e, key, value, NULL, ret_why) : explain(EINVAL, ret_why, "a key is empty");
}

int config_check(const struct config_entity *e, GHashTable *before, GHashTable *after, char **ret_why)
{
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, after);
    while (g_hash_table_iter_next(&it, &key, &value))
        if (config_check_pair(e, before, key, value, ret_why) != 0)
            return EINVAL;
    const char *why = e->kind == ENTITY_TOPIC ? requirements_of_topic(after) : NULL;
    return why && !requirements_of_topic(before) ? explain(EINVAL, ret_why, "%s", why) : 0;
}

/* ---- the stored form ---- */

/* The `config` object of a stored document; NULL if the document is not valid. */
static cJSON *config_object(cJSON *doc)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(doc, "version");
    cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    int64_t one;
    if (!cJSON_IsObject(doc) || (version && !json_integer(version, 1, 1, &one)))
        return NULL;
    if (!config)
        return cJSON_AddObjectToObject(doc, "config");
    for (const cJSON *item = config->child; item; item = item->next)
        if (!cJSON_IsString(item))
            return NULL;
    return cJSON_IsObject(config) ? config : NULL;
}

bool config_is_well_formed(const struct bytes *stored)
{
    if (!stored || stored->len == 0)
        return true;
    g_autoptr(cJSON) doc = json_parse(stored->data, stored->len, NULL);
    return cJSON_GetObjectItemCaseSensitive(doc, "version") && config_object(doc);
}

static struct bytes *patch(const struct bytes *stored, GHashTable *after, const GArray *edits)
{
    g_autoptr(cJSON) doc = json_parse(stored->data, stored->len, NULL);
    cJSON *config = config_object(doc);
    for (guint i = 0; config && edits && i < edits->len; i++) {
        const char *key = g_array_index(edits, struct config_edit, i).key, *value = g_hash_table_lookup(after, key);
        if (!value)
            cJSON_DeleteItemFromObjectCaseSensitive(config, key);
        else if (cJSON_GetObjectItemCaseSensitive(config, key))
            cJSON_ReplaceItemInObjectCaseSensitive(config, key, cJSON_CreateString(value));
        else
            cJSON_AddStringToObject(config, key, value);
    }
    return config ? document_print(doc) : NULL;
}

int config_encode(const struct dialect *d, const struct bytes *stored, GHashTable *after, const struct alter_config *op,
        struct bytes **ret, char **ret_why)
{
    bool keeps_form = !d->canonical;
    bool patches = keeps_form && op->scope == SCOPE_KEYS && stored && stored->len > 0;
    g_autoptr(Bytes) value = keeps_form && op->document ? bytes_ref(op->document)
                             : patches                  ? patch(stored, after, op->edits)
                                                        : config_entity_encode(after);
    if (!value)
        return explain(EINVAL, ret_why,
                "cannot change one key, because the stored value is not a version 1 JSON document with string values: "
                "replace the whole value with >");
    if (value->len > ZNODE_MAX_DATA)
        return explain(EFBIG, ret_why, "the value would have more than %d bytes", ZNODE_MAX_DATA);
    *ret = g_steal_pointer(&value);
    return 0;
}

char *config_encoded_path(const struct dialect *d, const char *path)
{
    if (!path_is_under(path, "/config/users") && !path_is_under(path, "/config/clients"))
        return NULL;
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    for (char **name = names; *name; name++) {
        g_autofree char *typed = *name;
        *name = quota_typed_node(d, typed);
    }
    g_autofree char *encoded = g_strjoinv("/", names);
    return strcmp(encoded, path) != 0 ? g_steal_pointer(&encoded) : NULL;
}

bool config_edits_set_keys(const GArray *edits)
{
    for (guint i = 0; edits && i < edits->len; i++)
        if (g_array_index(edits, struct config_edit, i).op != CONFIG_DELETE)
            return true;
    return false;
}
