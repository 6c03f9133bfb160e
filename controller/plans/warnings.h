#pragma once
/* What the reader of a plan should know before applying it. Each function adds to the map's draft. Pure. */
#include "controller/plans/replica_map.h"

/* For every plan that places replicas: racks, lagging replicas, space, and empty brokers in a drain. */
void warn_of_plan(const struct replica_map *map);

/* For the plans that even out brokers. `cause` is named unless a broker lacked room. `rest`: what they end with. */
void warn_of_uneven_brokers(const struct replica_map *map, const char *cause, const char *rest);
void warn_of_cordoned_brokers(const struct replica_map *map);
