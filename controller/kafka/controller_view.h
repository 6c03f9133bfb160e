#pragma once
/* What `.state` asks of the controller. A view is text; one that stands for a directory has a name on each line. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>
#include "controller/kafka/cluster_kind.h"

enum controller_view {
    VIEW_BROKER,
    VIEW_EPOCH,
    VIEW_QUEUE,
    VIEW_METRICS,
    VIEW_TOPICS,
    VIEW_HELD_TOPICS, /* for each topic, its enum held_topic, its name and a slash */
    /* of a topic */
    VIEW_PARTITIONS,
    VIEW_DELETION,
    /* of a partition */
    VIEW_STATE,
    VIEW_ASSIGNMENT,
    VIEW_ADDING,
    VIEW_REMOVING,
    VIEW_REPLICAS,
    VIEW_REPLICA,
    /* It has no text, and calls `visit` for each partition of the topic, or of all topics. */
    VIEW_EACH_PARTITION,
};

/* What a controller remembers of a topic's deletion. Its successor knows only the markers. */
enum held_topic {
    HELD_QUEUED = 'q',
    HELD_FAILED = 'f', /* The deletion is queued, and the controller does not try it again by itself. */
    HELD_NAME = 'n',   /* The next deletion of this name will wait for an election. */
};

/* All pointers are valid only during the visit. */
struct partition_view {
    const char *topic;
    int32_t partition;
    int32_t leader; /* -1 if it has none, or if that broker is not registered */
    const struct broker_ids *replicas, *adding, *in_sync;
    bool is_new;      /* it has never had a leader */
    bool is_deleting; /* its topic is queued for deletion */
    bool is_moving;
    bool has_unrecorded_move; /* a controller older than Kafka 2.4 is moving it, which the assignment does not show */
};

struct view_request {
    enum controller_view view;
    const char *topic;         /* NULL: none */
    int32_t partition, broker; /* -1: none */
    bool exists;               /* only asks whether the topic, partition or replica exists */
    struct cluster_kind kind;
    bool partial;         /* the tree may lack topics or recent changes */
    bool hides_isr;       /* its cluster lists every replica as in sync */
    bool hides_deletions; /* the tree was built from responses or records, so it has no markers */
    bool needs_moves;     /* VIEW_EACH_PARTITION fails if the moves are unknown */
    /* It runs on the controller's thread. The partitions of a topic follow one another. */
    void (*visit)(void *arg, const struct partition_view *p);
    void *arg;
};
