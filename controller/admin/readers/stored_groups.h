#pragma once
/* Reads and writes the znodes in which a hosted cluster stores its groups (kafka/group_znodes.h). Both the mount and
 * the server for Kafka's clients use it. A group can have any id. Results are allocated in `memory`. Pure. */
#include "controller/kafka/group_znodes.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/readers/group.h"

/* These return the path of a group's znode, and of one of its offsets. The caller frees the path. */
char *stored_group_path(const char *id);
char *stored_offset_path(const char *id, const char *topic, int32_t partition);

/* ---- reading ---- */

bool stored_group_exists(struct mirror *tree, const char *id);
/* Returns all groups, sorted by id, without their members and offsets. */
group_list stored_groups_list(struct mirror *tree, struct arena *memory);
/* Sets the members, the subscriptions and the state. */
void stored_group_read_members(struct mirror *tree, struct arena *memory, struct group *g);
/* Adds the committed offsets, grouped by topic. An offset that cannot be parsed is UNKNOWN. */
void stored_group_read_offsets(struct mirror *tree, struct arena *memory, struct group *g);
/* Sets `committed` and `metadata` of the partition that `p` names. Returns false if the group has no offset in it. */
bool stored_offset_read(struct mirror *tree, struct arena *memory, const char *id, struct group_partition *p);

/* ---- writing; the names of topics must be valid znode names ---- */

/* Calls `put` for each znode that a commit writes. `put` takes ownership of the value. */
void stored_commit_znodes(const char *id, const struct group_partition *p,
        void (*put)(void *arg, const char *path, struct bytes *value), void *arg);
/* A negative offset deletes the stored one. The group is created in either case. */
void stored_offset_commit(struct tree_edit *e, const char *id, const struct group_partition *p);
void stored_group_delete(struct mirror *tree, const char *id, struct txn *txn);

/* Calls `put` for each znode of a member, as stored_commit_znodes() does. */
void stored_member_znodes(const char *id, const struct group_member *m,
        void (*put)(void *arg, const char *path, struct bytes *value), void *arg);
/* Adds or replaces members. Each subscribes to the topics of its assigned partitions, and takes those partitions from
 * any other member. Call stored_group_read_members() for `g` first. */
void stored_members_put(struct tree_edit *e, const struct group *g, const group_members *members);
void stored_members_remove(struct tree_edit *e, const char *id);
