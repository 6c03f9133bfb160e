/* ListOffsets, DeleteRecords and DescribeProducers (KafkaApis, Partition): what a leader's log holds. Here it is empty,
 * or it does not change. Which message has which time, and who has written it, is not looked for. */
#include <errno.h>
#include <string.h>
#include "controller/broker/broker.h"
#include "controller/config/manager.h"
#include "controller/server/apis.h"
#include "controller/server/new_topic.h"

#define ANY_EPOCH (-1)

static enum kafka_error find_refusal(const struct running_broker *b, const char *topic, int32_t partition,
        int32_t epoch, bool follower_too, struct replica_view *view)
{
    if (!broker_replica(b->core, topic, partition, view))
        return metadata_cache_partition(broker_metadata(b->core), topic, partition) ? KERR_NOT_LEADER_OR_FOLLOWER
                                                                                    : KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (view->role == REPLICA_OFFLINE)
        return KERR_KAFKA_STORAGE_ERROR;
    if (epoch != ANY_EPOCH && epoch != view->leader_epoch &&
            (view->role == REPLICA_LEADER || view->role == REPLICA_FOLLOWER))
        return epoch < view->leader_epoch ? KERR_FENCED_LEADER_EPOCH : KERR_UNKNOWN_LEADER_EPOCH;
    return view->role == REPLICA_LEADER || (view->role == REPLICA_FOLLOWER && follower_too)
                   ? KERR_NONE
                   : KERR_NOT_LEADER_OR_FOLLOWER;
}

static struct full_log log_of(const struct running_broker *b, const struct replica_view *view)
{
    if (view->dir < 0)
        return (struct full_log){0};
    return full_logs_get(b->full_logs, b->log_dirs[view->dir], view->topic->name, view->partition);
}

/* ---- ListOffsets ---- */

/* ListOffsetsRequest: what is asked for instead of a time */
enum { LATEST = -1, EARLIEST = -2, MAX_TIMESTAMP = -3, EARLIEST_LOCAL = -4, LATEST_TIERED = -5 };
enum { DEBUGGING_REPLICA = -2 };

typedef struct ListOffsetsResponse_ListOffsetsPartitionResponse offset_result;

static enum kafka_error check_asked_offset(
        const struct call *call, const char *topic, const struct ListOffsetsRequest_ListOffsetsPartition *asked)
{
    int16_t version = call->header.version;
    int64_t lowest = version >= 9   ? LATEST_TIERED
                     : version == 8 ? EARLIEST_LOCAL
                     : version == 7 ? MAX_TIMESTAMP
                                    : EARLIEST;
    if (version > 0 && call_counted(call, call_partition_key(call, topic, asked->PartitionIndex)) > 1)
        return KERR_INVALID_REQUEST;
    return asked->Timestamp < lowest ? KERR_UNSUPPORTED_VERSION : KERR_NONE;
}

static void answer_offset(const struct call *call, const struct running_broker *b, const char *topic,
        const struct ListOffsetsRequest_ListOffsetsPartition *asked, offset_result *p)
{
    const struct ListOffsetsRequest *q = call->request;
    struct replica_view view;
    bool earliest = asked->Timestamp == EARLIEST || asked->Timestamp == EARLIEST_LOCAL;
    p->PartitionIndex = asked->PartitionIndex;
    p->ErrorCode = (int16_t)check_asked_offset(call, topic, asked);
    if (p->ErrorCode != KERR_NONE)
        return;
    p->ErrorCode = (int16_t)find_refusal(
            b, topic, asked->PartitionIndex, asked->CurrentLeaderEpoch, q->ReplicaId == DEBUGGING_REPLICA, &view);
    if (p->ErrorCode != KERR_NONE)
        return;
    struct full_log log = log_of(b, &view);
    if (!earliest && asked->Timestamp != LATEST) {
        if (log.end > log.start && asked->Timestamp != LATEST_TIERED)
            p->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        /* version 0 lists the segments that were modified before that time */
        else if (call->header.version == 0 && asked->MaxNumOffsets > 0 && asked->Timestamp >= g_get_real_time() / 1000)
            *wire_add(call->memory, p->OldStyleOffsets) = log.end;
        return;
    }
    p->Offset = earliest ? log.start : log.end;
    p->LeaderEpoch = earliest && log.end > log.start ? log.start_epoch : view.leader_epoch;
    if (call->header.version == 0 && asked->MaxNumOffsets > 0)
        *wire_add(call->memory, p->OldStyleOffsets) = p->Offset;
}

/* Engine thread. */
static void read_offsets(struct call *call, const struct running_broker *b)
{
    const struct ListOffsetsRequest *q = call->request;
    struct ListOffsetsResponse *r = call->response;
    for (int32_t i = 0; b && i < q->Topics.n; i++) {
        const struct ListOffsetsRequest_ListOffsetsTopic *asked = &q->Topics.items[i];
        struct ListOffsetsResponse_ListOffsetsTopicResponse *t = wire_add(call->memory, r->Topics);
        t->Name = asked->Name;
        for (int32_t k = 0; k < asked->Partitions.n; k++)
            answer_offset(call, b, asked->Name, &asked->Partitions.items[k], wire_add(call->memory, t->Partitions));
    }
}

void handle_list_offsets(struct call *call)
{
    const struct ListOffsetsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (p, t->Partitions)
            call_count(call, call_partition_key(call, t->Name, p->PartitionIndex));
    call_ask(call, read_offsets, call_answer);
}

/* ---- DeleteRecords. No message is ever deleted, so it succeeds only if there is none before the offset. ---- */

enum { HIGH_WATERMARK = -1 };

static bool policy_deletes(const struct running_broker *b, const char *topic)
{
    g_autofree char *lines = config_manager_effective(b->configs, "topics", topic);
    return !lines || g_regex_match_simple("^cleanup\\.policy=.*delete", lines, G_REGEX_MULTILINE, 0);
}

static enum kafka_error delete_records(const struct call *call, const struct running_broker *b, const char *topic,
        const struct DeleteRecordsRequest_DeleteRecordsPartition *asked, int64_t *ret_low_watermark)
{
    struct replica_view view;
    int32_t partition = asked->PartitionIndex;
    const struct partition_state *state = metadata_cache_partition(broker_metadata(b->core), topic, partition);
    if (!state)
        return KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (topic_is_internal(topic))
        return KERR_INVALID_TOPIC_EXCEPTION;
    enum kafka_error error = find_refusal(b, topic, partition, ANY_EPOCH, false, &view);
    if (error != KERR_NONE)
        return error;
    if (!policy_deletes(b, topic))
        return KERR_POLICY_VIOLATION;
    struct full_log log = log_of(b, &view);
    /* The messages may be on another broker, or on a disk that is not mounted. */
    bool elsewhere = log.end == 0 && full_logs_possible(b->full_logs, topic, partition, state->replicas);
    int64_t offset = asked->Offset == HIGH_WATERMARK ? log.end : asked->Offset;
    if (offset < 0 || (offset > log.end && !elsewhere))
        return KERR_OFFSET_OUT_OF_RANGE;
    if (offset > log.start || elsewhere) {
        journal_error(call->server->config.errors, EPERM,
                call_format(call, "/brokers/topics/%s/partitions/%d", topic, partition),
                "DeleteRecords is refused: the partition holds messages, or may, and hosted brokers delete none");
        return KERR_POLICY_VIOLATION;
    }
    *ret_low_watermark = log.start;
    return KERR_NONE;
}

/* Engine thread. */
static void delete_all_records(struct call *call, const struct running_broker *b)
{
    const struct DeleteRecordsRequest *q = call->request;
    struct DeleteRecordsResponse *r = call->response;
    for (int32_t i = 0; b && i < q->Topics.n; i++) {
        const char *topic = q->Topics.items[i].Name;
        struct DeleteRecordsResponse_DeleteRecordsTopicResult *t = NULL;
        WIRE_FOREACH (asked, q->Topics.items[i].Partitions) {
            if (!call_last_time(call, call_partition_key(call, topic, asked->PartitionIndex)))
                continue;
            t = t ? t : wire_add(call->memory, r->Topics);
            t->Name = topic;
            struct DeleteRecordsResponse_DeleteRecordsPartitionResult *p = wire_add(call->memory, t->Partitions);
            p->PartitionIndex = asked->PartitionIndex;
            p->LowWatermark = -1;
            p->ErrorCode = (int16_t)delete_records(call, b, topic, asked, &p->LowWatermark);
        }
    }
}

void handle_delete_records(struct call *call)
{
    const struct DeleteRecordsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (p, t->Partitions)
            call_count(call, call_partition_key(call, t->Name, p->PartitionIndex));
    call_ask(call, delete_all_records, call_answer);
}

/* ---- DescribeProducers ---- */

typedef struct DescribeProducersResponse_PartitionResponse producers_result;

static void answer_producers(const struct running_broker *b, const char *topic, int32_t partition, producers_result *p)
{
    struct replica_view view;
    p->PartitionIndex = partition;
    p->ErrorCode = (int16_t)(topic_name_why_bad(topic) ? KERR_INVALID_TOPIC_EXCEPTION
                                                       : find_refusal(b, topic, partition, ANY_EPOCH, true, &view));
    if (p->ErrorCode == KERR_NONE && log_of(b, &view).size > 0) {
        p->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        p->ErrorMessage = "The log holds messages, and kafkafs does not read their producer state.";
    }
}

/* Engine thread. */
static void read_producers(struct call *call, const struct running_broker *b)
{
    const struct DescribeProducersRequest *q = call->request;
    struct DescribeProducersResponse *r = call->response;
    for (int32_t i = 0; b && i < q->Topics.n; i++) {
        const struct DescribeProducersRequest_TopicRequest *asked = &q->Topics.items[i];
        struct DescribeProducersResponse_TopicResponse *t = wire_add(call->memory, r->Topics);
        t->Name = asked->Name;
        for (int32_t k = 0; k < asked->PartitionIndexes.n; k++)
            answer_producers(b, t->Name, asked->PartitionIndexes.items[k], wire_add(call->memory, t->Partitions));
    }
}

void handle_describe_producers(struct call *call)
{
    call_ask(call, read_producers, call_answer);
}
