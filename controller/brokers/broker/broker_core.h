#pragma once
/* What the files of the broker core share. Not for others. */
#include "controller/brokers/broker/broker.h"
#include "controller/brokers/broker/replica_manager.h"

struct pending_request {
    int32_t controller_id;
    int64_t broker_epoch;
    struct control_request *request; /* owned reference */
    gen_t gen;                       /* held, except while the request is set aside */
    uint64_t arrival;                /* its position among the requests that the broker has received, from 1 */
};

#define DISK_WORKS (DISK_CHECK + 1)

enum item_action {
    MAKE_LEADER,
    MAKE_FOLLOWER,
    MAKE_LOG_ONLY, /* the leader is not alive: the log is made, the state is not applied (KAFKA-1647) */
    RECORD_ID,     /* the only news is the topic id */
    DELETE_LOG,
    CLEAR_UP, /* at start: a torn directory of a replica that lives in another dir */
    MOVE_LOG,
    CHECK_LOG,
};

/* One replica that the request in work asks disk work or a state change for. */
struct work_item {
    uint32_t index; /* entry of the request; MOVE_LOG: the log dir to be tried next */
    enum item_action action;
    struct replica *replica;
    bool existing; /* the log was there before: another dir must not take its place */
};

/* The request in work (or the start, or a log that moves): waits for its disk batches. */
struct request_work {
    struct pending_request *cause; /* NULL: no request */
    gen_t gen;
    bool held; /* the generation is, until the end */
    struct control_response *response;
    GArray *items; /* struct work_item */
    unsigned batches;
    struct disk_batch **building; /* per dir and kind of work; not submitted yet */
    void (*task_done)(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
            const struct disk_batch *batch);
    /* If it is set, it runs once when the batches are done, and may ask for more disk work. */
    void (*next_step)(struct broker *b, struct request_work *w);
    void (*finish)(struct broker *b, struct request_work *w); /* all disk work is done; may be NULL */
};

/* A torn directory of a replica that is complete in another dir. */
struct leftover {
    struct replica *replica;
    int dir;
};

/* A leader that has followers out of sync. */
enum upkeep_state {
    UPKEEP_WAITING,  /* none of them is alive, or all are refused for now */
    UPKEEP_QUEUED,   /* some are to be proposed */
    UPKEEP_PROPOSED, /* the proposal is in flight */
};
#define UPKEEP_STATES (UPKEEP_PROPOSED + 1)

struct isr_manager {
    GQueue leaders[UPKEEP_STATES]; /* struct replica */
    GHashTable *early;             /* "topic-partition" -> GArray of fetches for a leader epoch that is still to come */
    /* alter_partition.c */
    struct broker_request *in_flight; /* the environment's, compared only */
    int32_t in_flight_controller_epoch;
    bool parked;   /* after an error, until the timer or news of another controller */
    int parked_ms; /* how long, the last time; 0: the last answer was good */
    /* isr_write.c */
    GHashTable *writes; /* struct txn in flight (the environment's, compared only) -> its replica, NULL: given up */
    GArray *written;    /* struct fetch_partition: the controller is still to be told */
};

struct broker {
    int32_t id;
    int64_t epoch;
    const struct broker_config *config;
    char *const *dirs;
    const struct broker_env *env;
    bool loaded, halted;
    int32_t controller_id, controller_epoch; /* the highest seen */
    struct replica_manager rm;
    GArray *leftovers; /* struct leftover, while loading */
    struct metadata_cache *metadata;
    GQueue requests; /* struct pending_request */
    GQueue moves;    /* struct log_move, of alter_log_dirs.c */
    struct request_work *work;
    uint64_t arrivals;      /* how many requests it has received */
    uint64_t last_accepted; /* the highest `arrival` of the requests that have passed the epoch checks */
    bool deletion_paused;
    GQueue set_aside; /* struct pending_request; empty unless deletions are paused */
    struct isr_manager isr;
    size_t n_out_of_sync;
    bool replication_paused;
    GArray *fetches; /* struct outgoing_fetch, to be sent at the end of this input */
    struct {
        GQueue refused; /* struct txn: the store had no room for it; written again by the timer */
        int wait_ms;    /* how long, the last time; 0: the last one was taken */
    } notifications;
    struct {
        bool started, done;
        int attempts_left;
        struct broker_request *in_flight;
    } shutdown;
};

/* How long to wait before the next attempt; `last_ms`: before the last one, 0 if that was the first. A store that takes
 * no writes any more is not asked all the time. */
static inline int broker_backoff_ms(int last_ms)
{
    return last_ms ? MIN(2 * last_ms, 3200) : 50;
}

/* ---- request_work.c ---- */
void pending_request_free(struct pending_request *p); /* accepts NULL */
struct request_work *request_work_new(struct broker *b, struct pending_request *cause, gen_t gen);
void request_work_free(struct broker *b, struct request_work *w);
struct work_item *request_work_add(struct request_work *w, uint32_t index, struct replica *r, enum item_action action);
/* Adds a task for item `item` (its position in `items`) to the batch that is being built for `dir`. */
struct log_task *request_work_task(struct request_work *w, enum disk_work work, int dir, guint item);
/* The answer to entry `index` of the request. */
void request_work_refuse(struct request_work *w, uint32_t index, enum kafka_error error);
/* Gives the log dirs what is in `building`. */
void request_work_submit(struct broker *b, struct request_work *w);

/* ---- broker.c ---- */
/* Starts what can be started. */
void broker_run(struct broker *b);

/* ---- alter_log_dirs.c ---- */
void log_moves_clear(struct broker *b);
void log_move_start(struct broker *b); /* the next one */

/* ---- the rules of each request ---- */
void loading_start(struct broker *b, struct request_work *w);
void leader_and_isr_start(struct broker *b, struct request_work *w);
void stop_replica_start(struct broker *b, struct request_work *w);
void update_metadata_apply(struct broker *b, struct request_work *w);

/* ---- assignment.c ---- */
/* The first step of LeaderAndIsr. It reports topics that replace earlier ones, and asks the disks whether the logs of
 * newly assigned replicas still exist. */
void assignments_check(struct broker *b, struct request_work *w);
/* Forgets the logs that are gone, after the disks have responded. It leaves `w` without items. */
void assignments_begin(struct broker *b, struct request_work *w);

/* ---- paused_deletion.c ---- */
/* Returns true, and takes the request over, if it has to wait for the end of the pause. */
bool paused_deletion_set_aside(struct broker *b, struct pending_request *p);
/* The caller then runs the requests that have returned to the queue. */
void paused_deletion_switch(struct broker *b, bool paused, gen_t gen);
void paused_deletion_clear(struct broker *b);

/* ---- controlled_shutdown.c ---- */
void controlled_shutdown_answered(struct broker *b, struct broker_request *r, gen_t gen);
void controlled_shutdown_attempt(struct broker *b, gen_t gen);

/* ---- replica.c ---- */
struct replica *replica_add(struct broker *b, struct topic_ref *topic, int32_t partition);
/* The old role ends with all that belongs to it. */
void replica_change_role(struct broker *b, struct replica *r, enum replica_role role);
void replica_remove(struct broker *b, struct replica *r); /* frees it */
/* Its directory in that log dir, newly allocated. */
char *replica_path(const struct broker *b, int dir, const char *topic, int32_t partition);

/* ---- read_tree.c ---- */
int32_t read_controller_epoch(const struct broker *b);               /* 0: there is none */
int64_t read_broker_epoch(const struct broker *b, int32_t id);       /* -1: no broker is registered under this id */
int64_t read_topic_czxid(const struct broker *b, const char *topic); /* -1: there is no such topic */
/* Newly allocated; "" if the topic has none, or is not there. */
char *read_topic_id(const struct broker *b, const char *topic);
bool read_is_assigned(const struct broker *b, const char *topic, int32_t partition, int32_t broker);

/* ---- isr.c ---- */
void isr_init(struct broker *b);
void isr_clear(struct broker *b);
/* Forgets what the replica knew as a leader. */
void isr_drop(struct broker *b, struct replica *r);
/* Must the in-sync set stay as it is? Followers may lack messages of the leader, and nobody copies them here. */
bool isr_is_kept(const struct broker *b, const struct replica *r);

/* ---- followers.c ---- */
void isr_became_leader(struct broker *b, struct replica *r, gen_t gen);
/* A live broker is none any more: what it fetched is forgotten. */
void isr_broker_left(struct broker *b, int32_t id);
/* Live brokers have changed. */
void isr_brokers_changed(struct broker *b, gen_t gen);
/* Fetches that came too early, for this leader epoch or one before it, are out of date. */
void isr_forget_early(struct broker *b, const char *topic, int32_t partition, int32_t last_epoch);

/* ---- alter_partition.c ---- */
/* Sends what is queued, if nothing is in flight. */
void isr_flush(struct broker *b, gen_t gen);
/* A control request of a controller was accepted. */
void isr_controller_heard(struct broker *b, gen_t gen);
void isr_answered(struct broker *b, struct broker_request *r, gen_t gen);
void isr_retry(struct broker *b, gen_t gen); /* the timer */

/* ---- isr_write.c ---- */
/* An answer to a write of an in-sync set is handled, and taken over. False: the transaction is not such a write. */
bool isr_written(struct broker *b, struct txn *txn, gen_t gen);

/* ---- notify_controller.c ---- */
/* Makes a sequential node below `path`. Takes one reference to `data` over. */
void notify_controller(struct broker *b, const char *path, struct bytes *data, gen_t gen);
void notification_written(struct broker *b, struct txn *txn); /* the answer; takes it over */
void notifications_retry(struct broker *b, gen_t gen);        /* the timer */
void notifications_clear(struct broker *b);

/* ---- fetch.c ---- */
GArray *fetch_partitions_new(void); /* of struct fetch_partition; frees their references */
GArray *fetch_list_new(void);
void fetch_list_free(GArray *list);
/* Queues a fetch of a follower that is out of sync. */
void fetch_add(struct broker *b, struct replica *r);
/* Tells the leader of this state that this broker has refused it. */
void fetch_add_refusal(struct broker *b, const struct partition_state *s);
void fetch_flush(struct broker *b, gen_t gen);
void fetch_set_out_of_sync(struct broker *b, struct replica *r, bool out);
/* All followers that are out of sync; `leader` -1: of any. */
void fetch_again(struct broker *b, int32_t leader);
