#pragma once
/* In-sync sets: what isr.c, followers.c, alter_partition.c and isr_write.c share. Not for others. */
#include "controller/brokers/broker/broker_core.h"

/* A follower that has fetched with the leader's epoch and is not in the ISR, or a member that must leave the ISR. */
struct isr_follower {
    int32_t id;
    int64_t epoch;
    bool leaves;
};

/* What a leader knows about its followers that are out of sync. */
struct isr_upkeep {
    GArray *followers; /* struct isr_follower */
    enum upkeep_state state;
    GList link; /* in the queue of its state; data is the replica */
    /* The proposal. It outlives a lost answer, so that the controller is asked for the same again and can see that it
     * has done it. */
    struct broker_ids *new_isr; /* NULL: none */
    int64_t *new_isr_epochs;
    struct txn *write; /* isr_write.c: in flight; the environment's, compared only */
    gen_t gen;         /* of the cause, while it is held */
    bool held;
};

/* ---- isr.c ---- */
void isr_add_follower(struct broker *b, struct replica *r, const struct isr_follower *f, gen_t gen);
/* Forgets the follower, unless it is the incarnation `but`. */
void isr_forget_follower(struct broker *b, struct replica *r, int32_t id, int64_t but);
/* Queues the replica if it waits and one of its followers is alive. */
void isr_queue(struct broker *b, struct replica *r, gen_t gen);
void isr_set_state(struct broker *b, struct replica *r, enum upkeep_state state);
/* Nobody waits for this replica's ISR any more. */
void isr_release_cause(struct broker *b, struct replica *r);

/* How a proposal ends. The followers that are still out are proposed next, but for the last two. */
void isr_committed(struct broker *b, struct replica *r, struct broker_ids *isr, int32_t partition_epoch, gen_t gen);
void isr_rejected(struct broker *b, struct replica *r, gen_t gen); /* those that were proposed have to fetch again */
void isr_put_off(struct broker *b, struct replica *r);             /* until something about the followers changes */
void isr_fenced(struct broker *b, struct replica *r);              /* until the next leader epoch */

/* ---- isr_write.c ---- */
/* Writes the proposals that are queued. */
void isr_write_queued(struct broker *b, gen_t gen);
