#pragma once
/*
 * The sizes of logs, the free bytes of disks, and what new copies would do to them. A disk must hold its incoming
 * copies before its outgoing replicas are deleted, so a replica that leaves frees nothing. Pure.
 */
#include "controller/kafka/lookup.h"

enum { NO_SIZE = -1, SPACE_LIMIT_PERCENT = 90 };
#define SPACE_LIMIT (SPACE_LIMIT_PERCENT / 100.0)

typedef struct space Space;
struct space_broker;

/* At first nothing is known. */
Space *space_new(void);
void space_free(Space *s);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Space, space_free)
/* Any id has one, which lasts as long as the space. */
struct space_broker *space_broker(Space *s, int32_t id);

/* ---- what the brokers report; all of it comes before the first question ---- */

struct space_dir {
    const char *path;
    int64_t free, total; /* of its file system, or NO_SIZE */
    uint64_t device;     /* 0: unknown */
    uint32_t logs;
    bool closed; /* it is cordoned or offline, and takes no new replicas */
};

void space_add_dir(struct space_broker *b, const struct space_dir *dir);
/* `dir`: the place of its log dir among those that were added. */
void space_add_log(struct space_broker *b, uint32_t dir, const char *topic, int32_t partition, int64_t bytes);
void space_set_unknown(struct space_broker *b, const char *why);
/* Only the broker knows what its properties file cordons, and whether a list names all its log dirs. */
enum cordon { CORDON_UNTOLD, CORDON_NOT_ALL_DIRS, CORDON_ALL_DIRS };
void space_set_cordon(struct space_broker *b, enum cordon cordon);

/* ---- questions ---- */

enum cordon space_cordon(const struct space_broker *b);
/* Why the broker has not reported its log dirs. NULL: it has. */
const char *space_unknown(const struct space_broker *b);
/* The bytes that a new replica copies. NO_SIZE: no replica that is in sync has reported its log. */
int64_t space_partition_bytes(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p);
/* Sets aside what the replicas in `target` have yet to fetch, whatever the plan does. */
void space_reserve(Space *s, struct mirror *tree, const char *topic, const struct partition_assignment *p,
        const struct broker_ids *target);

/* Adds a copy to the plan, or takes one back. `bytes` may be NO_SIZE. */
void space_add_copy(struct space_broker *b, int64_t bytes);
void space_remove_copy(struct space_broker *b, int64_t bytes);
/* The used part of the fullest disk that the copies can reach, with one more of this size. Above 1, they do not fit.
 * What is unknown is left out here, and has a warning below. */
double space_fill_with(const struct space_broker *b, int64_t bytes);
/* The same for the copies that it has. */
double space_fill(const struct space_broker *b);

struct space_warning {
    char *text;
    int32_t overflows; /* the broker whose free bytes the copies exceed; -1: none */
};
/* Returns struct space_warning: the disks that the copies take beyond the limit, and what is unknown about them. */
GArray *space_warnings(const Space *s);
