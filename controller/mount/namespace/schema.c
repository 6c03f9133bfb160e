#include "controller/mount/namespace/schema.h"
#include <errno.h>
#include <string.h>
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/topic_documents.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"
#include "fs/base/explain.h"

bool schema_needs_value(const char *path)
{
    const struct path_row *row = path_row_of(path);
    return row->format != FORMAT_OPAQUE && !(row->flags & (PATH_DIRECTORY | PATH_MADE_NULL));
}

/* ---- names ---- */

static bool is_sequential_name(const char *prefix, const char *name)
{
    if (!g_str_has_prefix(name, prefix))
        return false;
    size_t digits = strlen(name + strlen(prefix));
    return digits <= 18 && strspn(name + strlen(prefix), "0123456789") == digits;
}

static const char *why_bad_name(enum name_rule rule, const char *name)
{
    int32_t id;
    switch (rule) {
    case NAME_ANY:
        return NULL;
    case NAME_TOPIC:
        return topic_name_why_bad(name);
    case NAME_PARTITION:
        return path_number(name, &id) ? NULL : "expected a partition number";
    case NAME_BROKER:
        return path_number(name, &id) ? NULL : "expected a broker id";
    case NAME_BROKER_OR_DEFAULT:
        return path_number(name, &id) || strcmp(name, "<default>") == 0 ? NULL : "expected a broker id or <default>";
    }
    return NULL;
}

int schema_check_name(const char *path, char **ret_why)
{
    const struct path_row *row = path_row_of(path);
    const char *name = path_name(path), *why = why_bad_name(row->name, name);
    if (row->sequential && !is_sequential_name(row->sequential, name))
        return explain(EINVAL, ret_why,
                "invalid name \"%s\": expected this directory's notification prefix %s, alone or followed by a "
                "sequence number",
                text_clip(name), row->sequential);
    return why ? explain(EINVAL, ret_why, "invalid name \"%s\": %s", text_clip(name), why) : 0;
}

bool schema_is_kept(const struct path_row *row, const char *path)
{
    return (row->flags & PATH_KEPT) && !why_bad_name(row->name, path_name(path));
}

char *schema_meant_path(const char *path)
{
    if (path_is_known(path))
        return NULL;
    g_autofree char *parent = path_parent(path), *name = g_strdelimit(g_strdup(path_name(path)), "-", '_');
    g_autofree char *same = path_join(parent, name), *plural = g_strconcat(same, "s", NULL);
    g_autofree char *singular = g_strndup(same, strlen(same) - (g_str_has_suffix(name, "s") && name[1]));
    const char *candidates[] = {same, plural, singular};
    for (size_t i = 0; i < G_N_ELEMENTS(candidates); i++)
        if (path_is_known(candidates[i]))
            return g_strdup(candidates[i]);
    return NULL;
}

/* ---- values ---- */

char *schema_why_needed(const char *path, bool data)
{
    const struct path_row *row = path_row_of(path);
    g_autofree char *word = name_shell_word(path + 1);
    if (!row->example)
        return g_strdup("this node cannot be empty: create it by writing a value");
    /* A topic's directory alone is no topic. */
    bool offers_mkdir = (row->flags & PATH_DIRECTORY) && !(row->flags & PATH_DATA_KEPT);
    return g_strdup_printf("this node cannot be empty%s. Write a value: echo '%s' > %s%s",
            offers_mkdir && !data ? ", unless mkdir creates it" : "", row->example, word, data ? "/.data" : "");
}

const cJSON *schema_find_unsupported(const char *path, const cJSON *doc, const struct bytes *stored, char **ret_why)
{
    const struct path_row *row = path_row_of(path);
    bool counts = stored && !(row->flags & PATH_REQUEST);
    g_autoptr(cJSON) accepted =
            (counts ? json_document_by(json_parse_with_nul, stored, NULL) : NULL) ?: cJSON_CreateObject();
    if (row->flags & PATH_ENTITY)
        cJSON_AddStringToObject(accepted, PATH_FIELD, path);
    return row->fields ? json_find_unsupported(doc, row->fields, accepted, ret_why) : NULL;
}

static int check_json(const struct dialect *d, const struct path_row *row, const char *text, size_t len,
        struct bytes **ret_stored, cJSON **ret_doc, char **ret_why)
{
    /* A principal with a NUL must not keep the other entries of its file from being edited. */
    cJSON *doc = (row->check_in == check_acl ? json_parse_with_nul : json_parse)(text, len, ret_why);
    if (!doc)
        return EINVAL;
    if (row->check == check_topic)
        topic_unquote_counts(doc);
    if (!(row->check ? row->check(doc, ret_why) : row->check_in(d, doc, ret_why))) {
        cJSON_Delete(doc);
        return EINVAL;
    }
    *ret_stored = bytes_new(text, len);
    if (ret_doc)
        *ret_doc = doc;
    else
        cJSON_Delete(doc);
    return 0;
}

/* An offset may be -1; 64 bits. */
static int check_number(const char *text, size_t len, struct bytes **ret_stored, char **ret_why)
{
    g_autofree char *number = g_strndup(text, len);
    const char *digits = number + (*number == '-');
    gint64 value;
    if (strlen(number) == len && g_ascii_isdigit(*digits) &&
            g_ascii_string_to_signed(number, 10, G_MININT64, G_MAXINT64, &value, NULL)) {
        *ret_stored = bytes_new(text, len);
        return 0;
    }
    return explain(EINVAL, ret_why, "\"%s\" is not a number", text_clip(number));
}

int schema_check_value(const struct dialect *d, const char *path, const struct bytes *value, struct bytes **ret_stored,
        cJSON **ret_doc, char **ret_why)
{
    const struct path_row *row = path_row_of(path);
    enum node_format format = row->format;
    size_t len = value->len;
    if (format != FORMAT_OPAQUE && len > 0 && value->data[len - 1] == '\n')
        len--;
    if (len > ZNODE_MAX_DATA)
        return explain(EFBIG, ret_why, "the value has %zu bytes; the limit for a znode is %d", len, ZNODE_MAX_DATA);
    switch (format) {
    case FORMAT_JSON:
        return check_json(d, row, value->data, len, ret_stored, ret_doc, ret_why);
    case FORMAT_NUMBER:
        return check_number(value->data, len, ret_stored, ret_why);
    case FORMAT_CONFIG:
    case FORMAT_OPAQUE:
        *ret_stored = bytes_new(value->data, len);
        return 0;
    }
    return EINVAL;
}
