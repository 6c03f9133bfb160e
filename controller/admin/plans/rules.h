#pragma once
/*
 * The rules for which brokers may take a replica, and which of them is the best. Every plan that places replicas
 * follows them. Pure.
 */
#include "controller/admin/plans/replica_map.h"

/* Returns whether the broker's disks would stay within SPACE_LIMIT with this replica. */
bool map_has_room(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* Returns whether a replica may move between these brokers, regardless of disk space. The partition must not be pinned,
 * and `to` must be usable and have no replica of it. Afterwards, the rack of `to` must have no more of its replicas
 * than the rack of `from` has now. */
bool map_may_move(const struct replica_map *map, const struct map_partition *p, uint32_t from, uint32_t to);

/* Returns the best broker for this position among the usable ones that have no replica of the partition, or NOBODY if
 * there is none. The criteria are, in this order:
 *   1. the copy fits into the broker's free space, because a broker with a full disk stops;
 *   2. its rack has the fewest replicas of the partition;
 *   3. it stays within SPACE_LIMIT, or else is the least full;
 *   4. in a plan for one topic, it has the fewest replicas of that topic;
 *   5. it has the fewest replicas, then the fewest leaders and replicas of the topic, then the fewest leaders.
 *      Leaders count only for position 0. */
uint32_t map_choose(const struct replica_map *map, const struct map_partition *p, uint32_t position);
/* Puts the best broker at this position, which may be the one that is there already. Returns 0, or EINVAL if no broker
 * can take the replica. */
int map_place(struct replica_map *map, struct map_partition *p, uint32_t position);
/* Calls map_place() for each of the partition's replicas on a cordoned broker. */
int map_unpin(struct replica_map *map, struct map_partition *p);

/* Improves a plan that was made by counting replicas. It swaps new replicas between brokers where that spreads topics
 * better and changes no broker's counts. Then it takes new replicas off disks that are too full. */
void map_revise(struct replica_map *map);
/* Adds the partitions that have changed to the draft, with the warnings that all plans share. */
void map_finish(const struct replica_map *map);
