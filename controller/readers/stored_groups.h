#pragma once
/* The stored form of a hosted cluster's groups (kafka/group_znodes.h), for the mount and for Kafka's clients. A group
 * can have any id. What is read lies in `memory`. Pure. */
#include "controller/kafka/group_znodes.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/znode_edits.h"
#include "controller/readers/group.h"

/* The znode of a group, and that of one of its offsets. Both are to be freed. */
char *stored_group_path(const char *id);
char *stored_offset_path(const char *id, const char *topic, int32_t partition);

/* ---- reading ---- */

bool stored_group_exists(struct mirror *tree, const char *id);
/* All groups, sorted and not yet described. */
group_list stored_groups_list(struct mirror *tree, struct arena *memory);
/* Sets the members, the subscriptions and the state. */
void stored_group_read_members(struct mirror *tree, struct arena *memory, struct group *g);
/* Adds the offsets, with those of one topic together. An invalid one is UNKNOWN. */
void stored_group_read_offsets(struct mirror *tree, struct arena *memory, struct group *g);
/* Sets `committed` and `metadata` of the partition that `p` names. False: the group has no offset in it. */
bool stored_offset_read(struct mirror *tree, struct arena *memory, const char *id, struct group_partition *p);

/* ---- writing; the names of topics must be valid znode names ---- */

/* Passes the znodes of a commit to `put`, which takes their values over. */
void stored_commit_znodes(const char *id, const struct group_partition *p,
        void (*put)(void *arg, const char *path, struct bytes *value), void *arg);
/* A negative offset deletes the stored one. The group is created in either case. */
void stored_offset_commit(struct tree_edit *e, const char *id, const struct group_partition *p);
void stored_group_delete(struct mirror *tree, const char *id, struct txn *txn);

/* Adds or replaces members, which subscribe to the topics of their partitions, and take those from other members. The
 * members of `g` must have been read. */
void stored_members_put(struct tree_edit *e, const struct group *g, const group_members *members);
void stored_members_remove(struct tree_edit *e, const char *id);
