#pragma once
/*
 * Transactions on their way: sent as ZooKeeper's multi in the order in which they came, and answered in that order,
 * each after its changes have been published.
 */
#include "fs/store/zookeeper/follower.h"
#include "fs/tree/txn.h"

struct transactions;

struct transactions_config {
    struct session *session;
    struct follower *follower;
    struct mirror *mirror;
    bool read_only, has_login;
    bool (*is_secret)(const char *path); /* These two are described in zookeeper.h. */
    const char *readers_node;
    /* `what` has become of a change at `path` whose caller could not be told in time: "unknown", and later the outcome.
     * May be NULL. */
    void (*told)(void *ctx, const char *path, const char *what);
    void *ctx;
};

struct transactions *transactions_new(const struct transactions_config *config);
/* None may be left. */
void transactions_free(struct transactions *t);

/* Takes it over until its `done`. It waits for a connection for `wait_ms` at most. */
void transactions_add(struct transactions *t, struct txn *txn, int wait_ms);
/* The session is connected, and nothing has been asked yet. */
void transactions_connected(struct transactions *t);
/* Sends what can be sent, answers what is due, and gives up what has waited too long. The time in ms until the next
 * would have; -1: none waits. */
int transactions_work(struct transactions *t);
/* Answers everything that has not been sent. */
void transactions_give_up(struct transactions *t);
size_t transactions_count(const struct transactions *t);

/* The oldest that has not been answered; NULL: none. */
const struct txn *transactions_oldest(const struct transactions *t);
/* The one that made this commit; NULL: somebody else. */
struct txn *transactions_find(const struct transactions *t, int64_t zxid);
/* The feed has had everything up to this zxid of the round that is ending. */
void transactions_published(struct transactions *t, int64_t zxid);
/* A round has ended: the mirror is as the ensemble was when it began. */
void transactions_round(struct transactions *t);
