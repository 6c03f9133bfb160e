/* Metadata and DescribeCluster: what the broker that is asked knows of the cluster. */
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/server/addresses.h"
#include "controller/server/apis.h"
#include "controller/server/auto_creation.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"

/* Kafka reports no operation to a client that may not describe the cluster. */
static int32_t cluster_operations(const struct call *call)
{
    int32_t operations = gate_operations(call, ACL_RESOURCE_CLUSTER, ACL_THE_CLUSTER.name);
    return operations & OPERATION_BIT(OPERATION_DESCRIBE) ? operations : 0;
}

/* ---- brokers ---- */

/* A live broker with the listener at which the client came. One without it is not shown, as in Kafka. */
struct reachable {
    int32_t id, port;
    char *rack;
};

static void clear_reachable(void *p)
{
    g_free(((struct reachable *)p)->rack);
}

static GArray *find_reachable(const struct call *call, const struct broker_metadata *m)
{
    GArray *all = g_array_new(FALSE, FALSE, sizeof(struct reachable));
    g_array_set_clear_func(all, clear_reachable);
    for (guint i = 0; i < m->brokers->len; i++) {
        struct reachable r = {.id = g_array_index(m->brokers, int32_t, i)};
        r.port = addresses_port(call->server, r.id, connection_listener(call->connection), &r.rack);
        if (r.port > 0)
            g_array_append_val(all, r);
        else
            g_free(r.rack);
    }
    return all;
}

/* To the array of an answer, whose items name the id as `id_field`. */
#define ADD_BROKERS(call, reachable, array, id_field)                                                                  \
    for (guint i = 0; i < (reachable)->len; i++) {                                                                     \
        const struct reachable *from = &g_array_index(reachable, struct reachable, i);                                 \
        typeof((array).items) b = wire_add((call)->memory, array);                                                     \
        b->id_field = from->id;                                                                                        \
        b->Host = connection_address((call)->connection);                                                              \
        b->Port = from->port;                                                                                          \
        b->Rack = call_text(call, from->rack);                                                                         \
    }

static bool is_reachable(const GArray *reachable, int32_t broker)
{
    for (guint i = 0; i < reachable->len; i++)
        if (g_array_index(reachable, struct reachable, i).id == broker)
            return true;
    return false;
}

static const char *find_cluster_id(const struct call *call)
{
    g_autofree char *id = NULL;
    struct bytes *data = NULL;
    if (mirror_get(call->server->config.mirror, "/cluster/id", &data, NULL) == ZOK)
        cluster_id_decode(data, &id, NULL);
    bytes_unref(data);
    return call_text(call, id);
}

/* ---- topics ---- */

/* ZkMetadataCache.getPartitionMetadata */
static void add_partition(const struct call *call, const struct broker_metadata *m, const GArray *reachable,
        const struct partition_state *s, struct MetadataResponseTopic *t)
{
    struct MetadataResponsePartition *p = wire_add(call->memory, t->Partitions);
    bool has_leader = is_reachable(reachable, s->leader);
    p->PartitionIndex = s->partition;
    p->LeaderId = has_leader ? s->leader : LEADER_NONE;
    p->LeaderEpoch = s->leader_epoch;
    if (!has_leader)
        p->ErrorCode = broker_is_alive(m, s->leader) && call->header.version >= 6 ? KERR_LISTENER_NOT_FOUND
                                                                                  : KERR_LEADER_NOT_AVAILABLE;
    call_add_ids(call, &p->ReplicaNodes, s->replicas);
    call_add_ids(call, &p->IsrNodes, s->isr);
    call_add_ids(call, &p->OfflineReplicas, s->offline_replicas);
}

static struct MetadataResponseTopic *add_topic(const struct call *call, const char *name)
{
    struct MetadataResponse *r = call->response;
    struct MetadataResponseTopic *t = wire_add(call->memory, r->Topics);
    t->Name = call_text(call, name);
    t->IsInternal = name && topic_is_internal(name);
    if (name && ((const struct MetadataRequest *)call->request)->IncludeTopicAuthorizedOperations)
        t->TopicAuthorizedOperations = gate_operations(call, ACL_RESOURCE_TOPIC, name);
    return t;
}

static void add_known_topic(const struct call *call, const struct broker_metadata *m, const GArray *reachable,
        const struct topic_metadata *topic)
{
    struct MetadataResponseTopic *t = add_topic(call, topic->topic->name);
    uuid_to_bytes(topic->topic->id, t->TopicId.bytes);
    for (guint i = 0; i < topic->partitions->len; i++)
        add_partition(call, m, reachable, g_ptr_array_index(topic->partitions, i), t);
}

static const struct topic_metadata *find_by_id(const struct broker_metadata *m, const struct wire_uuid *id)
{
    char text[23];
    uuid_to_text(id->bytes, text);
    for (guint i = 0; i < m->topics->len; i++) {
        const struct topic_metadata *t = &g_array_index(m->topics, struct topic_metadata, i);
        if (strcmp(t->topic->id, text) == 0)
            return t;
    }
    return NULL;
}

/* One id makes it a request by ids: Java's client sends an empty name with each. */
static bool asks_by_id(const struct MetadataRequest *q)
{
    WIRE_FOREACH (t, q->Topics)
        if (!t->Name || topic_id_is_set(&t->TopicId))
            return true;
    return false;
}

static bool may_describe(struct call *call, const char *topic)
{
    return gate_allows(call, OPERATION_DESCRIBE, ACL_RESOURCE_TOPIC, topic);
}

/* Each topic is described once, however often it is asked for. */
static void add_asked_topics(struct call *call, const struct broker_metadata *m, const GArray *reachable)
{
    const struct MetadataRequest *q = call->request;
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    bool by_id = asks_by_id(q);
    WIRE_FOREACH (asked, q->Topics) {
        const char *name = by_id ? NULL : asked->Name;
        char id[23];
        uuid_to_text(asked->TopicId.bytes, id);
        if ((by_id && asked->Name && !topic_id_is_set(&asked->TopicId)) ||
                !g_hash_table_add(seen, g_strdup(name ? name : id)))
            continue;
        const struct topic_metadata *found = name ? broker_metadata_find(m, name) : find_by_id(m, &asked->TopicId);
        bool is_denied = (name || found) && !may_describe(call, found ? found->topic->name : name);
        if (found && !is_denied) {
            add_known_topic(call, m, reachable, found);
            continue;
        }
        struct MetadataResponseTopic *t = add_topic(call, is_denied ? NULL : name);
        t->Name = name;
        t->TopicId = asked->TopicId;
        t->ErrorCode = is_denied                  ? KERR_TOPIC_AUTHORIZATION_FAILED
                       : !name                    ? KERR_UNKNOWN_TOPIC_ID
                       : topic_name_why_bad(name) ? KERR_INVALID_TOPIC_EXCEPTION
                                                  : KERR_UNKNOWN_TOPIC_OR_PARTITION;
    }
}

/* ---- Metadata ---- */

static void answer_metadata(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct MetadataRequest *q = call->request;
    struct MetadataResponse *r = call->response;
    if (!m) {
        call_drop(call);
        return;
    }
    g_autoptr(GArray) reachable = find_reachable(call, m);
    ADD_BROKERS(call, reachable, r->Brokers, NodeId);
    r->ClusterId = find_cluster_id(call);
    r->ControllerId = m->controller_id;
    subjects_resolve(call);
    if (q->IncludeClusterAuthorizedOperations)
        r->ClusterAuthorizedOperations = cluster_operations(call);
    for (guint i = 0; subjects_are_all_topics(call) && i < m->topics->len; i++) {
        const struct topic_metadata *topic = &g_array_index(m->topics, struct topic_metadata, i);
        if (may_describe(call, topic->topic->name))
            add_known_topic(call, m, reachable, topic);
    }
    add_asked_topics(call, m, reachable);
    auto_creation_answer(call);
}

void handle_metadata(struct call *call)
{
    const struct MetadataRequest *q = call->request;
    struct MetadataResponse *r = call->response;
    bool by_id = asks_by_id(q);
    if (by_id && call->header.version < 12) {
        WIRE_FOREACH (asked, q->Topics) {
            struct MetadataResponseTopic *t = wire_add(call->memory, r->Topics);
            t->Name = asked->Name;
            t->TopicId = asked->TopicId;
            t->ErrorCode = KERR_INVALID_REQUEST;
        }
        call_answer(call);
        return;
    }
    for (int32_t i = 0; i < q->Topics.n && !by_id; i++)
        call_add_topic(call, q->Topics.items[i].Name);
    call_metadata(call, by_id || subjects_are_all_topics(call), answer_metadata);
}

/* ---- DescribeCluster ---- */

static void answer_describe_cluster(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct DescribeClusterRequest *q = call->request;
    struct DescribeClusterResponse *r = call->response;
    if (!m) {
        call_drop(call);
        return;
    }
    g_autoptr(GArray) reachable = find_reachable(call, m);
    ADD_BROKERS(call, reachable, r->Brokers, BrokerId);
    r->ClusterId = find_cluster_id(call);
    r->ControllerId = m->controller_id;
    if (q->IncludeClusterAuthorizedOperations)
        r->ClusterAuthorizedOperations = cluster_operations(call);
    call_answer(call);
}

void handle_describe_cluster(struct call *call)
{
    const struct DescribeClusterRequest *q = call->request;
    struct DescribeClusterResponse *r = call->response;
    if (q->EndpointType == 1) {
        call_metadata(call, /* all= */ false, answer_describe_cluster);
        return;
    }
    r->ErrorCode = q->EndpointType == 2 ? KERR_MISMATCHED_ENDPOINT_TYPE : KERR_UNSUPPORTED_ENDPOINT_TYPE;
    call_answer(call);
}
