/* `tables/acls`, from the tree. */
#include <errno.h>
#include <string.h>
#include "controller/readers/fields.h"
#include "controller/state/files.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static const char *text_of(const cJSON *entry, const char *key)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(entry, key)) ?: "";
}

/* `entry` NULL: the file cannot be parsed. */
static void append_entry(GString *out, const char *path, const cJSON *entry)
{
    g_autofree char *file = name_encode_path(path);
    append_encoded(out, file + 1, strchr(file, ' ') ? "% " : "");
    g_string_append_c(out, ' ');
    append_field(out, text_of(entry, "permissionType"), " ");
    append_field(out, text_of(entry, "operation"), " ");
    append_encoded(out, *text_of(entry, "host") ? text_of(entry, "host") : "-", " ");
    g_string_append_c(out, ' ');
    append_encoded(out, *text_of(entry, "principal") ? text_of(entry, "principal") : "-", ""); /* it may have spaces */
    g_string_append_c(out, '\n');
}

static void append_resource(struct state_file *f, const char *path, const struct bytes *data)
{
    g_autoptr(cJSON) document = bytes_error(data) == 0 ? json_parse_as_kafka(data->data, data->len) : NULL;
    const cJSON *entries = cJSON_GetObjectItemCaseSensitive(document, "acls");
    if (!cJSON_IsArray(entries)) {
        query_fail(f->query, EIO, "%s cannot be read", path);
        query_tolerate(f->query, "entries");
        append_entry(f->text, path, NULL);
        return;
    }
    for (const cJSON *entry = entries->child; entry; entry = entry->next)
        append_entry(f->text, path, entry);
}

/* The resources are `depth` levels below `path`. */
static void append_below(struct state_file *f, const char *path, int depth)
{
    if (f->query->failure.err != 0)
        return;
    g_autoptr(Bytes) data = lookup_data(f->query->tree, path);
    g_autoptr(GPtrArray) names = depth > 0 ? mirror_children(f->query->tree, path) : NULL;
    if (depth == 0 && data && (data->len > 0 || bytes_error(data) != 0))
        append_resource(f, path, data);
    else if (bytes_error(data) != 0)
        query_fail(f->query, bytes_error(data), "depends on %s, which cannot be read", path);
    else if (data && data->len == 0 && mirror_exists(f->query->tree, DIALECT_ORIGIN))
        query_fail(f->query, EACCES, "depends on %s, which could not be read when the dump was made", path);
    if (names)
        g_ptr_array_sort(names, text_compare);
    for (guint k = 0; names && k < names->len; k++) {
        g_autofree char *child = path_join(path, names->pdata[k]);
        append_below(f, child, depth - 1);
    }
}

void read_acls_table(struct state_file *f)
{
    if (mirror_exists(f->query->tree, DIALECT_ORIGIN) && !mirror_exists(f->query->tree, "/kafka-acl"))
        query_fail(f->query, EOPNOTSUPP, "the dump has left out /kafka-acl");
    append_below(f, "/kafka-acl", 2);
    append_below(f, "/kafka-acl-extended", 3);
}
