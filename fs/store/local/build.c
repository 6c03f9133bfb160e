/* `--load`, `--clone`: a new store from a whole tree, all or nothing. */
#include "fs/store/local/local.h"

#include <string.h>
#include "fs/store/local/apply.h"
#include "fs/store/local/lmdb.h"
#include "fs/store/tree_text.h"
#include "fs/tree/path.h"

#define WRITES_PER_COMMIT 10000

struct loaded {
    uint64_t parent_id;
    char *path;
    struct node node;
};

struct load_text {
    GHashTable *by_path; /* -> struct loaded, owned by `all` */
    GPtrArray *all;      /* the root first, then in order of the lines */
    struct meta meta;
};

static void free_loaded(void *p)
{
    struct loaded *l = p;
    g_free(l->path);
    node_clear(&l->node);
    g_free(l);
}

static void add_root(struct load_text *t)
{
    struct loaded *root = g_new0(struct loaded, 1);
    root->path = g_strdup("/");
    root->node = ROOT_OF_NEW_TREE;
    g_ptr_array_add(t->all, root);
    g_hash_table_insert(t->by_path, root->path, root);
}

static const char *add_node(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct load_text *t = arg;
    if (store_path_too_long(path))
        return "invalid path";
    if (data && data->len > STORE_DATA_MAX)
        return "data over the limit of " G_STRINGIFY(STORE_DATA_MAX_MIB) " MiB for one znode";
    if (strcmp(path, "/") == 0) {
        struct node *root = &((struct loaded *)g_ptr_array_index(t->all, 0))->node;
        if (t->all->len > 1)
            return "the root must come first";
        if (stat->ephemeral_owner)
            return "the root cannot be ephemeral";
        node_clear(root);
        *root = (struct node){.id = ROOT_ID, .stat = *stat, .data = bytes_ref(data)};
        return NULL;
    }
    if (g_hash_table_contains(t->by_path, path))
        return "duplicate path";
    g_autofree char *parent_path = path_parent(path);
    struct loaded *parent = g_hash_table_lookup(t->by_path, parent_path);
    if (!parent)
        return "its parent is missing, or comes after it";
    if (stat->ephemeral_owner) { /* its session has ended: one child deleted */
        parent->node.stat.cversion = (int32_t)((uint32_t)parent->node.stat.cversion + 1);
        return NULL;
    }
    struct loaded *l = g_new(struct loaded, 1);
    *l = (struct loaded){
            .parent_id = parent->node.id,
            .path = g_strdup(path),
            .node = {.id = t->meta.next_id++, .stat = *stat, .data = bytes_ref(data)},
    };
    parent->node.num_children++;
    g_ptr_array_add(t->all, l);
    g_hash_table_insert(t->by_path, l->path, l);
    return NULL;
}

/* cversion counts children created and deleted, so it is what the present ones account for plus twice the deleted; text
 * that was edited by hand may have forgotten that. */
static void repair_counts(struct node *node)
{
    int64_t cversion = MAX((int64_t)node->stat.cversion, (int64_t)node->num_children);
    if ((cversion - node->num_children) % 2 != 0)
        cversion++;
    node->stat.cversion = (int32_t)cversion;
}

static int write_tree(struct load_text *t, struct backend *b)
{
    g_autoptr(GArray) writes = g_array_new(FALSE, FALSE, sizeof(struct record_write));
    int err = 0;
    for (guint i = 0; i < t->all->len && err == 0; i++) {
        struct loaded *l = g_ptr_array_index(t->all, i);
        const char *name = i == 0 ? ROOT_NAME : path_name(l->path);
        struct record_write write = {.parent_id = l->parent_id, .name = name, .node = &l->node};
        repair_counts(&l->node);
        t->meta.zxid = MAX(t->meta.zxid, MAX(l->node.stat.pzxid, MAX(l->node.stat.czxid, l->node.stat.mzxid)));
        g_array_append_val(writes, write);
        if (writes->len < WRITES_PER_COMMIT && i + 1 < t->all->len)
            continue;
        err = b->ops->commit(b, (const struct record_write *)(void *)writes->data, writes->len, &t->meta);
        g_array_set_size(writes, 0);
    }
    return err;
}

int store_build(const char *dir, store_filler *fill, void *arg, char **ret_why)
{
    struct backend *b;
    struct load_text t = {.meta = META_OF_NEW_TREE};
    t.by_path = g_hash_table_new(g_str_hash, g_str_equal);
    t.all = g_ptr_array_new_with_free_func(free_loaded);
    add_root(&t);
    int err = fill(arg, add_node, &t, ret_why);
    g_hash_table_unref(t.by_path); /* This leaves memory for the writing. */
    if (err == 0)                  /* nothing is made for a tree that is none */
        err = backend_build_lmdb(dir, &b, ret_why);
    if (err == 0 && (err = write_tree(&t, b)) < 0) {
        *ret_why = g_strdup_printf("%s: %s", dir, g_strerror(-err));
        b->ops->close(b);
    } else if (err == 0) {
        err = backend_finish_lmdb(b, ret_why);
    }
    g_ptr_array_unref(t.all);
    return err;
}

static int fill_from_text(void *in, node_taker *add, void *store, char **ret_why)
{
    return tree_text_read(in, add, store, ret_why);
}

int store_load_text(const char *dir, FILE *in, char **ret_why)
{
    return store_build(dir, fill_from_text, in, ret_why);
}
