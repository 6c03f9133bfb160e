#include "fs/saved/data_tree.h"

#include <glib.h>
#include <string.h>
#include "fs/tree/path.h"

struct data_node {
    char *path;
    struct bytes *data;
    struct zstat stat;
    struct data_node *parent, *first_child, *next, *previous;
    uint32_t depth, num_children;
};

struct data_tree {
    GHashTable *nodes;      /* path, the node's own -> struct data_node */
    GHashTable *ephemerals; /* session -> the set of its nodes */
    int64_t zxid, time_ms;
};

static struct data_node *find(const struct data_tree *t, const char *path)
{
    return g_hash_table_lookup(t->nodes, path);
}

static struct data_node *find_parent(const struct data_tree *t, const char *path)
{
    g_autofree char *parent = path_parent(path);
    return find(t, parent);
}

static void free_node(void *p)
{
    struct data_node *n = p;
    g_free(n->path);
    bytes_unref(n->data);
    g_free(n);
}

static void add_ephemeral(struct data_tree *t, struct data_node *n)
{
    GHashTable *owned = g_hash_table_lookup(t->ephemerals, &n->stat.ephemeral_owner);
    if (!owned) {
        owned = g_hash_table_new(NULL, NULL);
        g_hash_table_insert(t->ephemerals, g_memdup2(&n->stat.ephemeral_owner, sizeof(int64_t)), owned);
    }
    g_hash_table_add(owned, n);
}

static struct data_node *insert(
        struct data_tree *t, struct data_node *parent, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct data_node *n = g_new0(struct data_node, 1);
    n->path = g_strdup(path);
    n->data = bytes_ref(data);
    n->stat = *stat;
    if (parent) {
        n->parent = parent;
        n->depth = parent->depth + 1;
        n->next = parent->first_child;
        if (n->next)
            n->next->previous = n;
        parent->first_child = n;
        parent->num_children++;
    }
    g_hash_table_insert(t->nodes, n->path, n);
    if (stat->ephemeral_owner)
        add_ephemeral(t, n);
    return n;
}

/* A node without children. */
static void remove_leaf(struct data_tree *t, struct data_node *n)
{
    g_assert(!n->first_child && n->parent);
    if (n->previous)
        n->previous->next = n->next;
    else
        n->parent->first_child = n->next;
    if (n->next)
        n->next->previous = n->previous;
    n->parent->num_children--;
    if (n->stat.ephemeral_owner)
        g_hash_table_remove(g_hash_table_lookup(t->ephemerals, &n->stat.ephemeral_owner), n);
    g_hash_table_remove(t->nodes, n->path);
}

/* Counters come from files: they may be anything, and overflow. */
static int32_t add(int32_t a, int64_t b)
{
    return (int32_t)((uint32_t)a + (uint32_t)b);
}

struct data_tree *data_tree_new(void)
{
    struct data_tree *t = g_new0(struct data_tree, 1);
    t->nodes = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_node);
    t->ephemerals = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    insert(t, NULL, "/", NULL, &(struct zstat){0});
    return t;
}

void data_tree_free(struct data_tree *t)
{
    if (t) {
        g_hash_table_unref(t->ephemerals);
        g_hash_table_unref(t->nodes);
        g_free(t);
    }
}

const char *data_tree_add(struct data_tree *t, const char *path, struct bytes *data, const struct zstat *stat)
{
    if (!path_valid(path))
        return "invalid path";
    struct data_node *there = find(t, path), *parent = find_parent(t, path);
    if (there && there->parent)
        return "duplicate path";
    if (!parent)
        return "its parent is missing, or comes after it";
    if (there) {
        bytes_unref(there->data);
        there->data = bytes_ref(data);
        there->stat = *stat;
    } else {
        insert(t, parent, path, data, stat);
    }
    data_tree_note(t, MAX(stat->pzxid, MAX(stat->czxid, stat->mzxid)), MAX(stat->ctime, stat->mtime));
    return NULL;
}

void data_tree_count_deleted(struct data_tree *t)
{
    GHashTableIter i;
    void *value;
    g_hash_table_iter_init(&i, t->nodes);
    while (g_hash_table_iter_next(&i, NULL, &value)) {
        struct data_node *n = value;
        n->stat.cversion = add(add(n->stat.cversion, n->stat.cversion), -(int64_t)n->num_children);
    }
}

/* ---- what a transaction does ---- */

bool data_tree_create(struct data_tree *t, const char *path, struct bytes *data, int64_t owner, int32_t parent_cversion,
        int64_t zxid, int64_t time_ms)
{
    struct data_node *parent = find_parent(t, path);
    if (!parent)
        return false;
    int32_t created = (int32_t)(((int64_t)parent->stat.cversion + parent->num_children) / 2);
    if (parent_cversion == -1)
        parent_cversion = add(created, 1);
    if (!find(t, path)) {
        const struct zstat stat = {.czxid = zxid,
                .mzxid = zxid,
                .pzxid = zxid,
                .ctime = time_ms,
                .mtime = time_ms,
                .ephemeral_owner = owner};
        insert(t, parent, path, data, &stat);
    }
    if (parent_cversion > created) {
        created = parent_cversion;
        parent->stat.pzxid = zxid;
    }
    parent->stat.cversion = add(add(created, created), -(int64_t)parent->num_children);
    return true;
}

bool data_tree_set(
        struct data_tree *t, const char *path, struct bytes *data, int32_t version, int64_t zxid, int64_t time_ms)
{
    struct data_node *n = find(t, path);
    if (!n)
        return false;
    bool follows = version <= (int64_t)n->stat.version + 1;
    bytes_unref(n->data);
    n->data = bytes_ref(data);
    n->stat.version = version;
    n->stat.mzxid = zxid;
    n->stat.mtime = time_ms;
    return follows;
}

void data_tree_delete(struct data_tree *t, const char *path, int64_t zxid)
{
    struct data_node *n = find(t, path), *parent = find_parent(t, path);
    if (parent && strcmp(path, "/") != 0)
        parent->stat.pzxid = MAX(parent->stat.pzxid, zxid);
    if (!n || !n->parent)
        return;
    parent->stat.cversion = add(parent->stat.cversion, 1);
    /* A snapshot may have the node that was made later in the same place, with its children. */
    for (struct data_node *leaf = n, *next; leaf != parent; leaf = next) {
        while (leaf->first_child)
            leaf = leaf->first_child;
        next = leaf == n ? parent : leaf->parent;
        remove_leaf(t, leaf);
    }
}

void data_tree_end_session(struct data_tree *t, int64_t session, int64_t zxid)
{
    GHashTable *owned = g_hash_table_lookup(t->ephemerals, &session);
    if (!owned)
        return;
    g_autoptr(GPtrArray) paths = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter i;
    void *key;
    g_hash_table_iter_init(&i, owned);
    while (g_hash_table_iter_next(&i, &key, NULL))
        g_ptr_array_add(paths, g_strdup(((const struct data_node *)key)->path));
    for (guint p = 0; p < paths->len; p++)
        data_tree_delete(t, paths->pdata[p], zxid);
    g_hash_table_remove(t->ephemerals, &session);
}

void data_tree_note(struct data_tree *t, int64_t zxid, int64_t time_ms)
{
    t->zxid = MAX(t->zxid, zxid);
    t->time_ms = MAX(t->time_ms, time_ms);
}

/* ---- what came out ---- */

int64_t data_tree_zxid(const struct data_tree *t)
{
    return t->zxid;
}

int64_t data_tree_time_ms(const struct data_tree *t)
{
    return t->time_ms;
}

/* Parents come first. */
static int compare_age(const void *a, const void *b)
{
    const struct data_node *x = *(struct data_node *const *)a, *y = *(struct data_node *const *)b;
    if (x->depth != y->depth)
        return x->depth < y->depth ? -1 : 1;
    if (x->stat.czxid != y->stat.czxid)
        return x->stat.czxid < y->stat.czxid ? -1 : 1;
    return strcmp(x->path, y->path);
}

void data_tree_walk(const struct data_tree *t, const char *top, node_visitor *visit, void *arg)
{
    g_autoptr(GPtrArray) nodes = g_ptr_array_new();
    size_t skip = strcmp(top, "/") == 0 ? 0 : strlen(top);
    GHashTableIter i;
    void *value;
    g_hash_table_iter_init(&i, t->nodes);
    while (g_hash_table_iter_next(&i, NULL, &value))
        if (path_is_under(((struct data_node *)value)->path, top))
            g_ptr_array_add(nodes, value);
    g_ptr_array_sort(nodes, compare_age);
    for (guint n = 0; n < nodes->len; n++) {
        const struct data_node *node = nodes->pdata[n];
        const char *path = node->path + skip;
        visit(arg, *path ? path : "/", node->data, &node->stat);
    }
}
