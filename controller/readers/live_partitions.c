/* What the leaders and the controller of a live cluster know of partitions: offsets, min.insync.replicas, moves. */
#include <errno.h>
#include <string.h>
#include "controller/readers/live.h"

/* Returns the broker's request from `requests`, and creates it at the first use. */
static Request *request_for(GHashTable *requests, int32_t broker, const struct wire_message *message, int min_version)
{
    Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(broker));
    if (!r) {
        r = request_new(message, min_version);
        g_hash_table_insert(requests, GINT_TO_POINTER(broker), r);
    }
    return r;
}

static void send_all(struct query *q, GHashTable *requests, bool large, GPtrArray *sent)
{
    g_autoptr(GArray) ids = ids_sorted_keys(requests);
    for (guint k = 0; k < ids->len; k++) {
        int32_t broker = g_array_index(ids, int32_t, k);
        Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(broker));
        r->question.timeout_ms = large ? CLIENT_LARGE_RESPONSE : 0;
        g_ptr_array_add(sent, query_send(q, broker, r));
    }
}

/* ---- offsets ---- */

/* Timestamps for ListOffsets. Two are not Kafka's: AT_TIME stands for each partition's `time_ms`, and LOG_END is sent
 * as LATEST with DEBUGGING_REPLICA_ID, which gives the log end offset instead of the high watermark. */
enum {
    LOG_END = -100,
    AT_TIME = 0,
    LATEST = -1,
    EARLIEST = -2,
    MAX_TIMESTAMP = -3,
    MAX_TIMESTAMP_VERSION = 7,
    CONSUMER_REPLICA_ID = -1,
    DEBUGGING_REPLICA_ID = -2,
};

static void send_offset_requests(struct query *q, const struct inventory *v, int64_t timestamp, GPtrArray *sent)
{
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL);
    FOREACH_PARTITION (t, p, v) {
        if (t->unknown.err != 0 || (timestamp == MAX_TIMESTAMP && p->end <= 0) ||
                (timestamp == AT_TIME && p->time_ms == 0))
            continue;
        if (timestamp == LOG_END && (p->end < 0 || p->end > p->start))
            continue;
        if (p->leader < 0) {
            query_fail(q, EIO, "%s-%d has no leader, so its end offset is unknown", t->name, p->id);
            continue;
        }
        int version = timestamp == MAX_TIMESTAMP ? MAX_TIMESTAMP_VERSION : 1;
        struct ListOffsetsRequest *body = request_for(requests, p->leader, &ListOffsetsRequest_message, version)->body;
        body->ReplicaId = CONSUMER_REPLICA_ID;
        if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != t->name)
            wire_add(q->memory, body->Topics)->Name = t->name;
        struct ListOffsetsRequest_ListOffsetsPartition *wanted =
                wire_add(q->memory, body->Topics.items[body->Topics.n - 1].Partitions);
        wanted->PartitionIndex = p->id;
        wanted->Timestamp = timestamp == AT_TIME ? p->time_ms : timestamp;
        if (timestamp == LOG_END) {
            body->ReplicaId = DEBUGGING_REPLICA_ID;
            wanted->Timestamp = LATEST;
        }
    }
    send_all(q, requests, v->whole, sent);
}

static int64_t *field_of(struct partition_info *p, int64_t timestamp)
{
    if (timestamp > 0)
        return &p->at_time;
    if (timestamp == LOG_END)
        return &p->log_end;
    return timestamp == LATEST ? &p->end : timestamp == EARLIEST ? &p->start : &p->last_write_ms;
}

static int64_t value_of(const struct partition_info *p, int64_t timestamp,
        const struct ListOffsetsResponse_ListOffsetsPartitionResponse *told)
{
    if (timestamp > 0 && told->Offset < 0) /* every message is older */
        return p->end;
    return MAX(timestamp == MAX_TIMESTAMP ? told->Timestamp : told->Offset, UNKNOWN);
}

/* Sets `is_guess`. A hosted broker marks an offset that it has estimated by leaving out the leader epoch. Other brokers
 * may leave the epoch out of any offset, so ApiVersions must show that the broker is a hosted one. */
static void find_guesses(struct query *q, const struct inventory *v, const Request *r)
{
    const struct ListOffsetsResponse *response = r->response;
    g_autoptr(GPtrArray) without_epoch = g_ptr_array_new();
    WIRE_FOREACH (t, response->Topics) {
        WIRE_FOREACH (told, t->Partitions) {
            struct partition_info *p = topic_partition_info(inventory_topic(v, t->Name), told->PartitionIndex);
            if (p && told->Offset >= 0 && told->LeaderEpoch < 0)
                g_ptr_array_add(without_epoch, p);
        }
    }
    if (without_epoch->len == 0)
        return;
    const struct ApiVersionsResponse *versions = query_response(q, query_send(q, r->broker, api_versions_request()));
    for (guint k = 0; k < without_epoch->len; k++) {
        struct partition_info *p = without_epoch->pdata[k];
        p->is_guess = api_versions_show_hosted(versions);
        if (!versions)
            p->at_time = UNKNOWN;
    }
}

static void read_offsets(struct query *q, const struct inventory *v, Request *r)
{
    const struct ListOffsetsRequest *request = r->body;
    const struct ListOffsetsResponse *response = query_response(q, r);
    int64_t timestamp = request->Topics.items->Partitions.items->Timestamp;
    if (request->ReplicaId == DEBUGGING_REPLICA_ID)
        timestamp = LOG_END;
    if (!response)
        return;
    WIRE_FOREACH (t, response->Topics) {
        const struct topic_info *topic = inventory_topic(v, t->Name);
        WIRE_FOREACH (told, t->Partitions) {
            struct partition_info *p = topic_partition_info(topic, told->PartitionIndex);
            if (p && query_check(q, r, told->ErrorCode, "topic", t->Name))
                *field_of(p, timestamp) = value_of(p, timestamp, told);
        }
    }
    if (timestamp > 0)
        find_guesses(q, v, r);
    WIRE_FOREACH (t, request->Topics) {
        const struct topic_info *topic = inventory_topic(v, t->Name);
        WIRE_FOREACH (p, t->Partitions)
            if ((timestamp == LATEST || timestamp == EARLIEST) &&
                    *field_of(topic_partition_info(topic, p->PartitionIndex), timestamp) < 0)
                query_fail(q, EPROTO, "broker %d returned no %s offset for %s-%d", r->broker,
                        timestamp == LATEST ? "end" : "start", t->Name, p->PartitionIndex);
    }
}

static void ask_for_offsets(struct query *q, struct inventory *v, unsigned which)
{
    g_autoptr(GPtrArray) sent = g_ptr_array_new();
    if (which & OFFSET_START) /* first, so that the start is never beyond the end */
        send_offset_requests(q, v, EARLIEST, sent);
    if (which & OFFSET_END)
        send_offset_requests(q, v, LATEST, sent);
    if (which & OFFSET_AT_TIME) /* after the end, which is the result if every message is older */
        send_offset_requests(q, v, AT_TIME, sent);
    guint read = 0;
    while (read < sent->len)
        read_offsets(q, v, sent->pdata[read++]);
    if (which & OFFSET_LAST_WRITE) /* this makes the broker read a batch, so it is sent only where `end` > 0 */
        send_offset_requests(q, v, MAX_TIMESTAMP, sent);
    while (read < sent->len)
        read_offsets(q, v, sent->pdata[read++]);
}

/* Updates the leaders in place, because the caller may have removed partitions from the inventory. Clears the
 * offsets. */
static void update_leaders(struct query *q, const struct inventory *v)
{
    struct inventory now = {0};
    topic_names names = {0};
    WIRE_FOREACH (t, v->topics)
        *wire_add(q->memory, names) = t->name;
    live_topics(q, &now, v->whole ? NULL : &names);
    query_take_failure(q);
    FOREACH_PARTITION (t, p, v) {
        const struct partition_info *told = topic_partition_info(inventory_topic(&now, t->name), p->id);
        if (told)
            p->leader = told->leader;
        p->start = p->end = p->at_time = p->last_write_ms = UNKNOWN;
    }
}

void live_offsets(struct query *q, struct inventory *v, unsigned which)
{
    bool had_failed = q->failure.err != 0;
    ask_for_offsets(q, v, which);
    if (had_failed || q->failure.err != EBUSY)
        return;
    query_take_failure(q);
    query_pause(0);
    update_leaders(q, v);
    ask_for_offsets(q, v, which);
}

/* ---- min.insync.replicas ---- */

#define MIN_ISR "min.insync.replicas"

/* Prefers the leader, because the leader enforces min.insync.replicas, and takes the default from its own properties
 * file. */
static int32_t broker_to_ask(const struct inventory *v, const struct partition_info *p)
{
    const struct broker_info *leader = inventory_broker(v, p->leader);
    return leader && leader->responds ? p->leader : v->metadata_broker;
}

static void read_min_isr(struct query *q, const struct inventory *v, Request *r)
{
    const struct DescribeConfigsResponse *response = query_response(q, r);
    for (int32_t k = 0; response && k < response->Results.n; k++) {
        const struct DescribeConfigsResponse_DescribeConfigsResult *result = &response->Results.items[k];
        const struct topic_info *t = inventory_topic(v, result->ResourceName);
        if (result->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED)
            query_fail(q, EACCES, "this user needs the DescribeConfigs permission on topic %s", result->ResourceName);
        if (!t || !query_check(q, r, result->ErrorCode, "topic", t->name))
            continue;
        gint64 value = UNKNOWN;
        WIRE_FOREACH (e, result->Configs)
            if (e->Value && strcmp(e->Name, MIN_ISR) == 0)
                g_ascii_string_to_signed(e->Value, 10, 0, INT32_MAX, &value, NULL);
        WIRE_FOREACH (p, t->partitions)
            if (broker_to_ask(v, p) == r->broker)
                p->min_isr = value > 0 ? (int32_t)value : UNKNOWN;
    }
}

void live_min_isr(struct query *q, struct inventory *v, int32_t broker)
{
    static const char *const keys[] = {MIN_ISR, NULL};
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) sent = g_ptr_array_new();
    FOREACH_PARTITION (t, p, v) {
        if (t->unknown.err != 0 || p->min_isr != UNKNOWN || (broker >= 0 && !partition_replica(p, broker)))
            continue;
        Request *r = request_for(requests, broker_to_ask(v, p), &DescribeConfigsRequest_message, 0);
        const struct DescribeConfigsRequest *body = r->body;
        if (body->Resources.n == 0 || strcmp(body->Resources.items[body->Resources.n - 1].ResourceName, t->name) != 0)
            describe_configs_add(r, RESOURCE_TOPIC, t->name, keys);
    }
    send_all(q, requests, true, sent);
    for (guint k = 0; k < sent->len; k++)
        read_min_isr(q, v, sent->pdata[k]);
    FOREACH_PARTITION (t, p, v)
        if (p->min_isr == UNKNOWN && (broker < 0 || partition_replica(p, broker)))
            query_fail(q, EOPNOTSUPP, "the cluster does not tell " MIN_ISR " of topic %s", t->name);
}

/* ---- high watermarks that are stuck ---- */

/* The high watermark stands still while the ISR is below min.insync.replicas. It also waits for a silent follower,
 * until that follower leaves the ISR. */
static bool may_be_stalled(const struct inventory *v, const struct partition_info *p)
{
    int32_t in_sync = 0;
    WIRE_FOREACH (r, p->replicas) {
        const struct broker_info *b = inventory_broker(v, r->broker);
        if (r->in_sync && b && !b->responds)
            return true;
        in_sync += r->in_sync;
    }
    return in_sync < p->replicas.n && (p->min_isr == UNKNOWN || in_sync < p->min_isr);
}

void live_find_stalled(struct query *q, struct inventory *v)
{
    struct failure earlier = query_take_failure(q);
    g_autoptr(GPtrArray) sent = g_ptr_array_new();
    bool needs_min_isr = false;
    /* The guards do not protect a partition that looks empty, so check that it has no uncommitted messages either. */
    if (q->facts.remote_brokers)
        send_offset_requests(q, v, LOG_END, sent);
    FOREACH_PARTITION (t, p, v)
        needs_min_isr |= may_be_stalled(v, p);
    if (needs_min_isr)
        q->reader->min_isr(q, v, -1);
    for (guint k = 0; k < sent->len; k++)
        read_offsets(q, v, sent->pdata[k]);
    FOREACH_PARTITION (t, p, v) {
        const struct replica_info *leader = partition_replica(p, p->leader);
        bool has_no_bytes = leader && leader->bytes == 0;
        p->stalled = p->log_end > p->end || (may_be_stalled(v, p) && !has_no_bytes);
    }
    q->failure = earlier;
}

/* ---- moves ---- */

static void add_moves(struct query *q, struct inventory *v,
        const struct ListPartitionReassignmentsResponse_OngoingTopicReassignment *moves)
{
    if (!inventory_topic(v, moves->Name)) { /* this list is not subject to the topics' ACLs */
        wire_add(q->memory, v->topics)->name = moves->Name;
        inventory_sort(v);
    }
    struct topic_info *t = inventory_topic(v, moves->Name);
    WIRE_FOREACH (move, moves->Partitions) {
        struct partition_info *p = topic_partition_info(t, move->PartitionIndex);
        p = p ? p : add_partition(q, t, move->PartitionIndex);
        p->moving = true;
        WIRE_FOREACH (id, move->AddingReplicas)
            (partition_replica(p, *id) ?: add_replica(q, p, *id))->adding = true;
        if (p == &t->partitions.items[t->partitions.n - 1])
            WIRE_SORT(t->partitions, id_compare);
    }
}

Request *live_moves_send(struct query *q, const struct inventory *v)
{
    Request *r = request_new(&ListPartitionReassignmentsRequest_message, 0);
    struct ListPartitionReassignmentsRequest *body = r->body;
    body->Topics.n = -1;
    r->question.channel = CHANNEL_FORWARDED;
    body->TimeoutMs = r->question.timeout_ms = CLIENT_SILENCE_MS;
    bool listed = metadata_find_broker(q->metadata, q->metadata->ControllerId); /* the tree may lack the controller */
    bool forwards = q->facts.kraft || !listed;
    return query_send(q, forwards ? v->metadata_broker : q->metadata->ControllerId, r);
}

bool live_moves_read(struct query *q, struct inventory *v, Request *r)
{
    const struct ListPartitionReassignmentsResponse *response = query_response(q, r);
    if (!response || !query_check(q, r, response->ErrorCode, "all", "topics"))
        return false;
    WIRE_FOREACH (t, response->Topics)
        add_moves(q, v, t);
    return true;
}

bool live_moves(struct query *q, struct inventory *v)
{
    return live_moves_read(q, v, live_moves_send(q, v));
}
