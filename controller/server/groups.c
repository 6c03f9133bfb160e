/* ListGroups, DescribeGroups and DeleteGroups (GroupCoordinator.scala), for the stored groups. All of them are
 * classic groups. */
#include "controller/admin/readers/stored_groups.h"
#include "controller/server/apis.h"
#include "controller/server/coordinators.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"

#define GROUP_TYPE "classic"

/* A group that only stores offsets has none. */
static const char *protocol_type(const struct group *g)
{
    return g->members.n > 0 ? "consumer" : "";
}

static enum kafka_error why_not_served(
        struct call *call, const struct coordinators *c, int8_t operation, const char *id)
{
    enum kafka_error error = gate_group(call, operation, id);
    return error != KERR_NONE || coordinators_is_local(c, id) ? error : KERR_NOT_COORDINATOR;
}

/* ---- ListGroups ---- */

static bool passes(const char *const *filter, int32_t n, const char *value)
{
    for (int32_t k = 0; k < n; k++)
        if (g_ascii_strcasecmp(filter[k], value) == 0)
            return true;
    return n <= 0;
}

void handle_list_groups(struct call *call)
{
    const struct ListGroupsRequest *q = call->request;
    struct ListGroupsResponse *r = call->response;
    struct mirror *tree = call->server->config.mirror;
    const struct coordinators coordinators = coordinators_read(call);
    const bool wants_type = passes(q->TypesFilter.items, q->TypesFilter.n, GROUP_TYPE);
    const bool wants_stable = passes(q->StatesFilter.items, q->StatesFilter.n, "Stable");
    const bool wants_empty = passes(q->StatesFilter.items, q->StatesFilter.n, "Empty");
    const bool sees_all = gate_cluster_allows(call, OPERATION_DESCRIBE);
    const group_list groups = stored_groups_list(tree, call->memory);
    WIRE_FOREACH (g, groups) {
        if (!wants_type || !coordinators_is_local(&coordinators, g->id))
            continue;
        stored_group_read_members(tree, call->memory, g);
        bool wants_state = g->members.n > 0 ? wants_stable : wants_empty;
        if (wants_state && (sees_all || gate_allows(call, OPERATION_DESCRIBE, ACL_RESOURCE_GROUP, g->id)))
            *wire_add(call->memory, r->Groups) = (struct ListGroupsResponse_ListedGroup){.GroupId = g->id,
                    .ProtocolType = protocol_type(g),
                    .GroupState = g->state,
                    .GroupType = GROUP_TYPE};
    }
    call_answer(call);
}

/* ---- DescribeGroups ---- */

/* Fills a bytes field with version 0 of a message of the consumer protocol, without user data. */
static void embed(const struct call *call, const struct wire_message *message, const void *body, void *field)
{
    g_autoptr(GByteArray) out = g_byte_array_new();
    wire_write_int(out, 0, 2);
    wire_encode(message, 0, body, out);
    wire_write_int(out, -1, 4);
    for (guint k = 0; k < out->len; k++)
        *(uint8_t *)wire_array_add(call->memory, field, 1) = out->data[k];
}

static void describe_member(
        const struct call *call, const struct group_member *m, struct DescribeGroupsResponse_DescribedGroupMember *ret)
{
    struct ConsumerProtocolSubscription *subscription = wire_new(call->memory, &ConsumerProtocolSubscription_message);
    struct ConsumerProtocolAssignment *assignment = wire_new(call->memory, &ConsumerProtocolAssignment_message);
    struct ConsumerProtocolAssignment_TopicPartition *of_topic = NULL;
    WIRE_FOREACH (topic, m->subscribed)
        *wire_add(call->memory, subscription->Topics) = *topic;
    WIRE_FOREACH (p, m->assigned) {
        if (!of_topic || of_topic->Topic != p->topic)
            of_topic = wire_add(call->memory, assignment->AssignedPartitions);
        of_topic->Topic = p->topic;
        *wire_add(call->memory, of_topic->Partitions) = p->partition;
    }
    ret->MemberId = m->id;
    ret->ClientId = m->client;
    ret->ClientHost = m->host;
    embed(call, &ConsumerProtocolSubscription_message, subscription, &ret->MemberMetadata);
    embed(call, &ConsumerProtocolAssignment_message, assignment, &ret->MemberAssignment);
}

static void describe_group(const struct call *call, struct DescribeGroupsResponse_DescribedGroup *ret)
{
    struct mirror *tree = call->server->config.mirror;
    struct group g = {.id = ret->GroupId, .state = "Dead"};
    if (stored_group_exists(tree, g.id))
        stored_group_read_members(tree, call->memory, &g);
    ret->GroupState = g.state;
    ret->ProtocolType = protocol_type(&g);
    if (g.members.n > 0)
        ret->ProtocolData = "range"; /* None is stored, and this is the default assignor. */
    WIRE_FOREACH (m, g.members)
        describe_member(call, m, wire_add(call->memory, ret->Members));
    if (((const struct DescribeGroupsRequest *)call->request)->IncludeAuthorizedOperations)
        ret->AuthorizedOperations = gate_operations(call, ACL_RESOURCE_GROUP, g.id);
}

void handle_describe_groups(struct call *call)
{
    const struct DescribeGroupsRequest *q = call->request;
    struct DescribeGroupsResponse *r = call->response;
    const struct coordinators coordinators = coordinators_read(call);
    WIRE_FOREACH (id, q->Groups) {
        if (!call_first_time(call, *id))
            continue;
        struct DescribeGroupsResponse_DescribedGroup *described = wire_add(call->memory, r->Groups);
        described->GroupId = *id;
        described->ErrorCode = (int16_t)why_not_served(call, &coordinators, OPERATION_DESCRIBE, *id);
        if (described->ErrorCode == KERR_NONE)
            describe_group(call, described);
    }
    call_answer(call);
}

/* ---- DeleteGroups ---- */

typedef struct DeleteGroupsResponse_DeletableGroupResult group_result;

static enum kafka_error why_not_deletable(struct mirror *tree, const char *id)
{
    if (!stored_group_exists(tree, id))
        return KERR_GROUP_ID_NOT_FOUND;
    struct arena *memory = arena_new();
    struct group g = {.id = id};
    stored_group_read_members(tree, memory, &g);
    arena_free(memory);
    return g.members.n > 0 ? KERR_NON_EMPTY_GROUP : KERR_NONE;
}

static void plan_deletion(const struct admin *admin, void *about, struct plan *ret)
{
    group_result *result = about;
    result->ErrorCode = (int16_t)why_not_deletable(admin->mirror, result->GroupId);
    if (result->ErrorCode == KERR_NONE)
        stored_group_delete(admin->mirror, result->GroupId, plan_txn(ret, /* plan_again= */ true));
    else
        ret->type = PLAN_NOTHING;
}

static void deleted(struct call *call, void *about, int err, const char *why)
{
    group_result *result = about;
    if (err != 0)
        result->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
    call_part_done(call);
}

void handle_delete_groups(struct call *call)
{
    const struct DeleteGroupsRequest *q = call->request;
    struct DeleteGroupsResponse *r = call->response;
    const struct coordinators coordinators = coordinators_read(call);
    WIRE_FOREACH (id, q->GroupsNames)
        if (call_first_time(call, *id))
            wire_add(call->memory, r->Results)->GroupId = *id;
    call->pending = 1;
    WIRE_FOREACH (result, r->Results) {
        result->ErrorCode = (int16_t)why_not_served(call, &coordinators, OPERATION_DELETE, result->GroupId);
        if (result->ErrorCode != KERR_NONE)
            continue;
        call->pending++;
        operation_run(call, result, plan_deletion, /* validate_only= */ false, deleted);
    }
    call_part_done(call);
}
