#pragma once
/*
 * The topics of a KRaft cluster, by their ids. While the log is followed, the mirror alone has the partitions: they are
 * read from there when a record changes them, and forgotten when the change is published. Pure.
 */
#include "controller/kafka/requests.h"
#include "controller/remote/kraft/documents.h"
#include "controller/kafka/wire/records.h"
#include "fs/tree/mirror.h"

/* The lists are owned; NULL is an empty one. */
struct partition_image {
    int32_t id, leader, leader_epoch, epoch;
    int8_t leader_recovery_state;
    struct broker_ids *replicas, *adding, *removing, *isr, *eligible_leader_replicas, *last_known_elr;
    char *directories;             /* as a list in JSON */
    struct stamp created, changed; /* zeros if it was read from the mirror, and has not changed */
};

struct topic_image {
    struct wire_uuid id;
    struct stamp created, changed;
    GArray *partitions; /* use topic_partitions() */
    char name[];
};

struct topics {
    GHashTable *by_id, *by_name; /* struct topic_image; the first owns them */
    GHashTable *open;            /* a set of those whose partitions are here */
    struct mirror *mirror;       /* has the partitions of all others */
    struct documents *documents; /* is told which znodes are touched */
};

/* For hash tables whose keys are struct wire_uuid. */
guint uuid_hash(gconstpointer id);
gboolean uuid_equal(gconstpointer a, gconstpointer b);

void topics_init(struct topics *t, struct documents *documents);
void topics_clear(struct topics *t);
/* The mirror has all that is here, and keeps it from now on. */
void topics_close(struct topics *t, struct mirror *mirror);

/* struct partition_image, in the order of their ids. */
GArray *topic_partitions(struct topics *t, struct topic_image *topic);
/* NULL if there is none. */
struct partition_image *partition_find(const GArray *partitions, int32_t id);

/* NULL, or what is wrong with the record; then nothing has changed. */
const char *topics_add(struct topics *t, const struct TopicRecord *r, struct stamp at);
const char *topics_remove(struct topics *t, const struct RemoveTopicRecord *r);
const char *topics_set_partition(struct topics *t, const struct PartitionRecord *r, struct stamp at);
const char *topics_change_partition(struct topics *t, const struct PartitionChangeRecord *r, struct stamp at);
const char *topics_clear_elr(struct topics *t, const struct ClearElrRecord *r, struct stamp at);
