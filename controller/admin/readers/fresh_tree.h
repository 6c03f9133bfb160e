#pragma once
/* Brings a tree that can be stale up to date, so that a decision rests on the current state of the cluster. The
 * functions that contact the cluster block. They return their errors, and do not fail the query unless they say so. */
#include "controller/remote/client/call.h"
#include "controller/admin/readers/query.h"

/* The default time limit of an operation, chosen so that a system call ends within 30 s. */
enum { OPERATION_MS = 28000 };

/* Polls the part of a polled tree that contains `path`, at most once for each query and path. Returns 0, or an errno
 * with a reason. Does nothing for any other tree. */
int query_reread(struct query *q, const char *path, char **ret_why);
/* These poll the topics, without their moves, or their configs. They do so at every call. The array must own the
 * names, and the tree must be a polled one. */
int query_reread_topics(struct query *q, GPtrArray *topics, char **ret_why);
int query_reread_topic_configs(struct query *q, GPtrArray *topics, char **ret_why);
struct scope;
/* Reads the configs, quotas and ACLs of `needs` that a polled tree has not read yet, as after the start of --run. The
 * query's deadline moves by the time that this takes. It fails only if no broker responds. A node that cannot be read
 * for another reason keeps its placeholder, as in any mount. */
int query_read_unread(struct query *q, const struct scope *needs, char **ret_why);
/* Returns whether an open of this file would poll it again. The tree must be a polled one. */
bool query_is_outdated(const struct query *q, const char *path);
/* Reads all topics into a polled tree that has only some (bootstrap/scope.h), and returns true if it has done so. If
 * the poll fails, this fails the query. */
bool query_complete_topics(struct query *q);
/* Waits until the tree has caught up with the store of a running cluster's znodes. Returns 0 or an errno. */
int query_catch_up(struct query *q);

struct tree_node {
    struct bytes *shown; /* the value before the reread; it differs from `now` if the polled tree was stale */
    struct bytes *now;
    struct zstat seen;
    bool exists;
};
/* Reads the node from the tree, without polling. The caller must have zeroed `ret`. */
void tree_node_read(struct mirror *m, const char *path, struct tree_node *ret);
void tree_node_clear(struct tree_node *n);

/* Returns an errno, with a reason that names `what`, if the poll could not read the node or the directory that would
 * list it. Otherwise returns 0. */
int tree_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why);
/* Calls query_reread() for `part`, and then tree_unreadable(). Returns 0 if the tree is not polled. */
int query_reread_unknown(struct query *q, const char *part, const char *path, const char *what, char **ret_why);

/* The poller refreshes topic configs slowly, so this asks for `keys` (ended by NULL) of all `topics` (char*) in one
 * request. It returns a table from each topic to its overrides (char* -> char*), without the topics that the broker did
 * not describe. A tree that is not polled is current, so the overrides then come from it, with all their keys. */
GHashTable *query_reread_overrides(struct query *q, const GPtrArray *topics, const char *const *keys, char **ret_why);
/* Its two halves, so that the caller can send other requests before it waits. The caller frees the request, which is
 * NULL if none is needed. */
Request *overrides_send(struct query *q, const GPtrArray *topics, const char *const *keys);
GHashTable *overrides_read(struct query *q, const GPtrArray *topics, Request *r, char **ret_why);

/* Returns the route for a request that makes or validates a change, with the query's deadline. */
struct route query_route(const struct query *q, int32_t broker);
/* Sends a request that changes nothing, and does not wait. The caller still owns the request. */
void query_send_now(struct query *q, int32_t broker, Request *r, int timeout_ms);
