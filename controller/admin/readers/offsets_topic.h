#pragma once
/*
 * Reads what the brokers report about __consumer_offsets, whose leaders are the group coordinators.
 *
 * Kafka creates the topic for the first group. ACLs can hide it from a user, and some services hide it from everybody:
 * they call it unknown, although it exists.
 */
#include "controller/admin/readers/query.h"

/* The leader of each partition, by the partition's index. -1 stands for an unknown leader. */
typedef WIRE_ARRAY(int32_t) partition_leaders;

struct offsets_topic {
    enum {
        OFFSETS_SHOWN,
        OFFSETS_DENIED,  /* The user may not describe it, or no request can name it without creating it. */
        OFFSETS_UNKNOWN, /* It has not been created yet, or the service hides it. */
    } status;
    partition_leaders leaders; /* only if it is shown */
};

/* The result is empty if the tree lacks the topic. */
partition_leaders offsets_leaders_in_tree(struct query *q);
/* Sends Metadata for the topic, and does not wait. */
Request *offsets_topic_ask(struct query *q, int32_t broker);
/* Returns a partition's leader in the response to offsets_topic_ask(), or -1 if it names none. */
int32_t offsets_leader_in(const struct MetadataResponse *r, int32_t partition);
/* `asked` has a request from offsets_topic_ask() for each broker that responds. Fails the query unless these brokers
 * agree on the leaders, and every leader is one of them. */
struct offsets_topic offsets_topic_read(struct query *q, const GPtrArray *asked);

/* ---- for a topic that is not shown ---- */

/* Asks one broker, and returns whether it denies the user Describe on the topic. This does not fail the query. */
bool offsets_topic_is_denied(struct query *q);
/* Counts the topic's partitions in the brokers' log dirs, which show even a hidden topic. Returns 0 if there is no such
 * log, or UNKNOWN if a broker does not report its logs. */
int32_t offsets_count_in_log_dirs(struct query *q, const GPtrArray *asked);
/* Returns whether a broker describes the topic's config, which shows that the topic exists. */
bool offsets_topic_has_config(struct query *q);
/* Fails the query if the cluster lists no replicas, so that nothing shows where groups can be. Event Hubs answers so,
 * and its lists omit idle groups. */
void offsets_require_replicas(struct query *q);
/* If the leaders are unknown, any broker may be a coordinator. So this fails the query if a broker is down or missing
 * from `asked`. With `looks_unused`, which says that the topic seems not to exist, a broker may be down if it holds no
 * replica and no broker describes the topic's config. */
void offsets_require_all_brokers(
        struct query *q, const GPtrArray *asked, const struct offsets_topic *topic, bool looks_unused);
