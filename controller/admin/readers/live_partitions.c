/* What the leaders and the controller of a live cluster know of partitions: their offsets and moves. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/log_settings.h"

Request *live_request_for(GHashTable *requests, int32_t broker, const struct wire_message *message, int min_version)
{
    Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(broker));
    if (!r) {
        r = request_new(message, min_version);
        g_hash_table_insert(requests, GINT_TO_POINTER(broker), r);
    }
    return r;
}

void live_send_all(struct query *q, GHashTable *requests, bool large, GPtrArray *sent)
{
    g_autoptr(GArray) ids = ids_sorted_keys(requests);
    for (guint k = 0; k < ids->len; k++) {
        int32_t broker = g_array_index(ids, int32_t, k);
        Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(broker));
        r->question.timeout_ms = large || r->question.remote_reads > 0 ? CLIENT_LARGE_RESPONSE : 0;
        g_ptr_array_add(sent, query_send(q, broker, r));
    }
}

/* ---- offsets ---- */

/* Timestamps for ListOffsets. Three are not Kafka's. AT_TIME stands for each partition's `time_ms`.
 * LAST_STABLE is sent as LATEST with READ_COMMITTED. LOG_END is sent
 * as LATEST with DEBUGGING_REPLICA_ID, which gives the log end offset instead of the high watermark. */
enum {
    LOG_END = -100,
    LAST_STABLE = -101,
    HIDDEN_NEWEST = -102, /* MAX_TIMESTAMP with DEBUGGING_REPLICA_ID; see read_hidden_last_writes() */
    AT_TIME = 0,
    LATEST = -1,
    EARLIEST = -2,
    MAX_TIMESTAMP = -3,
    MAX_TIMESTAMP_VERSION = 7,
    READ_COMMITTED = 1,
    READ_COMMITTED_VERSION = 2,
    CONSUMER_REPLICA_ID = -1,
    DEBUGGING_REPLICA_ID = -2,
};

/* Two such requests fit the client's limit, so the broker has the next one when it has finished the first. */
enum { REMOTE_READS_PER_REQUEST = CLIENT_MAX_REMOTE_READS / 2 };

/* Each search by time in a tiered partition is a remote read, even if the result is on the broker's own disk. */
static void count_search(
        struct query *q, GHashTable *requests, const struct topic_info *t, int32_t broker, GPtrArray *sent)
{
    Request *r = g_hash_table_lookup(requests, GINT_TO_POINTER(broker));
    if (t->settings.is_tiered || !t->settings.are_known)
        r->question.remote_reads++;
    if (r->question.remote_reads < REMOTE_READS_PER_REQUEST)
        return;
    g_hash_table_remove(requests, GINT_TO_POINTER(broker));
    r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    g_ptr_array_add(sent, query_send(q, broker, r));
}

static void send_offset_requests(struct query *q, const struct inventory *v, int64_t timestamp, GPtrArray *sent)
{
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL);
    FOREACH_PARTITION (t, p, v) {
        if (t->unknown.err != 0 || (timestamp == MAX_TIMESTAMP && p->end <= 0) ||
                (timestamp == AT_TIME && p->time_ms == 0))
            continue;
        if (timestamp == LOG_END && (p->end < 0 || p->end > p->start))
            continue;
        if (timestamp == HIDDEN_NEWEST && (!p->hides_newest || p->last_write_ms >= 0))
            continue;
        if (p->leader < 0) {
            query_fail(q, EIO, "%s-%d has no leader, so its end offset is unknown", t->name, p->id);
            continue;
        }
        int version = timestamp == MAX_TIMESTAMP || timestamp == HIDDEN_NEWEST ? MAX_TIMESTAMP_VERSION : 1;
        if (timestamp == LAST_STABLE)
            version = READ_COMMITTED_VERSION;
        struct ListOffsetsRequest *body =
                live_request_for(requests, p->leader, &ListOffsetsRequest_message, version)->body;
        if (body->Topics.n == 0)
            body->ReplicaId = CONSUMER_REPLICA_ID;
        if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != t->name)
            wire_add(q->memory, body->Topics)->Name = t->name;
        struct ListOffsetsRequest_ListOffsetsPartition *wanted =
                wire_add(q->memory, body->Topics.items[body->Topics.n - 1].Partitions);
        wanted->PartitionIndex = p->id;
        wanted->Timestamp = timestamp == AT_TIME ? p->time_ms : timestamp;
        if (timestamp == LOG_END || timestamp == HIDDEN_NEWEST) {
            body->ReplicaId = DEBUGGING_REPLICA_ID;
            wanted->Timestamp = timestamp == LOG_END ? LATEST : MAX_TIMESTAMP;
        } else if (timestamp == LAST_STABLE) {
            body->IsolationLevel = READ_COMMITTED;
            wanted->Timestamp = LATEST;
        } else if (timestamp == AT_TIME) {
            /* The search must cover the message of the last write, or it would seem to miss it (empty_searches.h). */
            if (p->hides_newest && p->last_write_ms >= 0)
                body->ReplicaId = DEBUGGING_REPLICA_ID;
            count_search(q, requests, t, p->leader, sent);
        }
    }
    /* A search by time reads from the disk, so it can take long in many topics. */
    bool is_large = v->whole || (timestamp == AT_TIME && v->topics.n > 1);
    live_send_all(q, requests, is_large, sent);
}

static int64_t *field_of(struct partition_info *p, int64_t timestamp)
{
    if (timestamp > 0)
        return &p->at_time;
    if (timestamp == LOG_END)
        return &p->log_end;
    if (timestamp == LAST_STABLE)
        return &p->stable;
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
    bool sees_uncommitted = request->ReplicaId == DEBUGGING_REPLICA_ID;
    if (sees_uncommitted && timestamp == LATEST)
        timestamp = LOG_END;
    else if (request->IsolationLevel == READ_COMMITTED)
        timestamp = LAST_STABLE;
    if (!response)
        return;
    WIRE_FOREACH (t, response->Topics) {
        const struct topic_info *topic = inventory_topic(v, t->Name);
        WIRE_FOREACH (told, t->Partitions) {
            struct partition_info *p = topic_partition_info(topic, told->PartitionIndex);
            if (!p || !query_check(q, r, told->ErrorCode, "topic", t->Name))
                continue;
            *field_of(p, timestamp) = value_of(p, timestamp, told);
            if (timestamp > 0)
                p->found_ms = told->Timestamp;
            if (timestamp > 0 && sees_uncommitted)
                p->at_time = MIN(p->at_time, p->end);
            p->hides_newest |= timestamp == MAX_TIMESTAMP && told->Offset < 0 && p->end > p->start;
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

/* Kafka tells a consumer no timestamp while the newest message is beyond the high watermark, as it mostly is in a busy
 * partition. DEBUGGING_REPLICA_ID makes the log end the limit. A message that arrives during the lookup is still beyond
 * that, so this tries several times. It ignores a failure, because other servers need not support that id. */
static void read_hidden_last_writes(struct query *q, const struct inventory *v)
{
    enum { ATTEMPTS = 4 };
    struct failure earlier = query_take_failure(q);
    for (int i = 0; i < ATTEMPTS && q->failure.err == 0; i++) {
        g_autoptr(GPtrArray) sent = g_ptr_array_new();
        send_offset_requests(q, v, HIDDEN_NEWEST, sent);
        for (guint k = 0; k < sent->len; k++)
            read_offsets(q, v, sent->pdata[k]);
    }
    q->failure = earlier;
}

static void ask_for_offsets(struct query *q, struct inventory *v, unsigned which)
{
    g_autoptr(GPtrArray) sent = g_ptr_array_new();
    if ((which & OFFSET_START) && (which & OFFSET_END)) /* first, so that the start is never beyond the end */
        send_offset_requests(q, v, EARLIEST, sent);
    if (which & OFFSET_END)
        send_offset_requests(q, v, LATEST, sent);
    if (which & OFFSET_AT_TIME) /* after the end, which is the result if every message is older */
        send_offset_requests(q, v, AT_TIME, sent);
    /* The search skips the messages that were just deleted, so an earlier start would make them look old. */
    if ((which & OFFSET_START) && !(which & OFFSET_END))
        send_offset_requests(q, v, EARLIEST, sent);
    if (which & OFFSET_STABLE) /* last, so that only a transaction can keep it below the others */
        send_offset_requests(q, v, LAST_STABLE, sent);
    guint read = 0;
    while (read < sent->len)
        read_offsets(q, v, sent->pdata[read++]);
    if (which & OFFSET_LAST_WRITE) /* this makes the broker read a batch, so it is sent only where `end` > 0 */
        send_offset_requests(q, v, MAX_TIMESTAMP, sent);
    while (read < sent->len)
        read_offsets(q, v, sent->pdata[read++]);
    if (which & OFFSET_LAST_WRITE)
        read_hidden_last_writes(q, v);
}

/* Updates the leaders in place, because the caller may have removed partitions from the inventory. Clears the
 * offsets that will be read again. */
static void update_leaders(struct query *q, const struct inventory *v, unsigned which)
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
        p->start = p->stable = p->at_time = p->last_write_ms = UNKNOWN;
        if (which & OFFSET_END)
            p->end = UNKNOWN;
    }
}

/* A few searches take no longer if they count as remote reads, so they are not worth a request for the settings. */
static bool has_many_searches(const struct inventory *v)
{
    int64_t searches = 0;
    FOREACH_PARTITION (t, p, v)
        searches += p->time_ms != 0;
    return searches > CLIENT_MAX_REMOTE_READS;
}

void live_offsets(struct query *q, struct inventory *v, unsigned which)
{
    bool had_failed = q->failure.err != 0;
    if ((which & OFFSET_AT_TIME) && has_many_searches(v))
        read_log_settings(q, v);
    ask_for_offsets(q, v, which);
    if (had_failed || q->failure.err != EBUSY)
        return;
    query_take_failure(q);
    query_pause(0);
    update_leaders(q, v, which);
    ask_for_offsets(q, v, which);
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
    if (q->kind.remote_brokers)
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
        /* If topics have been dropped, the new item still holds one of the others. */
        *wire_add(q->memory, v->topics) = (struct topic_info){.name = moves->Name};
        inventory_sort(v);
    }
    struct topic_info *t = inventory_topic(v, moves->Name);
    WIRE_FOREACH (move, moves->Partitions) {
        struct partition_info *p = topic_partition_info(t, move->PartitionIndex);
        if (!p) {
            p = add_partition(q, t, move->PartitionIndex);
            p->is_undescribed = true;
        }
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
    bool forwards = q->kraft || !listed;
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
