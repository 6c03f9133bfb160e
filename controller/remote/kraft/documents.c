#include "controller/remote/kraft/documents.h"

#include <string.h>
#include "controller/config/node_name.h"
#include "fs/tree/path.h"

static void free_document(gpointer p)
{
    struct document *doc = p;
    bytes_unref(doc->data);
    if (doc->parts)
        g_hash_table_unref(doc->parts);
    g_free(doc);
}

void documents_init(struct documents *d)
{
    d->by_path = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_document);
    d->touched = NULL;
}

void documents_clear(struct documents *d)
{
    g_clear_pointer(&d->by_path, g_hash_table_unref);
    g_clear_pointer(&d->touched, g_hash_table_unref);
}

void documents_touch(struct documents *d, char *path)
{
    if (d->touched)
        g_hash_table_add(d->touched, path);
    else
        g_free(path);
}

static struct document *change(struct documents *d, const char *path, struct stamp at)
{
    struct document *doc = g_hash_table_lookup(d->by_path, path);
    if (!doc) {
        doc = g_new0(struct document, 1);
        doc->created = at;
        g_hash_table_insert(d->by_path, g_strdup(path), doc);
    }
    doc->changed = at;
    doc->data = bytes_unref(doc->data);
    documents_touch(d, g_strdup(path));
    return doc;
}

struct document *document_set(struct documents *d, const char *path, struct bytes *data, struct stamp at)
{
    struct document *doc = change(d, path, at);
    doc->data = data;
    return doc;
}

void document_set_part(
        struct documents *d, const char *path, join_parts *join, const char *part, const char *value, struct stamp at)
{
    if (!value && !g_hash_table_contains(d->by_path, path))
        return;
    struct document *doc = change(d, path, at);
    if (!doc->parts)
        doc->parts = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    doc->join = join;
    if (value)
        g_hash_table_insert(doc->parts, g_strdup(part), g_strdup(value));
    else
        g_hash_table_remove(doc->parts, part);
    if (g_hash_table_size(doc->parts) == 0)
        document_remove(d, path);
}

void document_remove(struct documents *d, const char *path)
{
    if (g_hash_table_remove(d->by_path, path))
        documents_touch(d, g_strdup(path));
}

struct bytes *document_data(struct document *doc)
{
    if (!doc->data && doc->parts)
        doc->data = doc->join(doc->parts);
    return doc->data;
}

char *node_path(const char *parent, const char *name)
{
    g_autofree char *node = resource_node_name(name);
    return path_join(parent, node);
}
