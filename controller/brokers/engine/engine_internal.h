#pragma once
/*
 * The engine from inside: what its thread owns, and the messages to it. A file of the engine uses those that stand
 * before it here, and none that comes after it:
 *
 *   messages.c                          messages to the thread; transactions
 *   hosted_broker.c                     a broker of this daemon, whether it runs or not
 *   incarnation.c                       one life of a broker
 *   jobs.c                              what its disks have to do
 *   shutdown.c                          how a life ends
 *   clients.c                           what the clients of a broker need of it
 *   registration.c                      what a broker writes to the tree
 *   control_requests.c                  the faults and the log of the controller's requests
 *   environment.c                       the broker's core, and what that sees of the world
 *   startup.c                           brokers that start together
 *   cluster_files.c, known_brokers.c    the properties files of a cluster directory, and what it remembers
 *   broker_files.c, commands.c          what others ask of the brokers
 *   state.c                             what `.state` reads and sets
 *   engine.c                            the thread
 *
 * All of it belongs to the engine thread, unless a comment says otherwise.
 */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/brokers/engine/engine.h"
#include "fs/tree/mirror.h"

struct hosted_broker;

struct engine {
    struct engine_config config;
    char *cluster_id; /* NULL: not known yet */
    struct queue *queue;
    pthread_t thread;
    bool thread_runs, stopping;
    atomic_bool has_failed; /* see engine_has_failed() */
    bool hung;              /* threads were left behind at the end: nothing may be freed */
    pthread_mutex_t lock;   /* protects the list of brokers, what is marked so in them, and `watcher` */
    GPtrArray *brokers;     /* struct hosted_broker */
    GHashTable *unused;     /* a properties file that has no broker with an id -> why; both char*; under `lock` */
    GPtrArray *incs;        /* struct incarnation, all that are not freed */
    GPtrArray *groups;      /* struct start_group */
    struct watcher *watcher;
    uint64_t next_key;
    gen_t gen;                  /* of the message or timer being handled; held */
    struct work_report *report; /* of the write whose notifications are being processed; may be NULL */
    unsigned txns;              /* transactions and questions to the controller under way */
    GHashTable *removing;       /* paths of config changes whose removal is one of them */
    int64_t stop_deadline_ms;
    /* A thread or the session of a former life has ended, so a new one may go on (commands.c). */
    void (*part_ended)(struct hosted_broker *h, gen_t gen);
};

/* Each kind of message embeds this as its first member. */
struct engine_msg {
    struct queue_item item;                              /* first */
    void (*run)(struct engine *e, struct engine_msg *m); /* on the engine thread */
    void (*free)(struct engine_msg *m);                  /* frees the message with what it owns */
    bool kept;                                           /* `run` keeps it, to run it again: see hosted_core() */
};
/* `size` bytes, zeroed. `free` may be NULL if the message owns nothing. */
void *engine_msg_new(
        size_t size, void (*run)(struct engine *e, struct engine_msg *m), void (*free)(struct engine_msg *m));
void engine_msg_free(struct engine_msg *m);
/* Any thread. `gen` is held by the caller. False: the engine has ended; the message is freed. */
bool engine_post(struct engine *e, struct engine_msg *m, gen_t gen);
/* The same for what happens outside, in the generation of now. */
void engine_post_now(struct engine *e, struct engine_msg *m);

/* A transaction that has been committed, or has failed. */
struct engine_txn {
    struct engine_msg msg; /* first; with the generation */
    struct engine *engine;
    struct txn *txn; /* owned; `done` may take it */
    void (*done)(struct engine_txn *t);
    void *arg;
};
/* Submits a transaction of that session (0: of none). `done` is called on the engine thread; NULL: its result is of no
 * interest. */
void engine_submit(
        struct engine *e, struct txn *txn, int64_t session, gen_t gen, void (*done)(struct engine_txn *t), void *arg);
