#pragma once
/*
 * Kafka's namespace policy: what its paths look like, which values are possible, what a shell action means. See
 * fs/tree/policy.h for the functions, which thread calls them, and who owns what.
 *
 *   schema.c       shape and format of every path; values.c and values_cluster.c: which values are possible
 *   config_text.c  `key=value` lines and JSON under /config
 *   actions.c      requests -> transactions or commands (rm brokers/ids/2, renames, ...)
 *   topic_actions.c, topic_value.c  topics, their assignments and partitions (mkdir .../partitions/3, ...)
 *   withdrawal.c   rm admin/reassign_partitions
 *   notifications.c  what tells the brokers of a changed configuration
 *   copied.c       what a copy of a tree means for nodes that the cluster keeps by itself
 *   topic_index.c  which topic has this id, or a name that collides
 *   placement.c    Kafka's automatic replica placement (AdminUtils), pure
 *   state_view.c   who answers a question about `.state`
 */
#include "controller/kafka/ports.h"
#include "fs/tree/policy.h"

struct kafka_policy_config {
    struct mirror *mirror;
    struct controller_port controller;
    struct brokers_port brokers;
    char *(*source)(void *ctx); /* state_view.h */
    void *source_ctx;
    bool running; /* it is not ours: running.h */
    bool live;    /* writes follow the rules of a live cluster: it is one, or -o guard rehearses one */
    bool guard;   /* accidents are refused; only with `live` */
    bool notify;  /* -o notify: notifications.h */
};
/* The table is owned by the result; free with kafka_policy_free(). */
struct policy *kafka_policy_new(const struct kafka_policy_config *config);
void kafka_policy_free(struct policy *p);
/* Store thread, for each commit, after mirror_apply(). */
void kafka_policy_feed(struct policy *p, const struct commit *commit);
/* The start is done: `.state/controller/epoch` may appear. */
void kafka_policy_ready(struct policy *p);

bool kafka_always_directory(void *unused, const char *path);
