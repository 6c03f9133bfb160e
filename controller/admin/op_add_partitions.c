/* Adding partitions to a topic. */
#include "controller/admin/topics.h"
#include "controller/admin/undo.h"
#include "controller/admin/znodes.h"
#include "fs/tree/path.h"

/* As Kafka does: the controller rewrites the topic's node during a move, and would lose new partitions. */
static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    if (topic_refuse_size(op->assignment, plan) || !a->live)
        return;
    g_autoptr(TopicAssignment) old = topic_assignment_read(a->mirror, op->topic, NULL);
    g_autoptr(TopicAssignment) now = NULL;
    if (old && topic_assignment_decode(op->assignment, &now, NULL) && now->partitions->len <= old->partitions->len)
        return; /* what the file shows is written back */
    if (lookup_is_internal(op->topic))
        plan_warn(plan,
                "%s is an internal topic. Kafka finds a key's partition by the number of partitions, so after a "
                "restart it may no longer find committed offsets or transactions",
                op->topic);
    bool moving = false, marked = old && lookup_topic_is_marked(a->mirror, op->topic);
    for (guint i = 0; old && i < old->partitions->len; i++)
        moving |= partition_is_moving(&g_array_index(old->partitions, struct partition_assignment, i));
    if (moving || marked)
        plan_refuse(plan, EBUSY, "topic %s is being %s", op->topic, marked ? "deleted" : "reassigned");
    else
        topic_warn_of_unregistered(a, op->assignment, old ? old->partitions->len : 0, plan);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    undo_comment(plan, NULL, "partitions cannot be removed");
}

static void put_znode(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    g_autofree char *path = path_join("/brokers/topics", op->topic);
    znode_put(plan->txn, path, a->live ? topic_value_for_controller(a, op->assignment) : bytes_ref(op->assignment),
            op->seen);
}

static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    g_autoptr(TopicAssignment) t = NULL;
    guint present = topic_count_partitions(a->mirror, op->topic);
    if (present == 0) { /* only the mount has the topic so far */
        topic_send_creation(a, &(struct create_topic){.name = op->topic, .assignment = op->assignment}, NULL, plan);
        return;
    }
    guint count = topic_assignment_decode(op->assignment, &t, NULL) ? t->partitions->len : (guint)op->count;
    if (count <= present)
        return;
    g_autoptr(Request) r = request_new(&CreatePartitionsRequest_message, 0);
    struct CreatePartitionsRequest *body = r->body;
    struct CreatePartitionsRequest_CreatePartitionsTopic *topic = wire_add(r->memory, body->Topics);
    body->TimeoutMs = writer_timeout_ms(a);
    topic->Name = op->topic;
    topic->Count = (int32_t)count;
    topic->Assignments.n = t ? 0 : -1;
    for (guint i = present; t && i < count; i++) {
        struct broker_ids *replicas = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        *wire_add(r->memory, topic->Assignments) = (struct CreatePartitionsRequest_CreatePartitionsAssignment){
                {.items = replicas->id, .n = (int32_t)replicas->n}};
    }
    writer_send(a, TO_CONTROLLER, r, 1, NULL, plan);
    topic_await_partitions(a, op->topic, count, plan);
}

void admin_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *ret)
{
    static const struct operation type = {
            .prepare = prepare, .znodes.execute = put_znode, .requests.execute = send_request, .undo = undo};
    admin_run(a, &type, (void *)op, ret);
}
