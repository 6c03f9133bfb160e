#pragma once
/* One reading of a cluster, with all that the rules need. state/health_reading.h fills it. An unknown number is
 * UNKNOWN. */
#include "controller/admin/readers/certificates.h"

/* The kinds of facts that a reading can lack. */
enum {
    ABOUT_CONTROLLER = 1 << 0,
    ABOUT_BROKERS = 1 << 1,
    ABOUT_QUORUM = 1 << 2,
    ABOUT_LOG_DIRS = 1 << 3,
    ABOUT_DISK_SPACE = 1 << 4,
    ABOUT_LEADERS = 1 << 5,
    ABOUT_ISR = 1 << 6,
    ABOUT_MIN_ISR = 1 << 7,
    ABOUT_MOVES = 1 << 8,
    ABOUT_THROTTLES = 1 << 9,
    ABOUT_DELETIONS = 1 << 10,
    ABOUT_GROUPS = 1 << 11,
    ABOUT_HOSTED_LOGS = 1 << 12,
    ABOUT_STORE = 1 << 13,
    ABOUT_PARTITIONS = ABOUT_LEADERS | ABOUT_ISR | ABOUT_MIN_ISR,
    /* All that every kind of cluster has. */
    ABOUT_CLUSTER = (ABOUT_HOSTED_LOGS - 1) & ~ABOUT_QUORUM,
};

/* Something that could not be read. */
struct gap {
    unsigned about;
    const char *subject; /* the broker or topic; NULL if it is not limited to one */
    const char *why;
};

/* This is Kafka's default rate. A rate of 0 is the tightest throttle. */
#define NO_THROTTLE INT64_MAX

struct broker_health {
    int32_t id;
    const char *state;
    bool is_down, is_hosted, deletion_paused;
    const char *failure; /* why it does not respond although it is listed, or why a hosted one has failed; or NULL */
    const char *offline_dir; /* the first one, or NULL */
    const char *refused;     /* the configs that a hosted broker has refused, with the reasons; or NULL */
    const char *unchecked;   /* which listener of a hosted broker checks no client, and why; or NULL */
    int64_t leaders, replicas;
    int64_t rates[2]; /* its replication rates as a leader and as a follower */
    /* These describe its fullest disk. */
    const char *disk_path;
    int64_t disk_bytes;
    int disk_percent;
    bool caps_min_isr; /* it never demands more in-sync replicas than a partition has replicas */
};

struct topic_deletion {
    const char *topic;
    int64_t marked_ms;
    const char *ineligible; /* the controller's reason, or NULL */
};

struct missing_replica {
    const char *topic;
    int32_t partition, broker;
};

struct rate_range {
    bool has_any;
    int64_t lowest, highest; /* `lowest` is UNKNOWN if any of the rates is */
};

static inline void rate_range_add(struct rate_range *range, int64_t rate)
{
    range->lowest = range->has_any ? MIN(range->lowest, rate) : rate;
    range->highest = MAX(range->highest, rate);
    range->has_any = true;
}

/* The replication rates that are set on brokers. */
struct throttle_rates {
    const char *file; /* a config that sets one, or NULL if none is known to */
    struct rate_range range;
    const char *unread; /* why another broker may have one, or NULL */
};

struct counted_moves {
    int64_t n;
    const char *first; /* TOPIC-PARTITION */
};

/* What limits the running moves that copy a replica. It is all zero if no broker can have a rate. */
struct move_throttles {
    int64_t moves;
    struct rate_range range;
    struct counted_moves unthrottled, unthrottled_on_leader, unthrottled_on_follower; /* a move is in at most one */
};

struct snapshot {
    struct arena *memory; /* holds the snapshot and its problems */
    struct cluster_kind kind;
    bool kraft, hides_isr; /* as in struct query and struct service */
    int64_t now_ms, max_lag_ms;
    WIRE_ARRAY(struct gap) gaps;

    const char *unreachable;                                   /* why the cluster cannot be read, or NULL */
    bool is_unmounted;                                         /* that is because nothing runs its cluster directory */
    const char *no_controller;                                 /* what shows that it has none, or NULL */
    WIRE_ARRAY(struct broker_health) brokers;                  /* sorted by id */
    const struct DescribeQuorumResponse_PartitionData *quorum; /* NULL if there is none, or it is unknown */
    expiring_certificates certificates;

    bool has_topics, moves_known;
    struct inventory topics;
    WIRE_ARRAY(struct topic_deletion) deletions;
    struct throttle_rates rates;
    struct move_throttles move_throttles;

    group_list groups;            /* with the ages of their messages (readers/message_ages.h) */
    const char *groups_failure;   /* the reason for whatever is unknown in them */
    bool may_have_transactions;   /* it is read only if a group has old or deleted messages */
    const char *bootstrap_option; /* for Kafka's tools */

    /* The rest is for a hosted cluster. */
    bool adopts;                                /* It is mounted with -o adopt. */
    const char *store_failure;                  /* why its store cannot keep a change, or NULL */
    const char *unused_file;                    /* a broker file that has no broker, with the reason; or NULL */
    topic_names pending_configs;                /* the topics whose overrides a broker has not applied */
    WIRE_ARRAY(const char *) pending_entities;  /* the same for brokers and quotas, as paths below /config; sorted */
    WIRE_ARRAY(struct missing_replica) missing; /* sorted by topic */
    int64_t metadata_faults;                    /* the errors and leftovers of `.state/check` */
    const char *first_metadata_fault;
};

/* Returns NULL if there is no such broker. */
static inline struct broker_health *snapshot_broker(const struct snapshot *s, int32_t id)
{
    return WIRE_SEARCH(s->brokers, &id, id_compare);
}

/* Does nothing if `why` is NULL. */
static inline void snapshot_add_gap(struct snapshot *s, unsigned about, const char *subject, const char *why)
{
    if (why)
        *wire_add(s->memory, s->gaps) = (struct gap){about, subject, why};
}

static inline void snapshot_set_unreachable(struct snapshot *s, const char *why)
{
    s->unreachable = why;
    snapshot_add_gap(s, ABOUT_CLUSTER, NULL, "the cluster is unreachable");
}
