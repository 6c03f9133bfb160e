#pragma once
/* What the queries of one mount share. */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/mount/state/state.h"

/* How many queries can wait for brokers at a time. A thread starts when it is first needed. */
enum { STATE_THREADS = 32 };

struct state_thread {
    struct state *state;
    struct worker *worker;
    atomic_uint questions; /* that it has still to answer */
};

/* What the status last took from a check, and what that check has read. */
struct counted_faults {
    int64_t zxid;
    char *holdings; /* from survey_holdings(); NULL if the result must not be reused */
    int64_t count;
    char *first;        /* NULL if there is no fault */
    int64_t first_zxid; /* when the znode of that fault last changed */
};

struct state {
    struct state_config config;
    atomic_bool ready;
    struct state_thread threads[STATE_THREADS];
    struct listed *listed;
    struct journal *lost_writes;
    _Atomic uint64_t cleared; /* the end of `lost_writes` when the file was last cleared */

    pthread_mutex_t lock; /* protects the next two */
    GHashTable *unsaved;  /* the inode of a written private file -> its path */
    GHashTable *faults;   /* "BROKER/FILE" -> why the broker could not be queried when it was last tried */

    pthread_mutex_t checking; /* held during a check; protects the next four */
    struct disk_scan *stuck_scan;
    char *report;
    int64_t report_began_us;
    struct counted_faults counted;
};
