#pragma once
/*
 * The control requests between the controller and a broker, and a broker's requests to the controller: Kafka's names,
 * fields and error codes (org.apache.kafka.common.requests; the message schemas of 3.9), as far as brokers here look at
 * them. They travel through a queue of this process.
 *
 * A request is built by one thread, then immutable and reference-counted: one UpdateMetadata is shared by all brokers
 * it goes to, and a broker's metadata cache may keep references to the partition states instead of copies.
 */
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <glib.h>

/* org.apache.kafka.common.protocol.Errors */
enum kafka_error {
    KERR_UNKNOWN_SERVER_ERROR = -1,
    KERR_NONE = 0,
    KERR_OFFSET_OUT_OF_RANGE = 1,
    KERR_UNKNOWN_TOPIC_OR_PARTITION = 3,
    KERR_LEADER_NOT_AVAILABLE = 5,
    KERR_NOT_LEADER_OR_FOLLOWER = 6,
    KERR_REQUEST_TIMED_OUT = 7,
    KERR_BROKER_NOT_AVAILABLE = 8,
    KERR_REPLICA_NOT_AVAILABLE = 9,
    KERR_STALE_CONTROLLER_EPOCH = 11,
    KERR_OFFSET_METADATA_TOO_LARGE = 12,
    KERR_COORDINATOR_LOAD_IN_PROGRESS = 14,
    KERR_COORDINATOR_NOT_AVAILABLE = 15,
    KERR_NOT_COORDINATOR = 16,
    KERR_INVALID_TOPIC_EXCEPTION = 17,
    KERR_ILLEGAL_GENERATION = 22,
    KERR_INVALID_GROUP_ID = 24,
    KERR_UNKNOWN_MEMBER_ID = 25,
    KERR_REBALANCE_IN_PROGRESS = 27,
    KERR_INVALID_COMMIT_OFFSET_SIZE = 28,
    KERR_TOPIC_AUTHORIZATION_FAILED = 29,
    KERR_GROUP_AUTHORIZATION_FAILED = 30,
    KERR_CLUSTER_AUTHORIZATION_FAILED = 31,
    KERR_UNSUPPORTED_SASL_MECHANISM = 33,
    KERR_ILLEGAL_SASL_STATE = 34,
    KERR_UNSUPPORTED_VERSION = 35,
    KERR_TOPIC_ALREADY_EXISTS = 36,
    KERR_INVALID_PARTITIONS = 37,
    KERR_INVALID_REPLICATION_FACTOR = 38,
    KERR_INVALID_REPLICA_ASSIGNMENT = 39,
    KERR_INVALID_CONFIG = 40,
    KERR_NOT_CONTROLLER = 41,
    KERR_INVALID_REQUEST = 42,
    KERR_POLICY_VIOLATION = 44,
    KERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED = 53,
    KERR_SECURITY_DISABLED = 54,
    KERR_OPERATION_NOT_ATTEMPTED = 55,
    KERR_KAFKA_STORAGE_ERROR = 56,
    KERR_LOG_DIR_NOT_FOUND = 57,
    KERR_SASL_AUTHENTICATION_FAILED = 58,
    KERR_REASSIGNMENT_IN_PROGRESS = 60,
    KERR_NON_EMPTY_GROUP = 68,
    KERR_GROUP_ID_NOT_FOUND = 69,
    KERR_LISTENER_NOT_FOUND = 72,
    KERR_TOPIC_DELETION_DISABLED = 73,
    KERR_FENCED_LEADER_EPOCH = 74,
    KERR_UNKNOWN_LEADER_EPOCH = 75,
    KERR_STALE_BROKER_EPOCH = 77,
    KERR_PREFERRED_LEADER_NOT_AVAILABLE = 80,
    KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE = 83,
    KERR_ELECTION_NOT_NEEDED = 84,
    KERR_NO_REASSIGNMENT_IN_PROGRESS = 85,
    KERR_GROUP_SUBSCRIBED_TO_TOPIC = 86,
    KERR_THROTTLING_QUOTA_EXCEEDED = 89,
    KERR_RESOURCE_NOT_FOUND = 91,
    KERR_DUPLICATE_RESOURCE = 92,
    KERR_UNACCEPTABLE_CREDENTIAL = 93,
    KERR_INVALID_UPDATE_VERSION = 95,
    KERR_UNKNOWN_TOPIC_ID = 100,
    KERR_BROKER_ID_NOT_REGISTERED = 102,
    KERR_INCONSISTENT_TOPIC_ID = 103,
    KERR_TRANSACTIONAL_ID_NOT_FOUND = 105,
    KERR_INELIGIBLE_REPLICA = 107,
    KERR_MISMATCHED_ENDPOINT_TYPE = 114,
    KERR_UNSUPPORTED_ENDPOINT_TYPE = 115,
};
const char *kafka_error_name(enum kafka_error e);

/* All of Kafka 3.9's ApiKeys and Errors, in the order of their numbers. */
enum { N_API_KEYS = 88, N_ERRORS = 129 };
#define FIRST_ERROR KERR_UNKNOWN_SERVER_ERROR
extern const char *const kafka_api_names[N_API_KEYS], *const kafka_error_names[N_ERRORS];

#define LEADER_NONE (-1)          /* LeaderAndIsr.NoLeader */
#define LEADER_DURING_DELETE (-2) /* LeaderAndIsr.LeaderDuringDelete */
#define EPOCH_DURING_DELETE (-2)  /* LeaderAndIsr.EpochDuringDelete: StopReplica's leader epoch, accepted by all */
#define LEADER_EPOCH_NONE (-1)    /* LeaderAndIsr.NoEpoch */

/* A list of broker ids, immutable and shared. Order matters: index 0 of an assignment is the preferred leader. */
struct broker_ids {
    atomic_uint refs;
    uint32_t n;
    int32_t id[];
};
struct broker_ids *broker_ids_new(const int32_t *ids, size_t n);
struct broker_ids *broker_ids_ref(struct broker_ids *b);
struct broker_ids *broker_ids_unref(struct broker_ids *b);       /* NULL in, NULL out */
bool broker_ids_contain(const struct broker_ids *b, int32_t id); /* false for NULL */
bool broker_ids_equal(const struct broker_ids *a, const struct broker_ids *b);
/* Those of `some` that are not in `others`, in their order. A new reference. */
struct broker_ids *broker_ids_without(const struct broker_ids *some, const struct broker_ids *others);

/* For sorting an array of int32_t, or of structs that begin with one: ids of brokers or partitions. */
int id_compare(const void *a, const void *b);
/* The keys of a table (GINT_TO_POINTER) as int32_t, sorted. The caller frees the array. */
GArray *ids_sorted_keys(GHashTable *table);

/* A topic's name and id, shared by all that speak of it. `id` is the 22 character text, "" if the topic has none. */
struct topic_ref {
    /* The czxid of the topic's znode, or 0 if it is unknown. It distinguishes a topic from an earlier one of the same
     * name, even if both have the same id or none. The controller sets it before it shares the reference. */
    int64_t czxid;
    atomic_uint refs;
    char id[23];
    char name[];
};
struct topic_ref *topic_ref_new(const char *name, const char *id);
struct topic_ref *topic_ref_ref(struct topic_ref *t);
struct topic_ref *topic_ref_unref(struct topic_ref *t);
/* Are these the ids of two topics of one name? "" is an id that is not known, and differs from none. */
bool topic_ids_differ(const char *a, const char *b);

/* LeaderAndIsrPartitionState and UpdateMetadataPartitionState. Fields that one of them lacks are 0 there. */
struct partition_state {
    atomic_uint refs;
    struct topic_ref *topic;
    int32_t partition;
    int32_t controller_epoch;
    int32_t leader;
    int32_t leader_epoch;
    int32_t partition_epoch; /* ZkVersion */
    struct broker_ids *isr, *replicas, *offline_replicas;
    bool is_new; /* LeaderAndIsr */
};
struct partition_state *partition_state_new(struct topic_ref *topic, int32_t partition); /* refs the topic */
struct partition_state *partition_state_ref(struct partition_state *p);
struct partition_state *partition_state_unref(struct partition_state *p);

struct stop_replica_state {
    struct topic_ref *topic;
    int32_t partition;
    int32_t leader_epoch;
    bool delete_partition;
};

struct broker_endpoint {
    char *listener, *host, *security_protocol;
    int32_t port;
};
/* The array and what it owns; accepts NULL. */
void broker_endpoints_free(struct broker_endpoint *endpoints, size_t n);

enum control_api { API_LEADER_AND_ISR = 4, API_STOP_REPLICA = 5, API_UPDATE_METADATA = 6 };

struct control_request {
    atomic_uint refs;
    enum control_api api;
    int64_t correlation_id; /* of the header: counts a controller's requests */
    int32_t controller_id, controller_epoch;
    /* StopReplica: each entry deletes a replica of a topic whose deletion has started. No other request has such an
     * entry. Kafka's request lacks this flag, and EPOCH_DURING_DELETE cannot replace it: a reassignment sends that
     * epoch too, if its topic is marked for deletion. */
    bool deletes_topics;
    /* LeaderAndIsr, UpdateMetadata: owned references to partition states */
    GPtrArray *partition_states;
    /* StopReplica: struct stop_replica_state, each owning a reference to its topic */
    GArray *stop_states;
    /* UpdateMetadata: the ids of all live brokers (int32_t), sorted */
    GArray *live_brokers;
};
struct control_request *control_request_new(enum control_api api); /* with its arrays empty, refs 1 */
struct control_request *control_request_ref(struct control_request *r);
struct control_request *control_request_unref(struct control_request *r);

/* One answer: `error` is for the whole request; for LeaderAndIsr and StopReplica `partition_errors[i]` belongs to entry
 * i of the request (empty when the whole request failed). */
struct control_response {
    enum kafka_error error;
    int32_t controller_epoch; /* with STALE_CONTROLLER_EPOCH: the one that the broker obeys; 0: not told */
    GArray *partition_errors; /* of enum kafka_error */
    GHashTable *faults;       /* topic -> the line of `.state/faults` that failed its deletion; NULL if there is none */
};
struct control_response *control_response_new(enum kafka_error error);
void control_response_free(struct control_response *r);

/* ---- from a broker to the controller ---- */
enum broker_api { API_CONTROLLED_SHUTDOWN = 7, API_ALTER_PARTITION = 56, API_ALLOCATE_PRODUCER_IDS = 67 };

struct alter_partition {
    struct topic_ref *topic; /* owned reference */
    int32_t partition, leader_epoch, partition_epoch;
    struct broker_ids *new_isr; /* owned reference */
    int64_t *new_isr_epochs;    /* broker epochs of the members as the leader knows them, -1 unknown; owned */
    int8_t leader_recovery_state;
    /* response */
    enum kafka_error error;
    int32_t result_leader, result_leader_epoch, result_partition_epoch;
    struct broker_ids *result_isr; /* owned reference */
};

/* Made by the engine, answered by the controller thread through its environment (controller.h), then the engine's. */
struct broker_request {
    enum broker_api api;
    int32_t broker_id;
    int64_t broker_epoch;
    struct alter_partition *partitions; /* API_ALTER_PARTITION */
    size_t n_partitions;
    /* response */
    enum kafka_error error;
    GPtrArray *remaining; /* API_CONTROLLED_SHUTDOWN: char* "topic-partition" still led by the broker; may be NULL */
    int64_t producer_id_start;
    int32_t producer_id_len;
};
void broker_request_free(struct broker_request *r);
