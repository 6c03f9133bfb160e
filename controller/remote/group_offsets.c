/* The committed offsets of groups. Kafka silently omits the topics that the user may not describe. */
#include <errno.h>
#include "controller/remote/group_query.h"

/* Versions of OffsetFetch. */
#define ALL_TOPICS_VERSION 2
#define BATCH_VERSION 8

static struct group *fetched_group(struct query *q, const Request *i, int code, const char *id)
{
    struct group *group = groups_find((struct group_query *)q, id);
    if (!group || !query_check(q, i, code, "group", group->name))
        return NULL;
    group->offsets_fetched = true;
    return group;
}

static void read_single(struct query *q, const Request *i)
{
    const struct OffsetFetchRequest *request = i->question.body;
    const struct OffsetFetchResponse *r = i->response;
    struct group *group = fetched_group(q, i, r->ErrorCode, request->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (group && query_check(q, i, p->ErrorCode, "group", group->name))
                group_partitions_add(q->memory, &group->offsets, t->Name, p->PartitionIndex)->committed =
                        p->CommittedOffset;
        }
    }
}

static void read_batched(struct query *q, const Request *i, const struct OffsetFetchResponseGroup *r)
{
    struct group *group = fetched_group(q, i, r->ErrorCode, r->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (group && query_check(q, i, p->ErrorCode, "group", group->name))
                group_partitions_add(q->memory, &group->offsets, t->Name, p->PartitionIndex)->committed =
                        p->CommittedOffset;
        }
    }
}

static void read_share(struct query *q, const Request *i, const struct DescribeShareGroupOffsetsResponseGroup *r)
{
    struct group *group = fetched_group(q, i, r->ErrorCode, r->GroupId);
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (!group || !query_check(q, i, p->ErrorCode, "group", group->name))
                return;
            struct group_partition *offset =
                    group_partitions_add(q->memory, &group->offsets, t->TopicName, p->PartitionIndex);
            offset->committed = p->StartOffset;
            offset->lag = p->Lag; /* records after the start offset may be acknowledged too */
        }
    }
}

static void read_response(struct query *q, const Request *i)
{
    if (i->question.request == &DescribeShareGroupOffsetsRequest_message) {
        const struct DescribeShareGroupOffsetsResponse *r = i->response;
        WIRE_FOREACH (group, r->Groups) {
            read_share(q, i, group);
        }
        return;
    }
    const struct OffsetFetchResponse *r = i->response;
    WIRE_FOREACH (group, r->Groups) {
        read_batched(q, i, group);
    }
    if (r->Groups.n == 0 && i->question.min_version < BATCH_VERSION)
        read_single(q, i);
}

static void add_to_batch(struct query *q, struct OffsetFetchRequest *body, const char *id)
{
    struct OffsetFetchRequestGroup *group = wire_add(q->memory, body->Groups);
    group->GroupId = id;
    group->Topics.n = -1; /* all */
}

/* Before Kafka 3.0 a request names one group. These requests are pipelined, and valid in later versions too. */
static void split_batch(struct query *q, const Request *i)
{
    const struct OffsetFetchRequest *batch = i->question.body;
    WIRE_FOREACH (group, batch->Groups) {
        struct OffsetFetchRequest *body =
                query_add(q, i->broker, request_new(&OffsetFetchRequest_message, ALL_TOPICS_VERSION));
        body->GroupId = group->GroupId;
        body->Topics.n = -1;
        add_to_batch(q, body, group->GroupId);
    }
}

static void take_offsets(struct query *q)
{
    struct group_query *g = (struct group_query *)q;
    bool split = false;
    for (guint k = 0; k < q->responses->len; k++) {
        const Request *i = q->responses->pdata[k];
        if (i->err == EOPNOTSUPP && i->question.min_version == BATCH_VERSION) {
            split_batch(q, i);
            split = true;
        } else if (query_response(q, i)) {
            read_response(q, i);
        }
    }
    if (split) {
        query_send(q, take_offsets);
        return;
    }
    WIRE_FOREACH (group, g->groups) {
        if (!group->offsets_fetched)
            query_fail(q, EPROTO, "broker %d did not return the offsets of group %s", group->coordinator, group->name);
    }
    g->done(q);
}

static void add_request(struct query *q, const GPtrArray *batch)
{
    const struct group *first = batch->pdata[0];
    if (first->type == GROUP_SHARE) {
        struct DescribeShareGroupOffsetsRequest *body =
                query_add(q, first->coordinator, request_new(&DescribeShareGroupOffsetsRequest_message, 0));
        for (guint k = 0; k < batch->len; k++) {
            struct DescribeShareGroupOffsetsRequestGroup *group = wire_add(q->memory, body->Groups);
            group->GroupId = ((const struct group *)batch->pdata[k])->id;
            group->Topics.n = -1;
        }
    } else {
        struct OffsetFetchRequest *body =
                query_add(q, first->coordinator, request_new(&OffsetFetchRequest_message, BATCH_VERSION));
        for (guint k = 0; k < batch->len; k++)
            add_to_batch(q, body, ((const struct group *)batch->pdata[k])->id);
    }
}

void groups_fetch_offsets(struct group_query *g, query_step *done)
{
    g->done = done;
    if (g->query.error.err == 0)
        groups_in_batches(g, add_request);
    query_send(&g->query, take_offsets);
}
