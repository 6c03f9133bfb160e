#include "controller/admin/readers/broker_reads.h"

Request *broker_ping(struct query *q, int32_t broker)
{
    return query_send(q, broker, metadata_request());
}

GPtrArray *brokers_ping(struct query *q, GHashTable *brokers)
{
    GPtrArray *pings = g_ptr_array_new();
    g_autoptr(GArray) ids = ids_sorted_keys(brokers);
    for (guint k = 0; q->kind.remote_brokers && k < ids->len; k++)
        g_ptr_array_add(pings, broker_ping(q, g_array_index(ids, int32_t, k)));
    return pings;
}

void brokers_find_silent(const GPtrArray *pings, GHashTable *silent)
{
    for (guint k = 0; k < pings->len; k++) {
        Request *ping = pings->pdata[k];
        if (!request_wait(ping))
            g_hash_table_add(silent, GINT_TO_POINTER(ping->broker));
    }
}

Request *broker_ask_topic(struct query *q, int32_t broker, const char *topic)
{
    Request *r = metadata_request();
    if (topic)
        metadata_add_topic(r, q->tree, topic);
    else
        ((struct MetadataRequest *)r->body)->Topics.n = -1;
    return query_send(q, broker, r);
}

Request *broker_ask_configs(struct query *q, int32_t broker, int8_t type, const char *const *names, guint n)
{
    Request *r = describe_configs_request();
    for (guint k = 0; k < n; k++)
        describe_configs_add(r, type, names[k], NULL);
    return query_send(q, broker, r);
}

Request *broker_ask_log_dirs(struct query *q, int32_t broker)
{
    return query_send(q, broker, request_new(&DescribeLogDirsRequest_message, 0));
}

Request *broker_ask_logs(struct query *q, int32_t broker, const char *topic, const int32_t *partitions, guint n)
{
    Request *r = request_new(&DescribeLogDirsRequest_message, 0);
    struct DescribeLogDirsRequest *body = r->body;
    wire_add(r->memory, body->Topics)->Topic = request_text(r, topic);
    for (guint k = 0; k < n; k++)
        *wire_add(r->memory, body->Topics.items->Partitions) = partitions[k];
    return query_send(q, broker, r);
}

Request *broker_ask_all_logs(struct query *q, int32_t broker)
{
    Request *r = request_new(&DescribeLogDirsRequest_message, 0);
    ((struct DescribeLogDirsRequest *)r->body)->Topics.n = -1;
    return query_send(q, broker, r);
}
