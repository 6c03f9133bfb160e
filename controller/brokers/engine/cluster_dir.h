#pragma once
/* What a directory is before it is made into a cluster. Looks at the disk; any thread. */
#include <stdbool.h>

/* Is it a cluster's already? */
bool cluster_dir_has_store(const char *dir);
/* What `dir` is if it belongs to Kafka or ZooKeeper, with the entry that shows it (to be freed); else NULL. */
const char *cluster_dir_foreign(const char *dir, char **ret_entry);
/* 0 if `dir` has a store, or nothing speaks against one there. -ENOTDIR with one line if it belongs to Kafka or
 * ZooKeeper: a new directory in a log dir keeps its broker from starting. A directory that is not there is fine. */
int cluster_dir_check(const char *dir, char **ret_why);
