#pragma once
/*
 * The engine thread: every broker of this daemon, as state machines that never block. It owns sessions, registrations,
 * replica managers, metadata caches, log managers and their disk workers. Functions may be called by any thread and
 * never block, unless they say otherwise.
 */
#include "controller/kafka/dialect.h"
#include "controller/kafka/full_logs.h"
#include "controller/kafka/ports.h"
#include "controller/kafka/properties.h"
#include "controller/kafka/requests.h"
#include "fs/base/journal.h"
#include "fs/base/queue.h"
#include "fs/store/store.h"

struct engine;
struct controller_thread;
struct faults;
struct known_brokers;

struct engine_config {
    struct store *store;
    struct mirror *mirror;
    struct dialect dialect;
    struct settle *settle;
    struct journal *events, *errors, *requests;
    struct faults *faults;                /* may be NULL */
    struct controller_thread *controller; /* gets registrations, and is connected to the brokers */
    struct full_logs *full_logs;          /* what is found in log dirs is told there; NULL: nobody asks */
    bool raw;                             /* -o raw: ZooKeeper's counter alone numbers the notifications */
    /* Returns why the stored configs keep a broker from starting, or NULL. The mount's own start does not ask, because
     * production runs with such configs until a restart. It may be NULL. */
    char *(*why_no_start)(struct mirror *tree, const struct dialect *dialect);
    struct known_brokers *known; /* of the cluster directory, taken over; NULL for a source without one */
    int64_t config_change_expiry_ms;
    struct clients_port clients;
};
struct engine *engine_new(const struct engine_config *config);
/* Hosts a broker: `config` is taken over. Before engine_start(). -EEXIST: that id is there already. */
int engine_add_broker(struct engine *e, struct broker_config *config, char **ret_why);
/* A properties file that could not be read: a broker that shows as `failed: <why>`, if the id can be told. */
void engine_add_failed_broker(struct engine *e, int32_t broker_id, const char *file, const char *why);
/* Returns whether any broker has been added, even a failed one. Before engine_start(). */
bool engine_has_brokers(const struct engine *e);
/* Returns whether any broker has ever failed, or a file has had no broker. */
bool engine_has_failed(const struct engine *e);
/* Starts thread and brokers: persistent roots and cluster id, log dirs locked and looked at, all usable
 * brokers registered in one transaction, then their candidates in ascending order of id. `gen` is held by the caller
 * until the first election and all that follows from it can be waited for with settle. Without any broker file only
 * ZooKeeper's own nodes and /brokers/ids are made, and those only in a cluster directory. 0 or -errno: no thread. */
int engine_start(struct engine *e, gen_t gen);
/* Orderly end at unmount: no controlled shutdown (unmounting is no event for the cluster), locks released. Blocks until
 * done. */
void engine_stop(struct engine *e);
void engine_free(struct engine *e);

/* Store thread, for each commit, after the mirror has applied it (config changes, registrations). */
void engine_feed(struct engine *e, const struct commit *commit);

/* Commands and questions of the shell. */
struct brokers_port engine_port(struct engine *e);
