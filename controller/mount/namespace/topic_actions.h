#pragma once
/* The actions under /brokers/topics: a topic, its assignment, its partitions. For paths.c. */
#include <cjson/cJSON.h>
#include "controller/mount/namespace/actions.h"

#define DELETE_TOPIC_ADVICE "To delete a topic with its data: mkdir admin/delete_topics/"

/* REQ_MKDIR of a topic. */
void plan_new_topic(const struct actions *a, const struct request *r, struct plan *ret);
/* REQ_CREATE or REQ_SET of a topic. */
bool plan_topic_value(
        const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
/* REQ_MKDIR of a partition: its replicas are placed, and it joins the assignment in the same transaction. */
void plan_new_partition(const struct actions *a, const struct request *r, struct plan *ret);
bool refuse_partition_state(const struct request *r, struct plan *ret);

/* Is the write at this path part of an attempt to remove a topic, or all of its partitions? Only then may a refusal
 * advise to delete the topic. */
bool write_removes_topic(const struct admin *a, const char *path);
