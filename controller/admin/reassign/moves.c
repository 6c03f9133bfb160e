#include "controller/admin/reassign/moves.h"

GPtrArray *moves_names(const GArray *moves)
{
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        g_ptr_array_add(names, partition_name(m->topic, m->partition));
    }
    return names;
}

Request *moves_send(const struct admin *a, const GArray *moves, struct plan *plan)
{
    Request *r = request_new(&AlterPartitionReassignmentsRequest_message, 0);
    g_autoptr(GPtrArray) names = moves_names(moves);
    struct AlterPartitionReassignmentsRequest *body = r->body;
    struct AlterPartitionReassignmentsRequest_ReassignableTopic *topic = NULL;
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        if (!topic || !g_str_equal(topic->Name, m->topic)) {
            topic = wire_add(r->memory, body->Topics);
            topic->Name = m->topic;
        }
        struct AlterPartitionReassignmentsRequest_ReassignablePartition *p = wire_add(r->memory, topic->Partitions);
        p->PartitionIndex = m->partition;
        p->Replicas.items = m->target->id;
        p->Replicas.n = m->cancels ? -1 : (int32_t)m->target->n;
    }
    writer_send(a, TO_CONTROLLER, r, names->len, (const char *const *)names->pdata, plan);
    return r;
}
