#include "controller/server/apis.h"
#include <errno.h>
#include <string.h>
#include "controller/server/dispatch.h"

#define TLS_HANDSHAKE 0x1603 /* its first two bytes */

static void handle_api_versions(struct call *call);

static const struct api apis[] = {
        {&ListOffsetsRequest_message, 9, .handle = handle_list_offsets},
        {&DeleteRecordsRequest_message, 2, .handle = handle_delete_records},
        {&MetadataRequest_message, 12, .handle = handle_metadata},
        {&ApiVersionsRequest_message, 4, .handle = handle_api_versions},
        {&CreateTopicsRequest_message, 7, .handle = handle_create_topics},
        {&DeleteTopicsRequest_message, 6, .handle = handle_delete_topics},
        {&CreatePartitionsRequest_message, 3, .handle = handle_create_partitions},
        {&ElectLeadersRequest_message, 2, .handle = handle_elect_leaders, OPERATION_ALTER},
        {&AlterPartitionReassignmentsRequest_message, 0, .handle = handle_alter_partition_reassignments,
                OPERATION_ALTER},
        {&ListPartitionReassignmentsRequest_message, 0, .handle = handle_list_partition_reassignments,
                OPERATION_DESCRIBE},
        {&DescribeClientQuotasRequest_message, 1, .handle = handle_describe_client_quotas, OPERATION_DESCRIBE_CONFIGS},
        {&AlterClientQuotasRequest_message, 1, .handle = handle_alter_client_quotas, OPERATION_ALTER_CONFIGS},
        {&DescribeUserScramCredentialsRequest_message, 0, .handle = handle_describe_user_scram_credentials,
                OPERATION_DESCRIBE},
        {&AlterUserScramCredentialsRequest_message, 0, .handle = handle_alter_user_scram_credentials},
        {&OffsetCommitRequest_message, 9, .handle = handle_offset_commit},
        {&OffsetFetchRequest_message, 9, .handle = handle_offset_fetch},
        {&FindCoordinatorRequest_message, 6, .handle = handle_find_coordinator},
        {&ListGroupsRequest_message, 5, .handle = handle_list_groups},
        {&DescribeGroupsRequest_message, 5, .handle = handle_describe_groups},
        {&DeleteGroupsRequest_message, 2, .handle = handle_delete_groups},
        {&OffsetDeleteRequest_message, 0, .handle = handle_delete_offsets},
        {&ListTransactionsRequest_message, 1, .handle = handle_list_transactions},
        {&DescribeTransactionsRequest_message, 0, .handle = handle_describe_transactions},
        {&DescribeProducersRequest_message, 0, .handle = handle_describe_producers},
        {&DescribeAclsRequest_message, 3, .handle = handle_describe_acls},
        {&CreateAclsRequest_message, 3, .handle = handle_create_acls, OPERATION_ALTER},
        {&DeleteAclsRequest_message, 3, .handle = handle_delete_acls, OPERATION_ALTER},
        {&DescribeLogDirsRequest_message, 4, .handle = handle_describe_log_dirs, OPERATION_DESCRIBE},
        {&AlterReplicaLogDirsRequest_message, 2, .handle = handle_alter_replica_log_dirs, OPERATION_ALTER},
        {&DescribeConfigsRequest_message, 4, .handle = handle_describe_configs},
        {&AlterConfigsRequest_message, 2, .handle = handle_alter_configs},
        {&IncrementalAlterConfigsRequest_message, 1, .handle = handle_incremental_alter_configs},
        {&DescribeClusterRequest_message, 1, .handle = handle_describe_cluster},
        {&SaslHandshakeRequest_message, 1, .handle = handle_sasl_handshake},
        {&SaslAuthenticateRequest_message, 2, .handle = handle_sasl_authenticate},
};

/* ApiVersionsRequest.isValid */
static bool is_software_name(const char *text)
{
    size_t len = strlen(text);
    return g_ascii_isalnum(*text) && g_ascii_isalnum(text[len - 1]) &&
           strspn(text, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "-.") == len;
}

static void handle_api_versions(struct call *call)
{
    const struct ApiVersionsRequest *q = call->request;
    struct ApiVersionsResponse *r = call->response;
    if (call->header.version >= 3 &&
            !(is_software_name(q->ClientSoftwareName) && is_software_name(q->ClientSoftwareVersion))) {
        r->ErrorCode = KERR_INVALID_REQUEST;
        call_answer(call);
        return;
    }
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

static void refuse_tls(struct call *call)
{
    call->header = (struct request_header){.key = -1};
    unsupported_drop(call, EPROTO, "it begins a TLS handshake, and hosted brokers speak only plaintext");
}

static const struct api *find_api(int16_t key)
{
    for (size_t i = 0; i < G_N_ELEMENTS(apis); i++)
        if (apis[i].request->number == key)
            return &apis[i];
    return NULL;
}

GArray *server_requests(void)
{
    GArray *all = g_array_new(FALSE, FALSE, sizeof(struct served_request));
    for (size_t i = 0; i < G_N_ELEMENTS(apis); i++)
        g_array_append_vals(all,
                &(struct served_request){kafka_api_names[apis[i].request->number],
                        subjects_can_name(apis[i].request->body, -1, KIND_TOPIC),
                        subjects_can_name(apis[i].request->body, -1, KIND_GROUP)},
                1);
    return all;
}

static bool is_about_groups_or_transactions(const struct api *api)
{
    return api->handle == handle_offset_commit || api->handle == handle_offset_fetch ||
           api->handle == handle_delete_offsets || api->handle == handle_find_coordinator ||
           api->handle == handle_describe_groups || api->handle == handle_delete_groups ||
           api->handle == handle_describe_transactions;
}

/* These encode each name and value that they store, so a clone can serve whatever its original had. */
static bool may_have_nul(const struct api *api)
{
    return api->handle == handle_describe_acls || api->handle == handle_create_acls ||
           api->handle == handle_delete_acls || api->handle == handle_describe_client_quotas ||
           api->handle == handle_alter_client_quotas || is_about_groups_or_transactions(api);
}

/* False: `in->why` says what is wrong. */
static bool read_body(struct call *call, const struct api *api, struct wire_reader *in)
{
    in->repairs_text =
            is_about_groups_or_transactions(api); /* librdkafka sends any bytes as the metadata of a commit. */
    call->request = wire_decode(call->header.request, call->header.version, in, call->memory);
    call->response = wire_new(call->memory, call->header.response);
    if (in->has_nul && !may_have_nul(api))
        wire_fail(in, "a string contains a NUL character");
    return !in->why;
}

void apis_handle(struct server *s, struct connection *c, const uint8_t *data, size_t len)
{
    struct wire_reader in = wire_reader_of(data, len);
    struct call *call = call_new(s, c, &in);
    const struct api *api = call->api = find_api(call->header.key);
    size_t size = connection_oversized(c);
    const struct login *login = connection_login(c);
    call->principal = login->principal || login->deadline_ms > 0 ? login->principal : ANONYMOUS;
    call->is_unchecked = login->is_unchecked;
    if (size >> 16 == TLS_HANDSHAKE)
        refuse_tls(call);
    else if (size > 0)
        unsupported_drop(call, EMSGSIZE, "a request may have at most %zu bytes",
                call->principal ? MAX_REQUEST : MAX_LOGIN_REQUEST);
    else if (in.why)
        unsupported_drop(call, EPROTO, "cannot decode the header: %s", in.why);
    else if (!api)
        unsupported_drop(call, EOPNOTSUPP, "hosted brokers do not support this request");
    else if ((!call->header.request || call->header.version > api->max_version) && api->handle == handle_api_versions)
        refuse_version(call);
    else if (!call->header.request || call->header.version > api->max_version)
        unsupported_drop(call, EOPNOTSUPP, "hosted brokers support versions %d to %d", api->request->versions.first,
                api->max_version);
    else if (!read_body(call, api, &in))
        unsupported_drop(call, EPROTO, "cannot decode it: %s", in.why);
    else if (!call->principal)
        sasl_admit(call);
    else
        dispatch_begin(call);
}
