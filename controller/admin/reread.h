#pragma once
/* Reading the present state for an operation, and waiting until it shows a change. These functions block. */
#include "controller/admin/write.h"

/* query_reread(). False: the plan is a refusal. */
bool admin_reread(const struct admin *a, const char *path, struct plan *plan);
/* admin_reread(), then tree_node_read(). */
bool tree_node_reread(const struct admin *a, const char *path, struct tree_node *ret, struct plan *plan);

typedef bool tree_shows(struct mirror *m, const void *arg);
/* After the requests of an operation: reads `path` until `shows` says that the tree has the change. */
void admin_await_shown(const struct admin *a, const char *path, tree_shows *shows, const void *arg, struct plan *plan);
/* The same without reading the other topics. The array owns its names, and is the argument of `shows`. */
void admin_await_new_topics(const struct admin *a, GPtrArray *topics, tree_shows *shows, struct plan *plan);
