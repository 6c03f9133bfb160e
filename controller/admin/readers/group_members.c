/* The state and the members of groups. Each type of group has its own request. */
#include <errno.h>
#include <string.h>
#include "controller/remote/client/results.h"
#include "controller/admin/readers/group_barrier.h"
#include "controller/admin/readers/live.h"

/* Before version 6, DescribeGroups reports the state Dead for an unknown group, and for a group of another type. */
static struct group *set_state(
        struct query *q, const group_list *groups, const Request *i, int code, const char *id, const char *state)
{
    struct group *group = groups_find(groups, id);
    if (code == KERR_NONE && strcmp(state, "Dead") == 0)
        code = KERR_GROUP_ID_NOT_FOUND;
    if (!group || !query_check(q, i, code, "group", group->name))
        return NULL;
    group->state = state;
    return group;
}

/* Adds a member, and returns its empty assignment for the caller to fill. */
static group_partitions *add_member(
        struct query *q, struct group *group, const char *id, const char *client, const char *host)
{
    struct group_member *m = wire_add(q->memory, group->members);
    *m = (struct group_member){.id = id, .client = client, .host = host};
    return &m->assigned;
}

static void assign(struct query *q, group_partitions *assigned, const char *topic, const int32_t *partitions, int32_t n)
{
    for (int32_t k = 0; k < n; k++)
        group_partitions_add(q->memory, assigned, topic, partitions[k]);
}

static void subscribe(struct query *q, struct group *group, const char *const *topics, int32_t n)
{
    for (int32_t k = 0; k < n; k++)
        *wire_add(q->memory, group->subscribed) = topics[k];
}

static void read_classic(struct query *q, const group_list *groups, const Request *i)
{
    const struct DescribeGroupsResponse *r = i->response;
    WIRE_FOREACH (d, r->Groups) {
        struct group *group = set_state(q, groups, i, d->ErrorCode, d->GroupId, d->GroupState);
        if (!group)
            continue;
        WIRE_FOREACH (m, d->Members) {
            group_partitions *assigned = add_member(q, group, m->MemberId, m->ClientId, m->ClientHost);
            group->other_protocol = strcmp(d->ProtocolType, "consumer") != 0;
            if (group->other_protocol) /* Connect's workers, for example, have tasks instead */
                continue;
            group->assignments_hidden = strcmp(d->GroupState, "Stable") != 0;
            struct group_member *added = &group->members.items[group->members.n - 1];
            group_parse_subscription(q->memory, m->MemberMetadata.items, (size_t)m->MemberMetadata.n, group, added);
            if (!group_parse_assignment(
                        q->memory, m->MemberAssignment.items, (size_t)m->MemberAssignment.n, assigned)) {
                query_fail(q, EPROTO, "member %s of group %s has a malformed assignment", m->MemberId, group->name);
                group->state = NULL;
            }
        }
    }
}

static void read_consumer(struct query *q, const group_list *groups, const Request *i)
{
    const struct ConsumerGroupDescribeResponse *r = i->response;
    WIRE_FOREACH (d, r->Groups) {
        struct group *group = set_state(q, groups, i, d->ErrorCode, d->GroupId, d->GroupState);
        if (!group)
            continue;
        WIRE_FOREACH (m, d->Members) {
            group_partitions *assigned = add_member(q, group, m->MemberId, m->ClientId, m->ClientHost);
            subscribe(q, group, m->SubscribedTopicNames.items, m->SubscribedTopicNames.n);
            WIRE_FOREACH (t, m->TargetAssignment.TopicPartitions) { /* includes the matches of a regex subscription */
                subscribe(q, group, &t->TopicName, 1);
            }
            WIRE_FOREACH (t, m->Assignment.TopicPartitions) {
                assign(q, assigned, t->TopicName, t->Partitions.items, t->Partitions.n);
            }
        }
    }
}

static void read_share(struct query *q, const group_list *groups, const Request *i)
{
    const struct ShareGroupDescribeResponse *r = i->response;
    WIRE_FOREACH (d, r->Groups) {
        struct group *group = set_state(q, groups, i, d->ErrorCode, d->GroupId, d->GroupState);
        if (!group)
            continue;
        WIRE_FOREACH (m, d->Members) {
            group_partitions *assigned = add_member(q, group, m->MemberId, m->ClientId, m->ClientHost);
            subscribe(q, group, m->SubscribedTopicNames.items, m->SubscribedTopicNames.n);
            WIRE_FOREACH (t, m->Assignment.TopicPartitions) {
                assign(q, assigned, t->TopicName, t->Partitions.items, t->Partitions.n);
            }
        }
    }
}

/* Task N reads partition N of each source topic of its subtopology. */
static void assign_tasks(struct query *q, group_partitions *assigned,
        const struct StreamsGroupDescribeResponse_Topology *topology,
        const struct StreamsGroupDescribeResponse_TaskIds *tasks)
{
    WIRE_FOREACH (s, topology->Subtopologies) {
        if (strcmp(s->SubtopologyId, tasks->SubtopologyId) != 0)
            continue;
        WIRE_FOREACH (topic, s->SourceTopics) {
            assign(q, assigned, *topic, tasks->Partitions.items, tasks->Partitions.n);
        }
        WIRE_FOREACH (t, s->RepartitionSourceTopics) {
            assign(q, assigned, t->Name, tasks->Partitions.items, tasks->Partitions.n);
        }
    }
}

static void subscribe_topology(
        struct query *q, struct group *group, const struct StreamsGroupDescribeResponse_Topology *topology)
{
    WIRE_FOREACH (s, topology->Subtopologies) {
        subscribe(q, group, s->SourceTopics.items, s->SourceTopics.n);
        subscribe(q, group, s->RepartitionSinkTopics.items, s->RepartitionSinkTopics.n);
        WIRE_FOREACH (t, s->StateChangelogTopics) {
            subscribe(q, group, &t->Name, 1);
        }
    }
}

static void read_streams(struct query *q, const group_list *groups, const Request *i)
{
    const struct StreamsGroupDescribeResponse *r = i->response;
    WIRE_FOREACH (d, r->Groups) {
        struct group *group = set_state(q, groups, i, d->ErrorCode, d->GroupId, d->GroupState);
        if (!group)
            continue;
        if (d->Topology)
            subscribe_topology(q, group, d->Topology);
        group->assignments_hidden = d->Members.n > 0 && (!d->Topology || d->Topology->Subtopologies.n < 0);
        WIRE_FOREACH (m, d->Members) {
            group_partitions *assigned = add_member(q, group, m->MemberId, m->ClientId, m->ClientHost);
            for (int32_t k = 0; d->Topology && k < m->Assignment.ActiveTasks.n; k++)
                assign_tasks(q, assigned, d->Topology, &m->Assignment.ActiveTasks.items[k]);
        }
    }
}

static const struct protocol {
    const struct wire_message *request;
    size_t ids; /* the offset of the array of group ids in the request */
    void (*read)(struct query *q, const group_list *groups, const Request *i);
} protocols[] = {
        [GROUP_CLASSIC] = {&DescribeGroupsRequest_message, offsetof(struct DescribeGroupsRequest, Groups),
                read_classic},
        [GROUP_CONSUMER] = {&ConsumerGroupDescribeRequest_message,
                offsetof(struct ConsumerGroupDescribeRequest, GroupIds), read_consumer},
        [GROUP_SHARE] = {&ShareGroupDescribeRequest_message, offsetof(struct ShareGroupDescribeRequest, GroupIds),
                read_share},
        [GROUP_STREAMS] = {&StreamsGroupDescribeRequest_message, offsetof(struct StreamsGroupDescribeRequest, GroupIds),
                read_streams},
};

static Request *make_request(struct query *q, const GPtrArray *batch)
{
    const struct group *first = batch->pdata[0];
    if (first->type == GROUP_UNKNOWN) {
        query_fail(q, EOPNOTSUPP, "group %s has a type that kafkafs does not know; see kafka-groups.sh --list",
                first->name);
        return NULL;
    }
    const struct protocol *p = &protocols[first->type];
    Request *r = request_new(p->request, 0);
    char *body = r->body;
    for (guint k = 0; k < batch->len; k++) {
        const struct group *group = batch->pdata[k];
        *(const char **)wire_array_add(q->memory, body + p->ids, sizeof group->id) = group->id;
    }
    return r;
}

enum group_type live_find_other_type(struct query *q, int32_t coordinator, const char *id)
{
    Request *requests[GROUP_UNKNOWN];
    for (enum group_type type = GROUP_CONSUMER; type < GROUP_UNKNOWN; type++) {
        Request *r = request_new(protocols[type].request, 0);
        *(const char **)wire_array_add(r->memory, (char *)r->body + protocols[type].ids, sizeof id) = id;
        requests[type] = query_send(q, coordinator, r);
    }
    for (enum group_type type = GROUP_CONSUMER; type < GROUP_UNKNOWN; type++) {
        g_autoptr(GArray) results = request_wait(requests[type]) ? request_results(requests[type]) : NULL;
        if (results && results->len > 0 && g_array_index(results, struct result, 0).code == KERR_NONE)
            return type;
    }
    return GROUP_UNKNOWN;
}

void live_describe_groups(struct query *q, group_list *groups, bool offsets)
{
    if (q->failure.err != 0)
        return;
    const barrier_list barriers = barriers_send(q, groups);
    /* OffsetFetch does not fail for a deleted group. So it is sent first, and the description that follows shows that
     * the group still existed. */
    g_autoptr(GPtrArray) fetches = offsets ? group_offsets_send(q, groups) : NULL;
    g_autoptr(GPtrArray) requests = live_send_batches(q, groups, make_request);
    if (fetches && !group_offsets_read(q, groups, fetches)) {
        g_ptr_array_unref(requests);
        requests = live_send_batches(q, groups, make_request);
    }
    for (guint k = 0; k < requests->len; k++) {
        Request *i = requests->pdata[k];
        for (size_t type = 0; type < G_N_ELEMENTS(protocols); type++)
            if (protocols[type].request == i->question.request && query_response(q, i))
                protocols[type].read(q, groups, i);
    }
    WIRE_FOREACH (group, *groups) {
        if (!group->state)
            query_fail(q, EPROTO, "broker %d did not describe group %s", group->coordinator, group->name);
    }
    barriers_set_views(q, &barriers, groups);
}
