#include "controller/remote/bootstrap/update.h"

#include <string.h>
#include "controller/remote/kraft/changes.h"
#include "fs/base/clock.h"
#include "fs/tree/path.h"

static struct bytes removed = {.refs = 1};

static void unref(void *data)
{
    bytes_unref(data);
}

GHashTable *node_table_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, unref);
}

void update_set(struct update *u, const char *path, struct bytes *data)
{
    g_autoptr(Bytes) shown = NULL;
    /* A directory is always listed, so that it does not go with its last child. */
    if (data && mirror_get(u->mirror, path, &shown, NULL) == ZOK && bytes_equal(shown, data)) {
        g_hash_table_remove(u->nodes, path);
        bytes_unref(data);
    } else {
        g_hash_table_replace(u->nodes, g_strdup(path), data);
    }
}

void update_load(struct update *u, const char *path, struct bytes *data, bool is_directory)
{
    if (u->loaded_ms == 0)
        u->loaded_ms = wall_time_ms();
    int64_t zxid = mirror_zxid(u->mirror), ms = u->loaded_ms;
    const struct zstat stat = {.czxid = zxid, .mzxid = zxid, .pzxid = zxid, .ctime = ms, .mtime = ms};
    mirror_load_created(u->mirror, path, data, &stat, is_directory);
    bytes_unref(data);
}

/* `kept` NULL: everything goes. */
static void remove_except(struct update *u, const char *path, GHashTable *kept)
{
    g_autoptr(GPtrArray) children = mirror_children(u->mirror, path);
    g_autoptr(Bytes) data = lookup_data(u->mirror, path);
    if (!children)
        return;
    if (!kept || (data && !g_hash_table_contains(kept, path)))
        g_hash_table_replace(u->nodes, g_strdup(path), bytes_ref(&removed));
    for (guint i = 0; i < children->len; i++) {
        g_autofree char *child = path_join(path, children->pdata[i]);
        remove_except(u, child, kept);
    }
}

void update_remove(struct update *u, const char *path)
{
    remove_except(u, path, NULL);
}

void update_replace(struct update *u, const char *top, GHashTable *nodes)
{
    GHashTableIter it;
    gpointer path, data;
    remove_except(u, top, nodes);
    g_hash_table_iter_init(&it, nodes);
    while (g_hash_table_iter_next(&it, &path, &data))
        if (path_is_under(path, top))
            update_set(u, path, bytes_ref(data));
}

struct model {
    GHashTable *nodes;
    struct stamp at;
    int32_t version; /* -1: one more than the mirror's */
};

static bool get_node(void *model, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    const struct model *m = model;
    gpointer data;
    if (!g_hash_table_lookup_extended(m->nodes, path, NULL, &data) || data == &removed)
        return false;
    *ret_data = bytes_ref(data);
    *ret_stat = (struct zstat){.czxid = m->at.offset,
            .mzxid = m->at.offset,
            .pzxid = m->at.offset,
            .ctime = m->at.time_ms,
            .mtime = m->at.time_ms,
            .version = m->version,
            .ephemeral_owner = path_child_of(path, "/brokers/ids") || strcmp(path, "/controller") == 0};
    return true;
}

bool tree_is_unread(struct mirror *m, const char *path)
{
    g_autoptr(Bytes) data = lookup_data(m, path);
    if (data == &bytes_unread || path_depth(path) <= 1)
        return data == &bytes_unread;
    g_autofree char *parent = path_parent(path);
    return tree_is_unread(m, parent);
}

static void publish(struct update *u, struct model m)
{
    changes_publish_model(get_node, &m, m.nodes, u->mirror, m.at, u->publish, u->ctx);
    g_hash_table_remove_all(m.nodes);
}

static void publish_first_readings(struct update *u)
{
    g_autoptr(GHashTable) first = node_table_new();
    GHashTableIter it;
    gpointer path, data;
    g_hash_table_iter_init(&it, u->nodes);
    while (g_hash_table_iter_next(&it, &path, &data)) {
        bool is_deleted_topic = data == &removed && path_child_of(path, "/config/topics");
        if (is_deleted_topic || !tree_is_unread(u->mirror, path))
            continue;
        g_hash_table_iter_steal(&it);
        g_hash_table_insert(first, path, data);
    }
    publish(u, (struct model){first, u->unread_at, .version = 0});
}

static struct stamp next_stamp(const struct update *u)
{
    return (struct stamp){mirror_zxid(u->mirror) + 1, wall_time_ms()};
}

void update_publish(struct update *u)
{
    if (u->unread_at.offset != 0)
        publish_first_readings(u);
    publish(u, (struct model){u->nodes, next_stamp(u), .version = -1});
}

void update_publish_unread(struct update *u)
{
    u->unread_at = next_stamp(u);
    publish(u, (struct model){u->nodes, u->unread_at, .version = -1});
}
