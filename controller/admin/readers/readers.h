#pragma once
/*
 * The readers find out the current state of the cluster, for the files of `.state`, for the checks before a write, and
 * for reassignment plans. Each piece of work runs as a query (query.h). If an answer may be incomplete, its query fails
 * with the reason.
 *
 * These words are used throughout the directory:
 *
 *   tree         the mount's in-memory copy of the cluster's metadata, in the layout of Kafka's znodes
 *   polled tree  a tree that is built from the brokers' responses, and so can be stale
 *   remote       brokers that run elsewhere and are asked over the network, by the files live_*.c
 *   hosted       brokers that run in this process; they serve no messages
 *   staged       the offsets and sizes that a user has told hosted brokers to report (kafka/staged.h)
 *   silent       a broker that does not respond before the timeout
 *   epoch        a counter that rises with each write to the mount and each read of `.state/settled`;
 *                queries share a response only within one epoch, so that a writer sees its own change;
 *                on a hosted cluster, it also rises with each commit
 *
 * The main headers:
 *
 *   query.h       a query's deadline, failure, memory and requests
 *   fresh_tree.h  brings a tree that can be stale up to date
 *   inventory.h   topics, replicas, sizes and offsets, from live or from hosted brokers
 *   groups.h      groups, their members and their lag
 *   settings.h    broker settings that the tree does not hold
 *   fetch.h       limits how many queries read the whole cluster at once, and lets them share a result
 *   series.h      answers a glob over many groups, topics or logs from one bulk read
 *   disk_space.h  the sizes of logs and disks, for a plan
 *   topic_usage.h what topics hold and who reads them, for the review of a write
 */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/kafka/dialect.h"
#include "controller/kafka/ports.h"
#include "controller/kafka/service.h"
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"

struct client;
struct poller;
struct store;

/* All pointers are borrowed. Only `tree` is required. */
struct readers_config {
    struct mirror *tree;
    const struct brokers_port *brokers;
    struct source_port source;
    struct client *client; /* for requests to live brokers */
    struct poller *poller; /* refreshes a polled tree */
    struct store *store;   /* holds a running cluster's znodes; needs `settle` */
    struct settle *settle;
    struct journal *errors;
    bool is_clone; /* The hosted cluster was made by --clone. */
};

/* What the queries of one mount share. */
struct readers {
    struct readers_config config;
    struct service service;
    const struct cluster_reader *reader;     /* inventory.h; NULL if there are no brokers */
    _Atomic int32_t polled_broker;           /* the broker that the tree was last polled from, or -1 */
    atomic_bool probes_allowed;              /* the user was last found to be allowed to probe (group_proof.h) */
    _Atomic int64_t barriers_stall_until_us; /* the bypass is used until this time (group_barrier.h) */
    struct fetches *fetches;
    struct all_series *series;

    pthread_mutex_t lock;      /* protects all below */
    GHashTable *recent_groups; /* file name -> struct recent_group (group_list.c) */
    GHashTable *new_groups;    /* the ids of the groups that mkdir has made and the cluster does not know yet */
    GHashTable *seen_groups;   /* the ids from group lists that were not proved complete (group_proof.c) */
    int64_t seen_groups_us;    /* when such a list was last compared with an earlier one */
    GHashTable *warned;        /* the reasons for EOPNOTSUPP that have been warned about (query.c) */
    GArray *coordinators;      /* int32_t: the last known leaders of a hidden offsets topic (group_proof.c) */
    GArray *down;              /* the result of brokers_down(), cached for the tree at `down_zxid` */
    int64_t down_zxid;
};

struct readers *readers_new(const struct readers_config *config);
/* No query may be running. */
void readers_free(struct readers *r);
/* Returns whether the cluster runs KRaft now. It asks the tree, because a cluster can migrate while it is mounted. */
static inline bool readers_is_kraft(const struct readers *r)
{
    return mirror_exists(r->config.tree, DIALECT_KRAFT);
}
