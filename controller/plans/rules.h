#pragma once
/* Where a replica may go, and which place is the best. Every plan that places replicas follows these rules. Pure. */
#include "controller/plans/replica_map.h"

/* Would the broker stay within the limit of space with this replica? */
bool map_has_room(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* Is the partition not pinned, is `to` usable and spare, and would its rack have no more of the partition than that of
 * `from` has now? */
bool map_may_move(const struct replica_map *map, const struct map_partition *p, uint32_t from, uint32_t to);

/* The best usable broker for that position, other than those that the partition has. NOBODY: none is spare. In order:
 *   1. the copy fits into its free bytes, because a broker with a full disk stops;
 *   2. its rack has the fewest of the partition;
 *   3. it stays within the limit of space, or else is the least full;
 *   4. in a plan for one topic, it has the fewest replicas of that;
 *   5. it has the fewest replicas, then the fewest leaders and replicas of the topic, then the fewest leaders. */
uint32_t map_choose(const struct replica_map *map, const struct map_partition *p, uint32_t position);
/* Puts the best broker there, which may be the one that is there, or fails. */
int map_place(struct replica_map *map, struct map_partition *p, uint32_t position);
/* Does that for each replica on a cordoned broker. */
int map_unpin(struct replica_map *map, struct map_partition *p);

/* For a plan that counts replicas: spreads each topic where that changes no count, and takes copies off disks that are
 * too full. */
void map_revise(struct replica_map *map);
/* Adds the partitions that have changed to the draft, with the warnings that all plans share. */
void map_finish(const struct replica_map *map);
