/* AlterPartitionReassignments and ListPartitionReassignments (KafkaController): the first is a change of
 * admin/reassign_partitions, and a cancellation an entry with the replicas from before. The second reads what topics'
 * nodes say, and what is still only asked for. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"
#include "fs/tree/path.h"

typedef struct AlterPartitionReassignmentsResponse_ReassignablePartitionResponse partition_result;

/* ---- what a partition has, and what it shall have ---- */

static struct reassignment_entry *find_entry(const GArray *entries, const char *topic, int32_t partition)
{
    for (guint i = 0; i < entries->len; i++) {
        struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (e->partition == partition && strcmp(e->topic, topic) == 0)
            return e;
    }
    return NULL;
}

/* ---- AlterPartitionReassignments ---- */

static void fail(partition_result *p, enum kafka_error error, const char *message)
{
    p->ErrorCode = (int16_t)error;
    p->ErrorMessage = message;
}

/* KafkaController.validateReplicas. `now` is NULL for a partition that does not exist. */
static const char *why_invalid(
        const struct call *call, const struct partition_assignment *now, const struct broker_ids *target)
{
    if (target->n == 0)
        return "Empty replica list specified in partition reassignment.";
    for (uint32_t i = 0; i < target->n; i++) {
        int32_t id = target->id[i];
        for (uint32_t k = 0; k < i; k++)
            if (id == target->id[k])
                return call_format(call, "Duplicate replica ids in partition reassignment replica list: %d", id);
        bool is_original = now && broker_ids_contain(now->replicas, id) && !broker_ids_contain(now->adding, id);
        if (!is_original && !broker_is_alive(call->metadata, id))
            return call_format(call, "Replica assignment has brokers that are not alive: %d", id);
    }
    return NULL;
}

/* KafkaController.processApiPartitionReassignment. `target` NULL cancels. */
static void validate(const struct call *call, const char *topic, const struct partition_assignment *now,
        const struct broker_ids *target, const GArray *listed, partition_result *p)
{
    const char *why = target ? why_invalid(call, now, target) : NULL;
    if (why)
        fail(p, KERR_INVALID_REPLICA_ASSIGNMENT, why);
    else if (!target && !(now && (partition_is_moving(now) || find_entry(listed, topic, now->partition))))
        fail(p, KERR_NO_REASSIGNMENT_IN_PROGRESS, "No partition reassignment is in progress.");
    else if (!now)
        fail(p, KERR_UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist.");
    else if (lookup_topic_is_marked(call->server->config.mirror, topic))
        fail(p, KERR_UNKNOWN_TOPIC_OR_PARTITION, "The topic is being deleted.");
    else
        fail(p, KERR_NONE, NULL);
}

/* Each attempt judges anew. */
static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    struct call *call = about;
    const struct AlterPartitionReassignmentsRequest *q = call->request;
    struct AlterPartitionReassignmentsResponse *r = call->response;
    g_autoptr(Bytes) stored = lookup_data(admin->mirror, REASSIGN_PARTITIONS);
    g_autoptr(GArray) listed = reassignment_entries(stored), entries = reassignment_list_new();
    g_autoptr(GHashTable) topics = topic_cache_new();
    struct AlterPartitionReassignmentsResponse_ReassignableTopicResponse *result = r->Responses.items;
    WIRE_FOREACH (t, q->Topics) {
        for (int32_t k = 0; k < t->Partitions.n; k++) {
            const struct AlterPartitionReassignmentsRequest_ReassignablePartition *asked = &t->Partitions.items[k];
            partition_result *p = &result->Partitions.items[k];
            const struct partition_assignment *now =
                    topic_name_why_bad(t->Name)
                            ? NULL
                            : topic_cache_partition(topics, admin->mirror, t->Name, asked->PartitionIndex, NULL);
            g_autoptr(BrokerIds) target =
                    asked->Replicas.n < 0 ? NULL : broker_ids_new(asked->Replicas.items, (size_t)asked->Replicas.n);
            fail(p, gate_topic(call, 0, t->Name), NULL);
            if (p->ErrorCode == KERR_NONE)
                validate(call, t->Name, now, target, listed, p);
            if (p->ErrorCode == KERR_NONE)
                reassignment_add(entries, t->Name, asked->PartitionIndex, target);
        }
        if (t->Partitions.n > 0)
            result++;
    }
    admin_reassign_at_once(admin, entries, ret);
}

/* Removes all but the last entry of each partition from the request. */
static void keep_last_entries(struct call *call)
{
    const struct AlterPartitionReassignmentsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (p, t->Partitions)
            call_count(call, call_partition_key(call, t->Name, p->PartitionIndex));
    WIRE_FOREACH (t, q->Topics) {
        int32_t n = 0;
        WIRE_FOREACH (p, t->Partitions)
            if (call_last_time(call, call_partition_key(call, t->Name, p->PartitionIndex)))
                t->Partitions.items[n++] = *p;
        t->Partitions.n = n;
    }
}

static void altered(struct call *call, void *about, int err, const char *why)
{
    struct AlterPartitionReassignmentsResponse *r = call->response;
    if (err != 0) {
        r->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
        r->ErrorMessage = call_text(call, why ? why : strerror(err));
    }
    call_answer(call);
}

static void alter_reassignments(struct call *call)
{
    if (!call->metadata) {
        call_drop(call);
        return;
    }
    operation_run(call, call, plan, /* validate_only= */ false, altered);
}

void handle_alter_partition_reassignments(struct call *call)
{
    const struct AlterPartitionReassignmentsRequest *q = call->request;
    struct AlterPartitionReassignmentsResponse *r = call->response;
    if (call->error == KERR_NONE && !call_is_for_controller(call)) {
        r->ErrorCode = KERR_NOT_CONTROLLER;
        call_answer(call);
        return;
    }
    keep_last_entries(call);
    for (int32_t i = 0; i < q->Topics.n; i++) {
        if (q->Topics.items[i].Partitions.n == 0 && call->error == KERR_NONE)
            continue;
        struct AlterPartitionReassignmentsResponse_ReassignableTopicResponse *t = wire_add(call->memory, r->Responses);
        t->Name = q->Topics.items[i].Name;
        for (int32_t k = 0; k < q->Topics.items[i].Partitions.n; k++)
            ((partition_result *)wire_add(call->memory, t->Partitions))->PartitionIndex =
                    q->Topics.items[i].Partitions.items[k].PartitionIndex;
    }
    call_metadata(call, /* all= */ false, alter_reassignments);
}

/* ---- ListPartitionReassignments ---- */

static void add_partition(const struct call *call, const char *topic, int32_t partition,
        const struct broker_ids *replicas, const struct broker_ids *adding, const struct broker_ids *removing)
{
    struct ListPartitionReassignmentsResponse *r = call->response;
    struct ListPartitionReassignmentsResponse_OngoingTopicReassignment *t =
            r->Topics.n > 0 ? &r->Topics.items[r->Topics.n - 1] : NULL;
    if (!t || strcmp(t->Name, topic) != 0) {
        t = wire_add(call->memory, r->Topics);
        t->Name = call_text(call, topic);
    }
    struct ListPartitionReassignmentsResponse_OngoingPartitionReassignment *p = wire_add(call->memory, t->Partitions);
    p->PartitionIndex = partition;
    call_add_ids(call, &p->Replicas, replicas);
    call_add_ids(call, &p->AddingReplicas, adding);
    call_add_ids(call, &p->RemovingReplicas, removing);
}

/* The controller has not begun: it will add `replicas`, and remove the others. */
static void add_asked(const struct call *call, const char *topic, const struct partition_assignment *now,
        const struct broker_ids *replicas)
{
    struct broker_ids *adding = broker_ids_without(replicas, now->replicas),
                      *removing = broker_ids_without(now->replicas, replicas);
    g_autofree int32_t *ids = g_new(int32_t, replicas->n + removing->n + 1);
    memcpy(ids, replicas->id, replicas->n * sizeof *ids);
    memcpy(ids + replicas->n, removing->id, removing->n * sizeof *ids);
    struct broker_ids *all = broker_ids_new(ids, replicas->n + removing->n);
    if (adding->n > 0 || removing->n > 0)
        add_partition(call, topic, now->partition, all, adding, removing);
    broker_ids_unref(adding);
    broker_ids_unref(removing);
    broker_ids_unref(all);
}

static void list_topic(const struct call *call, const char *topic, const GArray *entries)
{
    const struct ListPartitionReassignmentsRequest *q = call->request;
    struct topic_assignment *a = topic_assignment_read(call->server->config.mirror, topic, NULL);
    for (guint i = 0; a && i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        const struct reassignment_entry *e = find_entry(entries, topic, p->partition);
        bool wanted = q->Topics.n < 0 || call_counted(call, call_partition_key(call, topic, p->partition));
        if (wanted && (p->adding->n > 0 || p->removing->n > 0))
            add_partition(call, topic, p->partition, p->replicas, p->adding, p->removing);
        else if (wanted && e && e->replicas)
            add_asked(call, topic, p, e->replicas);
    }
    topic_assignment_free(a);
}

/* Kafka's response to a denied request lists the partitions of the request, without replicas. */
static void repeat_partitions(const struct call *call)
{
    const struct ListPartitionReassignmentsRequest *q = call->request;
    struct ListPartitionReassignmentsResponse *r = call->response;
    WIRE_FOREACH (asked, q->Topics) {
        struct ListPartitionReassignmentsResponse_OngoingTopicReassignment *t = wire_add(call->memory, r->Topics);
        t->Name = asked->Name;
        WIRE_FOREACH (partition, asked->PartitionIndexes)
            wire_add(call->memory, t->Partitions)->PartitionIndex = *partition;
    }
}

void handle_list_partition_reassignments(struct call *call)
{
    const struct ListPartitionReassignmentsRequest *q = call->request;
    struct ListPartitionReassignmentsResponse *r = call->response;
    struct mirror *mirror = call->server->config.mirror;
    struct bytes *data = NULL;
    if (call->error != KERR_NONE || !call_is_for_controller(call)) {
        if (call->error != KERR_NONE)
            repeat_partitions(call);
        r->ErrorCode = KERR_NOT_CONTROLLER; /* `call->error` replaces it. */
        call_answer(call);
        return;
    }
    mirror_get(mirror, REASSIGN_PARTITIONS, &data, NULL);
    g_autoptr(GArray) entries = reassignment_entries(data);
    bytes_unref(data);
    g_autoptr(GPtrArray) all = q->Topics.n < 0 ? mirror_children(mirror, "/brokers/topics") : NULL;
    for (guint i = 0; all && i < all->len; i++)
        list_topic(call, g_ptr_array_index(all, i), entries);
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (partition, t->PartitionIndexes)
            call_count(call, call_partition_key(call, t->Name, *partition));
    for (int32_t i = 0; i < q->Topics.n; i++)
        if (!topic_name_why_bad(q->Topics.items[i].Name) && call_first_time(call, q->Topics.items[i].Name))
            list_topic(call, q->Topics.items[i].Name, entries);
    call_answer(call);
}
