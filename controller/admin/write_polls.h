#pragma once
/* Polls the tree of a kafka:// cluster before an operation, and afterwards until it shows the change. These block. */
#include "controller/admin/write.h"

/* If `err` is the errno of a failed reading, refuses the plan with its reason `why`, and returns true. */
bool refuse_if_unknown(int err, const char *why, struct plan *plan);
/* On zk://, waits until the tree has other clients' latest changes. If that fails, it refuses the plan with a reason
 * that names `what`, such as "topics", and returns false. */
bool admin_catch_up(const struct admin *a, const char *what, struct plan *plan);
/* Polls the part of the tree with `path`, once per write. If that fails, it refuses the plan and returns false. */
bool admin_reread(const struct admin *a, const char *path, struct plan *plan);
/* Like admin_reread() on kafka://, for only these topics. The array must own their names. */
bool admin_reread_topics(const struct admin *a, GPtrArray *topics, struct plan *plan);
/* Reads the configs, quotas and ACLs that a write to `path` takes from the tree, if the start of --run has left them
 * out. If no broker responds, it refuses the plan and returns false. */
bool admin_read_needs(const struct admin *a, const char *path, struct plan *plan);
/* Reads one node from the tree, and polls it first on kafka://. `ret->shown` is the value from before the poll. Returns
 * false if it has refused the plan. */
bool tree_node_reread(const struct admin *a, const char *path, struct tree_node *ret, struct plan *plan);

typedef bool tree_shows(struct mirror *m, const void *arg);
/* Reads `path` until `shows` finds the change in the tree, or a broker has had enough time to apply it. Returns why the
 * last reading has failed, to be freed, or NULL. */
char *admin_poll_until(const struct admin *a, const char *path, tree_shows *shows, const void *arg);
/* Call this after sending an operation's requests. It reads `path` until `shows` finds the change in the tree. After a
 * timeout it adds a warning. */
void admin_await_shown(const struct admin *a, const char *path, tree_shows *shows, const void *arg, struct plan *plan);
/* Like admin_await_shown(), but reads only `topics` in /brokers/topics or /config/topics. The array must own its
 * names. */
void admin_await_topics(const struct admin *a, const char *path, GPtrArray *topics, tree_shows *shows, const void *arg,
        struct plan *plan);
