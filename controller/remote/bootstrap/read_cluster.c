/* The brokers, the controller and the features. */
#include <errno.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/json.h"
#include "controller/remote/kraft/image.h"
#include "controller/remote/kraft/image_core.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

GHashTable *image_take_nodes(struct image *image)
{
    GHashTable *nodes = node_table_new();
    GHashTableIter it;
    gpointer path, document;
    g_hash_table_iter_init(&it, image->documents.by_path);
    while (g_hash_table_iter_next(&it, &path, &document))
        g_hash_table_insert(nodes, g_strdup(path), bytes_ref(document_data(document)));
    image_free(image);
    return nodes;
}

static void add_root(void *reader, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct reader *r = reader;
    bool applies = r->connection.kraft ? !path_is_under(path, "/kraft/controllers") : !path_is_under(path, "/kraft");
    if (applies && !mirror_exists(r->config.mirror, path))
        update_set(&r->update, path, NULL);
}

void read_roots(struct reader *r)
{
    struct image *empty = image_new(NULL, NULL);
    image_walk(empty, false, add_root, r);
    image_free(empty);
    update_set(&r->update, DIALECT_ORIGIN, bytes_from_string("admin-api"));
    if (r->connection.cluster_id)
        update_set(&r->update, "/cluster/id", cluster_id_encode(r->connection.cluster_id));
    if (r->connection.kraft)
        update_set(&r->update, "/controller", placeholder_for(ETIMEDOUT));
    else
        omission_note(r, "/controller_epoch", EOPNOTSUPP, "only KRaft clusters report it");
    update_set(&r->update, "/controller_epoch", placeholder_for(r->connection.kraft ? ETIMEDOUT : EOPNOTSUPP));
    update_publish(&r->update);
}

static void set_controller(struct reader *r, int32_t id)
{
    if (id >= 0)
        update_set(&r->update, "/controller", controller_znode_encode(id, -1));
    else
        update_remove(&r->update, "/controller");
}

static const struct DescribeQuorumResponse_PartitionData *describe_quorum(struct reader *r, Request *request)
{
    const struct DescribeQuorumResponse *response = connection_wait(&r->connection, request);
    if (!response || request_check(request, response->ErrorCode, NULL) != 0)
        return NULL;
    WIRE_FOREACH (t, response->Topics)
        WIRE_FOREACH (p, t->Partitions)
            return request_check(request, p->ErrorCode, NULL) == 0 ? p : NULL;
    request_check(request, KERR_UNKNOWN_SERVER_ERROR, "the response is empty");
    return NULL;
}

int read_quorum(struct reader *r, Request *request, int64_t *ret_offset, char **ret_why)
{
    const struct DescribeQuorumResponse_PartitionData *quorum = describe_quorum(r, request);
    if (!quorum) {
        omit_subtree(r, "/controller_epoch", request, NULL);
        return omit_subtree(r, "/controller", request, ret_why);
    }
    omission_note(r, "/controller", 0, NULL);
    omission_note(r, "/controller_epoch", 0, NULL);
    set_controller(r, quorum->LeaderId);
    update_set(&r->update, "/controller_epoch", controller_epoch_encode(quorum->LeaderEpoch));
    *ret_offset = MAX(quorum->HighWatermark, 0) - 1;
    return 0;
}

static void read_features(struct reader *r)
{
    const struct ApiVersionsResponse *versions = r->connection.versions->response;
    if (!versions)
        return;
    struct image *image = image_new(NULL, NULL);
    WIRE_FOREACH (f, versions->FinalizedFeatures)
        apply_feature_level(image, &(struct FeatureLevelRecord){f->Name, f->MaxVersionLevel}, (struct stamp){0});
    g_autoptr(GHashTable) nodes = image_take_nodes(image);
    update_replace(&r->update, "/feature", nodes);
}

static void add_kraft_broker(GHashTable *nodes, int32_t id, const char *rack, bool fenced)
{
    GString *out = g_string_new(NULL);
    g_string_printf(out, "{\"brokerId\":%d,\"rack\":%s", id, rack ? "" : "null");
    if (rack)
        json_append_string(out, rack);
    g_string_append_printf(out, ",\"fenced\":%s}", fenced ? "true" : "false");
    g_hash_table_insert(nodes, g_strdup_printf("/kraft/brokers/%d", id), json_take(out));
}

/* Kafka tells them from 4.0 on. */
void send_fenced_brokers(struct reader *r, sent_requests *sent)
{
    Request *request = request_new(&DescribeClusterRequest_message, 2);
    ((struct DescribeClusterRequest *)request->body)->IncludeFencedBrokers = true;
    reader_send(r, sent, request, CLIENT_LARGE_RESPONSE); /* it waits behind the Metadata of all topics */
}

/* False: there is no answer. */
static bool add_fenced_brokers(struct reader *r, Request *request, GHashTable *nodes)
{
    const struct DescribeClusterResponse *response = connection_wait(&r->connection, request);
    if (!response)
        return request->err == EOPNOTSUPP;
    if (response->ErrorCode != KERR_NONE)
        return !r->loaded; /* an earlier list may have the fenced ones */
    WIRE_FOREACH (b, response->Brokers) {
        g_hash_table_add(r->known, GINT_TO_POINTER(b->BrokerId));
        if (!connection_find(&r->connection, b->BrokerId))
            add_kraft_broker(nodes, b->BrokerId, b->Rack, true);
    }
    return true;
}

void read_brokers(struct reader *r, const struct MetadataResponse *m, Request *fenced)
{
    g_autoptr(GHashTable) nodes = node_table_new();
    char *protocol = (char *)client_protocol(r->config.client);
    WIRE_FOREACH (b, m->Brokers) {
        struct broker_endpoint endpoint = {
                .listener = protocol, .host = (char *)b->Host, .security_protocol = protocol, .port = b->Port};
        const struct broker_registration registration = {.endpoints = &endpoint,
                .n_endpoints = 1,
                .rack = (char *)b->Rack,
                .jmx_port = -1,
                .timestamp_ms = -1,
                .version = 5};
        g_hash_table_insert(
                nodes, g_strdup_printf("/brokers/ids/%d", b->NodeId), broker_registration_encode(&registration));
        g_hash_table_add(r->known, GINT_TO_POINTER(b->NodeId));
        add_kraft_broker(nodes, b->NodeId, b->Rack, false);
    }
    update_replace(&r->update, "/brokers/ids", nodes);
    if (!r->connection.kraft)
        set_controller(r, m->ControllerId);
    else if (fenced && add_fenced_brokers(r, fenced, nodes))
        update_replace(&r->update, "/kraft/brokers", nodes);
    read_features(r);
}

int read_live_brokers(struct reader *r, Request *request, char **ret_why)
{
    const struct MetadataResponse *m = connection_wait(&r->connection, request);
    if (!m || connection_learn(&r->connection, m, &request->why) != 0)
        return explain(ETIMEDOUT, ret_why, "%s", request->why);
    read_brokers(r, m, NULL);
    return 0;
}
