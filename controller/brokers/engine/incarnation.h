#pragma once
/* One life of a broker: from the start of the start to its end. Freed when nothing refers to it any more. */
#include "controller/brokers/broker/broker.h"
#include "controller/config/manager.h"
#include "controller/brokers/disk/disk_worker.h"
#include "controller/brokers/engine/hosted_broker.h"

struct start_group;

/* One log dir of an incarnation. */
struct inc_dir {
    char *path;
    struct disk_worker *worker; /* NULL: none, or on its end */
    bool online;                /* opened, and not failed */
    char *why;                  /* it could not be opened; NULL: it was */
    GQueue outstanding;         /* struct disk_job, in the order of submission */
    int64_t last_answer_ms;
    bool hangs;           /* It has not responded for OVERDUE_MS, so changes do not wait for it. */
    bool silent;          /* for longer than DISK_SILENCE_MS: nobody waits for it */
    GHashTable *meta;     /* owned reference, while starting; NULL: none */
    GArray *found;        /* struct found_log, owned, while starting */
    atomic_bool end_held; /* the worker's end is waited for; whoever takes the flag down releases it */
    gen_t end_gen;
    int64_t end_ms;
};

struct incarnation {
    struct engine *engine;
    struct hosted_broker *broker;
    uint64_t key;  /* unique; for the watcher */
    unsigned refs; /* one of the broker, one of each thing under way */
    bool dead;
    struct broker_config *config;
    size_t n_dirs;
    struct inc_dir *dirs;
    char **paths; /* of dirs, for the core */
    int64_t session, epoch;
    struct broker_endpoint *endpoints; /* as registered */
    size_t n_endpoints;
    bool has_old_registration;     /* the store has refused the last change of the endpoints */
    char *listeners;               /* where it listens, as configured; NULL: nowhere so far */
    struct broker_endpoint *ports; /* and in fact */
    size_t n_ports;
    struct broker_env env;
    GQueue early;        /* struct engine_msg: for a core that is about to be made; their generations are held */
    struct broker *core; /* NULL before registration */
    struct config_manager *configs;
    atomic_bool unclean_default;    /* in force; the candidate reads it */
    int64_t timers[BROKER_TIMER_N]; /* monotonic ms, -1: not armed */
    int64_t look_ms;                /* when its log dirs are looked at next, -1: not yet */
    GHashTable *holds;              /* gen_t -> count: generations that the core holds */
    gen_t gen_floor;                /* generations below are not held any more: see inc_gen() */
    /* while starting */
    struct start_group *group;
    bool ready;       /* all log dirs are open */
    unsigned opening; /* JOB_OPEN outstanding */
    int refused;      /* errno of a log dir that speaks against the broker, 0: none does */
    const char *refused_why;
    bool candidate; /* a candidate stands for this broker */
};

/* A new life of this broker with the config that was read last. */
struct incarnation *inc_new(struct hosted_broker *h);
struct incarnation *inc_ref(struct incarnation *inc);
void inc_unref(struct incarnation *inc);
struct incarnation *inc_find(struct engine *e, uint64_t key); /* NULL: none, or dead */

/* The core that takes this message now. While the broker is being registered others may know of it before the engine
 * does: then the message is kept until the core is there, and NULL returned. `h` may be NULL. */
struct broker *hosted_core(struct hosted_broker *h, struct engine_msg *m);
/* What came for the core before it was there: delivered, or dropped. */
void inc_empty_early(struct incarnation *inc, bool deliver);

/* ---- generations that the core holds ---- */
/* A generation that is held: `gen`, or the current one if it has been given up since (jobs.c). */
gen_t inc_gen(struct incarnation *inc, gen_t gen);
/* Returns the value with which new work of this broker holds `gen`. If one of its disks hangs,
 * the work would be stuck behind that disk too, and so it is background work (settle.h). */
gen_t inc_held_as(struct incarnation *inc, gen_t gen);
/* broker_env.hold and release. */
void inc_hold(void *incarnation, gen_t gen);
void inc_release(void *incarnation, gen_t gen);
/* Turns them into background work. */
void inc_demote_holds(struct incarnation *inc);
void inc_drop_holds(struct incarnation *inc);
