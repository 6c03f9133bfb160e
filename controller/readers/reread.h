#pragma once
/* Reading by the present state, although a tree can be stale. These functions block, and do not fail the query. */
#include "controller/client/call.h"
#include "controller/readers/query.h"

/* A system call ends within 30 s. */
enum { OPERATION_MS = 28000 };

/* Brings this part of a polled tree up to date, once for each query. 0, or an errno with a reason. */
int query_reread(struct query *q, const char *path, char **ret_why);
/* The same for the configs of these topics, which the array must own. Only for a polled tree. */
int query_reread_topic_configs(struct query *q, GPtrArray *topics, char **ret_why);
/* Reads all topics into a polled tree that has only some (bootstrap/scope.h). True: it has done so. Unlike the other
 * functions, it fails the query if it cannot. */
bool query_complete_topics(struct query *q);
/* Brings the tree of a running cluster's znodes up to date. 0 or an errno. */
int query_catch_up(struct query *q);

struct tree_node {
    struct bytes *shown; /* what the mount showed before; `now` unless another client has changed a polled cluster */
    struct bytes *now;
    struct zstat seen;
    bool exists;
};
/* The node as it is. `ret` is zeroed. */
void tree_node_read(struct mirror *m, const char *path, struct tree_node *ret);
void tree_node_clear(struct tree_node *n);

/* The errno, with a reason about `what`, if the node or the directory that would list it could not be read; else 0. */
int tree_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why);
/* The same after reading `part` of a polled tree again. Always 0 for any other tree. */
int query_reread_unknown(struct query *q, const char *part, const char *path, const char *what, char **ret_why);

/* A polled tree reads topics' configs slowly. This asks for `keys` (ended by NULL) of all `topics` (char*) at once, and
 * returns topic -> its overrides (char* -> char*), without those that are not told. NULL: the tree is current. */
GHashTable *query_reread_overrides(struct query *q, const GPtrArray *topics, const char *const *keys, char **ret_why);

/* For a change, or its validation, within the query's deadline. */
struct route query_route(const struct query *q, int32_t broker);
/* Sends a request that changes nothing and stays the caller's, without waiting. */
void query_send_now(struct query *q, int32_t broker, Request *r, int timeout_ms);
