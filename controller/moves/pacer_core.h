#pragma once
/* What pacer.c and pacer_thread.c share. */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/moves/pacer.h"
#include "fs/base/sleeper.h"

struct pacer {
    struct pacer_config config;
    /* Taken by a write or by the thread, before the lock. Only its holder changes the queue, or keeps pointers into it.
     * A write ends on another thread than it began, so this is no mutex. */
    sem_t turn;
    struct pacer_write write; /* with `turn` */
    GHashTable *reviewed;     /* likewise */
    _Atomic int32_t limit;
    atomic_bool is_pacing;              /* the queue has moves, or `gen` is held */
    _Atomic uint64_t skipped, reported; /* moves in all; of those, how many `.state/settled` has failed for */
    atomic_int stalled;                 /* the errno of a lasting failure to start the waiting moves */

    pthread_mutex_t lock; /* protects all below; never held while waiting */
    struct move_queue queue;
    struct bytes *cover; /* what admin/reassign_partitions shows; NULL: the znode */
    gen_t gen;           /* held while a round is due or a move can go on; 0: none */
    pthread_t thread;
    struct sleeper sleeper;
    bool started, stopping, woken;
    bool hurried; /* the next round reads and starts, even if that has just failed */
};

void pacer_take_turn(struct pacer *p);
/* With the lock: makes admin/reassign_partitions list the queue too. `gen` is held by the caller. */
void pacer_show(struct pacer *p, gen_t gen);
void *pacer_run(void *pacer);
