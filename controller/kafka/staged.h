#pragma once
/*
 * What a hosted cluster has been told to report in place of messages: offsets, sizes and the capacity of disks. The
 * values of a topic are znodes below the topic's own, so every controller deletes them with it
 * (docs/reference/formats.md).
 *
 * They count only where a partition cannot hold adopted messages. Pure.
 */
#include "controller/kafka/full_logs.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/policy.h"

/* The child of a topic's znode. */
#define STAGED_NAME "staged"
#define STAGED_DISKS "/cluster/staged_disks"

/* The znode of STAGED_CLONED has no value. It exists where the offsets have `is_cloned`. */
enum staged_kind { STAGED_OFFSETS, STAGED_SIZES, STAGED_CLONED };

/* The znode of one partition, to be freed. */
char *staged_path(enum staged_kind kind, const char *topic, int32_t partition);
/* Has any partition of the topic such a value? */
bool staged_has(struct mirror *tree, enum staged_kind kind, const char *topic);
/* Is it a topic's STAGED_NAME, STAGED_DISKS or ENCODED_GROUPS, or below one of them? */
bool staged_is_path(const char *path);

/* ---- offsets ---- */

struct staged_offsets {
    int64_t start, end;
    int64_t last_write_ms; /* of every message; -1: they have no time */
    bool is_cloned;        /* the time is only that of the newest message, and -1 means that it is unknown */
};

/* A partition without a znode is empty. False: its znode is invalid. The caller looks for adopted messages. */
bool staged_offsets_read(struct mirror *tree, const char *topic, int32_t partition, struct staged_offsets *ret);
struct bytes *staged_offsets_encode(const struct staged_offsets *offsets);
/* The first offset that is not older than this time; the end if there is none. As in Kafka, a message without a time is
 * older than any time. */
int64_t staged_offset_at(const struct staged_offsets *offsets, int64_t time_ms);
/* Could the original of a clone find another offset for this time? It may then be any from the start to the end. */
bool staged_offset_is_guess(const struct staged_offsets *offsets, int64_t time_ms);

/* ---- sizes ---- */

struct staged_size {
    int32_t broker;
    int64_t bytes;
};

/* For the sizes of many replicas. */
struct staged_reading {
    struct mirror *tree;
    GHashTable *topics;          /* topic_cache_new() */
    struct full_logs *full_logs; /* may be NULL */
};

/* What a replica with an empty log reports. It is 0 without staged sizes, for a partition that may hold adopted
 * messages, and while a move is still adding the replica. -1: the znode is invalid. */
int64_t staged_replica_bytes(const struct staged_reading *r, const char *topic, int32_t partition, int32_t broker);
/* The size (struct staged_size) of each replica of the partition, once it has caught up. NULL: the znode is invalid. */
GArray *staged_sizes_read(struct mirror *tree, const char *topic, const struct partition_assignment *p);
struct bytes *staged_sizes_encode(const GArray *sizes);

/* ---- disks ---- */

/* What is free follows the logs: it is `total`, less `other`, less the sizes of the logs in the log dir. */
struct staged_disk {
    int64_t total;
    int64_t other; /* negative where a file system compresses */
};

/* The znode of a broker's log dir, by its place in `log.dirs`, to be freed. */
char *staged_disk_path(int32_t broker, int dir);
/* False: the log dir has no staged capacity, or an invalid one. */
bool staged_disk_read(struct mirror *tree, int32_t broker, int dir, struct staged_disk *ret);
struct bytes *staged_disk_encode(const struct staged_disk *disk);
int64_t staged_disk_free(const struct staged_disk *disk, int64_t log_bytes);

/* ---- changes; each adds to the plan's transaction, which is planned again after a conflict ---- */

/* Takes `value` over. The changes to one topic must follow one another. An unchanged value adds nothing. */
void staged_put(struct mirror *tree, enum staged_kind kind, const char *topic, int32_t partition, struct bytes *value,
        struct plan *plan);
/* As DeleteRecords does. A start never falls, and never passes the end. */
void staged_raise_start(struct mirror *tree, const char *topic, int32_t partition, int64_t start, struct plan *plan);
/* Gives each replica that these moves (struct reassignment_entry) add the size of its leader. */
void staged_follow_moves(struct mirror *tree, const GArray *entries, struct plan *plan);
