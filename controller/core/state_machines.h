#pragma once
/* The states of partitions and replicas (PartitionStateMachine, ReplicaStateMachine), and what changes them: elections,
 * leader epochs, in-sync sets. */
#include "controller/core/core.h"
#include "controller/core/lists.h"

/* ---- replica_state.c ---- */
/* Moves those that may, with all that the transition writes and sends; the batch is sent. Replicas whose partition
 * state could not be written stay what they were. */
void replicas_change_state(struct controller *c, GArray *replicas, enum replica_state target);
/* Adds the partition states that the deletion of the topic will write to `txn`, as far as they fit. If it commits, the
 * replicas go offline without a commit of their own. It changes nothing in memory. */
void replicas_write_deleted_states(struct controller *c, const struct topic *t, struct txn *txn);
void replica_machine_startup(struct controller *c); /* failover: first states, and what follows from them */

/* ---- partition_state.c: in memory alone ---- */
/* If not, events say so. */
bool partition_may_change_state(struct controller *c, const struct partition *p, enum partition_status target);
/* If it may. */
void partition_change_state(struct controller *c, struct partition *p, enum partition_status target);
void partitions_change_state(struct controller *c, GPtrArray *partitions, enum partition_status target);
/* What it is by the leadership that has been read (PartitionStateMachine.initializePartitionState). */
enum partition_status partition_first_status(const struct context *x, const struct partition *p);

/* ---- partition_creation.c ---- */
/* Writes the first state of new partitions, and tells their replicas: they are online then. Those whose state is there
 * already are offline, and added to `adopted`. */
void partitions_create(struct controller *c, GPtrArray *partitions, GPtrArray *adopted);

/* ---- leader_election.c (Election, PartitionLeaderElectionAlgorithms) ---- */
enum election_strategy {
    ELECT_OFFLINE,
    ELECT_UNCLEAN, /* the same, and unclean is allowed, whatever the configuration says */
    ELECT_REASSIGN,
    ELECT_PREFERRED,
    ELECT_SHUTDOWN,
};
/* Pure. True: `ret` is the next state (its isr a new reference); `*ret_unclean` is set in any case. */
bool elect_leader(const struct controller *c, const struct partition *p, const struct leader_and_isr *now,
        enum election_strategy strategy, bool unclean_allowed, struct leader_and_isr *ret, bool *ret_unclean);
/* Has the partition no in-sync replica that is online, so that the unclean setting matters? */
bool needs_unclean_election(const struct controller *c, const struct partition *p, const struct broker_ids *isr);
/* The setting now in force; false with `*ret_failed` if the configuration of the topic is no possible one. */
bool unclean_election_allowed(struct controller *c, const char *topic, bool *ret_failed);

/* ---- partition_election.c ---- */
/* To OnlinePartition by a strategy. Partitions that get a leader are added to `elected` (may be NULL). */
void partitions_elect(struct controller *c, GPtrArray *partitions, enum election_strategy strategy, GPtrArray *elected);
/* Elects for all New and Offline partitions of topics that are not queued for deletion (`topic` NULL: of all). How many
 * have got a leader. */
size_t partitions_trigger_online(struct controller *c, const char *topic);
void partition_machine_startup(struct controller *c); /* failover: first states, and elections */

/* ---- preferred_election.c ---- */
/* Of the partitions that prefer one broker. */
struct leader_balance {
    uint64_t total, elsewhere; /* led by another one */
};
GHashTable *leader_balances(const struct controller *c); /* by broker; the caller frees it */

/* ---- leader_epoch.c ---- */
/* Raises the leader epoch and nothing else (updateLeaderEpoch). Those for which it cannot be done leave the array. */
void partitions_bump_leader_epoch(struct controller *c, GPtrArray *partitions);
/* The same, and it is told to all replicas with the next batch_send(): leader and followers take notice of a state or a
 * replica list that they do not know. */
void partitions_renew(struct controller *c, GPtrArray *partitions);

/* ---- isr_cleanup.c: in-sync members that are no replicas ---- */
/* Those of these partitions leave; it is told to all replicas with the next batch_send(). A leader among them leaves
 * the partition offline. */
void isr_cleanup(struct controller *c, GPtrArray *partitions);
/* At a failover, before the replicas are told anything: those that are out are deleted with the next batch. */
void isr_cleanup_startup(struct controller *c);
/* What the store had no room for then, or later. */
void isr_cleanup_retry(struct controller *c);

/* ---- partition_messages.c: what is not done to partitions whose logs hold messages, since none is copied here ---- */
/* A log of it holds messages, or may: its in-sync set does not grow, it is not moved, and its elections are clean. */
bool partition_has_messages(const struct controller *c, const struct partition *p);
/* It has, and this broker, which has not run since the mount, may have the last of them: it keeps its place in the
 * partition's state. */
bool partition_waits_for(const struct controller *c, const struct partition *p, int32_t broker);
/* At a failover: says how many partitions wait for brokers, and how many reassignments are held. */
void say_what_is_held(struct controller *c);
