#pragma once
/*
 * A working copy of the cluster's replica assignment, which a plan rearranges. Brokers are identified by their index in
 * `brokers`, and not by their id. Pure.
 */
#include "controller/kafka/lookup.h"
#include "controller/admin/plans/plans.h"

/* Stands for no broker, or no position. */
#define NOBODY UINT32_MAX

struct map_broker {
    int32_t id;
    /* A rack is identified by the index of its first broker. A broker that has no rack, is down, or is being drained
     * counts as a rack of its own. */
    uint32_t rack;
    uint32_t former_rack; /* The same, as if no broker were being drained. */
    bool has_rack;
    bool usable;                /* It can take replicas: it is registered, and neither cordoned nor being drained. */
    bool cordoned;              /* It is cordoned, and not being drained. */
    uint32_t replicas, leaders; /* The planned numbers of replicas and preferred leaders, over all topics. */
    uint32_t had_replicas, had_leaders; /* The same numbers before the plan. */
    struct space_broker *space;
    bool lacks_room; /* A move to this broker was given up for lack of disk space. */
};

struct map_partition {
    const char *topic;
    uint32_t topic_index;
    const struct partition_assignment *was; /* The assignment before the plan. */
    int64_t bytes;                          /* The bytes that a new replica must copy, or NO_SIZE. */
    uint32_t n, *on;                        /* The brokers of the `n` replicas, as planned so far. */
};

/* Selects the partitions that a plan may change. The others only count toward the brokers' totals. */
struct map_scope {
    const char *topic;                /* Only this topic, unless it is NULL. */
    const struct broker_ids *drained; /* Only partitions with a replica on these brokers, unless it is NULL. */
    bool skips_deleted;               /* Topics that are being deleted do not even count toward the totals. */
};

struct replica_map {
    struct draft *draft;
    struct map_scope scope;
    struct map_broker *brokers; /* The `n_up` registered brokers come first, by ascending id. */
    uint32_t n_brokers, n_up, n_usable;
    uint32_t placeholder; /* A dummy broker after the real ones, which holds a replica while its broker is chosen. */
    bool all_full;        /* Every usable broker is already beyond SPACE_LIMIT. */
    struct map_partition *partitions; /* Sorted by topic name and partition number. */
    uint32_t n_partitions;
    GHashTable *index; /* This and the following fields are private. */
    GHashTable *topic_replicas, *topic_leaders;
    GPtrArray *topics, *assignments;
};

/* Builds the map from the draft's tree. Returns 0 or an errno. After a failure, the map still has all that could be
 * read. */
int map_read(struct replica_map *map, struct draft *d, struct map_scope scope);
void map_clear(struct replica_map *map);
#define AUTO_MAP __attribute__((cleanup(map_clear))) struct replica_map
#define FOREACH_PLACED(p, map)                                                                                         \
    for (struct map_partition * (p) = (map)->partitions; (p) && (p) < (map)->partitions + (map)->n_partitions; (p)++)

/* Returns the broker's index, or NOBODY if it is neither registered nor holds a replica. */
uint32_t map_index(const struct replica_map *map, int32_t id);
/* Returns the broker's position in the partition's replica list, or NOBODY. */
uint32_t map_position(const struct map_partition *p, uint32_t broker);
/* A partition is "pinned" if it has a replica on a cordoned broker. Kafka refuses any target that names such a broker,
 * so the partition cannot change unless that replica moves too. */
bool map_is_pinned(const struct replica_map *map, const struct map_partition *p);
bool map_was_on(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* Returns how many of the partition's replicas are in this broker's rack. */
uint32_t map_in_rack(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* These return how many replicas, or preferred leaders, of the partition's topic a registered broker has. */
int map_topic_replicas(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
int map_topic_leaders(const struct replica_map *map, const struct map_partition *p, uint32_t broker);
/* Returns whether the plan gives the partition other replicas, or another preferred leader. */
bool map_has_changed(const struct replica_map *map, const struct map_partition *p);
/* Returns the partitions (struct map_partition *), the largest first. */
GPtrArray *map_by_size(const struct replica_map *map);

/* Puts the broker at this position of the replica list. A `position` of p->n adds a replica, and a `broker` of NOBODY
 * removes one. If the broker already has a replica, that swaps positions with the one at `position`. */
void map_put(struct replica_map *map, struct map_partition *p, uint32_t position, uint32_t broker);

/* Returns 0, or EBUSY if Kafka cannot move the partition now. */
int map_require_movable(const struct replica_map *map, const struct map_partition *p);
/* Applies that check to every partition, for a plan that may move any replica. It also returns EINVAL if a replica
 * list is empty or names a broker twice. */
int map_require_all_movable(const struct replica_map *map);
