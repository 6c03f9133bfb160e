#pragma once
/* What the queries of one mount share. */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/state/state.h"

/* How many queries can wait for brokers at a time. A thread starts when it is first needed. */
enum { STATE_THREADS = 32 };

struct state_thread {
    struct state *state;
    struct worker *worker;
    atomic_uint questions; /* that it has still to answer */
};

struct state {
    struct state_config config;
    const struct cluster_reader *reader; /* inventory.h; NULL: there are no brokers */
    atomic_bool ready;
    atomic_bool probes_denied;               /* at the last listing of groups */
    _Atomic int64_t barriers_stall_until_us; /* group_barrier.c */
    struct state_thread threads[STATE_THREADS];

    pthread_mutex_t lock;      /* protects the next seven */
    GHashTable *faults;        /* "BROKER/FILE" -> why the broker could not be queried when it was last tried */
    GHashTable *recent_groups; /* file name -> struct recent_group (group_list.c) */
    GHashTable *new_groups;    /* the set of the ids that mkdir has named, until they have an offset */
    GHashTable *seen_groups;   /* the set of the ids in the lists that could not be proved (group_proof.c) */
    int64_t seen_groups_us;    /* when the last of them was made */
    GArray *down;              /* brokers_down() at `down_zxid`; it reads every assignment */
    int64_t down_zxid;

    pthread_mutex_t checking; /* held during a check; protects the next two */
    char *report;
    int64_t report_began_us;

    pthread_mutex_t sizing; /* protects `sizes` */
    struct recent_sizes {
        GHashTable *bytes; /* topic -> struct topic_size (topic_size.c); NULL: only one topic was read */
        int64_t expires_us;
        uint64_t epoch; /* of the question */
        char *topic;    /* that was asked for */
    } sizes;
};
