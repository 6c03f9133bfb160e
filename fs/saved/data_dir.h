#pragma once
/* A ZooKeeper data directory: the newest snapshot that is whole, and the transactions after it. */
#include "fs/saved/data_tree.h"
#include "fs/saved/saved.h"

/* What the server would load from it. 0, or -errno with one line: nothing gives a starting point. Free the tree
 * with data_tree_free(). */
int data_dir_read(const struct saved_config *saved, struct data_tree **ret, char **ret_why);
