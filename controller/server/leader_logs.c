/* ListOffsets, DeleteRecords and DescribeProducers (KafkaApis, Partition): what a leader's log holds. Here it is empty,
 * or staged, or adopted. An adopted one does not change, and nobody looks for the times and producers of its messages.
 */
#include <errno.h>
#include <string.h>
#include "controller/admin/topics/usage_preview.h"
#include "controller/brokers/broker/broker.h"
#include "controller/config/manager.h"
#include "controller/kafka/staged.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/operation.h"
#include "fs/base/clock.h"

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

/* KERR_NONE with `ret->end` -1: the partition has no staged offsets, or may hold adopted messages. */
static enum kafka_error read_staged(const struct call *call, const struct running_broker *b,
        const struct replica_view *view, struct staged_offsets *ret)
{
    struct mirror *tree = call->server->config.mirror;
    const char *topic = view->topic->name;
    const struct partition_state *state = metadata_cache_partition(broker_metadata(b->core), topic, view->partition);
    *ret = (struct staged_offsets){.end = -1};
    if (!staged_has(tree, STAGED_OFFSETS, topic) || log_of(b, view).end > 0 ||
            full_logs_possible(b->full_logs, topic, view->partition, state ? state->replicas : NULL))
        return KERR_NONE;
    if (!staged_offsets_read(tree, topic, view->partition, ret))
        return KERR_UNKNOWN_SERVER_ERROR;
    return KERR_NONE;
}

/* ---- ListOffsets ---- */

/* ListOffsetsRequest: what is asked for instead of a time */
enum { LATEST = -1, EARLIEST = -2, MAX_TIMESTAMP = -3, EARLIEST_LOCAL = -4, LATEST_TIERED = -5 };
enum { DEBUGGING_REPLICA = -2 };

typedef struct ListOffsetsResponse_ListOffsetsPartitionResponse offset_result;

static enum kafka_error check_asked_offset(
        struct call *call, const char *topic, const struct ListOffsetsRequest_ListOffsetsPartition *asked)
{
    int16_t version = call->header.version;
    int64_t lowest = version >= 9   ? LATEST_TIERED
                     : version == 8 ? EARLIEST_LOCAL
                     : version == 7 ? MAX_TIMESTAMP
                                    : EARLIEST;
    enum kafka_error error = gate_topic(call, OPERATION_DESCRIBE, topic);
    if (error != KERR_NONE)
        return error;
    if (version > 0 && call_counted(call, call_partition_key(call, topic, asked->PartitionIndex)) > 1)
        return KERR_INVALID_REQUEST;
    return asked->Timestamp < lowest ? KERR_UNSUPPORTED_VERSION : KERR_NONE;
}

/* A search by time that finds no message leaves the offset -1. */
static void answer_staged(struct call *call, const struct staged_offsets *log, int32_t epoch,
        const struct ListOffsetsRequest_ListOffsetsPartition *asked, offset_result *p)
{
    int64_t time_ms = asked->Timestamp;
    bool is_guess = time_ms >= 0 && staged_offset_is_guess(log, time_ms);
    if (is_guess && call_first_time(call, "a guess"))
        journal_error(call->server->config.errors, 0, "/",
                "a client has looked up an offset by time, and the answer is a guess, because " CLONE_TIMES);
    if (time_ms == EARLIEST || time_ms == EARLIEST_LOCAL) {
        p->Offset = log->start;
    } else if (time_ms == LATEST) {
        p->Offset = log->end;
    } else if (time_ms == MAX_TIMESTAMP && log->end > 0 && log->last_write_ms >= 0) {
        p->Offset = MIN(log->start, log->end - 1);
        p->Timestamp = log->last_write_ms;
    } else if (time_ms >= 0 && call->header.version == 0) {
        p->Offset = staged_offset_at(log, time_ms);
    } else if (time_ms >= 0 && staged_offset_at(log, time_ms) < log->end) {
        p->Offset = log->start;
        p->Timestamp = log->last_write_ms;
    } else {
        return;
    }
    if (!is_guess) /* A mount of this broker tells a guess by the missing epoch. */
        p->LeaderEpoch = epoch;
    if (call->header.version == 0 && asked->MaxNumOffsets > 0)
        *wire_add(call->memory, p->OldStyleOffsets) = p->Offset;
}

static void answer_offset(struct call *call, const struct running_broker *b, const char *topic,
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
    struct staged_offsets staged;
    p->ErrorCode = (int16_t)read_staged(call, b, &view, &staged);
    if (p->ErrorCode != KERR_NONE)
        return;
    if (staged.end >= 0) {
        answer_staged(call, &staged, view.leader_epoch, asked, p);
        return;
    }
    struct full_log log = log_of(b, &view);
    if (!earliest && asked->Timestamp != LATEST) {
        if (log.end > log.start && asked->Timestamp != LATEST_TIERED)
            p->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        /* version 0 lists the segments that were modified before that time */
        else if (call->header.version == 0 && asked->MaxNumOffsets > 0 && asked->Timestamp >= wall_time_ms())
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

/* ---- DeleteRecords. It raises a staged start. No real message is ever deleted, so otherwise it succeeds only if there
 * is none before the offset. ---- */

enum { HIGH_WATERMARK = -1 };

typedef struct DeleteRecordsResponse_DeleteRecordsPartitionResult deletion_result;

/* Where the response has the new start of a staged partition. A pointer would not last while the response grows. */
struct raised_start {
    int32_t topic_place, partition_place;
};
typedef WIRE_ARRAY(struct raised_start) raised_starts;

static bool policy_deletes(const struct running_broker *b, const char *topic)
{
    g_autofree char *lines = config_manager_effective(b->configs, "topics", topic);
    return !lines || g_regex_match_simple("^cleanup\\.policy=.*delete", lines, G_REGEX_MULTILINE, 0);
}

static enum kafka_error delete_records(struct call *call, const struct running_broker *b, const char *topic,
        const struct DeleteRecordsRequest_DeleteRecordsPartition *asked, int64_t *ret_low_watermark, bool *ret_raises)
{
    struct replica_view view;
    int32_t partition = asked->PartitionIndex;
    const struct partition_state *state = metadata_cache_partition(broker_metadata(b->core), topic, partition);
    enum kafka_error error = gate_topic(call, OPERATION_DELETE, topic);
    if (error != KERR_NONE)
        return error;
    if (!state)
        return KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (topic_is_internal(topic))
        return KERR_INVALID_TOPIC_EXCEPTION;
    error = find_refusal(b, topic, partition, ANY_EPOCH, false, &view);
    if (error != KERR_NONE)
        return error;
    if (!policy_deletes(b, topic))
        return KERR_POLICY_VIOLATION;
    struct staged_offsets staged;
    error = read_staged(call, b, &view, &staged);
    if (error != KERR_NONE)
        return error;
    struct full_log log = log_of(b, &view);
    if (staged.end >= 0)
        log = (struct full_log){.start = staged.start, .end = staged.end};
    /* The messages may be on another broker, or on a disk that is not mounted. */
    bool elsewhere = log.end == 0 && full_logs_possible(b->full_logs, topic, partition, state->replicas);
    int64_t offset = asked->Offset == HIGH_WATERMARK ? log.end : asked->Offset;
    if (offset < 0 || (offset > log.end && !elsewhere))
        return KERR_OFFSET_OUT_OF_RANGE;
    if (offset > log.start && staged.end >= 0) {
        *ret_low_watermark = offset;
        *ret_raises = true;
        return KERR_NONE;
    }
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
    raised_starts *raised = call->work;
    for (int32_t i = 0; b && i < q->Topics.n; i++) {
        const char *topic = q->Topics.items[i].Name;
        struct DeleteRecordsResponse_DeleteRecordsTopicResult *t = NULL;
        WIRE_FOREACH (asked, q->Topics.items[i].Partitions) {
            if (!call_last_time(call, call_partition_key(call, topic, asked->PartitionIndex)))
                continue;
            t = t ? t : wire_add(call->memory, r->Topics);
            t->Name = topic;
            deletion_result *p = wire_add(call->memory, t->Partitions);
            bool raises = false;
            p->PartitionIndex = asked->PartitionIndex;
            p->LowWatermark = -1;
            p->ErrorCode = (int16_t)delete_records(call, b, topic, asked, &p->LowWatermark, &raises);
            if (raises)
                *wire_add(call->memory, *raised) = (struct raised_start){r->Topics.n - 1, t->Partitions.n - 1};
        }
    }
}

static void plan_starts(const struct admin *admin, void *about, struct plan *ret)
{
    const struct call *call = about;
    const struct DeleteRecordsResponse *r = call->response;
    const raised_starts *raised = call->work;
    plan_txn(ret, /* plan_again= */ true);
    WIRE_FOREACH (start, *raised) {
        const struct DeleteRecordsResponse_DeleteRecordsTopicResult *t = &r->Topics.items[start->topic_place];
        const deletion_result *p = &t->Partitions.items[start->partition_place];
        staged_raise_start(admin->mirror, t->Name, p->PartitionIndex, p->LowWatermark, ret);
    }
}

static void starts_stored(struct call *call, void *about, int err, const char *why)
{
    const struct DeleteRecordsResponse *r = call->response;
    const raised_starts *raised = call->work;
    for (int32_t k = 0; err != 0 && k < raised->n; k++) {
        const struct raised_start *start = &raised->items[k];
        deletion_result *p = &r->Topics.items[start->topic_place].Partitions.items[start->partition_place];
        p->LowWatermark = -1;
        p->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        if (call->server->config.refusal)
            p->ErrorCode = KERR_TOPIC_AUTHORIZATION_FAILED;
    }
    call_answer(call);
}

static void store_starts(struct call *call)
{
    const raised_starts *raised = call->work;
    if (raised->n > 0)
        operation_run(call, call, plan_starts, /* validate_only= */ false, starts_stored);
    else
        call_answer(call);
}

void handle_delete_records(struct call *call)
{
    const struct DeleteRecordsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (p, t->Partitions)
            call_count(call, call_partition_key(call, t->Name, p->PartitionIndex));
    call->work = arena_alloc(call->memory, sizeof(raised_starts));
    call_ask(call, delete_all_records, store_starts);
}

/* ---- DescribeProducers ---- */

typedef struct DescribeProducersResponse_PartitionResponse producers_result;

static void answer_producers(
        struct call *call, const struct running_broker *b, const char *topic, int32_t partition, producers_result *p)
{
    struct replica_view view;
    p->PartitionIndex = partition;
    p->ErrorCode = (int16_t)(topic_name_why_bad(topic) ? KERR_INVALID_TOPIC_EXCEPTION
                                                       : gate_topic(call, OPERATION_READ, topic));
    if (p->ErrorCode == KERR_NONE)
        p->ErrorCode = (int16_t)find_refusal(b, topic, partition, ANY_EPOCH, true, &view);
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
            answer_producers(call, b, t->Name, asked->PartitionIndexes.items[k], wire_add(call->memory, t->Partitions));
    }
}

void handle_describe_producers(struct call *call)
{
    call_ask(call, read_producers, call_answer);
}
