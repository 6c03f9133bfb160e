#include "controller/server/apis.h"

static void handle_api_versions(struct call *call);

static const struct api {
    const struct wire_message *request;
    int16_t max_version; /* Kafka 3.9's; the message may have later ones */
    void (*handle)(struct call *call);
} apis[] = {
        {&ListOffsetsRequest_message, 9, handle_list_offsets},
        {&MetadataRequest_message, 12, handle_metadata},
        {&ApiVersionsRequest_message, 4, handle_api_versions},
        {&CreateTopicsRequest_message, 7, handle_create_topics},
        {&DeleteTopicsRequest_message, 6, handle_delete_topics},
        {&CreatePartitionsRequest_message, 3, handle_create_partitions},
        {&ElectLeadersRequest_message, 2, handle_elect_leaders},
        {&AlterPartitionReassignmentsRequest_message, 0, handle_alter_partition_reassignments},
        {&ListPartitionReassignmentsRequest_message, 0, handle_list_partition_reassignments},
        {&DescribeClientQuotasRequest_message, 1, handle_describe_client_quotas},
        {&AlterClientQuotasRequest_message, 1, handle_alter_client_quotas},
        {&DescribeUserScramCredentialsRequest_message, 0, handle_describe_user_scram_credentials},
        {&AlterUserScramCredentialsRequest_message, 0, handle_alter_user_scram_credentials},
        {&OffsetFetchRequest_message, 9, handle_offset_fetch},
        {&FindCoordinatorRequest_message, 6, handle_find_coordinator},
        {&ListGroupsRequest_message, 5, handle_list_nothing},
        {&DescribeGroupsRequest_message, 5, handle_describe_groups},
        {&DeleteGroupsRequest_message, 2, handle_delete_groups},
        {&OffsetDeleteRequest_message, 0, handle_delete_offsets},
        {&ListTransactionsRequest_message, 1, handle_list_nothing},
        {&DescribeTransactionsRequest_message, 0, handle_describe_transactions},
        {&DescribeProducersRequest_message, 0, handle_describe_producers},
        {&DescribeAclsRequest_message, 3, handle_describe_acls},
        {&CreateAclsRequest_message, 3, handle_create_acls},
        {&DeleteAclsRequest_message, 3, handle_delete_acls},
        {&DescribeLogDirsRequest_message, 4, handle_describe_log_dirs},
        {&AlterReplicaLogDirsRequest_message, 2, handle_alter_replica_log_dirs},
        {&DescribeConfigsRequest_message, 4, handle_describe_configs},
        {&AlterConfigsRequest_message, 2, handle_alter_configs},
        {&IncrementalAlterConfigsRequest_message, 1, handle_incremental_alter_configs},
        {&DescribeClusterRequest_message, 1, handle_describe_cluster},
};

static void handle_api_versions(struct call *call)
{
    struct ApiVersionsResponse *r = call->response;
    for (size_t i = 0; i < G_N_ELEMENTS(apis); i++) {
        struct ApiVersionsResponse_ApiVersion *v = wire_add(call->memory, r->ApiKeys);
        v->ApiKey = apis[i].request->number;
        v->MinVersion = apis[i].request->versions.first;
        v->MaxVersion = apis[i].max_version;
    }
    r->FinalizedFeaturesEpoch = 0;
    call_answer(call);
}

/* A client that is newer than this table asks again with a version that is in the answer (KIP-511). */
static void refuse_version(struct call *call)
{
    call->header.version = 0;
    call->header.request = &ApiVersionsRequest_message;
    call->header.response = &ApiVersionsResponse_message;
    struct ApiVersionsResponse *r = call->response = wire_new(call->memory, call->header.response);
    r->ErrorCode = KERR_UNSUPPORTED_VERSION;
    handle_api_versions(call);
}

void apis_handle(struct server *s, struct connection *c, const uint8_t *data, size_t len)
{
    struct call *call = call_new(s, c, data, len);
    if (call && !call->request && call->header.key == ApiVersionsRequest_message.number) {
        refuse_version(call);
        return;
    }
    for (size_t i = 0; call && i < G_N_ELEMENTS(apis); i++)
        if (apis[i].request == call->header.request && call->header.version <= apis[i].max_version) {
            apis[i].handle(call);
            return;
        }
    if (call)
        call_drop(call);
    else
        connection_answer(c, NULL);
}
