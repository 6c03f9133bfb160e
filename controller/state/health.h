#pragma once
/* The checks behind `.state/status`. Each either passes, adds a problem, or adds something unknown. */
#include "controller/state/move_totals.h"

/* A disk that is this full, in percent, is a problem. */
enum { FULL_PERCENT = 90 };

struct problem {
    const char *text, *file; /* the file has the details */
};

struct unchecked {
    const char *subject, *why;
};

struct broker_health {
    int32_t id;
    const char *state;
    bool is_down, is_silent, has_offline_dir;
    int64_t leaders, replicas;
    int64_t disk_bytes; /* the capacity of its fullest disk, or UNKNOWN */
    int disk_percent;
};

/* Everything is in the query's memory. An unknown number is UNKNOWN. */
struct health {
    int64_t topics, partitions;
    WIRE_ARRAY(struct broker_health) brokers; /* sorted by id */
    WIRE_ARRAY(struct problem) problems;      /* the worst first */
    WIRE_ARRAY(struct unchecked) unchecked;
    struct move_totals moves;
    const char *throttle;      /* the brokers' rate, such as "50 MB/s"; NULL if there is none */
    const char *throttle_file; /* a config that sets it */
    bool throttle_known;
    int64_t deletions;         /* those that are not waiting for anything */
    const char *deletion_file; /* the status of one of them */
    int64_t pending_configs;   /* the topics whose overrides a hosted broker has not applied */
    const char *pending_file;  /* the status of one of them */
};

void check_health(struct state_file *f, struct health *ret);

/* ---- for the files that make the checks ---- */

/* What has been read from the cluster. */
struct health_reading {
    struct inventory topics;
    struct inventory logs; /* has the brokers' disks, and the sizes of at least the partitions that move */
    bool from_brokers;     /* the brokers have described the topics, and `q->metadata` lists those that are up */
    bool has_topics, leaders_known, moves_known, quorum_is_silent;
    int64_t unavailable, under_min_isr, under_replicated;
    const struct DescribeQuorumResponse_PartitionData *quorum; /* NULL if there is none, or it is unknown */
};

/* health_reading.c: it also adds what it cannot read to `h->unchecked`. */
void read_health(struct state_file *f, struct health *h, struct health_reading *ret);
/* Takes the query's failure or warning, and notes that it has left `subject` unknown. Returns whether there was one. */
bool note_unchecked(struct query *q, struct health *h, const char *subject);
