#pragma once
/* The nodes of the tree that several files read or write. What cannot be decoded is said in errors. */
#include "controller/core/fenced.h"

/* ---- state_node.c (KafkaZkClient.getTopicPartitionState, setTopicPartitionStatesRaw) ---- */
char *topic_path(const char *topic);
char *partition_state_path(const struct partition *p);
/* A partition state as the tree has it now. ZOK, ZNONODE, or ZBADARGUMENTS if it cannot be decoded. The caller owns
 * ret->isr. */
int read_partition_state(struct controller *c, const struct partition *p, struct leader_and_isr *ret);
/* The same of data that has been read: ZOK or ZBADARGUMENTS. */
int decode_partition_state(struct controller *c, const struct partition *p, const struct bytes *data, int32_t version,
        struct leader_and_isr *ret);
/* Its controller_epoch is above this controller's. Either there is a later controller, or the epoch was set back by
 * hand, or the state came from elsewhere. */
bool is_of_later_controller(const struct controller *c, const struct leader_and_isr *l);
/* Reports such a state, which this controller cannot change. If there is a later controller, this one resigns. */
void give_way(struct controller *c, const struct partition *p, const struct leader_and_isr *l);
/* A partition state that this controller may go on from. Gives way to a later one: ZBADVERSION. */
int read_valid_partition_state(struct controller *c, const struct partition *p, struct leader_and_isr *ret);
/* Returns whether this is what a mount stores for a copied state (namespace/copied.c), which nobody has led yet. */
bool state_is_copied(const struct leader_and_isr *l);
/* It has not been written yet, or somebody has removed it. */
bool partition_state_is_missing(struct controller *c, const struct partition *p);
/* `l` is what the tree has now, read or written: into memory, unless this controller has moved. Takes its isr over. */
void partition_take_leadership(struct controller *c, struct partition *p, struct leader_and_isr *l);

struct state_write {
    struct partition *p;
    struct leader_and_isr next; /* partition_epoch: the version it is expected to replace. isr owned by the list */
    int rc;                     /* ZOK: partition_epoch is the new one. ZBADVERSION: read and decide again */
    /* of write_partition_states() */
    const struct txn *txn;
    size_t op;
    bool again;
};
GArray *state_writes_new(void);
/* Writes them, those of one topic that follow each other in one transaction; one that fails does not hold up others. */
void write_partition_states(struct controller *c, GArray *writes);
/* How a state is rewritten. `next` is given what the tree has now, or why there is none (rc of
 * read_valid_partition_state()); true: it has made the next state of it. `written`: it is in the tree now. Both may
 * take the isr over. */
struct rewrite {
    bool (*next)(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *arg);
    void (*written)(struct controller *c, struct partition *p, struct leader_and_isr *l, void *arg);
    void *arg;
};
/* For each partition; where somebody else was faster, again with what that one wrote. */
void rewrite_partition_states(struct controller *c, GPtrArray *partitions, const struct rewrite *how);

/* ---- topic_node.c ---- */
/* ZOK or ZNONODE. `*ret` is NULL if nothing usable is in it. */
int topic_node_read(struct controller *c, const char *name, struct topic_assignment **ret, struct zstat *ret_stat);
/* What the node should hold, by what memory has. */
struct topic_assignment *topic_encode(const struct topic *t);
/* Reads a topic's node into the context (without leadership). NULL: no such node. */
struct topic *topic_load(struct controller *c, const char *name);
/* Reads the leadership information of its partitions; some may have none. */
void topic_load_leadership(struct controller *c, struct topic *t);
/* Takes a partition in as the node says it. NULL: no broker could hold it; it is left out. */
struct partition *topic_load_partition(struct controller *c, struct topic *t, const struct partition_assignment *a);
/* Makes sure that the topic has an id, if this version of Kafka gives them. An id that its node lacks is written
 * later. */
void give_topic_id(struct controller *c, struct topic *t);
/* Is its node still the one that the context knows? Removed and made again counts as another topic. */
bool topic_is_there(struct controller *c, const struct topic *t);
/* The transaction is for this topic, not for one that is made under its name meanwhile. */
void require_topic(struct txn *txn, const struct topic *t);
/* Adds to `txn` the write of the topic's node as it should be: what memory has, and partitions that only the node has
 * (somebody has just added them); if it lacks its id alone, as it is but for that. False: that node is not there any
 * more. */
bool topic_put(struct controller *c, struct txn *txn, void *topic); /* a fenced_plan */
/* Writes the nodes of those that are `unsaved`, in one pipeline; what cannot be written stays so. */
void topics_save(struct controller *c, GPtrArray *topics);
void topics_save_all(struct controller *c);

/* ---- broker_node.c ---- */
/* Reads one registration; NULL if it is gone or cannot be decoded. */
struct broker_registration *broker_read(struct controller *c, const char *id, int32_t *ret_id, int64_t *ret_epoch);
/* Reads all of them into a context without brokers. */
void brokers_load(struct controller *c, struct context *x);

/* ---- reassignment_node.c ---- */
#define REASSIGN_PARTITIONS "/admin/reassign_partitions"
/* A set of struct reassignment_entry, by topic and partition; it owns nothing. */
GHashTable *reassignment_entries_new(void);
/* Of struct reassignment_entry, one a partition. NULL: there is no such node, or it cannot be decoded. */
GArray *reassignment_node_read(struct controller *c);
/* These entries leave the node, if they still ask for the same. It goes with its last entry. */
void reassignment_node_remove(struct controller *c, GHashTable *entries);
/* The same for partitions (struct partition) that are where the entry wants them. */
void reassignment_node_done(struct controller *c, GPtrArray *partitions);
/* The same for all entries of these topics (char *), which are gone. */
void reassignment_node_forget(struct controller *c, GPtrArray *names);
