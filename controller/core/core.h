#pragma once
/*
 * The controller itself, for its own files; controller.h is for others. Names follow Kafka's classes.
 *
 * Each header offers what stands above those before it:
 *   context.h, lists.h      the memory, and lists of what is in it
 *   fenced.h                transactions
 *   nodes.h                 the nodes of topics, partitions, brokers and of the reassignment file
 *   request_batch.h         requests to brokers
 *   state_machines.h        the states of partitions and replicas, elections, in-sync sets
 *   deletion.h              the deletion of topics
 *   reassignment.h          the reassignment of partitions
 *   handlers.h              what each event does; events.c calls it
 *
 * Losing the controllership ("moved"): a fenced transaction whose check of /controller_epoch fails sets `moved`. From
 * then on no transaction is run and no request sent, so the rest of the handler can only waste time; when it returns,
 * the event loop steps down (KafkaController.process, ControllerMovedException). Only loops have to look at it.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/kafka/properties.h"
#include "controller/core/context.h"
#include "controller/core/controller.h"
#include "fs/base/text.h"

struct controller_metrics { /* ControllerStats, ControllerEventManager */
    uint64_t leader_elections, unclean_leader_elections;
    struct {
        uint64_t events;
        int64_t queue_us, processing_us;
    } kind[EVENT_TYPES];
};

struct batch;

struct controller {
    int32_t broker_id;
    const struct broker_config *config; /* borrowed; NULL: an observer */
    struct controller_env env;
    bool active;
    bool moved;
    char why_moved[128]; /* valid while `moved` is set */
    bool retry;          /* something could not be written for want of space: the next event tries again */
    bool retried;        /* in vain */
    /* of /controller_epoch, as this controller won it */
    int32_t epoch, epoch_zk_version;
    int64_t epoch_czxid;
    int32_t highest_epoch;    /* seen in any place, ever */
    int64_t correlation_id;   /* of the last request */
    int64_t controller_czxid; /* of the /controller that this candidate made; 0: none */
    struct context ctx;       /* while active */
    struct batch *batch;
    GPtrArray *pending_deletions; /* struct deletion, borrowed: those with `pending` */
    struct controller_metrics metrics;
};

/* One line in events, one in errors. */
#define emit(c, fmt, ...)                                                                                              \
    ((c)->moved ? (void)0 : (c)->env.event((c)->env.ctx, "controller %d " fmt, (c)->broker_id, __VA_ARGS__))
#define complain(c, err, path, ...) ((c)->env.error((c)->env.ctx, err, path, __VA_ARGS__))
/* Fails the waiting writes that have asked, through the znode `path`, for work on the topic or on one partition of it.
 * `partition` is -1 for the whole topic. */
void fail_writers(const struct controller *c, const char *path, const char *topic, int32_t partition, const char *why);
