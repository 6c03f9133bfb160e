#pragma once
/*
 * Predicts how full the brokers' disks would get under a plan, from the sizes of logs and the free bytes of disks. A
 * "copy" is a new replica that the plan puts on a broker. A disk must hold its incoming copies before its outgoing
 * replicas are deleted, so a replica that leaves frees nothing. Pure.
 */
#include "controller/kafka/lookup.h"

enum { NO_SIZE = -1, SPACE_LIMIT_PERCENT = 90 };
#define SPACE_LIMIT (SPACE_LIMIT_PERCENT / 100.0)

typedef struct space Space;
struct space_broker;

/* Returns a model that knows no brokers or logs yet. */
Space *space_new(void);
void space_free(Space *s);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Space, space_free)
/* Returns the record of any broker id, and creates it if necessary. It lasts as long as `s`. */
struct space_broker *space_broker(Space *s, int32_t id);

/* ---- what the brokers report; add all of it before the first query ---- */

struct space_dir {
    const char *path;
    int64_t free, total; /* The bytes of its file system, or NO_SIZE. */
    uint64_t device;     /* The device of its file system, or 0 if that is unknown. */
    uint32_t logs;
    bool closed; /* It is cordoned or offline, and takes no new replicas. */
};

void space_add_dir(struct space_broker *b, const struct space_dir *dir);
/* `dir` is the index of the log's dir, in the order of the broker's space_add_dir() calls. */
void space_add_log(struct space_broker *b, uint32_t dir, const char *topic, int32_t partition, int64_t bytes);
void space_set_unknown(struct space_broker *b, const char *why);
/* Only the broker knows what its properties file cordons, and whether a list names all its log dirs. */
enum cordon { CORDON_UNTOLD, CORDON_NOT_ALL_DIRS, CORDON_ALL_DIRS };
void space_set_cordon(struct space_broker *b, enum cordon cordon);

/* ---- queries ---- */

enum cordon space_cordon(const struct space_broker *b);
/* Returns why the broker has not reported its log dirs, or NULL if it has. */
const char *space_unknown(const struct space_broker *b);
/* Returns the bytes that a new replica must copy, or NO_SIZE if no in-sync replica has reported its log. */
int64_t space_partition_bytes(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p);
/* Reserves disk space for what the replicas in `target` have yet to fetch, whatever the plan does. */
void space_reserve(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p,
        const struct broker_ids *target);

/* Adds a copy to the plan, or takes one back. `bytes` may be NO_SIZE. */
void space_add_copy(struct space_broker *b, int64_t bytes);
void space_remove_copy(struct space_broker *b, int64_t bytes);
/* Returns the used fraction of the fullest disk that the broker's copies may land on, if it gets one more copy of this
 * size. Above 1, the copies do not fit. Unknown sizes are left out here, and space_warnings() reports them. */
double space_fill_with(const struct space_broker *b, int64_t bytes);
/* Returns the same for the copies that the broker has so far. */
double space_fill(const struct space_broker *b);

struct space_warning {
    char *text;
    int32_t overflows; /* The id of the broker whose free space the copies exceed, or -1. */
};
/* Returns a struct space_warning for each disk that the copies take beyond SPACE_LIMIT, and for unknown sizes and
 * unknown free space. */
GArray *space_warnings(const Space *s);
