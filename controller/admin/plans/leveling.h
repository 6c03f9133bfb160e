#pragma once
/*
 * Evens out the number of replicas or leaders on the usable brokers of a map. A "unit" is one of whatever is being
 * counted. Pure.
 *
 * A unit moves from a broker to one that has at least two fewer: directly if possible, or else along a chain of brokers
 * that each pass one unit on. When no such chain is left, no arrangement is more even. A replica never moves to a
 * broker without the disk space for it, nor to a rack that would then have more replicas of its partition than its old
 * rack had.
 */
#include "controller/admin/plans/rules.h"

enum unit {
    UNIT_REPLICA,
    UNIT_FOLLOWER,   /* a replica that is not the first */
    UNIT_LEADER,     /* the first replica, which moves with its data */
    UNIT_LEADERSHIP, /* the role of preferred leader, which moves by reordering the replicas; no data is copied */
};

struct leveling_rules {
    enum unit unit;
    /* An optional further condition for a move. */
    bool (*allows)(void *ctx, const struct map_partition *p, uint32_t from, uint32_t to);
    void *ctx;
};

void level_out(struct replica_map *map, struct leveling_rules rules);
/* Evens out preferred leaders where reordering cannot, as with mixed replication factors. It moves first replicas to
 * other brokers, and moves a follower back where the replica counts would otherwise become less even. Call level_out()
 * for UNIT_LEADERSHIP before and after it. Returns false if no replica could be moved. */
bool level_by_exchange(struct replica_map *map);
