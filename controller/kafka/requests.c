#include "controller/kafka/requests.h"

#include <string.h>

/* References may be dropped on any thread: the last one must see everything the others did to the object. */
static void ref_take(atomic_uint *refs)
{
    atomic_fetch_add_explicit(refs, 1, memory_order_relaxed);
}

static bool ref_drop(atomic_uint *refs)
{
    return atomic_fetch_sub_explicit(refs, 1, memory_order_acq_rel) == 1;
}

const char *const kafka_api_names[N_API_KEYS] = {"Produce", "Fetch", "ListOffsets", "Metadata", "LeaderAndIsr",
        "StopReplica", "UpdateMetadata", "ControlledShutdown", "OffsetCommit", "OffsetFetch", "FindCoordinator",
        "JoinGroup", "Heartbeat", "LeaveGroup", "SyncGroup", "DescribeGroups", "ListGroups", "SaslHandshake",
        "ApiVersions", "CreateTopics", "DeleteTopics", "DeleteRecords", "InitProducerId", "OffsetForLeaderEpoch",
        "AddPartitionsToTxn", "AddOffsetsToTxn", "EndTxn", "WriteTxnMarkers", "TxnOffsetCommit", "DescribeAcls",
        "CreateAcls", "DeleteAcls", "DescribeConfigs", "AlterConfigs", "AlterReplicaLogDirs", "DescribeLogDirs",
        "SaslAuthenticate", "CreatePartitions", "CreateDelegationToken", "RenewDelegationToken",
        "ExpireDelegationToken", "DescribeDelegationToken", "DeleteGroups", "ElectLeaders", "IncrementalAlterConfigs",
        "AlterPartitionReassignments", "ListPartitionReassignments", "OffsetDelete", "DescribeClientQuotas",
        "AlterClientQuotas", "DescribeUserScramCredentials", "AlterUserScramCredentials", "Vote", "BeginQuorumEpoch",
        "EndQuorumEpoch", "DescribeQuorum", "AlterPartition", "UpdateFeatures", "Envelope", "FetchSnapshot",
        "DescribeCluster", "DescribeProducers", "BrokerRegistration", "BrokerHeartbeat", "UnregisterBroker",
        "DescribeTransactions", "ListTransactions", "AllocateProducerIds", "ConsumerGroupHeartbeat",
        "ConsumerGroupDescribe", "ControllerRegistration", "GetTelemetrySubscriptions", "PushTelemetry",
        "AssignReplicasToDirs", "ListClientMetricsResources", "DescribeTopicPartitions", "ShareGroupHeartbeat",
        "ShareGroupDescribe", "ShareFetch", "ShareAcknowledge", "AddRaftVoter", "RemoveRaftVoter", "UpdateRaftVoter",
        "InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState", "DeleteShareGroupState",
        "ReadShareGroupStateSummary"};

const char *const kafka_error_names[N_ERRORS] = {"UNKNOWN_SERVER_ERROR", "NONE", "OFFSET_OUT_OF_RANGE",
        "CORRUPT_MESSAGE", "UNKNOWN_TOPIC_OR_PARTITION", "INVALID_FETCH_SIZE", "LEADER_NOT_AVAILABLE",
        "NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "BROKER_NOT_AVAILABLE", "REPLICA_NOT_AVAILABLE",
        "MESSAGE_TOO_LARGE", "STALE_CONTROLLER_EPOCH", "OFFSET_METADATA_TOO_LARGE", "NETWORK_EXCEPTION",
        "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", "INVALID_TOPIC_EXCEPTION",
        "RECORD_LIST_TOO_LARGE", "NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS_AFTER_APPEND", "INVALID_REQUIRED_ACKS",
        "ILLEGAL_GENERATION", "INCONSISTENT_GROUP_PROTOCOL", "INVALID_GROUP_ID", "UNKNOWN_MEMBER_ID",
        "INVALID_SESSION_TIMEOUT", "REBALANCE_IN_PROGRESS", "INVALID_COMMIT_OFFSET_SIZE", "TOPIC_AUTHORIZATION_FAILED",
        "GROUP_AUTHORIZATION_FAILED", "CLUSTER_AUTHORIZATION_FAILED", "INVALID_TIMESTAMP", "UNSUPPORTED_SASL_MECHANISM",
        "ILLEGAL_SASL_STATE", "UNSUPPORTED_VERSION", "TOPIC_ALREADY_EXISTS", "INVALID_PARTITIONS",
        "INVALID_REPLICATION_FACTOR", "INVALID_REPLICA_ASSIGNMENT", "INVALID_CONFIG", "NOT_CONTROLLER",
        "INVALID_REQUEST", "UNSUPPORTED_FOR_MESSAGE_FORMAT", "POLICY_VIOLATION", "OUT_OF_ORDER_SEQUENCE_NUMBER",
        "DUPLICATE_SEQUENCE_NUMBER", "INVALID_PRODUCER_EPOCH", "INVALID_TXN_STATE", "INVALID_PRODUCER_ID_MAPPING",
        "INVALID_TRANSACTION_TIMEOUT", "CONCURRENT_TRANSACTIONS", "TRANSACTION_COORDINATOR_FENCED",
        "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "SECURITY_DISABLED", "OPERATION_NOT_ATTEMPTED", "KAFKA_STORAGE_ERROR",
        "LOG_DIR_NOT_FOUND", "SASL_AUTHENTICATION_FAILED", "UNKNOWN_PRODUCER_ID", "REASSIGNMENT_IN_PROGRESS",
        "DELEGATION_TOKEN_AUTH_DISABLED", "DELEGATION_TOKEN_NOT_FOUND", "DELEGATION_TOKEN_OWNER_MISMATCH",
        "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED", "DELEGATION_TOKEN_AUTHORIZATION_FAILED", "DELEGATION_TOKEN_EXPIRED",
        "INVALID_PRINCIPAL_TYPE", "NON_EMPTY_GROUP", "GROUP_ID_NOT_FOUND", "FETCH_SESSION_ID_NOT_FOUND",
        "INVALID_FETCH_SESSION_EPOCH", "LISTENER_NOT_FOUND", "TOPIC_DELETION_DISABLED", "FENCED_LEADER_EPOCH",
        "UNKNOWN_LEADER_EPOCH", "UNSUPPORTED_COMPRESSION_TYPE", "STALE_BROKER_EPOCH", "OFFSET_NOT_AVAILABLE",
        "MEMBER_ID_REQUIRED", "PREFERRED_LEADER_NOT_AVAILABLE", "GROUP_MAX_SIZE_REACHED", "FENCED_INSTANCE_ID",
        "ELIGIBLE_LEADERS_NOT_AVAILABLE", "ELECTION_NOT_NEEDED", "NO_REASSIGNMENT_IN_PROGRESS",
        "GROUP_SUBSCRIBED_TO_TOPIC", "INVALID_RECORD", "UNSTABLE_OFFSET_COMMIT", "THROTTLING_QUOTA_EXCEEDED",
        "PRODUCER_FENCED", "RESOURCE_NOT_FOUND", "DUPLICATE_RESOURCE", "UNACCEPTABLE_CREDENTIAL",
        "INCONSISTENT_VOTER_SET", "INVALID_UPDATE_VERSION", "FEATURE_UPDATE_FAILED",
        "PRINCIPAL_DESERIALIZATION_FAILURE", "SNAPSHOT_NOT_FOUND", "POSITION_OUT_OF_RANGE", "UNKNOWN_TOPIC_ID",
        "DUPLICATE_BROKER_REGISTRATION", "BROKER_ID_NOT_REGISTERED", "INCONSISTENT_TOPIC_ID", "INCONSISTENT_CLUSTER_ID",
        "TRANSACTIONAL_ID_NOT_FOUND", "FETCH_SESSION_TOPIC_ID_ERROR", "INELIGIBLE_REPLICA", "NEW_LEADER_ELECTED",
        "OFFSET_MOVED_TO_TIERED_STORAGE", "FENCED_MEMBER_EPOCH", "UNRELEASED_INSTANCE_ID", "UNSUPPORTED_ASSIGNOR",
        "STALE_MEMBER_EPOCH", "MISMATCHED_ENDPOINT_TYPE", "UNSUPPORTED_ENDPOINT_TYPE", "UNKNOWN_CONTROLLER_ID",
        "UNKNOWN_SUBSCRIPTION_ID", "TELEMETRY_TOO_LARGE", "INVALID_REGISTRATION", "TRANSACTION_ABORTABLE",
        "INVALID_RECORD_STATE", "SHARE_SESSION_NOT_FOUND", "INVALID_SHARE_SESSION_EPOCH", "FENCED_STATE_EPOCH",
        "INVALID_VOTER_KEY", "DUPLICATE_VOTER", "VOTER_NOT_FOUND"};

const char *kafka_error_name(enum kafka_error e)
{
    return e >= FIRST_ERROR && e < FIRST_ERROR + N_ERRORS ? kafka_error_names[e - FIRST_ERROR] : "UNKNOWN";
}

/* ---- broker ids ---- */

struct broker_ids *broker_ids_new(const int32_t *ids, size_t n)
{
    struct broker_ids *b = g_malloc(sizeof(*b) + n * sizeof(*ids));
    atomic_init(&b->refs, 1);
    b->n = (uint32_t)n;
    if (n > 0)
        memcpy(b->id, ids, n * sizeof(*ids));
    return b;
}

struct broker_ids *broker_ids_ref(struct broker_ids *b)
{
    if (b != NULL)
        ref_take(&b->refs);
    return b;
}

struct broker_ids *broker_ids_unref(struct broker_ids *b)
{
    if (b != NULL && ref_drop(&b->refs))
        g_free(b);
    return NULL;
}

bool broker_ids_contain(const struct broker_ids *b, int32_t id)
{
    for (uint32_t i = 0; b != NULL && i < b->n; i++)
        if (b->id[i] == id)
            return true;
    return false;
}

bool broker_ids_equal(const struct broker_ids *a, const struct broker_ids *b)
{
    if (a == b)
        return true;
    return a != NULL && b != NULL && a->n == b->n && memcmp(a->id, b->id, a->n * sizeof(a->id[0])) == 0;
}

struct broker_ids *broker_ids_without(const struct broker_ids *some, const struct broker_ids *others)
{
    g_autofree int32_t *left = g_new(int32_t, some->n + 1);
    size_t n = 0;
    for (uint32_t i = 0; i < some->n; i++)
        if (!broker_ids_contain(others, some->id[i]))
            left[n++] = some->id[i];
    return broker_ids_new(left, n);
}

int id_compare(const void *a, const void *b)
{
    int32_t x = *(const int32_t *)a, y = *(const int32_t *)b;
    return (x > y) - (x < y);
}

GArray *ids_sorted_keys(GHashTable *table)
{
    GArray *ids = g_array_sized_new(FALSE, FALSE, sizeof(int32_t), g_hash_table_size(table));
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, table);
    while (g_hash_table_iter_next(&it, &key, NULL)) {
        int32_t id = GPOINTER_TO_INT(key);
        g_array_append_val(ids, id);
    }
    g_array_sort(ids, id_compare);
    return ids;
}

/* ---- topics ---- */

struct topic_ref *topic_ref_new(const char *name, const char *id)
{
    size_t len = strlen(name) + 1;
    struct topic_ref *t = g_malloc(sizeof(*t) + len);
    t->czxid = 0;
    atomic_init(&t->refs, 1);
    g_strlcpy(t->id, id != NULL ? id : "", sizeof(t->id));
    memcpy(t->name, name, len);
    return t;
}

struct topic_ref *topic_ref_ref(struct topic_ref *t)
{
    if (t != NULL)
        ref_take(&t->refs);
    return t;
}

struct topic_ref *topic_ref_unref(struct topic_ref *t)
{
    if (t != NULL && ref_drop(&t->refs))
        g_free(t);
    return NULL;
}

bool topic_ids_differ(const char *a, const char *b)
{
    return *a && *b && strcmp(a, b) != 0;
}

/* ---- partition states ---- */

struct partition_state *partition_state_new(struct topic_ref *topic, int32_t partition)
{
    struct partition_state *p = g_new0(struct partition_state, 1);
    atomic_init(&p->refs, 1);
    p->topic = topic_ref_ref(topic);
    p->partition = partition;
    return p;
}

struct partition_state *partition_state_ref(struct partition_state *p)
{
    if (p != NULL)
        ref_take(&p->refs);
    return p;
}

struct partition_state *partition_state_unref(struct partition_state *p)
{
    if (p == NULL || !ref_drop(&p->refs))
        return NULL;
    topic_ref_unref(p->topic);
    broker_ids_unref(p->isr);
    broker_ids_unref(p->replicas);
    broker_ids_unref(p->offline_replicas);
    g_free(p);
    return NULL;
}

/* ---- control requests ---- */

static void partition_state_destroy(gpointer item)
{
    partition_state_unref(item);
}

static void stop_replica_state_clear(gpointer item)
{
    topic_ref_unref(((struct stop_replica_state *)item)->topic);
}

void broker_endpoints_free(struct broker_endpoint *endpoints, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        g_free(endpoints[i].listener);
        g_free(endpoints[i].host);
        g_free(endpoints[i].security_protocol);
    }
    g_free(endpoints);
}

struct control_request *control_request_new(enum control_api api)
{
    struct control_request *r = g_new0(struct control_request, 1);
    atomic_init(&r->refs, 1);
    r->api = api;
    r->partition_states = g_ptr_array_new_with_free_func(partition_state_destroy);
    r->stop_states = g_array_new(FALSE, TRUE, sizeof(struct stop_replica_state));
    g_array_set_clear_func(r->stop_states, stop_replica_state_clear);
    r->live_brokers = g_array_new(FALSE, FALSE, sizeof(int32_t));
    return r;
}

struct control_request *control_request_ref(struct control_request *r)
{
    if (r != NULL)
        ref_take(&r->refs);
    return r;
}

struct control_request *control_request_unref(struct control_request *r)
{
    if (r == NULL || !ref_drop(&r->refs))
        return NULL;
    g_ptr_array_unref(r->partition_states);
    g_array_unref(r->stop_states);
    g_array_unref(r->live_brokers);
    g_free(r);
    return NULL;
}

struct control_response *control_response_new(enum kafka_error error)
{
    struct control_response *r = g_new0(struct control_response, 1);
    r->error = error;
    r->partition_errors = g_array_new(FALSE, TRUE, sizeof(enum kafka_error));
    return r;
}

void control_response_free(struct control_response *r)
{
    if (r == NULL)
        return;
    g_array_unref(r->partition_errors);
    g_clear_pointer(&r->faults, g_hash_table_unref);
    g_free(r);
}

void broker_request_free(struct broker_request *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->n_partitions; i++) {
        topic_ref_unref(r->partitions[i].topic);
        broker_ids_unref(r->partitions[i].new_isr);
        broker_ids_unref(r->partitions[i].result_isr);
        g_free(r->partitions[i].new_isr_epochs);
    }
    g_free(r->partitions);
    if (r->remaining != NULL)
        g_ptr_array_unref(r->remaining);
    g_free(r);
}
