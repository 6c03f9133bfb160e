#pragma once
/* Transactions that only the controller of this epoch may do. */
#include "controller/core/core.h"

#define SESSION_EXPIRED "its session has expired"

/* Sets `moved`, so that the controller resigns after the current event. The first reason is logged then. */
void controller_moved(struct controller *c, const char *fmt, ...) G_GNUC_PRINTF(2, 3);

/* A new one that begins with the check of /controller_epoch. */
struct txn *fenced_txn(const struct controller *c);
/* Runs them as one pipeline. Each then has rc ZOK or the reason; frees nothing. */
void fenced_run(struct controller *c, GPtrArray *txns);
/* fenced_run() of one, which it frees; its rc. */
int fenced_run_one(struct controller *c, struct txn *txn);
/* Reads a node, and adds to the transaction what it is to become, bound to the version that was read. False: there is
 * nothing to write. */
typedef bool fenced_plan(struct controller *c, struct txn *txn, void *arg);
/* Plans and runs; again when somebody else has written in between. ZOK, ZNONODE if there is nothing to write, or what
 * is wrong. */
int fenced_update(struct controller *c, fenced_plan *plan, void *arg);
/* Says in errors that `path` "could not be ...", by the result of a write. Nothing is said if it was done, the node is
 * gone, or this controller has moved. */
void fenced_report(struct controller *c, int rc, const char *path, const char *what);
/* Removes the children of `parent` that are named in `names`, or all that there are (NULL). A child that is gone
 * already is no error; what else goes wrong is said in `.state/errors`. */
void fenced_delete_children(struct controller *c, const char *parent, GPtrArray *names);
GPtrArray *txn_array_new(void); /* frees its transactions */
/* Should what comes next go into another transaction (ZooKeeper's packet limit)? */
bool txn_is_full(const struct txn *txn);

/* A controller of this epoch has been at work: the next one that this candidate wins is above it. False: no controller
 * can have had it, the number is damaged. */
bool controller_epoch_seen(struct controller *c, int32_t epoch);
