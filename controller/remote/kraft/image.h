#pragma once
/*
 * What the records of a metadata log say so far, as a tree: the znodes that mean the same in ZooKeeper mode, in its
 * formats. What ZooKeeper never had is below /kraft, as Kafka's own tools print it.
 *
 * It depends on the records alone and not on where the reading began, so that the logs of two controllers give the same
 * tree. Pure, one thread.
 */
#include "controller/remote/kraft/documents.h"
#include "controller/kafka/wire/reader.h"
#include "fs/tree/mirror.h"

struct image;

/* `warn(ctx, text)`: a record cannot be used; the others are. Said once for each type of record. */
struct image *image_new(void (*warn)(void *ctx, const char *text), void *ctx);
void image_free(struct image *i);

/* The value of a metadata record. What stands between BeginTransactionRecord and EndTransactionRecord counts from the
 * end on. */
void image_apply(struct image *i, struct wire_reader value, struct stamp at);
/* What no metadata record says: the quorum's leader, the cluster's id. */
void image_set_leader(struct image *i, int32_t id, int32_t epoch, struct stamp at);
void image_set_cluster_id(struct image *i, const char *id);

/* All of it. `hand_over`: partitions are forgotten one topic after the other, so that they are in memory once;
 * image_follow() has to come next, if anything does. */
void image_walk(struct image *i, bool hand_over, node_visitor *visit, void *arg);
/* One node: false if there is none. `*ret_data`: a new reference. `*ret_stat`: as far as records tell; `version` is -1
 * where they do not count the changes. */
bool image_get(struct image *i, const char *path, struct bytes **ret_data, struct zstat *ret_stat);
/* The mirror has all of it, and what it has of partitions is kept there alone. To be called again whenever a change has
 * been published. */
void image_follow(struct image *i, struct mirror *mirror);
/* The paths whose nodes may have changed since then, come or gone (a set of char*, borrowed). Nodes that are there for
 * the sake of others are not named. */
GHashTable *image_touched(struct image *i);
/* Of a node without data and without children: is it there all the same? */
bool image_is_root(const char *path);
