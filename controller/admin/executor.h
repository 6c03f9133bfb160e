#pragma once
/* How admin operations reach a cluster that runs elsewhere. The functions block. */
#include "controller/admin/admin.h"

/* A system call ends within 30 s. */
enum { OPERATION_MS = 28000 };

struct move {
    const char *topic;
    int32_t partition;
    struct broker_ids *target; /* for a cancellation: the replicas before the move */
    bool cancels;
    bool in_progress;  /* the partition is moving already */
    bool unregistered; /* it adds a replica on a broker that is not registered */
    struct zstat seen; /* of the topic */
};

struct reading {
    int err; /* 0; EACCES: the named topic is hidden; ETIMEDOUT: the tree may be stale */
    char *why;
    bool connected;  /* a broker answers */
    bool confirmed;  /* it had applied all that the KRaft controller had committed */
    int32_t broker;  /* the one that was read */
    int64_t busy_us; /* with a request in flight */
};

/* A cluster that is known only through requests. Its tree can be stale, and a transaction changes only the mount. */
struct polled_cluster {
    /* Reads the part of the tree that has this path again. Any thread. */
    struct reading (*read)(void *ctx, const char *path, int64_t deadline_ms);
    /* The same for the configs of these topics (char*). It may keep a reference to the array. */
    struct reading (*read_topic_configs)(void *ctx, GPtrArray *topics, int64_t deadline_ms);
    /* Only the planner thread, which runs one operation at a time, uses these two. */
    int64_t deadline_ms;
    int32_t broker; /* the last one that was read; -1: none yet */
};

enum { SEARCH_ALL = -1, SEARCH_NONE = -2 }; /* in place of a broker */

/* All members are optional. */
struct executor {
    void *ctx;
    struct client *client;
    struct polled_cluster *polled; /* NULL: the tree is the cluster's own */
    bool judges_values;            /* the cluster validates topic and broker configs itself */
    /* Brings a tree of znodes up to date. 0 or an errno. */
    int (*refresh)(const struct admin *a);
    /* Carries out `moves` (struct move) where a transaction cannot. `all`: they cancel the whole plan. */
    void (*reassign)(const struct admin *a, const GArray *moves, bool all, struct plan *plan);
    /* `.state/settled` waits for these moves from now on. */
    void (*await_moves)(void *ctx, const GArray *moves);
    /* Does the tree have all that the plan at `path` needs, and all topics of broker `searched`? Adds the brokers
     * (int32_t) that take no new replicas, unless `cordoned` is NULL. 0, or an errno with a reason. Any thread. */
    int (*check_plan)(const struct admin *a, const char *path, int32_t searched, GArray *cordoned, char **ret_why);
};

/* For a hosted controller, which notices every change of a znode. */
extern const struct executor znode_executor;
