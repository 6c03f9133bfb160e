#include "controller/program/repository/parse.h"

#include <string.h>
#include "controller/config/saved_secret.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/config_forms.h"
#include "controller/mount/namespace/config_text.h"
#include "controller/mount/namespace/password_text.h"
#include "controller/mount/namespace/schema.h"
#include "controller/mount/namespace/topic_documents.h"
#include "controller/mount/namespace/values.h"
#include "controller/mount/namespace/written_text.h"
#include "fs/base/json_reader.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define NO_PASSWORDS                                                                                                   \
    "--apply does not set or remove passwords. Keep them out of the directory, and write them to a mount"

enum { ACL_FILE_FLAGS = JSON_OBJECT_COMMA | JSON_ARRAY_COMMA | JSON_NUL };

/* Returns the text, or NULL after complaining. An empty file is an error, because a failed shell redirection leaves
 * one, which must not revoke anything. */
static struct bytes *read_text(const struct repository *r, const char *file, struct complaints *c)
{
    g_autoptr(Bytes) raw = repository_read(r, file, c);
    if (!raw)
        return NULL;
    g_autoptr(Bytes) text = written_text_clean(raw);
    g_autofree char *name = repository_subject(r, file);
    if (strlen(text->data) != text->len) {
        g_autofree char *why = written_text_why_refused(raw->data, raw->len);
        g_autofree char *position = json_position(text->data, strlen(text->data));
        complain(c, name, "%s: %s", position, why ? why : "the text has a NUL byte");
        return NULL;
    }
    if (strspn(text->data, " \t\n") == text->len) {
        complain(c, name, "the file is empty");
        return NULL;
    }
    return g_steal_pointer(&text);
}

static GHashTable *pairs_of(const GArray *edits)
{
    GHashTable *pairs = config_pairs(NULL);
    for (guint i = 0; i < edits->len; i++) {
        const struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        if (edit->op == CONFIG_SET)
            g_hash_table_replace(pairs, g_strdup(edit->key), g_strdup(edit->value));
    }
    return pairs;
}

static void add_topic(GHashTable *definitions, const struct create_topic *topic, GHashTable *deletions, char *origin,
        struct complaints *c)
{
    g_autofree char *path = path_join("/brokers/topics", topic->name);
    struct definition *d = definitions_add(definitions, path);
    d->origin = origin;
    d->topic_id = g_strdup(g_hash_table_lookup(deletions, topic->name));
    d->deletes = d->topic_id != NULL;
    if (d->deletes)
        return;
    d->counts = (struct topic_counts){.partitions = topic->partitions, .replication_factor = topic->replication_factor};
    if (topic->scope != SCOPE_DOCUMENT)
        return;
    definition_set_config(d, pairs_of(topic->config));
    if (g_hash_table_size(d->config) < topic->config->len)
        complaints_warn(c, origin, "the throttled replicas belong to the moves of one cluster, and are not compared");
}

/* Returns the subject for complaints about a topic. It lacks the topic's name if the file is reached through a link. */
static char *topic_origin(const struct repository *r, const char *topic, size_t line)
{
    g_autofree char *name = repository_name(r, TOPICS_FILE);
    if (g_hash_table_contains(r->links, TOPICS_FILE))
        return g_strdup_printf("%s: line %zu" THROUGH_A_LINK, name, line);
    return g_strdup_printf("topic %s (%s: line %zu)", topic, name, line);
}

GHashTable *repository_parse_topics(const struct repository *r, struct complaints *c)
{
    GHashTable *definitions = definitions_new();
    g_autofree char *name = repository_subject(r, TOPICS_FILE), *why = NULL;
    g_autoptr(Bytes) text = r->has_topics ? read_text(r, TOPICS_FILE, c) : NULL;
    g_autoptr(GHashTable) deletions = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_autoptr(GArray) topics = text ? topics_parse(text->data, deletions, &why) : NULL;
    if (why)
        complain(c, name, "%s", why);
    if (!topics)
        return definitions;
    g_autoptr(cJSON) doc = json_read(text->data, text->len, JSON_OBJECT_COMMA, NULL);
    size_t line = 1, offset = 0, next = 0;
    for (const cJSON *item = cJSON_GetObjectItemCaseSensitive(doc, "topics")->child; item; item = item->next) {
        for (; offset < json_offset(item); offset++)
            line += text->data[offset] == '\n';
        add_topic(definitions, &g_array_index(topics, struct create_topic, next++), deletions,
                topic_origin(r, item->string, line), c);
    }
    return definitions;
}

struct parsing {
    const struct dialect *dialect;
    struct definition *definition;
    const struct bytes *text;
    struct complaints *complaints;
};

/* Complains of the file, with the position of `item`. `item` is NULL if `why` already says where the fault is. */
static void reject(const struct parsing *p, const cJSON *item, const char *why)
{
    g_autofree char *position = item ? json_position(p->text->data, json_offset(item)) : NULL;
    complain(p->complaints, p->definition->origin, "%s%s%s", item ? position : "", item ? ": " : "", why);
}

/* Complains of a field that --apply would not carry out, and returns whether there is one. */
static bool reject_unsupported_field(const struct parsing *p, const cJSON *doc)
{
    g_autofree char *why = NULL;
    const cJSON *field = schema_find_unsupported(p->definition->path, doc, NULL, &why);
    if (field)
        reject(p, field, why);
    return field != NULL;
}

static char *string_field(const cJSON *object, const char *key)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, key));
}

/* Checks the entry and adds it to `acls`. An operation such as DESCRIBE_CONFIGS first gets the spelling of a znode. */
static bool read_acl_entry(const struct dialect *d, const cJSON *entry, GArray *acls, char **ret_why)
{
    const char *word = string_field(entry, "operation");
    struct acl acl = {string_field(entry, "principal"), string_field(entry, "host"),
            acl_text_operation(d, word ? word : ""), acl_permission_number(string_field(entry, "permissionType"))};
    if (acl.operation != 0)
        cJSON_SetValuestring(cJSON_GetObjectItemCaseSensitive(entry, "operation"), acl_operation_name(acl.operation));
    if (!check_acl_entry(d, entry, "", ret_why))
        return false;
    acls_add(acls, &acl);
    return true;
}

static void parse_acls(const struct parsing *p)
{
    g_autofree char *why = NULL;
    g_autoptr(GArray) acls = acls_decode(NULL);
    g_autoptr(cJSON) doc = json_read(p->text->data, p->text->len, ACL_FILE_FLAGS, &why);
    const cJSON *list = cJSON_GetObjectItemCaseSensitive(doc, "acls");
    if (reject_unsupported_field(p, doc))
        return;
    for (const cJSON *entry = cJSON_IsArray(list) ? list->child : NULL; entry; entry = entry->next) {
        if (!read_acl_entry(p->dialect, entry, acls, &why)) {
            reject(p, entry, why);
            return;
        }
    }
    if (acl_text_is_line(p->text->data, p->text->len)) {
        reject(p, NULL,
                "line 1: expected JSON, such as {\"version\":1,\"acls\":[{\"principal\":\"User:app\","
                "\"permissionType\":\"Allow\",\"operation\":\"Read\",\"host\":\"*\"}]}");
    } else if (!doc || !check_acl(p->dialect, doc, &why)) {
        reject(p, doc, why);
    } else {
        definition_set_acls(p->definition, g_steal_pointer(&acls));
    }
}

/* Checks the keys and values of a quota file in JSON. Files of key=value lines are checked while they are parsed. */
static void check_quota_document(
        const struct parsing *p, const struct config_entity *e, const cJSON *doc, const struct bytes *stored)
{
    g_autoptr(GHashTable) old = config_pairs(stored);
    for (const cJSON *item = cJSON_GetObjectItemCaseSensitive(doc, "config")->child; item; item = item->next) {
        g_autofree char *why = NULL, *value = g_strdup(item->valuestring);
        bool is_password = credential_mechanism(item->string) != 0;
        config_forms_read_rate(e, item->string, &value);
        if (!is_password && config_check_pair(e, old, item->string, value, &why) != 0)
            reject(p, item, why);
    }
}

/* Returns the first value in "config" that is not a string, or else `doc`, so that an error can give a position. */
static const cJSON *find_non_string_value(const cJSON *doc)
{
    const cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    for (const cJSON *item = config ? config->child : NULL; item; item = item->next)
        if (!cJSON_IsString(item))
            return item;
    return doc;
}

static void parse_quota(const struct parsing *p, struct mirror *tree)
{
    const char *path = p->definition->path;
    __attribute__((cleanup(config_entity_clear))) struct config_entity e = {0};
    g_autoptr(Bytes) stored = lookup_data(tree, path), document = NULL;
    g_autoptr(cJSON) doc = json_parse(p->text->data, p->text->len, NULL);
    g_autoptr(GArray) edits = config_edits_new();
    g_autofree char *why = NULL;
    g_autofree char *as_saved = stored ? g_strconcat(stored->data, "\n", NULL) : NULL;
    /* What Kafka has stored is valid, also with an address that the checks below refuse, such as [::1]. */
    if (g_strcmp0(p->text->data, as_saved) == 0) {
        definition_set_config(p->definition, config_pairs(stored));
        return;
    }
    if (reject_unsupported_field(p, doc))
        return;
    if (config_entity_parse(p->dialect, path + strlen("/config/"), &e, &why) != 0)
        reject(p, NULL, why);
    else if (config_text_whole(
                     p->dialect, path, stored, /* cluster_judges= */ false, p->text, edits, &document, &why) != 0)
        reject(p, find_non_string_value(doc), password_is_in(p->text->data, p->text->len) ? NO_PASSWORDS : why);
    else if (document)
        check_quota_document(p, &e, doc, stored);
    else if (edits->len == 0)
        reject(p, NULL, "the file is empty, except for comments");
    for (guint i = 0; !why && i < edits->len; i++) {
        struct config_edit *edit = &g_array_index(edits, struct config_edit, i);
        if (document)
            config_forms_read_rate(&e, edit->key, &edit->value);
        if (credential_mechanism(edit->key) != 0 && !saved_secret_is_placeholder(&e, edit->key, edit->value))
            reject(p, NULL, NO_PASSWORDS);
    }
    definition_set_config(p->definition, pairs_of(edits));
}

/* Complains unless the entry has the id of a topic that is not internal. The error gives the field to write. */
static void check_deletion(const struct definition *d, struct mirror *tree, struct complaints *c)
{
    char id[23];
    g_autoptr(TopicAssignment) t = topic_assignment_read(tree, path_name(d->path), NULL);
    bool is_id = uuid_canonical(d->topic_id, id) && strcmp(id, d->topic_id) == 0;
    if (lookup_is_internal(path_name(d->path)))
        complain(c, d->origin, "this is an internal topic of Kafka, which --apply does not delete");
    else if (t && !t->topic_id[0])
        complain(c, d->origin, "the cluster has no topic ids, which \"delete\" needs. Delete the topic in a mount");
    else if (t && !is_id) /* The id is the cluster's. Without a subject, THROUGH_A_LINK does not hide it. */
        complain(c, NULL, "%s: to delete this topic, write its id: \"delete\":\"%s\"", d->origin, t->topic_id);
    else if (!is_id)
        complain(c, d->origin, "\"delete\" needs the topic's id, but the cluster shows no such topic");
}

/* Returns the full path that a file with a shortened name has in PATH_FIELD, or NULL if that does not fit the name. */
static char *read_full_path(const struct repository *r, const char *file)
{
    __attribute__((cleanup(complaints_clear))) struct complaints ignored = {0};
    g_autoptr(Bytes) text = read_text(r, file, &ignored);
    g_autoptr(cJSON) doc = text ? json_read(text->data, text->len, ACL_FILE_FLAGS, NULL) : NULL;
    const char *path = string_field(doc, PATH_FIELD);
    return path && definition_has_file(path, file) ? g_strdup(path) : NULL;
}

GHashTable *repository_parse(const struct repository *r, struct mirror *tree, struct complaints *c)
{
    const struct dialect dialect = dialect_of(tree);
    GHashTable *definitions = repository_parse_topics(r, c);
    for (guint i = 0; i < r->files->len; i++) {
        const char *file = r->files->pdata[i], *why;
        g_autofree char *name = repository_name(r, file), *path = definition_path_of(tree, file, &why);
        if (!path && definition_file_is_shortened(file))
            path = read_full_path(r, file);
        g_autoptr(Bytes) text = path ? read_text(r, file, c) : NULL;
        if (!path)
            complain(c, name, "%s", why);
        if (!text)
            continue;
        const struct parsing p = {&dialect, definitions_add(definitions, path), text, c};
        p.definition->origin = repository_subject(r, file);
        if (p.definition->type == DEFINES_ACLS)
            parse_acls(&p);
        else
            parse_quota(&p, tree);
    }
    g_autoptr(GPtrArray) paths = text_sorted_keys(definitions);
    for (guint i = 0; i < paths->len; i++) {
        const struct definition *d = g_hash_table_lookup(definitions, paths->pdata[i]);
        if (ignored_paths_match(r->ignored, d->label))
            complain(c, d->origin, IGNORE_FILE " ignores this path: remove it, or take it back with a line !PATH");
        else if (d->deletes)
            check_deletion(d, tree, c);
    }
    return definitions;
}
