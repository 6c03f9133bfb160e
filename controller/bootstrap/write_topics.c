/* CreateTopics and CreatePartitions. */
#include <errno.h>
#include "controller/bootstrap/writer.h"
#include "fs/tree/path.h"

struct size {
    const char *topic;
    guint partitions;
};

static guint count_partitions(struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    return t ? t->partitions->len : 0;
}

static bool shows_size(struct mirror *m, const void *arg)
{
    const struct size *s = arg;
    return count_partitions(m, s->topic) >= s->partitions;
}

static void finish(const struct admin *a, const char *topic, guint partitions, struct plan *plan)
{
    g_autofree char *path = path_join(PART_TOPICS, topic);
    writer_finish(a, path, shows_size, &(struct size){topic, partitions}, plan);
}

/* In ZooKeeper mode a deleted topic leaves Metadata before its name is free, and no request tells when that is. */
static bool outwaits_deletion(const struct admin *a, const char *topic, int error_code, int *tries)
{
    if (error_code != KERR_TOPIC_ALREADY_EXISTS || writer_is_kraft(a) || count_partitions(a->mirror, topic) > 0 ||
            ++*tries > 30)
        return false;
    g_usleep(100000);
    return true;
}

/* Either `assignment`, or the counts of `op`. */
static void create(const struct admin *a, const struct create_topic *op, const struct topic_assignment *assignment,
        const struct entity_update *config, struct plan *plan)
{
    bool needs_default = !assignment && op->replication_factor == 0;
    g_autoptr(Request) r = request_new(&CreateTopicsRequest_message, needs_default ? 4 : 0);
    struct CreateTopicsRequest *body = r->body;
    struct CreateTopicsRequest_CreatableTopic *topic = wire_add(r->memory, body->Topics);
    topic->Name = op->name;
    topic->NumPartitions = assignment ? -1 : op->partitions;
    topic->ReplicationFactor = (int16_t)(op->replication_factor > 0 ? MIN(op->replication_factor, INT16_MAX) : -1);
    for (guint i = 0; assignment && i < assignment->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(assignment->partitions, struct partition_assignment, i);
        *wire_add(r->memory, topic->Assignments) = (struct CreateTopicsRequest_CreatableReplicaAssignment){
                p->partition, {.items = p->replicas->id, .n = (int32_t)p->replicas->n}};
    }
    g_autoptr(GList) keys = config ? g_hash_table_get_keys(config->after) : NULL;
    for (const GList *k = keys; k; k = k->next)
        *wire_add(r->memory, topic->Configs) =
                (struct CreateTopicsRequest_CreatableTopicConfig){k->data, g_hash_table_lookup(config->after, k->data)};
    int tries = 0;
    for (bool again = true; again;) {
        body->timeoutMs = writer_timeout_ms(a);
        const struct CreateTopicsResponse *response = writer_send(a, TO_CONTROLLER, r, plan);
        if (!response || !writer_has_results(a, r, response->Topics.n, 1, plan))
            break;
        const struct CreateTopicsResponse_CreatableTopicResult *result = response->Topics.items;
        again = outwaits_deletion(a, op->name, result->ErrorCode, &tries) ||
                writer_outwaits_throttle(a, result->ErrorCode, response->ThrottleTimeMs);
        if (!again)
            writer_result(a, r, result->ErrorCode, result->ErrorMessage, NULL, plan);
    }
    finish(a, op->name, assignment ? assignment->partitions->len : (guint)op->partitions, plan);
}

void write_place_topic(
        const struct admin *a, const struct create_topic *op, const struct entity_update *config, struct plan *plan)
{
    create(a, op, NULL, config, plan);
}

void write_create_topic(const struct admin *a, const char *topic, struct bytes *assignment,
        const struct entity_update *config, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    g_autofree char *path = path_join(PART_TOPICS, topic);
    if (topic_assignment_decode(assignment, &t, NULL) && t->partitions->len > 0) {
        create(a, &(struct create_topic){.name = topic}, t, config, plan);
        return;
    }
    /* Kafka has no topic without partitions, so only the mount gets the directory. */
    if (count_partitions(a->mirror, topic) > 0)
        plan_refuse(plan, EEXIST, "topic %s already exists", topic);
    else
        plan->result_op = txn_create(plan->txn, path, NULL, 0);
    g_clear_pointer(&plan->undo, g_free);
    g_clear_pointer(&plan->record, g_free);
}

void write_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    guint present = count_partitions(a->mirror, op->topic);
    if (present == 0) {
        write_create_topic(a, op->topic, op->assignment, NULL, plan);
        return;
    }
    if (!topic_assignment_decode(op->assignment, &t, NULL) || t->partitions->len <= present)
        return;
    g_autoptr(Request) r = request_new(&CreatePartitionsRequest_message, 0);
    struct CreatePartitionsRequest *body = r->body;
    struct CreatePartitionsRequest_CreatePartitionsTopic *topic = wire_add(r->memory, body->Topics);
    topic->Name = op->topic;
    topic->Count = (int32_t)t->partitions->len;
    for (guint i = present; i < t->partitions->len; i++) {
        struct broker_ids *replicas = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        *wire_add(r->memory, topic->Assignments) = (struct CreatePartitionsRequest_CreatePartitionsAssignment){
                {.items = replicas->id, .n = (int32_t)replicas->n}};
    }
    for (bool again = true; again;) {
        body->TimeoutMs = writer_timeout_ms(a);
        const struct CreatePartitionsResponse *response = writer_send(a, TO_CONTROLLER, r, plan);
        if (!response || !writer_has_results(a, r, response->Results.n, 1, plan))
            break;
        const struct CreatePartitionsResponse_CreatePartitionsTopicResult *result = response->Results.items;
        again = writer_outwaits_throttle(a, result->ErrorCode, response->ThrottleTimeMs);
        if (!again)
            writer_result(a, r, result->ErrorCode, result->ErrorMessage, NULL, plan);
    }
    finish(a, op->topic, t->partitions->len, plan);
}
