#pragma once
/*
 * A tree that is put together from what was saved: ZooKeeper's DataTree, as far as its content goes. Not thread-safe.
 *
 * A snapshot is taken while the server works, so it holds some of the transactions that come after its zxid. They are
 * applied again, and come out right: what cannot be done is left alone, and no counter of a parent goes back.
 */
#include "fs/tree/change.h"

struct data_tree;

struct data_tree *data_tree_new(void);
void data_tree_free(struct data_tree *t);
/* Adds a node as it was saved, after its parent. The root is there already, and takes data and stat. NULL, or what is
 * wrong. */
const char *data_tree_add(struct data_tree *t, const char *path, struct bytes *data, const struct zstat *stat);
/* A snapshot counts in `cversion` the children that were created; Stat counts the deleted ones, too. To be called when
 * all of its nodes are there. */
void data_tree_count_deleted(struct data_tree *t);

/* ---- what a transaction does ---- */
/* `parent_cversion`: children that were created in the parent, with this one; -1: one more than before. False: the
 * parent does not exist. */
bool data_tree_create(struct data_tree *t, const char *path, struct bytes *data, int64_t owner, int32_t parent_cversion,
        int64_t zxid, int64_t time_ms);
/* False: the node does not exist, or has missed a version. */
bool data_tree_set(
        struct data_tree *t, const char *path, struct bytes *data, int32_t version, int64_t zxid, int64_t time_ms);
void data_tree_delete(struct data_tree *t, const char *path, int64_t zxid);
/* Deletes the ephemeral nodes of a session. */
void data_tree_end_session(struct data_tree *t, int64_t session, int64_t zxid);
/* A transaction, whatever it does, is part of the tree. */
void data_tree_note(struct data_tree *t, int64_t zxid, int64_t time_ms);

/* The latest transaction that is known of, and its time. */
int64_t data_tree_zxid(const struct data_tree *t);
int64_t data_tree_time_ms(const struct data_tree *t);
/* Visits `top` as the root, and what is below it; children in the order of their creation. */
void data_tree_walk(const struct data_tree *t, const char *top, node_visitor *visit, void *arg);
