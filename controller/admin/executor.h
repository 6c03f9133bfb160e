#pragma once
/*
 * Carries out admin operations that have been validated and have passed the guards. An executor either adds to the
 * plan's transaction, which the caller commits, or does the work itself and leaves the transaction empty.
 *
 * On failure it makes the plan a refusal. It keeps the plan's `undo` only if the change may have been made in part.
 */
#include "controller/admin/admin.h"

struct entity_update {
    const char *path;
    struct config_entity entity;
    GHashTable *before, *after; /* char* -> char* */
    struct bytes *value;        /* `after` as the node's data; NULL: the node is removed */
    bool exists;
    bool conditional; /* it was computed from the node as `seen` */
    struct zstat seen;
    /* For a polled cluster. */
    const GArray *appended; /* struct config_edit: to be sent even if they change nothing; NULL: send what differs */
    bool validate_only;
};

struct acl_update {
    const char *path;
    const struct acl_resource *resource;
    const GArray *before, *after; /* struct acl */
    const struct zstat *seen;     /* NULL: there is no node */
};

struct move {
    const char *topic;
    int32_t partition;
    struct broker_ids *target; /* for a cancellation: the replicas before the move */
    bool cancels;
    bool in_progress;  /* the partition is moving already */
    bool unregistered; /* it adds a replica on a broker that is not registered */
    struct zstat seen; /* of the topic */
};

/* A cluster that is known only through requests. Its tree can be stale, it validates values and places new topics
 * itself, and a transaction changes only the mount. The functions block; an int is 0, or an errno with a reason. */
struct polled_cluster {
    /* Before each operation. Its time limit counts from `arrived_ms` (struct request). */
    void (*begin)(const struct admin *a, int64_t arrived_ms);
    /* Reads the part of the tree that has this path again. */
    int (*reread)(const struct admin *a, const char *path, char **ret_why);
    /* Creates a topic by counts. `config` may be NULL. */
    void (*place_topic)(const struct admin *a, const struct create_topic *op, const struct entity_update *config,
            struct plan *plan);
    /* Does the tree have all that a drain plan of this broker needs? Any thread. */
    int (*check_drain)(const struct admin *a, int32_t broker, char **ret_why);
};

struct executor {
    void *ctx;
    const struct polled_cluster *polled; /* NULL: the tree is the cluster's own */
    /* Brings the tree up to date before a guard reads in-sync replicas. 0 or an errno. NULL: it always is. */
    int (*refresh)(const struct admin *a);
    /* `config` may be NULL. */
    void (*create_topic)(const struct admin *a, const char *topic, struct bytes *assignment,
            const struct entity_update *config, struct plan *plan);
    void (*add_partitions)(const struct admin *a, const struct add_partitions *op, struct plan *plan);
    void (*delete_topics)(const struct admin *a, const struct delete_topics *op, struct plan *plan);
    void (*elect_preferred_leaders)(const struct admin *a, const GArray *partitions, struct plan *plan);
    void (*alter_config)(const struct admin *a, const struct entity_update *u, struct plan *plan);
    void (*alter_acls)(const struct admin *a, const struct acl_update *u, struct plan *plan);
    /* `moves`: struct move. */
    void (*reassign)(const struct admin *a, const GArray *moves, struct plan *plan);
    /* The same, and admin/reassign_partitions goes. `listed` (struct reassignment_entry) is its content as `seen`. */
    void (*cancel_all)(const struct admin *a, const GArray *moves, const GArray *listed, const struct zstat *seen,
            struct plan *plan);
};

/* Writes znodes, for a controller that notices every change of them. */
extern const struct executor znode_executor;
