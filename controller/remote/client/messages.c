#include "controller/remote/client/messages.h"

#include "fs/tree/path.h"

Request *api_versions_request(void)
{
    Request *r = request_new(&ApiVersionsRequest_message, 0);
    struct ApiVersionsRequest *body = r->body;
    body->ClientSoftwareName = "kafkafs";
    body->ClientSoftwareVersion = KAFKAFS_VERSION;
    return r;
}

static const struct ApiVersionsResponse_ApiVersion *find_api(
        const struct ApiVersionsResponse *versions, const struct wire_message *request)
{
    if (versions)
        WIRE_FOREACH (api, versions->ApiKeys)
            if (api->ApiKey == request->number)
                return api;
    return NULL;
}

bool api_versions_show_hosted(const struct ApiVersionsResponse *versions)
{
    enum { PRODUCE = 0 };
    if (!versions)
        return false;
    WIRE_FOREACH (api, versions->ApiKeys)
        if (api->ApiKey == PRODUCE)
            return false;
    return true;
}

bool api_versions_offer(const struct ApiVersionsResponse *versions, const struct wire_message *request, int version)
{
    const struct ApiVersionsResponse_ApiVersion *api = find_api(versions, request);
    return api && api->MaxVersion >= version;
}

/* Kafka 4 removed CreateTopics 0 and 1. Of a request that it forwards, a broker offers what the controller has too. */
bool api_versions_show_kafka4(const struct ApiVersionsResponse *versions)
{
    const struct ApiVersionsResponse_ApiVersion *api = find_api(versions, &CreateTopicsRequest_message);
    return api && api->MinVersion >= 2;
}

Request *metadata_request(void)
{
    Request *r = request_new(&MetadataRequest_message, 0);
    ((struct MetadataRequest *)r->body)->AllowAutoTopicCreation = false;
    return r;
}

Request *all_topics_request(void)
{
    Request *r = metadata_request();
    ((struct MetadataRequest *)r->body)->Topics.n = -1;
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    return r;
}

/* Version 4 added AllowAutoTopicCreation. Before Kafka 2.8, which added version 11, internal topics ignore it. */
void metadata_add_topic(Request *r, struct mirror *tree, const char *topic)
{
    bool internal = g_str_equal(topic, "__consumer_offsets") || g_str_equal(topic, "__transaction_state");
    g_autofree char *path = internal ? path_join("/brokers/topics", topic) : NULL;
    struct bytes *assignment = NULL; /* none in a directory that only the mount has */
    if (internal)
        mirror_get(tree, path, &assignment, NULL);
    r->question.min_version = MAX(r->question.min_version, internal && !assignment ? 11 : 4);
    bytes_unref(assignment);
    wire_add(r->memory, ((struct MetadataRequest *)r->body)->Topics)->Name = request_text(r, topic);
}

Request *access_probe_request(struct mirror *tree)
{
    Request *r = metadata_request();
    metadata_add_topic(r, tree, ACCESS_PROBE);
    return r;
}

bool access_probe_refused(const struct MetadataResponse *response)
{
    return response->Topics.n != 1 || response->Topics.items->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED;
}

/* From version 6 on, each made-up id would count in the brokers' error metrics. */
Request *group_probe_request(const char *const *ids, int32_t n)
{
    Request *r = request_new(&DescribeGroupsRequest_message, 0);
    r->question.max_version = 5;
    for (int32_t k = 0; k < n; k++)
        *wire_add(r->memory, ((struct DescribeGroupsRequest *)r->body)->Groups) = ids[k];
    return r;
}

Request *describe_configs_request(void)
{
    return request_new(&DescribeConfigsRequest_message, /* the first with sources and synonyms */ 1);
}

void describe_configs_add(Request *r, int8_t type, const char *name, const char *const *keys)
{
    struct DescribeConfigsRequest *body = r->body;
    struct DescribeConfigsRequest_DescribeConfigsResource *resource = wire_add(r->memory, body->Resources);
    resource->ResourceType = type;
    resource->ResourceName = request_text(r, name);
    resource->ConfigurationKeys.n = keys ? 0 : -1;
    for (; keys && *keys; keys++)
        *wire_add(r->memory, resource->ConfigurationKeys) = *keys;
    body->IncludeSynonyms |= type == RESOURCE_BROKER; /* only they tell a broker's levels apart */
}

Request *trial_topic_request(void)
{
    Request *r = request_new(&CreateTopicsRequest_message, /* older ones would create it */ 1);
    struct CreateTopicsRequest *body = r->body;
    struct CreateTopicsRequest_CreatableTopic *topic = wire_add(r->memory, body->Topics);
    body->validateOnly = true;
    topic->Name = "kafkafs-validate-only";
    topic->NumPartitions = 1;
    topic->ReplicationFactor = 1;
    return r;
}

Request *describe_acls_request(struct acl_resource filter, int min_version)
{
    Request *r = request_new(&DescribeAclsRequest_message, min_version);
    *(struct DescribeAclsRequest *)r->body = (struct DescribeAclsRequest){.ResourceTypeFilter = filter.type,
            .ResourceNameFilter = request_text(r, filter.name),
            .PatternTypeFilter = filter.pattern,
            .Operation = ACL_ANY,
            .PermissionType = ACL_ANY};
    return r;
}

Request *describe_quorum_request(void)
{
    Request *r = request_new(&DescribeQuorumRequest_message, 0);
    struct DescribeQuorumRequest *body = r->body;
    struct DescribeQuorumRequest_TopicData *topic = wire_add(r->memory, body->Topics);
    topic->TopicName = "__cluster_metadata";
    wire_add(r->memory, topic->Partitions)->PartitionIndex = 0;
    return r;
}

Request *cluster_operations_request(void)
{
    Request *r = request_new(&DescribeClusterRequest_message, 0);
    ((struct DescribeClusterRequest *)r->body)->IncludeClusterAuthorizedOperations = true;
    return r;
}

bool log_dir_is_remote(const char *path)
{
    return g_str_has_prefix(path, "remote://");
}

/* Every broker has a log dir. Before version 3, a refusal is a response without any. */
int log_dirs_error(const struct DescribeLogDirsResponse *r)
{
    return r->ErrorCode == KERR_NONE && r->Results.n == 0 ? KERR_CLUSTER_AUTHORIZATION_FAILED : r->ErrorCode;
}
