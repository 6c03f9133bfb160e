#pragma once
/*
 * The inventory holds what one query has learned about the cluster's topics and brokers.
 *
 * A struct cluster_reader fills it in stages: `topics`, `logs`, `offsets` and `min_isr`. There is one reader for live
 * brokers and one for hosted brokers, so the code of each `.state` file works for both. A stage goes on after a
 * failure, and leaves the values that it could not read UNKNOWN.
 */
#include "controller/kafka/partition_faults.h"
#include "controller/admin/readers/group.h"
#include "controller/admin/readers/query.h"

struct replica_info {
    int32_t broker;
    bool in_sync, adding;
    bool waits;           /* it is `adding`, but its reassignment has not begun */
    bool invalid;         /* `bytes` is unknown because its staged size cannot be parsed */
    int64_t bytes;        /* the size of its log */
    int32_t min_isr;      /* the value that its broker has applied */
    int32_t dir;          /* the index of its log dir in its broker's `disks` */
    int64_t future_bytes; /* the size of its future log while it moves to another log dir, or 0 */
};

struct partition_info {
    int32_t id, leader, leader_epoch; /* `leader` is -1 if there is none */
    WIRE_ARRAY(struct replica_info) replicas;
    WIRE_ARRAY(int32_t) isr; /* in Kafka's order; only from live brokers */
    bool moving;
    bool has_unrecorded_move; /* see struct partition_view */
    bool is_new;              /* it has never had a leader; only from a controller's view */
    bool is_undescribed;      /* only the list of moves has it, so its state is unknown */
    bool adopted;             /* it may hold messages that hosted brokers do not read; set by `logs` */
    int32_t min_isr;          /* the value that its leader has applied */
    int64_t start, end, last_write_ms;
    int64_t log_end;  /* the leader's log end offset; `end` is the high watermark */
    int64_t stable;   /* the last stable offset, at which the oldest open transaction begins */
    bool stalled;     /* `end` may be stuck while producers with acks=1 go on writing */
    int64_t time_ms;  /* the time to look up with OFFSET_AT_TIME, or 0 */
    int64_t at_time;  /* the first offset that is not older than `time_ms`, or `end` if there is none */
    int64_t found_ms; /* the timestamp of the message at `at_time`, if there is one */
    bool is_guess;    /* a clone has estimated `at_time`; its original may have any offset from `start` to `end` */
    bool search_has_missed;   /* the search found nothing, so `at_time` is the start; see empty_searches.h */
    bool search_is_unchecked; /* the search found nothing, and the broker is too old to show whether it has missed */
    bool hides_newest;        /* the leader did not tell a consumer its newest message, which may be beyond `end` */
    int64_t oldest_ms;        /* the timestamp of the first message that has one; see message_ages.h */
};

/* See log_settings.h. The last two are false unless they are known. */
struct log_settings {
    bool were_requested, are_known;
    bool is_compacted, is_tiered;
};

struct topic_info {
    const char *name;
    struct failure unknown; /* why the topic could not be described; partitions and replicas may then be missing */
    bool gone;              /* the broker does not know the topic */
    bool is_deleting;       /* it is queued for deletion; only from a controller's view */
    bool throttled;         /* its config has throttled replicas; see enforced_min_isr.h */
    bool uncounted;         /* hosted, without staged offsets: they read 0, but the topic counts as having messages */
    struct log_settings settings;
    WIRE_ARRAY(struct partition_info) partitions;
};

struct disk_info {
    const char *path;
    bool offline;
    int64_t bytes, free, total;
    uint64_t device; /* st_dev, for a hosted broker; otherwise 0 */
    uint32_t logs;   /* the number of logs, for a hosted broker in an inventory with `whole` or `all_disks` */
};

struct broker_info {
    int32_t id;
    bool responds;
    const char *silence;    /* the address and the error of a live broker that does not respond */
    struct failure no_logs; /* why the broker has not reported its log dirs */
    bool has_logs;          /* it has reported at least one log */
    WIRE_ARRAY(struct disk_info) disks;
};

/* Everything is allocated in the query's memory. Topics, partitions and brokers are sorted by name or id. */
struct inventory {
    bool whole;     /* the inventory is of all topics */
    bool all_disks; /* set this before `logs` to read all brokers even without `whole` */
    WIRE_ARRAY(struct topic_info) topics;
    WIRE_ARRAY(struct broker_info) brokers;
    int32_t metadata_broker; /* the live broker that described the topics */
};

typedef WIRE_ARRAY(const char *) topic_names;
/* The flags for `offsets`. The last two need the end, from this call or an earlier one. */
enum { OFFSET_START = 1, OFFSET_END = 2, OFFSET_STABLE = 4, OFFSET_LAST_WRITE = 8, OFFSET_AT_TIME = 16 };

struct cluster_reader {
    /* Initializes `v` with the leaders and replicas of the named topics, or of all if `names` is NULL. If nothing could
     * be read, it fails the query and returns false. */
    bool (*topics)(struct query *q, struct inventory *v, const topic_names *names);
    /* Adds the brokers, their disks and the sizes of the replicas. In a `whole` inventory, it also adds the topics that
     * Metadata hides but that have logs. It stores failures in each broker's `no_logs`, not in the query. */
    void (*logs)(struct query *q, struct inventory *v);
    void (*offsets)(struct query *q, struct inventory *v, unsigned which);
    /* If `without` is -1, this sets `min_isr` of all partitions. Otherwise it sets that of the replicas that would
     * remain of this broker's partitions. Call it after `logs`. It need not read a value that is already known. */
    void (*min_isr)(struct query *q, struct inventory *v, int32_t without);

    /* Sets `groups`. If some may be missing, it fails the query, and `groups` has those that were found. If
     * `wanted` is not NULL, only the group with that file name matters, and the others may be left out. */
    void (*list_groups)(struct query *q, const char *wanted, group_list *groups);
    /* Reads the groups' states and members and, if `offsets` is set, their committed offsets. The live reader does
     * nothing once the query has failed. */
    void (*describe_groups)(struct query *q, group_list *groups, bool offsets);
};

extern const struct cluster_reader live_reader, hosted_reader;
/* The `topics` stage of hosted_reader. It needs only the tree, so it works on any source. */
bool tree_topics(struct query *q, struct inventory *v, const topic_names *names);

/* ---- building ---- */

struct partition_info *add_partition(struct query *q, struct topic_info *t, int32_t id);
struct replica_info *add_replica(struct query *q, struct partition_info *p, int32_t broker);
/* Adds the brokers that hold a replica in the inventory. With `whole` or `all_disks` it also adds the registered
 * brokers, and with `whole` all that a live KRaft cluster knows. */
void add_brokers(struct query *q, struct inventory *v);
void inventory_sort(struct inventory *v);
/* Sets `moving` and `adding` as the tree has them. */
void read_moves_from_tree(struct query *q, struct inventory *v);
/* Adds the replicas that these waiting reassignments (struct reassignment_entry) will create, and sets their
 * `waits`. */
void add_unbegun_moves(struct query *q, struct inventory *v, const GArray *entries);

/* ---- reading; each accepts NULL, and returns NULL if there is none ---- */

struct topic_info *inventory_topic(const struct inventory *v, const char *name);
struct broker_info *inventory_broker(const struct inventory *v, int32_t id);
struct partition_info *topic_partition_info(const struct topic_info *t, int32_t id);
struct replica_info *partition_replica(const struct partition_info *p, int32_t broker);

/* Returns whether the partition is being moved, or waits for a move. */
bool partition_is_on_the_move(const struct partition_info *p);
bool topic_is_on_the_move(const struct topic_info *t);
bool topic_lacks_min_isr(const struct topic_info *t);
/* Returns the partition's faults (enum partition_fault). As in Kafka's tools, a topic that is being deleted has none.
 * Neither has one whose state is unknown, which the caller must report. */
unsigned partition_faults(const struct topic_info *t, const struct partition_info *p);
/* Returns whether the replica could lead without the broker `without`. It counts only if its own broker has just shown
 * that it has the log, so call this and the next function after `logs`. */
bool replica_remains(const struct inventory *v, const struct replica_info *r, int32_t without);
/* Returns what would be left of the partition without this broker. Any remaining replica can become the leader, so the
 * minimum is the highest of theirs. */
struct replica_counts partition_without(const struct inventory *v, const struct partition_info *p, int32_t broker);

/* Initializes `v` with one topic from the `topics` stage, and returns that topic. If it cannot, it fails the query and
 * returns NULL. */
struct topic_info *read_topic(struct query *q, const char *name, struct inventory *v);
/* Fails the query and returns false if the cluster is a service that always lists every replica as in sync. */
bool check_tells_isr(struct query *q);
/* Fails the query and returns false if the topic, or the replicas of one of its partitions, are unknown. */
bool check_described(struct query *q, const struct topic_info *t);
/* Call these two after `logs`. If the size is unknown, they fail the query and return UNKNOWN. */
int64_t replica_bytes(struct query *q, const struct inventory *v, const struct topic_info *t,
        const struct partition_info *p, const struct replica_info *r);
int64_t topic_bytes(struct query *q, const struct inventory *v, const struct topic_info *t);
/* Call these two after `offsets`. They return UNKNOWN if a value that they need is unknown. */
int64_t topic_messages(const struct topic_info *t);
int64_t topic_last_write_ms(const struct topic_info *t);

#define FOREACH_PARTITION(t, p, inventory)                                                                             \
    WIRE_FOREACH (t, (inventory)->topics)                                                                              \
        WIRE_FOREACH (p, (t)->partitions)
