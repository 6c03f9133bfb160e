#pragma once
/*
 * Finds the Kafka cluster in a tree that may be a whole ensemble's: zookeeper.connect can end with a chroot, and
 * several clusters can share one ensemble. A filter between a store and a node visitor. Pure.
 */
#include "fs/tree/change.h"

struct chroot_filter;

/* Passes on `chroot` as the root, and the nodes below it. NULL selects the only cluster, or else the whole tree.
 * CHROOT_WHOLE selects the whole tree, and only reports on it. */
#define CHROOT_WHOLE ""
struct chroot_filter *chroot_filter_new(const char *chroot, node_visitor *visit, void *arg);
void chroot_filter_free(struct chroot_filter *f);
/* A node_visitor; parents come first. */
void chroot_filter_add(void *filter, const char *path, struct bytes *data, const struct zstat *stat);

enum chroot_result {
    CHROOT_CLUSTER, /* a cluster was passed on */
    CHROOT_UNUSED,  /* the same, but it has no registered broker and no topic */
    CHROOT_EMPTY,   /* the tree has only ZooKeeper's own nodes */
    CHROOT_FOREIGN, /* it has other nodes, but no cluster */
    CHROOT_OTHER,   /* its clusters are not at the root that was passed on */
    CHROOT_ABSENT,  /* the chroot does not exist */
};
/* Passes on the nodes that were held back. `*ret_text` (to be freed) is one line; NULL if the root is the only cluster.
 */
enum chroot_result chroot_filter_finish(struct chroot_filter *f, char **ret_text);
