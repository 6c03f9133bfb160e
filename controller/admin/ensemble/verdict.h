#pragma once
/* How far a ZooKeeper-mode controller is with a request, judged by the tree alone. Pure. */
#include "fs/tree/mirror.h"

/* In ascending order: a request with several parts has the highest verdict among them. */
enum verdict {
    VERDICT_DONE,
    VERDICT_BLOCKED, /* it cannot go on until the cluster changes */
    VERDICT_DUE,     /* the controller should act now */
    VERDICT_COPYING, /* brokers are copying data, which may take any time */
};

/* Adds the paths of the partition states that are due to the set `due`, which owns them. */
enum verdict verdict_of_topic(struct mirror *m, const char *topic, GHashTable *due);
enum verdict verdict_of_deletion(struct mirror *m, const char *topic);
/* After `rm controller`. */
enum verdict verdict_of_failover(struct mirror *m);
/* `entries`: struct reassignment_entry; NULL if the plan cannot be parsed. Adds the paths of the partition states
 * that the verdict depends on to the set `states`. */
enum verdict verdict_of_plan(struct mirror *m, const GArray *entries, GHashTable *states);
