#pragma once
/*
 * Evens out how many units of a map's partitions each usable broker holds. A unit goes from a broker to one that has
 * at least two fewer: directly if possible, else along a chain of brokers that each pass one on. When no such chain is
 * left, no arrangement is more even. A replica never moves to a rack that would then have more of its partition than
 * its own had, or to a broker without room for it. Pure.
 */
#include "controller/plans/rules.h"

enum unit {
    UNIT_REPLICA,
    UNIT_FOLLOWER,   /* a replica that is not the first */
    UNIT_LEADER,     /* the first replica */
    UNIT_LEADERSHIP, /* the first place among a partition's replicas; no data moves */
};

struct leveling_rules {
    enum unit unit;
    /* A further condition for a move; NULL: none. */
    bool (*allows)(void *ctx, const struct map_partition *p, uint32_t from, uint32_t to);
    void *ctx;
};

void level_out(struct replica_map *map, struct leveling_rules rules);
/* For preferred leaders that no new order can even out, as with mixed replication factors: moves first replicas, each
 * in exchange for a follower where the numbers of replicas need that. It must stand between two calls of level_out()
 * for UNIT_LEADERSHIP. False: none could be moved. */
bool level_by_exchange(struct replica_map *map);
