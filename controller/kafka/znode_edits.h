#pragma once
/* Parts of the transactions of admin operations. Pure. */
#include "fs/tree/policy.h"

/* Takes `value` over, and returns the operation's index. `seen` NULL: the node is created. */
size_t znode_put(struct txn *txn, const char *path, struct bytes *value, const struct zstat *seen);
/* True: some were missing. */
bool znode_create_parents(struct mirror *m, const char *path, struct plan *plan);

/* Changes to several znodes in one transaction. Each change takes the earlier ones into account. */
struct tree_edit {
    struct mirror *tree;
    struct txn *txn;
    GHashTable *exists; /* path -> whether it exists after the changes so far; only of the paths that they touch */
};
#define AUTO_TREE_EDIT __attribute__((cleanup(tree_edit_clear))) struct tree_edit
struct tree_edit tree_edit_begin(struct mirror *tree, struct txn *txn);
void tree_edit_clear(struct tree_edit *e);
/* Creates the znode and its parents where they are missing, without data. */
void tree_edit_mkdir(struct tree_edit *e, const char *path);
/* Takes `value` over, and creates missing parents. */
void tree_edit_put(struct tree_edit *e, const char *path, struct bytes *value);
/* Deletes the znode, if there is one, and all below it. The edit must not have created any of them. */
void tree_edit_remove(struct tree_edit *e, const char *path);
