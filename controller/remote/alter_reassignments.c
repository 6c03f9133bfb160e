#include "controller/remote/alter_reassignments.h"

#include <errno.h>
#include <string.h>
#include "controller/client/request.h"
#include "controller/wire/messages.h"
#include "fs/base/explain.h"

const void *alter_reassignments_body(struct arena *memory, const GArray *moves)
{
    struct AlterPartitionReassignmentsRequest *body = wire_new(memory, &AlterPartitionReassignmentsRequest_message);
    struct AlterPartitionReassignmentsRequest_ReassignableTopic *topic = NULL;
    for (guint i = 0; moves && i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        if (!topic || strcmp(topic->Name, m->topic) != 0) {
            topic = wire_add(memory, body->Topics);
            topic->Name = m->topic;
        }
        struct AlterPartitionReassignmentsRequest_ReassignablePartition *p = wire_add(memory, topic->Partitions);
        p->PartitionIndex = m->partition;
        p->Replicas.items = m->target->id;
        p->Replicas.n = m->cancels ? -1 : (int32_t)m->target->n;
    }
    return body;
}

static int read_response(const struct AlterPartitionReassignmentsResponse *r, char **ret_why)
{
    if (r->ErrorCode == KERR_NOT_CONTROLLER || r->ErrorCode == KERR_CLUSTER_AUTHORIZATION_FAILED)
        return explain(EBUSY, ret_why, "%s", kafka_error_name(r->ErrorCode));
    if (r->ErrorCode != KERR_NONE)
        return explain(ETIMEDOUT, ret_why, "the outcome is unknown: %s", kafka_error_name(r->ErrorCode));
    for (int32_t i = 0; i < r->Responses.n; i++)
        for (int32_t k = 0; k < r->Responses.items[i].Partitions.n; k++) {
            const struct AlterPartitionReassignmentsResponse_ReassignablePartitionResponse *p =
                    &r->Responses.items[i].Partitions.items[k];
            if (p->ErrorCode != KERR_NONE && p->ErrorCode != KERR_NO_REASSIGNMENT_IN_PROGRESS)
                return explain(EINVAL, ret_why, "the controller rejected %s-%d (%s); other partitions may have changed",
                        r->Responses.items[i].Name, p->PartitionIndex,
                        p->ErrorMessage ? p->ErrorMessage : kafka_error_name(p->ErrorCode));
        }
    return 0;
}

int alter_reassignments(struct client *client, struct mirror *m, int32_t broker, const GArray *moves, char **ret_why)
{
    g_autoptr(Request) r = request_new(&AlterPartitionReassignmentsRequest_message, 0);
    if (broker < 0)
        return explain(EBUSY, ret_why, "there is no controller");
    r->question.body = alter_reassignments_body(r->memory, moves);
    r->question.writes = true;
    request_send_to(r, client, m, broker);
    if (request_wait(r))
        return read_response(r->response, ret_why);
    return r->question.sent ? explain(ETIMEDOUT, ret_why, "the outcome is unknown: %s", r->why)
                            : explain(EBUSY, ret_why, "%s", r->why);
}
