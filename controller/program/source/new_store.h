#pragma once
/* Keeps a new store out of other people's data. */
#include <glib.h>

/* 0 if `dir` has a store, or may get one. -errno with one line if it is, lies in or lies above data of Kafka or
 * ZooKeeper. Log dirs named by its own broker files, or by `broker_files` (char *, may be NULL), may lie below it. */
int new_store_check(const char *dir, const GPtrArray *broker_files, char **ret_why);
/* Returns -ENOTEMPTY with one line if `dir` has files, but neither a store nor a broker's file. Otherwise it returns 0.
 */
int new_store_check_unused(const char *dir, char **ret_why);
