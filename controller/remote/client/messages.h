#pragma once
/* Requests that more than one module sends. */
#include "controller/remote/client/request.h"
#include "controller/kafka/acl.h"

/* In bytes. Brokers could not describe what holds a longer string. */
enum { MAX_PROTOCOL_STRING = 32767 };

/* The name of a topic that should not exist. */
#define ACCESS_PROBE "_kafkafs-access-probe"

/* ConfigResource.Type */
enum { RESOURCE_TOPIC = 2, RESOURCE_BROKER = 4, RESOURCE_CLIENT_METRICS = 16, RESOURCE_GROUP = 32 };

Request *api_versions_request(void);
/* Does the broker offer this request in `version` or a later one? `versions` may be NULL. */
bool api_versions_offer(const struct ApiVersionsResponse *versions, const struct wire_message *request, int version);
/* Is it a hosted broker of kafkafs? Those show themselves by taking no messages. `versions` may be NULL. */
bool api_versions_show_hosted(const struct ApiVersionsResponse *versions);
/* Does this broker, or its KRaft controller, run Kafka 4 or later? */
bool api_versions_show_kafka4(const struct ApiVersionsResponse *versions);

/* Names no topic yet. */
Request *metadata_request(void);
Request *all_topics_request(void);
/* Names a topic, and requires a version in which that cannot create it. */
void metadata_add_topic(Request *r, struct mirror *tree, const char *topic);

/* Kafka omits the topics that a user may not describe, without an error. This request names one that does not exist. If
 * the response refuses or omits it, topics may be hidden. */
Request *access_probe_request(struct mirror *tree);
bool access_probe_refused(const struct MetadataResponse *response);

/* DescribeGroups, in a version for which an unknown group is no error. It borrows the ids. */
Request *group_probe_request(const char *const *ids, int32_t n);

Request *describe_configs_request(void);
/* `keys` ends with NULL and is borrowed; NULL: all. */
void describe_configs_add(Request *r, int8_t type, const char *name, const char *const *keys);

/* Validates the creation of a topic with one replica, and creates nothing. */
Request *trial_topic_request(void);

Request *describe_quorum_request(void);
/* Asks for all entries of the resources that match. The type and the pattern may be ACL_ANY, and the name NULL. */
Request *describe_acls_request(struct acl_resource filter, int min_version);
/* DescribeCluster, with the operations that this user may perform on the cluster. */
Request *cluster_operations_request(void);

/* Redpanda reports Tiered Storage as a log dir with a URL. */
bool log_dir_is_remote(const char *path);
/* The kafka_error of the whole response. */
int log_dirs_error(const struct DescribeLogDirsResponse *r);
