#pragma once
/*
 * Follows the part of an ensemble's tree that is wanted: watches it, reads what the watches name, and publishes the
 * changes. After each connection it compares the whole tree, since no server tells what a watch has missed.
 *
 * Reading goes in rounds, one at a time, each with everything that had been announced when it began.
 *
 * ZooKeeper announces neither a change of an ACL nor the creation or deletion of a node that the client may not read.
 * Each takes a zxid, though. So whenever the server's zxid has moved, the tree is read again: in slices (the audit), or
 * at once for follower_refresh().
 */
#include "fs/store/zookeeper/session.h"
#include "fs/tree/change.h"
#include "fs/tree/mirror.h"

struct follower;

struct follower_config {
    struct session *session;
    const char *chroot;       /* "" for none */
    const char *const *roots; /* names in the root that are followed; NULL: all */
    struct mirror *mirror;
    int audit_ms; /* between two slices of the audit */
    void *ctx;
    int64_t (*now_ms)(void *ctx);
    /* Has to apply the commit to the mirror. */
    void (*publish)(void *ctx, struct commit *commit);
    /* A round has ended. */
    void (*round)(void *ctx);
};

struct follower *follower_new(const struct follower_config *config);
void follower_free(struct follower *f);

/* The session is connected: with the first `visit` (until follower_loaded()) each node goes there instead of the
 * feed. */
void follower_load(struct follower *f, node_visitor *visit, void *arg);
void follower_connected(struct follower *f);
/* True: the server closed the connection because it is too old for what it was asked, and is to be tried again. */
bool follower_disconnected(struct follower *f);
void follower_event(struct follower *f, enum zookeeper_event type, const char *path, int64_t zxid);
/* An own transaction deleted this node. */
void follower_deleted(struct follower *f, const char *path, int64_t zxid);
/* An own transaction has taken this zxid. */
void follower_wrote(struct follower *f, int64_t zxid);
/* Makes follower_bound() cover what the server has done by now without announcing it. */
void follower_refresh(struct follower *f);
/* Begins what is due. The time in ms until something will be; -1: nothing. */
int follower_work(struct follower *f);

/* Does the mirror show what the ensemble has announced, but for the round that is under way? */
bool follower_is_current(const struct follower *f);
/* Has reading for `visit` begun, and not ended? */
bool follower_is_loading(const struct follower *f);
/* Is it current but for what is being read, or is to be? */
bool follower_is_reading(const struct follower *f);
/* The round with whose end all is published that has been announced by now; and the last that has ended (within
 * publish(): that is ending). */
uint64_t follower_bound(const struct follower *f);
uint64_t follower_reached(const struct follower *f);
/* The names in the root of the ensemble's tree (of the chroot), also those that are not followed; NULL: there is no
 * such node. As it was read last. */
GPtrArray *follower_names(const struct follower *f);
/* Why an ACL has spoiled the load; NULL: none has. */
const char *follower_load_refused(const struct follower *f);
/* The path as the ensemble has it. To be freed. */
char *follower_real_path(const struct follower *f, const char *path);
const char *follower_chroot(const struct follower *f);
bool follower_follows(const struct follower *f, const char *path);
