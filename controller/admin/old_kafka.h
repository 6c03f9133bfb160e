#pragma once
/* Old Kafka releases lack the requests for some changes that zk:// can make. Both functions return a static phrase that
 * says so, or NULL if zk:// would not help. */
#include "controller/admin/admin.h"
#include "controller/wire/messages.h"

/* For a request that the cluster does not offer. */
const char *old_kafka_advice(const struct admin *a, const struct wire_message *request);
/* For a node that the cluster does not describe. */
const char *old_kafka_advice_for_path(const struct admin *a, const char *path);
