#pragma once
/* Reads the broker settings that the tree does not hold, such as those from a broker's properties file. These functions
 * block unless they say otherwise, and do not fail the query. */
#include "controller/admin/readers/query.h"

/* Sends the requests to these brokers (int32_t) without waiting, so that later calls of the other functions wait for
 * them in parallel. A query asks each live broker only once, for all its keys. */
void settings_ask(struct query *q, const GArray *ids);
/* Works as brokers_port.describe() does, for a live or a hosted broker. `keys` ends with NULL. */
int settings_describe(struct query *q, int32_t broker, const char *const *keys, GHashTable *effective,
        GHashTable *in_file, char **ret_why);
/* The two halves of settings_describe() for a live broker, for use without a query. The request asks for all keys if
 * `keys` is NULL. */
Request *settings_request(int32_t id, const char *const *keys);
int settings_from_response(
        Request *request, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why);

/* Returns whether a broker of a polled cluster has left this key out of its response. Kafka describes even the keys
 * that are not set, but some services describe only a few. Call it after settings_describe() has succeeded. */
bool settings_omit(struct query *q, int32_t broker, const char *key);
/* Asks a live broker for the effective config of a topic. Returns NULL on any failure. */
const struct DescribeConfigsResponse *settings_of_topic(struct query *q, const char *topic);
/* These two take the result of settings_of_topic(). The second returns NULL if the key is missing, or if the topic
 * overrides it. */
bool settings_have_key(const struct DescribeConfigsResponse *response, const char *key);
const char *settings_inherited_value(const struct DescribeConfigsResponse *response, const char *key);

/* Returns the effective value on one broker, or NULL if it is unknown. The caller frees it. */
char *settings_of_broker(struct query *q, int32_t broker, const char *key);
/* Gets the value from the first broker, by id, that reports it. Returns 0, or the error of the last broker. */
int settings_of_cluster(struct query *q, const char *key, char **ret, char **ret_why);

struct broker_settings {
    int32_t id;
    GHashTable *effective; /* char* -> char*; NULL if unknown */
    int err;               /* as from brokers_port.describe() */
    char *why;
};
/* Asks the brokers (int32_t) for `keys` (ended by NULL), all at once. Returns a struct broker_settings for each. */
GArray *settings_of_brokers(struct query *q, const GArray *ids, const char *const *keys);

/* Returns the set of topics whose stored config a hosted broker has not applied. If `only` is not NULL, no other topic
 * is compared. */
GHashTable *settings_find_pending_topics(struct query *q, const char *only);
