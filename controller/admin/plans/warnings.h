#pragma once
/* The warnings that a user should read before applying a plan. Each function adds them to the map's draft. Pure. */
#include "controller/admin/plans/replica_map.h"

/* Every plan that places replicas calls this. It warns about racks, lagging replicas, cordoned brokers and disk space,
 * and in a drain about empty brokers. */
void warn_of_plan(const struct replica_map *map);

/* Warns that a balancing plan leaves the brokers uneven. `rest` describes the range that they end with. The warning
 * names a lack of disk space, or else the cordons and racks that the cluster has, and `other_cause`, which may be
 * NULL. */
void warn_of_uneven_brokers(const struct replica_map *map, const char *other_cause, const char *rest);
void warn_of_cordoned_brokers(const struct replica_map *map);
