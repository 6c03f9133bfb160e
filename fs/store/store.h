#pragma once
/*
 * The port to whatever holds the tree, in ZooKeeper's words. Each kind of store has a function of its own to open it
 * (store/local/local.h: the embedded store, and memory); from there on all are used alike, and nobody above this file
 * relies on more than what it says.
 *
 * What a store does:
 *
 *   rules      It applies transactions in the order in which a thread submits them, each as a whole or not at all, with
 *              ZooKeeper's results and stat fields (txn.h). Null data and empty data are two things. A tree that can
 *              only be read answers ZNOTREADONLY.
 *   feed       It publishes every change of the tree, its own clients' and others', in the order of zxids, and none
 *              before it is durable. Changes can be applied one by one: a node is created after its parent, and deleted
 *              after its children.
 *   answers    It calls `done` after the transaction's changes have been published. They are a commit of their own,
 *              with `commit->txn`. An ensemble announces a change by no more than its path, but the answer has the zxid
 *              of the transaction, and so its store can tell its own changes from others'. Where it cannot (the
 *              connection broke in between) `commit->txn` is NULL, which costs the kernel some notices too many.
 *   thread     It calls `done` and the functions of `struct store_config` on one thread, the store thread.
 *
 * The controller and the hosted brokers run on the embedded store alone (store_is_embedded()), since they need more of
 * it than ZooKeeper offers to one client. The mount and the namespace do without:
 *
 *   op->czxid  An operation can be meant for the very node that was seen. ZooKeeper compares versions alone, and a node
 *              that is deleted and made again begins with the same versions. Other stores ignore the field: who sets it
 *              sets the version too.
 *   sessions   There is one for each broker, and one transaction can create ephemeral nodes of several (op->owner).
 */
#include "fs/tree/change.h"

struct store;

/* ZooKeeper's KeeperState, of a store that is somewhere else. */
enum store_state {
    STORE_CONNECTED,    /* in reach; what has changed meanwhile is in the feed already. `why` is the server */
    STORE_STALE,        /* the same, but the server is in read-only mode: it has no quorum, and its tree may be old */
    STORE_DISCONNECTED, /* out of reach: told again with each attempt that fails */
    STORE_EXPIRED,      /* the ensemble has ended the session: what is known of the tree is old */
};

struct store_config {
    /* Wall clock, ms since the epoch. */
    int64_t (*now_ms)(void *ctx);
    /* Each commit; see change.h. May fill in the changes' inode numbers. */
    void (*feed)(void *ctx, struct commit *commit);
    /* The store became read-only for good (EIO of a commit, or its file has gone); `why` is one line. Once. */
    void (*failed)(void *ctx, const char *why);
    /* `why` is one line. The embedded store never calls it. */
    void (*state)(void *ctx, enum store_state state, const char *why);
    void *ctx;
};

/* Walks everything once. Before store_start(). 0, or -errno with one clear line in `*ret_why` (to be freed). */
int store_load(struct store *s, node_visitor *visit, void *arg, char **ret_why);
/* Starts the store thread; 0 or -errno. Without it, as in a simulation, the caller runs the store's `step`. */
int store_start(struct store *s);

/* Makes the embedded store give the sequential znodes of `prefix`, a static path, numbers above this one. It keeps one
 * prefix. Call it before store_start() or from the feed. */
void store_number_above(struct store *s, const char *prefix, int64_t number);

/* Queues a transaction; never blocks. Any thread. From here it belongs to the store until `done`. One without
 * operations is answered when everything that the store had acknowledged to anybody by now has been published. With
 * `refreshes`, that includes what an ensemble does not announce: changes of ACLs, and unreadable nodes. */
void store_submit(struct store *s, struct txn *txn);
/* The same in the present generation. It sets `done`, and blocks until then. Not on the store thread. */
void store_commit(struct store *s, struct settle *settle, struct txn *txn);
/* The same in a generation that the caller holds. */
void store_commit_in(struct store *s, gen_t gen, struct txn *txn);

/* The embedded store only: a new session, which can own ephemeral nodes. Any thread. */
int64_t store_session_open(struct store *s);
/* Ends it: its ephemerals go in one commit, queued transactions of it that come later fail. `done(arg)` (may be NULL)
 * is called on the store thread after the commit. `gen` is held by the caller until then. Unknown sessions are fine. */
void store_session_close(struct store *s, int64_t session, gen_t gen, void (*done)(void *arg), void *arg);

/* Bytes for statfs. Any thread. */
struct store_usage {
    uint64_t bytes_used, bytes_free, bytes_total;
};
void store_usage(struct store *s, struct store_usage *ret);
/* Returns 0, or -errno with the reason why the embedded store cannot keep a change now. -ETIMEDOUT means that this is
 * unknown, and -ETIME that the store hangs. It can block for a few seconds. Not on the store thread. */
int store_probe(struct store *s, char **ret_why);

/* Returns whether the embedded store has been in one commit for OVERDUE_MS. Any thread. */
bool store_hangs(const struct store *s);
#define STORE_HANGS "the disk of the store has not responded for 10 seconds"

/* Gets a fault of an embedded store: `where` is the path of a znode or, without a leading slash, a place in the file.
 */
typedef void store_fault(void *arg, const char *where, const char *what);
/* Checks the file of an embedded store between two commits, and delays the next one meanwhile. Returns the number of
 * faults, or -errno if the store has failed or is lost. Not on the store thread. */
int store_inspect(struct store *s, store_fault *fault, void *arg, char **ret_why);

/* Is it somewhere else, so that it can be out of reach? */
bool store_is_remote(const struct store *s);
/* False: it has been out of reach for longer than a session lasts, and what is known of the tree is that old. Any
 * thread.
 */
bool store_in_reach(struct store *s);

/* Does it learn of every change by polling? Then no commit names the transaction that caused it. */
bool store_is_polled(const struct store *s);
/* Returns whether a polled store's copy of this node is too old for a reader. Any thread; it does not block. */
bool store_is_outdated(struct store *s, const char *path);
/* Reads such a node again, and blocks for a few seconds at most. Returns NULL, or a warning about the old copy, which
 * the caller frees. Only one thread may call this. */
char *store_refresh(struct store *s, const char *path);
/* Reads this node if it still has `bytes_unread`. For any other directory, it reads what a listing of the names needs,
 * and for "/" the whole tree. It blocks as long as loading the store would have, counted from `asked_ms`, and returns 0
 * or ETIMEDOUT with a reason. Any thread but the store's may call it. */
int store_read_unread(struct store *s, const char *path, int64_t asked_ms, char **ret_why);

/* Has it sessions to give, and does it check `op->czxid`? */
bool store_is_embedded(const struct store *s);

/* Commits what is queued, stops the thread, closes the files. Accepts NULL. */
void store_close(struct store *s);

/* ---- for those who make a store: it begins with a `struct store` ---- */

struct store_ops {
    int (*load)(struct store *s, node_visitor *visit, void *arg, char **ret_why);
    int (*start)(struct store *s);
    size_t (*step)(struct store *s); /* It does all queued work, and returns the number of transactions. */
    void (*submit)(struct store *s, struct txn *txn);
    void (*usage)(struct store *s, struct store_usage *ret);
    bool (*in_reach)(struct store *s); /* NULL: it is not remote */
    bool polled;
    bool (*is_outdated)(struct store *s, const char *path); /* NULL: no node is */
    char *(*refresh)(struct store *s, const char *path);
    int (*read_unread)(struct store *s, const char *path, int64_t asked_ms, char **ret_why); /* may be NULL */
    void (*close)(struct store *s);
    /* of the embedded store; NULL elsewhere */
    int (*probe)(struct store *s, store_fault *fault, void *arg, char **ret_why); /* With `fault`, it inspects. */
    int64_t (*session_open)(struct store *s);
    void (*session_close)(struct store *s, int64_t session, gen_t gen, void (*done)(void *arg), void *arg);
};

struct store {
    const struct store_ops *ops;
    /* These count how often the embedded store has failed to keep the work of the controller or a broker: because it
     * has failed for good, and because it was full. Any thread may read them. */
    _Atomic unsigned failures, shortages;
    _Atomic int64_t commit_began_ms; /* monotonic; 0 between the commits of the embedded store */
    const char *raised_prefix;       /* These two are set by store_number_above(). */
    int64_t lowest_number;
};
