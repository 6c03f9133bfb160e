#pragma once
/* Judging an operation by the present state, although a polled tree can be stale. These functions block. */
#include "controller/admin/executor.h"
#include "controller/client/call.h"

/* Brings this part of a polled tree up to date. 0, or an errno with a reason. */
int admin_refresh(const struct admin *a, const char *path, char **ret_why);
/* The same. False: the plan is a refusal. */
bool admin_reread(const struct admin *a, const char *path, struct plan *plan);

struct tree_node {
    struct bytes *shown; /* what the mount showed before; `now` unless another client has changed a polled cluster */
    struct bytes *now;
    struct zstat seen;
    bool exists;
};
/* The node as it is. `ret` is zeroed. */
void tree_node_read(struct mirror *m, const char *path, struct tree_node *ret);
/* admin_reread(), then tree_node_read(). */
bool tree_node_reread(const struct admin *a, const char *path, struct tree_node *ret, struct plan *plan);
void tree_node_clear(struct tree_node *n);

/* The errno, with a reason about `what`, if the node or the directory that would list it could not be read; else 0. */
int admin_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why);
/* The same after reading `part` of a polled tree again. Always 0 for any other tree. */
int admin_unknown(const struct admin *a, const char *part, const char *path, const char *what, char **ret_why);

/* A polled tree reads topics' configs slowly. This asks for `keys` (ended by NULL) of all `topics` (char*) at once, and
 * returns topic -> its overrides (char* -> char*), without those that are not told. NULL: the tree is current. */
GHashTable *admin_reread_overrides(
        const struct admin *a, const GPtrArray *topics, const char *const *keys, char **ret_why);

/* For the requests of the running operation. */
struct route admin_route(const struct admin *a, int32_t broker);

typedef bool tree_shows(struct mirror *m, const void *arg);
/* After the requests of an operation: reads `path` until `shows` says that the tree has the change. */
void admin_await_shown(const struct admin *a, const char *path, tree_shows *shows, const void *arg, struct plan *plan);
