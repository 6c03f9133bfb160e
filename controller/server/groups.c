/* Groups and transactions: there are none, since nobody produces or consumes here. */
#include "controller/server/addresses.h"
#include "controller/server/apis.h"

/* As for topics in metadata.c: Read, Delete and Describe. */
#define ALL_GROUP_OPERATIONS 0x148

enum { KEY_GROUP, KEY_TRANSACTION, KEY_SHARE };

/* Every broker says of itself that it is the coordinator, so that clients come to ask. */
void handle_find_coordinator(struct call *call)
{
    const struct FindCoordinatorRequest *q = call->request;
    struct FindCoordinatorResponse *r = call->response;
    g_autofree char *rack = NULL;
    bool found = q->KeyType == KEY_GROUP || q->KeyType == KEY_TRANSACTION;
    r->ErrorCode = found                                                  ? KERR_NONE
                   : q->KeyType == KEY_SHARE && call->header.version >= 6 ? KERR_COORDINATOR_NOT_AVAILABLE
                                                                          : KERR_INVALID_REQUEST;
    r->NodeId = found ? connection_broker(call->connection) : -1;
    r->Host = found ? connection_address(call->connection) : "";
    r->Port = found ? addresses_port(call->server, r->NodeId, connection_listener(call->connection), &rack) : -1;
    for (int32_t i = 0; i < q->CoordinatorKeys.n; i++) {
        struct FindCoordinatorResponse_Coordinator *c = wire_add(call->memory, r->Coordinators);
        *c = (struct FindCoordinatorResponse_Coordinator){.Key = q->CoordinatorKeys.items[i],
                .NodeId = r->NodeId,
                .Host = r->Host,
                .Port = r->Port,
                .ErrorCode = r->ErrorCode};
    }
    call_answer(call);
}

void handle_list_groups(struct call *call)
{
    call_answer(call);
}

void handle_list_transactions(struct call *call)
{
    static const char *const states[] = {"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit",
            "CompleteAbort", "Dead", "PrepareEpochFence", NULL};
    const struct ListTransactionsRequest *q = call->request;
    struct ListTransactionsResponse *r = call->response;
    WIRE_FOREACH (state, q->StateFilters)
        if (!g_strv_contains(states, *state) && call_first_time(call, *state))
            *wire_add(call->memory, r->UnknownStateFilters) = *state;
    call_answer(call);
}

void handle_describe_groups(struct call *call)
{
    const struct DescribeGroupsRequest *q = call->request;
    struct DescribeGroupsResponse *r = call->response;
    for (int32_t i = 0; i < q->Groups.n; i++) {
        struct DescribeGroupsResponse_DescribedGroup *g = wire_add(call->memory, r->Groups);
        g->GroupId = q->Groups.items[i];
        g->GroupState = "Dead";
        if (q->IncludeAuthorizedOperations)
            g->AuthorizedOperations = ALL_GROUP_OPERATIONS;
    }
    call_answer(call);
}

/* Up to version 7 a request is about one group, and the answer has its topics. */
void handle_offset_fetch(struct call *call)
{
    const struct OffsetFetchRequest *q = call->request;
    struct OffsetFetchResponse *r = call->response;
    for (int32_t i = 0; i < q->Topics.n; i++) {
        struct OffsetFetchResponseTopic *t = wire_add(call->memory, r->Topics);
        t->Name = q->Topics.items[i].Name;
        for (int32_t k = 0; k < q->Topics.items[i].PartitionIndexes.n; k++) {
            struct OffsetFetchResponsePartition *p = wire_add(call->memory, t->Partitions);
            p->PartitionIndex = q->Topics.items[i].PartitionIndexes.items[k];
            p->CommittedOffset = -1;
        }
    }
    for (int32_t g = 0; g < q->Groups.n; g++) {
        struct OffsetFetchResponseGroup *group = wire_add(call->memory, r->Groups);
        group->GroupId = q->Groups.items[g].GroupId;
        for (int32_t i = 0; i < q->Groups.items[g].Topics.n; i++) {
            struct OffsetFetchResponseTopics *t = wire_add(call->memory, group->Topics);
            t->Name = q->Groups.items[g].Topics.items[i].Name;
            for (int32_t k = 0; k < q->Groups.items[g].Topics.items[i].PartitionIndexes.n; k++) {
                struct OffsetFetchResponsePartitions *p = wire_add(call->memory, t->Partitions);
                p->PartitionIndex = q->Groups.items[g].Topics.items[i].PartitionIndexes.items[k];
                p->CommittedOffset = -1;
            }
        }
    }
    call_answer(call);
}

void handle_delete_groups(struct call *call)
{
    const struct DeleteGroupsRequest *q = call->request;
    struct DeleteGroupsResponse *r = call->response;
    for (int32_t i = 0; i < q->GroupsNames.n; i++) {
        struct DeleteGroupsResponse_DeletableGroupResult *g = wire_add(call->memory, r->Results);
        g->GroupId = q->GroupsNames.items[i];
        g->ErrorCode = KERR_GROUP_ID_NOT_FOUND;
    }
    call_answer(call);
}

void handle_delete_offsets(struct call *call)
{
    struct OffsetDeleteResponse *r = call->response;
    r->ErrorCode = *((const struct OffsetDeleteRequest *)call->request)->GroupId ? KERR_GROUP_ID_NOT_FOUND
                                                                                 : KERR_INVALID_GROUP_ID;
    call_answer(call);
}

void handle_describe_transactions(struct call *call)
{
    const struct DescribeTransactionsRequest *q = call->request;
    struct DescribeTransactionsResponse *r = call->response;
    for (int32_t i = 0; i < q->TransactionalIds.n; i++) {
        struct DescribeTransactionsResponse_TransactionState *t = wire_add(call->memory, r->TransactionStates);
        t->TransactionalId = q->TransactionalIds.items[i];
        t->ErrorCode = *t->TransactionalId ? KERR_TRANSACTIONAL_ID_NOT_FOUND : KERR_INVALID_REQUEST;
    }
    call_answer(call);
}
