#pragma once
/* Where the replicas are, in a form that a plan can rearrange. Brokers are named by their index in `brokers`. Pure. */
#include "controller/kafka/lookup.h"
#include "controller/plans/plans.h"

#define NOBODY UINT32_MAX

struct map_broker {
    int32_t id;
    /* The index of its first broker. A broker without a rack, or one that is down or drained, is its own. */
    uint32_t rack;
    uint32_t former_rack; /* the same, as if none were drained */
    bool has_rack;
    bool usable;                /* registered, and neither cordoned nor drained */
    bool cordoned;              /* and not drained */
    uint32_t replicas, leaders; /* of all topics; preferred leaders */
    uint32_t had_replicas, had_leaders;
    struct space_broker *space;
    bool lacks_room; /* a move to it was given up for that reason */
};

struct map_partition {
    const char *topic;
    uint32_t topic_index;
    const struct partition_assignment *was;
    int64_t bytes;   /* that a new replica copies, or NO_SIZE */
    uint32_t n, *on; /* the replicas as planned so far */
};

/* Which partitions a map gets. The others only count as load. */
struct map_scope {
    const char *topic;                /* NULL: any */
    const struct broker_ids *drained; /* those with a replica on one of these; NULL: any */
    bool skips_deleted;               /* topics that are being deleted do not even count */
};

struct replica_map {
    struct draft *draft;
    struct map_scope scope;
    struct map_broker *brokers; /* first the `n_up` registered ones, ascending */
    uint32_t n_brokers, n_up, n_usable;
    uint32_t limbo;                   /* an entry behind the brokers, which holds a replica while its place is chosen */
    bool all_full;                    /* each usable broker is beyond the limit of space already */
    struct map_partition *partitions; /* by topic name and number */
    uint32_t n_partitions;
    GHashTable *index; /* private, like the rest */
    GHashTable *topic_replicas, *topic_leaders;
    GPtrArray *topics, *assignments;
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
/* Has it a replica on a cordoned broker? Kafka refuses any target that names one, so the partition cannot change unless
 * that replica moves too. */
bool map_is_pinned(const struct replica_map *map, const struct map_partition *p);
bool map_was_on(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* How many of its replicas are in the rack of this broker. */
uint32_t map_in_rack(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* How many replicas, and preferred leaders, of its topic the registered broker has. */
int map_topic_replicas(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
int map_topic_leaders(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* Has it other replicas now, or another preferred leader? */
bool map_has_changed(const struct replica_map *map, const struct map_partition *p);
/* Returns the partitions (struct map_partition *), the largest first. */
GPtrArray *map_by_size(const struct replica_map *map);

/* A `position` of p->n adds a replica, and a `broker` of NOBODY removes one. A broker that has a replica already
 * changes places with the one at `position`. */
void map_put(struct replica_map *map, struct map_partition *p, uint32_t position, uint32_t broker);

/* 0, or EBUSY if Kafka cannot move the partition now. */
int map_require_movable(const struct replica_map *map, const struct map_partition *p);
/* The same for a plan that may move any replica of any of its partitions. */
int map_require_all_movable(const struct replica_map *map);
