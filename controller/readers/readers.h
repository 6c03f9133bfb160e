#pragma once
/*
 * What the cluster says now. All reading for `.state`, guards, reviews and plans is done here, through a query. An
 * answer that may be incomplete fails its query with the reason.
 *
 *   facts.h      what kind of cluster it is
 *   query.h      one question: its deadline, failure, memory and requests
 *   reread.h     brings a tree that can be stale up to date
 *   inventory.h  topics, replicas, sizes and offsets, from live or from hosted brokers
 *   groups.h     groups, their members and their lag
 *   settings.h   broker settings that the tree does not hold
 *   fetch.h      readers of the whole cluster take turns, and share a result
 *   series.h     a reader who goes from one thing to the next is served from one reading of all
 *   disk_space.h the sizes of logs and disks, for a plan
 *   usage.h      what topics hold and who reads them, for the review of a write
 */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/kafka/ports.h"
#include "controller/readers/facts.h"
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"

struct client;
struct poller;
struct store;

/* Everything is borrowed, and only the tree is required. */
struct readers_config {
    struct mirror *tree;
    const struct brokers_port *brokers;
    struct source_port source;
    struct client *client; /* for brokers that run elsewhere */
    struct poller *poller; /* of a tree that is built from their responses */
    struct store *store;   /* of a running cluster's znodes, with `settle` */
    struct settle *settle;
    struct journal *errors;
};

/* What the queries of one mount share. */
struct readers {
    struct readers_config config;
    struct service service;
    const struct cluster_reader *reader;     /* inventory.h; NULL: there are no brokers */
    _Atomic int32_t polled_broker;           /* the last one that a polled tree was read from; -1: none yet */
    atomic_bool probes_allowed;              /* the user may describe their ids, as far as is known (group_proof.c) */
    _Atomic int64_t barriers_stall_until_us; /* group_barrier.c */
    struct fetches *fetches;
    struct all_series *series;

    pthread_mutex_t lock;      /* protects all below */
    GHashTable *recent_groups; /* file name -> struct recent_group (group_list.c) */
    GHashTable *new_groups;    /* the set of the ids that mkdir has named, until they have an offset */
    GHashTable *seen_groups;   /* the set of the ids in the lists that could not be proved (group_proof.c) */
    int64_t seen_groups_us;    /* when the last of them was made */
    GHashTable *warned;        /* the set of the reasons for EOPNOTSUPP that have had their warning (query.c) */
    GArray *coordinators;      /* int32_t: of each probe, at the last listing that covered all */
    GArray *down;              /* brokers_down() at `down_zxid`; it reads every assignment */
    int64_t down_zxid;
};

struct readers *readers_new(const struct readers_config *config);
/* No query may be running. */
void readers_free(struct readers *r);
/* Any thread. A query has them in `facts`. */
struct cluster_facts readers_facts(const struct readers *r);
