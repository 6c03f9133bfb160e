#pragma once
/* The reassignment plan that moves all replicas of one broker to the other live brokers. Pure. */
#include "fs/tree/mirror.h"

/* The brokers (int32_t, ascending) that are registered or hold a replica. */
GArray *drain_brokers(struct mirror *m);
/* 0 with the plan as JSON, or an errno with the reason why no complete plan exists. `cordoned`: brokers
 * (int32_t) that take no new replicas, besides those that the tree shows. */
int drain_plan(struct mirror *m, int32_t broker, const GArray *cordoned, struct bytes **ret, char **ret_why);
