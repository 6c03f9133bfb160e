#include "controller/kafka/znode_edits.h"

#include <string.h>
#include "fs/tree/path.h"

size_t znode_put(struct txn *txn, const char *path, struct bytes *value, const struct zstat *seen)
{
    if (!seen)
        return txn_create(txn, path, value, 0);
    size_t op = txn_set(txn, path, value, -1);
    txn_expect(txn, op, seen);
    return op;
}

bool znode_create_parents(struct mirror *m, const char *path, struct plan *plan)
{
    bool missing = false;
    for (const char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        g_autofree char *parent = g_strndup(path, (size_t)(slash - path));
        missing = missing || !mirror_exists(m, parent);
        if (missing)
            txn_create(plan->txn, parent, NULL, 0);
    }
    plan->plan_again |= missing;
    return missing;
}

/* ---- several znodes ---- */

struct tree_edit tree_edit_begin(struct mirror *tree, struct txn *txn)
{
    return (struct tree_edit){tree, txn, g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
}

void tree_edit_clear(struct tree_edit *e)
{
    g_hash_table_unref(e->exists);
}

static bool will_exist(const struct tree_edit *e, const char *path)
{
    void *exists;
    if (g_hash_table_lookup_extended(e->exists, path, NULL, &exists))
        return exists != NULL;
    return mirror_exists(e->tree, path);
}

static void note_change(struct tree_edit *e, const char *path, bool exists)
{
    g_hash_table_insert(e->exists, g_strdup(path), GINT_TO_POINTER(exists));
}

static void create_with_parents(struct tree_edit *e, const char *path, struct bytes *value)
{
    g_autofree char *parent = path_parent(path);
    tree_edit_mkdir(e, parent);
    txn_create(e->txn, path, value, 0);
    note_change(e, path, true);
}

void tree_edit_mkdir(struct tree_edit *e, const char *path)
{
    if (!will_exist(e, path))
        create_with_parents(e, path, NULL);
}

void tree_edit_put(struct tree_edit *e, const char *path, struct bytes *value)
{
    struct zstat seen;
    bool is_touched = g_hash_table_contains(e->exists, path);
    if (is_touched && will_exist(e, path)) {
        txn_set(e->txn, path, value, -1);
    } else if (!is_touched && mirror_get(e->tree, path, NULL, &seen) == ZOK) {
        znode_put(e->txn, path, value, &seen);
        note_change(e, path, true);
    } else {
        create_with_parents(e, path, value);
    }
}

void tree_edit_remove(struct tree_edit *e, const char *path)
{
    struct zstat seen;
    if (!will_exist(e, path) || mirror_get(e->tree, path, NULL, &seen) != ZOK)
        return;
    g_autoptr(GPtrArray) names = mirror_children(e->tree, path);
    for (guint k = 0; names && k < names->len; k++) {
        g_autofree char *child = path_join(path, names->pdata[k]);
        tree_edit_remove(e, child);
    }
    txn_expect(e->txn, txn_delete(e->txn, path, -1), &seen);
    note_change(e, path, false);
}
