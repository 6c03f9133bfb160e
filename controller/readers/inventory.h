#pragma once
/*
 * What one query has learned of the cluster's topics and brokers. A reader fills it in stages, from live or from hosted
 * brokers, so that each file is written once for both. A stage goes on after a failure, and leaves UNKNOWN behind.
 */
#include "controller/readers/group.h"
#include "controller/readers/query.h"

struct replica_info {
    int32_t broker;
    bool in_sync, adding;
    bool waits;           /* it is `adding`, but its move has not begun */
    int64_t bytes;        /* of its log */
    bool invalid;         /* `bytes` is unknown because its staged size cannot be parsed */
    int32_t dir;          /* the place of that log in its broker's `disks` */
    int64_t future_bytes; /* of the copy in another log dir, while it moves there; else 0 */
};

struct partition_info {
    int32_t id, leader, leader_epoch; /* leader -1: none */
    WIRE_ARRAY(struct replica_info) replicas;
    WIRE_ARRAY(int32_t) isr; /* in Kafka's order; only from live brokers */
    bool moving;
    bool adopted; /* it may hold messages that hosted brokers do not read; set by `logs` */
    int32_t min_isr;
    int64_t start, end, last_write_ms;
    int64_t log_end; /* of the leader, with the messages that are not committed */
    bool stalled;    /* producers with acks=1 can go on while `end` stands still */
    int64_t time_ms; /* asked for with OFFSET_AT_TIME; 0: none */
    int64_t at_time; /* the first offset that is not older than that; the end if there is none */
    bool is_guess;   /* a clone has chosen `at_time`, and its original may find any offset from `start` to `end` */
};

struct topic_info {
    const char *name;
    struct failure unknown; /* why it is not described; it may then lack partitions and replicas */
    bool gone;              /* the broker does not know it */
    bool uncounted;         /* it is hosted and has no staged offsets: they read 0, but it counts as having messages */
    WIRE_ARRAY(struct partition_info) partitions;
};

struct disk_info {
    const char *path;
    bool offline;
    int64_t bytes, free, total;
    uint64_t device; /* only of a hosted broker; else 0 */
    uint32_t logs;   /* likewise, and only if the inventory is `whole` or has `all_disks` */
};

struct broker_info {
    int32_t id;
    bool responds;
    struct failure no_logs; /* why it has not told its log dirs */
    bool has_logs;          /* it has told of at least one */
    WIRE_ARRAY(struct disk_info) disks;
};

/* Everything lies in the query's memory, and is sorted by name or id. */
struct inventory {
    bool whole;     /* of all topics */
    bool all_disks; /* set before `logs`: it reads all brokers, even without `whole` */
    WIRE_ARRAY(struct topic_info) topics;
    WIRE_ARRAY(struct broker_info) brokers;
    int32_t metadata_broker; /* the live broker that described the topics */
};

typedef WIRE_ARRAY(const char *) topic_names;
/* The last two need OFFSET_END. */
enum { OFFSET_START = 1, OFFSET_END = 2, OFFSET_LAST_WRITE = 4, OFFSET_AT_TIME = 8 };

struct cluster_reader {
    /* Leaders and replicas. `names` NULL: of all topics. False after failing the query: nothing is known. */
    bool (*topics)(struct query *q, struct inventory *v, const topic_names *names);
    /* The brokers, their disks and the replicas' bytes. If `whole`, it adds the hidden topics that have logs. It leaves
     * its failures in the brokers. */
    void (*logs)(struct query *q, struct inventory *v);
    void (*offsets)(struct query *q, struct inventory *v, unsigned which);
    /* Of the partitions with a replica on `broker`; -1: of all. After `logs`. A value that is known may stay. */
    void (*min_isr)(struct query *q, struct inventory *v, int32_t broker);

    /* Sets `groups`. If some may be missing, the query fails, and `groups` has the others. It stops trying
     * once it has found the group with the file name `wanted`, which may be NULL. */
    void (*list_groups)(struct query *q, const char *wanted, group_list *groups);
    /* Their states and members and, if `offsets`, what they have committed. Does nothing once the query has failed. */
    void (*describe_groups)(struct query *q, group_list *groups, bool offsets);
};

extern const struct cluster_reader live_reader, hosted_reader;

/* ---- building ---- */

struct partition_info *add_partition(struct query *q, struct topic_info *t, int32_t id);
struct replica_info *add_replica(struct query *q, struct partition_info *p, int32_t broker);
/* Adds a broker for each that is registered, down, or has a replica; without `whole` or `all_disks`, only for
 * the last. */
void add_brokers(struct query *q, struct inventory *v);
void inventory_sort(struct inventory *v);
/* Sets `moving` and `adding` as the tree has them. */
void read_moves_from_tree(struct query *q, struct inventory *v);
/* Adds the replicas that moves (struct reassignment_entry) will add when they begin. Nothing of them is copied yet. */
void add_unbegun_moves(struct query *q, struct inventory *v, const GArray *entries);

/* ---- reading; each accepts NULL, and returns NULL if there is none ---- */

struct topic_info *inventory_topic(const struct inventory *v, const char *name);
struct broker_info *inventory_broker(const struct inventory *v, int32_t id);
struct partition_info *topic_partition_info(const struct topic_info *t, int32_t id);
struct replica_info *partition_replica(const struct partition_info *p, int32_t broker);

/* One topic, read anew. NULL after failing the query. */
struct topic_info *read_topic(struct query *q, const char *name, struct inventory *v);
/* False after failing the query, if the cluster lists every replica as in sync. */
bool check_tells_isr(struct query *q);
/* False after failing the query, if the topic or the replicas of a partition are not known. */
bool check_described(struct query *q, const struct topic_info *t);
/* After `logs`. UNKNOWN after failing the query. */
int64_t replica_bytes(struct query *q, const struct inventory *v, const struct topic_info *t,
        const struct partition_info *p, const struct replica_info *r);
int64_t topic_bytes(struct query *q, const struct inventory *v, const struct topic_info *t);
/* After `offsets`. UNKNOWN if they are. */
int64_t topic_messages(const struct topic_info *t);
int64_t topic_last_write_ms(const struct topic_info *t);

#define FOREACH_PARTITION(t, p, inventory)                                                                             \
    WIRE_FOREACH (t, (inventory)->topics)                                                                              \
        WIRE_FOREACH (p, (t)->partitions)
