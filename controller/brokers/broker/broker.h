#pragma once
/*
 * The broker core: one incarnation of one broker, from its registration to its end. It handles control requests in
 * strict order, one at a time (KafkaApis, ReplicaManager), keeps the metadata cache (ZkMetadataCache), decides which
 * log dir a replica lives in (LogManager), and keeps up the in-sync sets it leads (Partition, AlterPartitionManager).
 *
 * Pure: it knows no thread, clock, disk or store, only a table of functions. The engine (engine.h) gives it the real
 * ones, a simulation gives it others. Every function is called on the one thread that owns the broker; an environment
 * function must not call back into the broker before it has returned. Whatever the environment is asked for is answered
 * by a call of broker_*() later. A message may be lost, and its answer never come: the broker copes with it.
 *
 * `gen` is the generation of the cause (fs/base/settle.h). It is held by the caller for the time of the call; what the
 * broker asks of the environment carries it on, and the environment holds it until it has answered. What the broker
 * keeps for later without anything outstanding it holds itself, through `hold` and `release`.
 *
 *   broker.c             all that comes in: fencing and order of requests
 *   request_work.c       the request in work: its answer, and what it asks of the log dirs
 *   leader_and_isr.c, stop_replica.c, update_metadata.c  the rules of each request
 *   assignment.c         a newly assigned replica meets what an earlier one left behind
 *   paused_deletion.c    the only requests that later ones may overtake
 *   loading.c            what the log dirs hold at the start, and what becomes of it
 *   controlled_shutdown.c
 *   alter_log_dirs.c     a log moves to another log dir
 *   replica_manager.c    partition -> role, log dir, leader epoch; choice of log dir; failed log dirs
 *   replica.c            a replica comes, changes its role, and goes
 *   metadata_cache.c     what UpdateMetadata said
 *   fetch.c              a follower fetches from its leader; followers.c: the leader hears it
 *   isr.c                the in-sync set that the leader wants; it asks for it by AlterPartition (alter_partition.c) or
 *                        writes it itself (isr_write.c)
 *   notify_controller.c  what is said to the controller through the tree; read_tree.c: what is read there
 */
#include "controller/brokers/broker/metadata_cache.h"
#include "controller/kafka/disk_batch.h"
#include "controller/kafka/full_logs.h"
#include "controller/kafka/properties.h"
#include "controller/kafka/requests.h"
#include "fs/base/settle.h"
#include "fs/tree/txn.h"

struct broker;

/* ---- a follower's fetch: "I have applied this leader epoch and follow you". No data moves. ---- */
struct fetch_partition {
    struct topic_ref *topic; /* owned reference */
    int32_t partition, leader_epoch;
    /* The follower has refused this epoch. Kafka's leader would notice that it never fetches, and would drop it from
     * the ISR. */
    bool refused;
};
struct fetch_request {
    int32_t replica_id;
    int64_t replica_epoch; /* broker epoch of the follower */
    GArray *partitions;    /* struct fetch_partition */
};
struct fetch_request *fetch_request_new(int32_t replica_id, int64_t replica_epoch);
void fetch_request_free(struct fetch_request *f); /* accepts NULL */

enum broker_timer {
    BROKER_TIMER_ALTER_PARTITION,     /* retry after an error of the whole request */
    BROKER_TIMER_FETCH,               /* followers that are out of sync fetch again */
    BROKER_TIMER_CONTROLLED_SHUTDOWN, /* next attempt */
    BROKER_TIMER_NOTIFICATION,        /* what the store had no room for is written again */
    BROKER_TIMER_N,
};

struct broker_env {
    void *ctx;
    struct full_logs *full_logs; /* NULL: no log of the cluster holds messages */
    /* Starts a batch in its log dir and takes it over; the same batch comes back in broker_disk_done(). Batches of one
     * dir are done in order. */
    void (*disk)(void *ctx, struct disk_batch *batch, gen_t gen);
    /* Sets the errors of those entries of a StopReplica request that are not to be carried out. It may be NULL. */
    void (*inject_faults)(void *ctx, const struct control_request *request, struct control_response *response);
    /* Answers a control request; both ids as they came with it. Takes the response over, and one reference to the
     * request. */
    void (*respond)(void *ctx, int32_t controller_id, int64_t broker_epoch, struct control_request *request,
            struct control_response *response, gen_t gen);
    /* Asks the controller; takes the request over; it comes back, filled in, in broker_answered(). */
    void (*ask_controller)(void *ctx, int32_t controller_id, struct broker_request *request, gen_t gen);
    /* To the broker `leader`, if it runs: broker_fetch() there. Takes the request over. */
    void (*fetch)(void *ctx, int32_t leader, struct fetch_request *request, gen_t gen);
    /* The tree: reads what is durable (ZOK or ZNONODE); runs a transaction, taken over. The same one comes back in
     * broker_txn_done(), always. The environment sets session, origin, generation, `done` and `arg`. */
    int (*get)(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat);
    void (*submit)(void *ctx, struct txn *txn, gen_t gen);
    void (*timer)(void *ctx, enum broker_timer timer, int64_t delay_ms); /* (re)arms -> broker_timer(); < 0 disarms */
    int64_t (*now_ms)(void *ctx);                                        /* monotonic */
    void (*hold)(void *ctx, gen_t gen);
    void (*release)(void *ctx, gen_t gen);
    /* The first replica of a topic is made here; the last one is gone. For the topic's configuration.
     * If leftovers have the name of a new topic, `topic_created` is called again without a `topic_removed`. */
    void (*topic_created)(void *ctx, const char *topic);
    void (*topic_removed)(void *ctx, const char *topic);
    /* A log dir has failed: "/path: why". */
    void (*dir_failed)(void *ctx, const char *why);
    /* The last log dir has failed: the broker cannot go on (Kafka halts). Once. */
    void (*halt)(void *ctx, const char *why);
    /* Controlled shutdown is over, with or without success. Once. */
    void (*shutdown_done)(void *ctx, gen_t gen);
    void (*event)(void *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
    void (*error)(void *ctx, int err, const char *path, const char *fmt, ...) __attribute__((format(printf, 4, 5)));
};

/* `epoch`: the registration's czxid. `config`, and the array of log dirs and its strings, are borrowed. Requests are
 * queued until broker_loaded(). */
struct broker *broker_new(int32_t id, int64_t epoch, const struct broker_config *config, char *const *dirs,
        size_t n_dirs, const struct broker_env *env);
void broker_free(struct broker *b); /* drops everything; what is outstanding must not be answered any more */

/* ---- loading: what a log dir holds (LogManager.loadLogs) ---- */
/* `topic_id` "" if unknown; `torn`: made, but not completely: it is made again in place when it is asked for. -EEXIST:
 * another log dir has that replica too (then `*ret_other` is its index). */
int broker_log_found(struct broker *b, int dir, const char *topic, int32_t partition, const char *topic_id, bool torn,
        int *ret_other);
/* A `-future` directory (a replica that was being moved to this dir): it counts when a dir is chosen, and goes when its
 * replica is deleted. */
void broker_future_found(struct broker *b, int dir, const char *topic, int32_t partition);
/* All log dirs are loaded. Directories of a topic that the tree knows under another id are set aside; then requests are
 * handled. */
void broker_loaded(struct broker *b, gen_t gen);

/* ---- inputs ---- */
/* Takes a reference of its own. `broker_epoch`: as the controller knows it, -1 unknown. */
void broker_control_request(
        struct broker *b, int32_t controller_id, int64_t broker_epoch, struct control_request *request, gen_t gen);
void broker_disk_done(struct broker *b, struct disk_batch *batch, gen_t gen);      /* takes the batch over */
void broker_answered(struct broker *b, struct broker_request *request, gen_t gen); /* takes it over */
void broker_txn_done(struct broker *b, struct txn *txn, gen_t gen);                /* takes it over */
void broker_fetch(struct broker *b, const struct fetch_request *request, gen_t gen);
void broker_timer(struct broker *b, enum broker_timer timer, gen_t gen);
/* A log dir has failed (seen by its worker or the watcher): it goes offline with its replicas until the broker's next
 * start, and the controller is told through /log_dir_event_notification. A second failure of it is nothing. */
void broker_dir_failed(struct broker *b, int dir, const char *why, gen_t gen);
/* Does the broker believe that this log lies in that log dir, and is not about to remove it? */
bool broker_has_log(const struct broker *b, int dir, const char *topic, int32_t partition);
/* Somebody removed a replica's directory: said once; it counts as deleted when asked to be. */
void broker_log_removed(struct broker *b, int dir, const char *topic, int32_t partition);
/* AlterReplicaLogDirs: the replica's log moves to the log dir `path`; one that is not there yet will be made in it, and
 * the answer is KERR_REPLICA_NOT_AVAILABLE. A log that holds messages does not move: KERR_POLICY_VIOLATION. */
enum kafka_error broker_alter_log_dir(
        struct broker *b, const char *topic, int32_t partition, const char *path, gen_t gen);
/* While paused it sends no fetch, so its replicas join no ISR. Those in an ISR stay there: there is nothing to lag
 * behind. */
void broker_pause_replication(struct broker *b, bool paused, gen_t gen);
/* While paused, it sets aside the requests that have `deletes_topics`, and holds no generation for them. When the pause
 * ends, it serves those whose epochs are still current. */
void broker_pause_deletion(struct broker *b, bool paused, gen_t gen);
/* Orderly stop: asks the controller to move leaderships away (controlled.shutdown.*), then env->shutdown_done(). */
void broker_shutdown(struct broker *b, gen_t gen);

/* ---- views ---- */
enum replica_role {
    REPLICA_NONE, /* a log without a partition: loaded, or stopped, or without a live leader so far */
    REPLICA_FOLLOWER,
    REPLICA_LEADER,
    REPLICA_OFFLINE, /* its log dir has failed */
};
struct replica_view {
    struct topic_ref *topic; /* borrowed */
    int32_t partition;
    enum replica_role role;
    int dir; /* index of the log dir, -1: none */
    int32_t leader_epoch, partition_epoch;
    int64_t topic_czxid;         /* of the topic's znode when the broker last took a state; 0 before the first */
    struct broker_ids *isr;      /* a leader's; NULL otherwise */
    struct broker_ids *replicas; /* NULL before the first state */
};
int32_t broker_controller_id(const struct broker *b); /* as last heard, -1: none */
bool broker_deletion_paused(const struct broker *b);
bool broker_dir_online(const struct broker *b, int dir);
bool broker_replica(const struct broker *b, const char *topic, int32_t partition, struct replica_view *ret);
/* Stops when `visit` returns false. */
void broker_each_replica(const struct broker *b, bool (*visit)(void *arg, const struct replica_view *view), void *arg);
/* Visits the control requests that it has not answered yet. */
void broker_each_request(const struct broker *b, void (*visit)(void *arg, const struct control_request *r), void *arg);
const struct metadata_cache *broker_metadata(const struct broker *b);
