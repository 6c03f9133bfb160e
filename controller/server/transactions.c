/* Transactions: there are none, since nobody produces here. */
#include "controller/server/apis.h"
#include "controller/server/gate.h"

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

void handle_describe_transactions(struct call *call)
{
    const struct DescribeTransactionsRequest *q = call->request;
    struct DescribeTransactionsResponse *r = call->response;
    for (int32_t i = 0; i < q->TransactionalIds.n; i++) {
        struct DescribeTransactionsResponse_TransactionState *t = wire_add(call->memory, r->TransactionStates);
        t->TransactionalId = q->TransactionalIds.items[i];
        t->ErrorCode = (int16_t)gate(call, OPERATION_DESCRIBE, ACL_RESOURCE_TRANSACTIONAL_ID, t->TransactionalId);
        if (t->ErrorCode == KERR_NONE)
            t->ErrorCode = *t->TransactionalId ? KERR_TRANSACTIONAL_ID_NOT_FOUND : KERR_INVALID_REQUEST;
    }
    call_answer(call);
}
