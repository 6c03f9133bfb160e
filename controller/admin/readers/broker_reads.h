#pragma once
/* Requests that a live broker answers from its own state. The functions that send a request return it without
 * waiting. The query owns the request. */
#include "controller/admin/readers/query.h"

/* Sends Metadata for no topic. Any response shows that the broker is reachable. */
Request *broker_ping(struct query *q, int32_t broker);
/* Pings each of the brokers in the set, and returns the requests. It pings no hosted broker. */
GPtrArray *brokers_ping(struct query *q, GHashTable *brokers);
/* Waits for these pings, and adds the brokers that did not respond to the set `silent`. */
void brokers_find_silent(const GPtrArray *pings, GHashTable *silent);
/* Sends Metadata for one topic, or for all if `topic` is NULL. */
Request *broker_ask_topic(struct query *q, int32_t broker, const char *topic);
/* Sends DescribeConfigs for all keys of `n` resources. */
Request *broker_ask_configs(struct query *q, int32_t broker, int8_t type, const char *const *names, guint n);

/* These three send DescribeLogDirs. The first asks only for the directories, without their logs. */
Request *broker_ask_log_dirs(struct query *q, int32_t broker);
Request *broker_ask_logs(struct query *q, int32_t broker, const char *topic, const int32_t *partitions, guint n);
Request *broker_ask_all_logs(struct query *q, int32_t broker);
