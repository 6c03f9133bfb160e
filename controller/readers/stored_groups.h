#pragma once
/* The stored form of a hosted cluster's groups, `consumers/G/{ids,owners,offsets}`, for the mount and for Kafka's
 * clients. What is read lies in `memory`. Pure. */
#include "controller/kafka/lookup.h"
#include "controller/readers/group.h"
#include "fs/tree/txn.h"

/* It takes any id. The functions below need one that is a valid znode name. */
bool stored_group_exists(struct mirror *tree, const char *id);
/* All groups, sorted and not yet described. */
group_list stored_groups_list(struct mirror *tree, struct arena *memory);
/* Sets the members, the subscriptions and the state. */
void stored_group_read_members(struct mirror *tree, struct arena *memory, struct group *g);
/* Adds the offsets, with those of one topic together. An invalid one is UNKNOWN. */
void stored_group_read_offsets(struct mirror *tree, struct arena *memory, struct group *g);

/* The znode of an offset, to be freed. */
char *stored_offset_path(const char *id, const char *topic, int32_t partition);
/* False: there is none. An invalid one is UNKNOWN. */
bool stored_offset_read(struct mirror *tree, const char *path, int64_t *ret);

/* The parents that a transaction creates, so that it creates each only once. */
GHashTable *stored_parents_new(void);
/* A negative offset deletes the znode. The group is created in either case. */
void stored_offset_put(struct mirror *tree, const char *path, int64_t offset, GHashTable *parents, struct txn *txn);
void stored_group_delete(struct mirror *tree, const char *id, struct txn *txn);
