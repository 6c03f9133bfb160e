#include "controller/remote/client/refusals.h"

#include "controller/remote/client/messages.h"
#include "controller/remote/client/node_check.h"
#include "fs/base/clock.h"

enum { REUSE_MS = 1000 };

/* The reads that need a permission on the cluster. DescribeAcls is left out: a cluster without it has no authorizer,
 * and so counts as hiding no topic. */
static const struct {
    const struct wire_message *request;
    int operation;
} needs[] = {
        {&DescribeClientQuotasRequest_message, OPERATION_DESCRIBE_CONFIGS},
        {&DescribeConfigsRequest_message, OPERATION_DESCRIBE_CONFIGS},
        {&DescribeLogDirsRequest_message, OPERATION_DESCRIBE},
        {&DescribeQuorumRequest_message, OPERATION_DESCRIBE},
        {&DescribeUserScramCredentialsRequest_message, OPERATION_DESCRIBE},
        {&ListConfigResourcesRequest_message, OPERATION_DESCRIBE_CONFIGS},
        {&ListPartitionReassignmentsRequest_message, OPERATION_DESCRIBE},
};

/* Returns 0 for any other request. */
static int needed_operation(const Request *r)
{
    for (size_t i = 0; i < G_N_ELEMENTS(needs); i++)
        if (needs[i].request == r->question.request)
            return needs[i].operation;
    return 0;
}

/* Only the error about one broker counts. That for a wrong id is about the address, and not about the request. */
static int broker_config_error(const struct DescribeConfigsResponse *response)
{
    const struct DescribeConfigsResponse_DescribeConfigsResult *result = response->Results.items;
    if (response->Results.n != 1 || result->ResourceType != RESOURCE_BROKER || node_check_is_wrong_id(result))
        return KERR_NONE;
    return result->ErrorCode;
}

static int error_of(const Request *r)
{
    int16_t code = KERR_NONE;
    if (r->question.request == &DescribeConfigsRequest_message)
        return broker_config_error(r->response);
    if (r->question.request == &DescribeLogDirsRequest_message)
        return log_dirs_error(r->response);
    const struct wire_struct *type = wire_find(&kafka_responses, r->question.request->number)->body;
    wire_get(type, r->response, "ErrorCode", WIRE_INT16, &code);
    return code;
}

/* To the broker that has refused, on the same connection. */
static const void *ask_again(Request *r, const Request *refused, struct client *client)
{
    const struct client_question *at = &refused->question;
    r->question.host = at->host;
    r->question.port = at->port;
    r->question.life = at->life;
    r->question.cluster = at->cluster;
    r->question.names_node = at->names_node;
    r->question.node = at->node;
    r->question.channel = at->channel;
    r->question.cutoff_ms = at->cutoff_ms;
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE; /* Large responses may be ahead of it. */
    request_send(r, client);
    return request_wait(r);
}

/* Before DescribeCluster, versions 8 to 10 of Metadata told them. INT32_MIN means that they are not told. */
static int32_t read_operations(const Request *refused, struct client *client)
{
    g_autoptr(Request) cluster = cluster_operations_request(), metadata = metadata_request();
    const struct DescribeClusterResponse *described = ask_again(cluster, refused, client);
    if (described && described->ErrorCode == KERR_NONE)
        return MAX(described->ClusterAuthorizedOperations, 0);
    if (cluster->err != EOPNOTSUPP)
        return 0;
    ((struct MetadataRequest *)metadata->body)->IncludeClusterAuthorizedOperations = true;
    metadata->question.min_version = 8;
    metadata->question.max_version = 10;
    const struct MetadataResponse *told = ask_again(metadata, refused, client);
    return told ? MAX(told->ClusterAuthorizedOperations, 0) : 0;
}

static bool is_permitted(const Request *refused, struct client *client, struct permissions *known)
{
    if (monotonic_ms() >= known->expires_ms) {
        known->operations = read_operations(refused, client);
        known->expires_ms = monotonic_ms() + REUSE_MS;
    }
    return known->operations & 1 << needed_operation(refused);
}

/* Kafka has no reason to give these errors for a broker's own config. MSK Serverless and Event Hubs do. */
static bool denies_broker_configs(int code)
{
    return code == KERR_INVALID_REQUEST || code == KERR_POLICY_VIOLATION || code == KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

const void *request_wait_offered(Request *r, struct client *client, struct permissions *known)
{
    if (!request_wait(r) || needed_operation(r) == 0)
        return r->response;
    int code = error_of(r);
    bool of_configs = r->question.request == &DescribeConfigsRequest_message;
    bool is_withheld = of_configs && denies_broker_configs(code);
    if (code == KERR_CLUSTER_AUTHORIZATION_FAILED)
        is_withheld = is_permitted(r, client, known);
    if (!is_withheld)
        return r->response;
    g_free(r->why);
    r->why = g_strdup_printf(
            "the cluster does not offer %s%s", r->question.request->name, of_configs ? " for brokers" : "");
    r->err = EOPNOTSUPP;
    r->response = NULL;
    return NULL;
}

/* A request that the broker does not list is never sent. */
bool request_is_withheld(const Request *r)
{
    return !r->response && r->err == EOPNOTSUPP && r->question.sent;
}
