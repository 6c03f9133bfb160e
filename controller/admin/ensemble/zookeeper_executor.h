#pragma once
/*
 * Admin operations on a live cluster in ZooKeeper mode. They are znode transactions, except for reassignments.
 *
 * Kafka's controller starts moves from /admin/reassign_partitions only when the node is created, and watches for that
 * only after it has removed the node itself. So a later plan or a cancellation is an AlterPartitionReassignments
 * request. The moves that it starts are then added to the node, from which the controller removes each when it ends.
 */
#include "controller/admin/executor.h"
#include "controller/admin/ensemble/awaited.h"
#include "fs/store/store.h"

struct client;

/* `awaited` may be NULL if nothing is written. Free with g_free(). */
struct executor *zookeeper_executor_new(struct store *store, struct settle *settle, struct awaited *awaited);
