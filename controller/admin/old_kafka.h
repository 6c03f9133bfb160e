#pragma once
/* Old Kafka releases lack the requests for some changes that zk:// can make. Both functions return a static phrase that
 * says so, or NULL if zk:// would not help. */
#include "controller/admin/admin.h"
#include "controller/kafka/wire/messages.h"

/* Returns the phrase for a request that the cluster does not support. */
const char *old_kafka_advice(const struct admin *a, const struct wire_message *request);
/* Returns the phrase for a znode whose data the cluster has no request to read. */
const char *old_kafka_advice_for_path(const struct admin *a, const char *path);
