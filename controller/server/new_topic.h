#pragma once
/* Topics that are to be created, judged in Kafka's own words (Topic, AdminUtils, AdminZkClient, LogConfig). */
#include "controller/kafka/znodes.h"
#include "controller/server/call.h"

struct fault {
    enum kafka_error error; /* KERR_NONE: nothing is wrong */
    const char *message;    /* lives as long as the call; may be NULL */
};

struct fault fault_of_name(const struct call *call, const char *topic);
/* Checks that no topic has this name or one that collides with it (AdminZkClient.validateTopicCreate). */
struct fault fault_of_existing(const struct call *call, const char *topic);
/* Makes the later topics of this request collide with a topic whose transaction is not committed yet. */
void reserve_topic_name(struct call *call, const char *topic);
/* Of a pair of a topic's configuration; the operation validates the value. */
struct fault fault_of_config(const struct call *call, const char *key, const char *value);
/* Of the partitions from `first` on, which are new. */
struct fault fault_of_assignment(const struct call *call, const struct topic_assignment *a, guint first);
/* Checks the limits on the partitions of all topics of a request together. The error is KRaft's. */
struct fault fault_of_total(const struct call *call, const struct create_topic *topics, int32_t n);
/* Topic.isInternal */
bool topic_is_internal(const char *topic);
bool topic_id_is_set(const struct wire_uuid *id);

/* DelayedCreatePartitions: does the broker know a leader of each of the topic's `n` partitions? */
bool topic_has_leaders(const struct broker_metadata *m, const char *topic, int32_t n);
/* Adds partitions to the assignment until it has `n`, with `factor` replicas each on live brokers. */
struct fault place_partitions(const struct call *call, struct topic_assignment *a, int32_t n, int32_t factor);
