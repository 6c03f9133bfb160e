#pragma once
/* Says who is affected if a topic gets more partitions. A write reads the groups only once. */
#include "controller/admin/admin.h"

/* Warns of the Kafka Streams applications that read the topic. Under --diff and --apply, the review also lists the
 * groups that read it. On a live cluster this asks the brokers. It never refuses the plan. */
void topic_readers_warn(const struct admin *a, const char *topic, struct plan *plan);

struct topic_readers;
void topic_readers_free(struct topic_readers *readers);
