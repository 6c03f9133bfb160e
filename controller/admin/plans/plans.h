#pragma once
/*
 * Computes the reassignment and election plans of `.state/plans`. Each *_plan() function fills a draft, and returns 0,
 * or an errno with the reason why no complete plan exists. Pure.
 */
#include "controller/admin/plans/space.h"

/* A plan that is being computed, with its inputs and its warnings. */
struct draft {
    struct mirror *tree;
    Space *space;
    GArray *entries;     /* The plan itself (struct reassignment_entry). */
    GPtrArray *warnings; /* What the user should know before applying the plan (char *). */
    bool is_paced;       /* The mount has max_moves, so it does not send the plan in one request. */
    char *why;           /* The reason for a failure. */
};

struct draft draft_new(struct mirror *tree);
void draft_clear(struct draft *d);
void draft_warn(struct draft *d, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Returns the JSON for admin/reassign_partitions or, with `election`, for admin/preferred_replica_election. It ends
 * with a newline. Adds a warning if the plan is too large for one write. */
char *draft_text(struct draft *d, bool election);

/* Returns the brokers (int32_t, ascending) that are registered or hold a replica. */
GArray *drain_brokers(struct mirror *m);
/* Moves all replicas of these brokers to the other usable brokers. */
int drain_plan(struct draft *d, const struct broker_ids *brokers);
/* Evens out the numbers of replicas, and of preferred leaders, as far as racks allow. It fails while a broker with
 * replicas is down. */
int balance_plan(struct draft *d);
/* Evens out the bytes, as far as racks and the sizes of partitions allow. It fails unless all sizes are known. */
int balance_bytes_plan(struct draft *d);
int replication_factor_plan(struct draft *d, const char *topic, uint32_t factor);
/* Lists the partitions whose preferred replica is in sync but does not lead. */
int election_plan(struct draft *d);
