#pragma once
/* Reads min.insync.replicas into an inventory. Each broker has its own default, and a partition's leader enforces the
 * value, so it matters which broker is asked. */
#include "controller/admin/readers/inventory.h"

/* These two are the `min_isr` stages of the readers. */
void live_min_isr(struct query *q, struct inventory *v, int32_t without);
void hosted_min_isr(struct query *q, struct inventory *v, int32_t without);

/* The two halves of live_min_isr() for the leaders, so that the caller can send other requests before it waits. They
 * also set `throttled` and `settings` of each topic, which saves a second request about all topics. */
GPtrArray *live_topic_configs_send(struct query *q, struct inventory *v);
void live_topic_configs_read(struct query *q, struct inventory *v, const GPtrArray *requests);

/* For a tree that is current: gives each partition whose value is unknown its topic's override, or else its leader's
 * default. It warns if it has to assume a default, and fails the query if a config cannot be read. If no live broker
 * has told its default, it returns the reason, and otherwise NULL. */
const char *tree_min_isr(struct query *q, struct inventory *v);
