/* The committed offsets of groups. Kafka silently omits the topics that the user may not describe. */
#include <errno.h>
#include "controller/admin/readers/live.h"

/* Versions of OffsetFetch. */
#define ALL_TOPICS_VERSION 2
#define BATCH_VERSION 8

static struct group *fetched_group(
        struct query *q, const group_list *groups, const Request *i, int code, const char *id)
{
    struct group *group = groups_find(groups, id);
    if (group && group->is_new && code == KERR_GROUP_ID_NOT_FOUND) /* Kafka itself returns no offsets and no error */
        code = KERR_NONE;
    if (!group || !query_check(q, i, code, "group", group->name))
        return NULL;
    group->offsets_fetched = true;
    return group;
}

/* Returns whether the partition's offset can be used. `group` is NULL if the whole group has failed. */
static bool check_partition(struct query *q, const Request *i, int code, struct group *group)
{
    if (group && !query_check(q, i, code, "group", group->name))
        group->offsets_fetched = false;
    return group && code == KERR_NONE;
}

static void add_offset(struct query *q, struct group *group, const char *topic, int32_t partition, int64_t committed,
        const char *metadata)
{
    struct group_partition *p = group_partitions_add(q->memory, &group->offsets, topic, partition);
    p->committed = committed;
    p->metadata = metadata;
}

static void read_single(struct query *q, const group_list *groups, const Request *i)
{
    const struct OffsetFetchRequest *request = i->question.body;
    const struct OffsetFetchResponse *r = i->response;
    struct group *group = fetched_group(q, groups, i, r->ErrorCode, request->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (check_partition(q, i, p->ErrorCode, group))
                add_offset(q, group, t->Name, p->PartitionIndex, p->CommittedOffset, p->Metadata);
        }
    }
}

static void read_batched(
        struct query *q, const group_list *groups, const Request *i, const struct OffsetFetchResponseGroup *r)
{
    struct group *group = fetched_group(q, groups, i, r->ErrorCode, r->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (check_partition(q, i, p->ErrorCode, group))
                add_offset(q, group, t->Name, p->PartitionIndex, p->CommittedOffset, p->Metadata);
        }
    }
}

static void read_share(struct query *q, const group_list *groups, const Request *i,
        const struct DescribeShareGroupOffsetsResponseGroup *r)
{
    struct group *group = fetched_group(q, groups, i, r->ErrorCode, r->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (!check_partition(q, i, p->ErrorCode, group))
                return;
            struct group_partition *offset =
                    group_partitions_add(q->memory, &group->offsets, t->TopicName, p->PartitionIndex);
            offset->committed = p->StartOffset;
            offset->lag = p->Lag; /* records after the start offset may be acknowledged too */
        }
    }
}

static void read_response(struct query *q, const group_list *groups, const Request *i)
{
    if (i->question.request == &DescribeShareGroupOffsetsRequest_message) {
        const struct DescribeShareGroupOffsetsResponse *r = i->response;
        WIRE_FOREACH (group, r->Groups) {
            read_share(q, groups, i, group);
        }
        return;
    }
    const struct OffsetFetchResponse *r = i->response;
    WIRE_FOREACH (group, r->Groups) {
        read_batched(q, groups, i, group);
    }
    if (r->Groups.n == 0 && i->question.min_version < BATCH_VERSION)
        read_single(q, groups, i);
}

static void add_to_batch(struct query *q, struct OffsetFetchRequest *body, const char *id)
{
    struct OffsetFetchRequestGroup *group = wire_add(q->memory, body->Groups);
    group->GroupId = id;
    group->Topics.n = -1; /* all topics */
}

/* Before Kafka 3.0, OffsetFetch names only one group, so this sends a request for each. They are pipelined, and have
 * the fields of the later versions too. */
static void split_batch(struct query *q, const Request *i, GPtrArray *requests)
{
    const struct OffsetFetchRequest *batch = i->question.body;
    WIRE_FOREACH (group, batch->Groups) {
        Request *r = request_new(&OffsetFetchRequest_message, ALL_TOPICS_VERSION);
        struct OffsetFetchRequest *body = r->body;
        body->GroupId = group->GroupId;
        body->Topics.n = -1;
        add_to_batch(q, body, group->GroupId);
        g_ptr_array_add(requests, query_send(q, i->broker, r));
    }
}

static Request *make_request(struct query *q, const GPtrArray *batch)
{
    bool share = ((const struct group *)batch->pdata[0])->type == GROUP_SHARE;
    Request *r = share ? request_new(&DescribeShareGroupOffsetsRequest_message, 0)
                       : request_new(&OffsetFetchRequest_message, BATCH_VERSION);
    for (guint k = 0; k < batch->len; k++) {
        const char *id = ((const struct group *)batch->pdata[k])->id;
        if (share) {
            struct DescribeShareGroupOffsetsRequestGroup *group =
                    wire_add(q->memory, ((struct DescribeShareGroupOffsetsRequest *)r->body)->Groups);
            group->GroupId = id;
            group->Topics.n = -1;
        } else {
            add_to_batch(q, r->body, id);
        }
    }
    return r;
}

GPtrArray *group_offsets_send(struct query *q, const group_list *groups)
{
    return live_send_batches(q, groups, make_request);
}

bool group_offsets_read(struct query *q, const group_list *groups, GPtrArray *requests)
{
    guint sent = requests->len;
    for (guint k = 0; k < requests->len; k++) {
        Request *i = requests->pdata[k];
        if (!request_wait(i) && i->err == EOPNOTSUPP && i->question.min_version == BATCH_VERSION)
            split_batch(q, i, requests);
        else if (query_response(q, i))
            read_response(q, groups, i);
    }
    WIRE_FOREACH (group, *groups) {
        if (!group->offsets_fetched)
            query_fail(q, EPROTO, "broker %d did not return the offsets of group %s", group->coordinator, group->name);
    }
    return requests->len == sent;
}

bool live_find_coordinator(struct query *q, struct group *g)
{
    Request *r = request_new(&FindCoordinatorRequest_message, 0);
    struct FindCoordinatorRequest *body = r->body;
    body->Key = *wire_add(q->memory, body->CoordinatorKeys) = g->id;
    const struct FindCoordinatorResponse *response = query_ask_any(q, r, -1);
    if (!response)
        return false;
    const struct FindCoordinatorResponse_Coordinator *batched =
            response->Coordinators.n > 0 ? response->Coordinators.items : NULL;
    g->coordinator = batched ? batched->NodeId : response->NodeId;
    if (!query_check(q, r, batched ? batched->ErrorCode : response->ErrorCode, "group", g->name))
        return false;
    const group_list one = {.items = g, .n = 1};
    g_autoptr(GPtrArray) requests = group_offsets_send(q, &one);
    group_offsets_read(q, &one, requests);
    return q->failure.err == 0;
}
