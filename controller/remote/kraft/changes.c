#include "controller/remote/kraft/changes.h"

#include <string.h>
#include "fs/tree/path.h"

/* A node as it will be after the changes so far. */
struct node {
    const char *path; /* its key in `nodes` */
    bool exists;
    struct bytes *data;
    struct zstat stat;
    uint32_t children;
};

struct builder {
    node_getter *get;
    void *model;
    struct mirror *mirror;
    struct stamp at;
    GHashTable *nodes; /* char* -> struct node: what has been looked at */
    GArray *changes;   /* struct change; their paths are keys of `nodes` */
};

static void free_node(gpointer p)
{
    bytes_unref(((struct node *)p)->data);
    g_free(p);
}

static struct node *look(struct builder *b, const char *path)
{
    struct node *node = g_hash_table_lookup(b->nodes, path);
    if (node)
        return node;
    node = g_new0(struct node, 1);
    mirror_rdlock(b->mirror);
    struct znode *z = mirror_find(b->mirror, path);
    if (z)
        *node = (struct node){NULL, true, bytes_ref(znode_data(z)), *znode_stat(z), znode_num_children(z)};
    mirror_unlock(b->mirror);
    node->path = g_strdup(path);
    g_hash_table_insert(b->nodes, (char *)node->path, node);
    return node;
}

static struct node *parent_of(struct builder *b, const struct node *node)
{
    g_autofree char *path = path_parent(node->path);
    return look(b, path);
}

/* Records a change that has been applied to `node`, and updates `parent`, which is NULL if only the data has
 * changed. */
static void add_change(struct builder *b, enum change_type type, const struct node *node, struct node *parent)
{
    struct change change = {.type = type, .path = node->path, .data = node->data, .stat = node->stat};
    if (parent) {
        parent->children += type == NODE_CREATED ? 1 : UINT32_MAX; /* or one less */
        change.parent_cversion = ++parent->stat.cversion;
        change.parent_pzxid = parent->stat.pzxid = b->at.offset;
    }
    g_array_append_val(b->changes, change);
}

/* Takes over the reference to `data`. */
static void create(struct builder *b, struct node *node, struct bytes *data, const struct zstat *stat)
{
    struct node *parent = parent_of(b, node);
    if (!parent->exists)
        create(b, parent, NULL,
                &(struct zstat){.czxid = b->at.offset,
                        .mzxid = b->at.offset,
                        .pzxid = b->at.offset,
                        .ctime = b->at.time_ms,
                        .mtime = b->at.time_ms});
    bytes_unref(node->data);
    *node = (struct node){.path = node->path, .exists = true, .data = data, .stat = *stat};
    node->stat.version = MAX(stat->version, 0);
    add_change(b, NODE_CREATED, node, parent);
}

static void update(struct builder *b, struct node *node, struct bytes *data, const struct zstat *stat)
{
    bool same = bytes_equal(node->data, data);
    if (!same || (stat->version >= 0 && stat->version != node->stat.version)) {
        node->stat.version = stat->version >= 0 ? stat->version : node->stat.version + 1;
        node->stat.mzxid = stat->mzxid;
        node->stat.mtime = stat->mtime;
        struct bytes *old = node->data;
        node->data = bytes_ref(data);
        add_change(b, NODE_DATA_CHANGED, node, NULL);
        bytes_unref(old);
    }
    bytes_unref(data);
}

static bool model_has(const struct builder *b, const char *path)
{
    struct bytes *data = NULL;
    bool has = b->get(b->model, path, &data, &(struct zstat){0});
    bytes_unref(data);
    return has;
}

/* What the image does not have: it goes, with those above it that were there for its sake. */
static void leave(struct builder *b, struct node *node)
{
    if (!node->exists || model_has(b, node->path))
        return;
    if (node->data && (node->children > 0 || image_is_root(node->path))) {
        update(b, node, NULL, &(struct zstat){.version = -1, .mzxid = b->at.offset, .mtime = b->at.time_ms});
    } else if (node->children == 0 && !image_is_root(node->path)) {
        struct node *parent = parent_of(b, node);
        node->exists = false;
        add_change(b, NODE_DELETED, node, parent);
        if (!parent->data)
            leave(b, parent);
    }
}

static void add_path(void *paths, const char *path, struct bytes *data, const struct zstat *stat)
{
    g_hash_table_add(paths, g_strdup(path));
}

static void add_below(struct mirror *m, const char *path, GHashTable *paths)
{
    g_autoptr(GPtrArray) children = mirror_children(m, path);
    add_path(paths, path, NULL, NULL);
    for (guint n = 0; n < children->len; n++) {
        g_autofree char *child = path_join(path, children->pdata[n]);
        add_below(m, child, paths);
    }
}

GHashTable *changes_all_paths(struct image *i, struct mirror *mirror)
{
    GHashTable *paths = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    add_below(mirror, "/", paths);
    image_walk(i, false, add_path, paths);
    return paths;
}

static int compare_paths(gconstpointer a, gconstpointer b)
{
    return strcmp(a, b);
}

void changes_publish_model(node_getter *get, void *model, GHashTable *paths, struct mirror *mirror, struct stamp at,
        void (*publish)(void *ctx, struct commit *commit), void *ctx)
{
    struct builder b = {.get = get, .model = model, .mirror = mirror, .at = at};
    b.nodes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_node);
    b.changes = g_array_new(FALSE, FALSE, sizeof(struct change));
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_keys(paths), compare_paths);
    g_autoptr(GList) absent = NULL; /* struct node, children before their parents */
    for (GList *p = sorted; p; p = p->next) {
        struct node *node = look(&b, p->data);
        struct bytes *data = NULL;
        struct zstat stat;
        if (!get(model, p->data, &data, &stat))
            absent = g_list_prepend(absent, node);
        else if (node->exists)
            update(&b, node, data, &stat);
        else
            create(&b, node, data, &stat);
    }
    for (GList *p = absent; p; p = p->next)
        leave(&b, p->data);
    struct commit commit = {.zxid = MAX(at.offset, mirror_zxid(mirror)), /* what was withdrawn had a later one */
            .time_ms = at.time_ms,
            .changes = (struct change *)(void *)b.changes->data,
            .n_changes = b.changes->len};
    if (b.changes->len > 0)
        publish(ctx, &commit);
    g_array_unref(b.changes);
    g_hash_table_unref(b.nodes);
}

static bool get_from_image(void *image, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    return image_get(image, path, ret_data, ret_stat);
}

void changes_publish(struct image *i, GHashTable *paths, struct mirror *mirror, struct stamp at,
        void (*publish)(void *ctx, struct commit *commit), void *ctx)
{
    changes_publish_model(get_from_image, i, paths, mirror, at, publish, ctx);
}
