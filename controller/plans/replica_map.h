#pragma once
/* Where the replicas are, in a form that a plan can rearrange. Brokers are named by their index in `brokers`. Pure. */
#include "controller/kafka/lookup.h"
#include "controller/plans/plans.h"

#define NOBODY UINT32_MAX

struct map_broker {
    int32_t id;
    uint32_t rack; /* the index of its first broker. A broker without a rack, or one that is down, is its own. */
    bool has_rack;
    bool usable;                /* registered and not cordoned */
    uint32_t replicas, leaders; /* of all topics; preferred leaders */
};

struct map_partition {
    const char *topic;
    uint32_t topic_index;
    const struct partition_assignment *was;
    uint32_t n, *on; /* the replicas as planned so far */
};

struct replica_map {
    struct draft *draft;
    struct map_broker *brokers; /* first the `n_up` registered ones, ascending */
    uint32_t n_brokers, n_up, n_usable;
    struct map_partition *partitions; /* by topic name and number */
    uint32_t n_partitions;
    GHashTable *index; /* private, like the next two */
    GPtrArray *topics, *assignments;
};

/* Which partitions a map gets. The others only count as load. */
struct map_scope {
    const char *topic;  /* NULL: any */
    int32_t broker;     /* those with a replica on it; -1: any */
    bool skips_deleted; /* topics that are being deleted do not even count */
};

/* After a failure, it still has all that could be read. */
int map_read(struct replica_map *map, struct draft *d, struct map_scope scope);
void map_clear(struct replica_map *map);
#define AUTO_MAP __attribute__((cleanup(map_clear))) struct replica_map
#define FOREACH_PLACED(p, map)                                                                                         \
    for (struct map_partition * (p) = (map)->partitions; (p) && (p) < (map)->partitions + (map)->n_partitions; (p)++)

/* NOBODY: it is neither registered nor holds a replica. */
uint32_t map_index(const struct replica_map *map, int32_t id);
/* NOBODY: the partition has no replica there. */
uint32_t map_position(const struct map_partition *p, uint32_t broker);
bool map_was_on(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* How many of its replicas are in the rack of this broker. */
uint32_t map_in_rack(const struct replica_map *map, const struct map_partition *p, uint32_t broker);

/* A `position` of p->n adds a replica, and a `broker` of NOBODY removes one. A broker that has a replica already
 * changes places with the one at `position`. */
void map_put(struct replica_map *map, struct map_partition *p, uint32_t position, uint32_t broker);
/* The usable broker for that position: in the least used rack, then with the lowest `preference` (by broker; may be
 * NULL), then with the fewest replicas, then with the fewest leaders. NOBODY: none is spare. */
uint32_t map_choose(
        const struct replica_map *map, const struct map_partition *p, uint32_t position, const uint32_t *preference);
/* Puts that broker there, or fails. */
int map_place(struct replica_map *map, struct map_partition *p, uint32_t position, const uint32_t *preference);

/* 0, or EBUSY if Kafka cannot move the partition now. */
int map_require_movable(const struct replica_map *map, const struct map_partition *p);
/* The same for a plan that may move any replica of any of its partitions. */
int map_require_all_movable(const struct replica_map *map);
/* Adds the partitions with other replicas, or another preferred leader, to the draft. */
void map_finish(const struct replica_map *map);
/* The warnings that every plan needs which places replicas by itself. */
void map_warn(const struct replica_map *map);
