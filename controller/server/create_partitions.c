/* CreatePartitions (ZkAdminManager.createPartitions): a longer assignment in the topic's node. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/operation.h"
#include "controller/server/waiting.h"

typedef struct CreatePartitionsRequest_CreatePartitionsTopic asked_topic;
typedef struct CreatePartitionsResponse_CreatePartitionsTopicResult topic_result;

/* One topic of the request. */
struct growth {
    struct call *call;
    const asked_topic *asked;
    topic_result *result;
    struct fault fault; /* of the last attempt */
};

static bool all_have_leaders(const struct call *call)
{
    const struct CreatePartitionsRequest *q = call->request;
    const struct CreatePartitionsResponse *r = call->response;
    for (int32_t i = 0; i < r->Results.n; i++)
        if (r->Results.items[i].ErrorCode == KERR_NONE &&
                !topic_has_leaders(call->metadata, q->Topics.items[i].Name, q->Topics.items[i].Count))
            return false;
    return true;
}

static void answer(struct call *call)
{
    const struct CreatePartitionsRequest *q = call->request;
    struct CreatePartitionsResponse *r = call->response;
    for (int32_t i = 0; i < r->Results.n; i++) {
        const asked_topic *asked = &q->Topics.items[i];
        if (r->Results.items[i].ErrorCode == KERR_NONE &&
                (!call->metadata || q->TimeoutMs <= 0 || !topic_has_leaders(call->metadata, asked->Name, asked->Count)))
            r->Results.items[i].ErrorCode = KERR_REQUEST_TIMED_OUT;
    }
    call_answer(call);
}

static void part_done(struct call *call)
{
    const struct CreatePartitionsRequest *q = call->request;
    if (--call->pending > 0)
        return;
    if (q->ValidateOnly)
        call_answer(call);
    else
        wait_for_metadata(call, q->TimeoutMs, all_have_leaders, answer);
}

/* ---- the longer assignment ---- */

static struct fault refuse(enum kafka_error error, const char *message)
{
    return (struct fault){error, message};
}

static struct fault take_assignments(const struct growth *g, struct topic_assignment *a, int32_t more)
{
    const struct call *call = g->call;
    int32_t first = (int32_t)a->partitions->len;
    if (g->asked->Assignments.n != more)
        return refuse(KERR_INVALID_REPLICA_ASSIGNMENT,
                call_format(call, "Increasing the number of partitions by %d but %d assignments provided.", more,
                        g->asked->Assignments.n));
    for (int32_t i = 0; i < more; i++) {
        const struct CreatePartitionsRequest_CreatePartitionsAssignment *p = &g->asked->Assignments.items[i];
        for (int32_t k = 0; k < p->BrokerIds.n; k++)
            if (!broker_is_alive(call->metadata, p->BrokerIds.items[k]))
                return refuse(KERR_INVALID_REPLICA_ASSIGNMENT,
                        call_format(call, "Unknown broker(s) in replica assignment: %d.", p->BrokerIds.items[k]));
        topic_assignment_add(
                a, first + i, broker_ids_new(p->BrokerIds.items, (size_t)MAX(p->BrokerIds.n, 0)), NULL, NULL);
    }
    return fault_of_assignment(call, a, (guint)first);
}

static struct fault grow(const struct growth *g, struct topic_assignment *a)
{
    const struct call *call = g->call;
    const char *topic = g->asked->Name;
    int32_t n = (int32_t)a->partitions->len, more = MAX(g->asked->Count, 0) - n;
    const struct partition_assignment *zero = topic_assignment_find(a, 0);
    for (int32_t i = 0; i < n; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        if (p->adding->n > 0 || p->removing->n > 0)
            return refuse(KERR_REASSIGNMENT_IN_PROGRESS,
                    call_format(call, "A partition reassignment is in progress for the topic '%s'.", topic));
    }
    if (more < 0)
        return refuse(KERR_INVALID_PARTITIONS,
                call_format(call, "Topic currently has %d partitions, which is higher than the requested %d.", n,
                        g->asked->Count));
    if (more == 0)
        return refuse(KERR_INVALID_PARTITIONS, call_format(call, "Topic already has %d partitions.", n));
    if (g->asked->Assignments.n >= 0)
        return take_assignments(g, a, more);
    return place_partitions(call, a, g->asked->Count, zero ? (int32_t)zero->replicas->n : 1);
}

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    struct growth *g = about;
    struct zstat seen;
    g_autoptr(TopicAssignment) a = topic_assignment_read(admin->mirror, g->asked->Name, &seen);
    g->fault = a ? grow(g, a)
                 : refuse(KERR_UNKNOWN_TOPIC_OR_PARTITION,
                           call_format(g->call, "The topic '%s' does not exist.", g->asked->Name));
    g_autoptr(Bytes) value = g->fault.error == KERR_NONE ? topic_assignment_encode(a) : NULL;
    if (value)
        admin_add_partitions(
                admin, &(struct add_partitions){.topic = g->asked->Name, .assignment = value, .seen = &seen}, ret);
    else
        ret->type = PLAN_NOTHING;
}

static void grown(struct call *call, void *about, int err, const char *why)
{
    struct growth *g = about;
    if (g->fault.error == KERR_NONE && err != 0)
        g->fault = refuse(KERR_UNKNOWN_SERVER_ERROR, call_text(call, why ? why : strerror(err)));
    g->result->ErrorCode = (int16_t)g->fault.error;
    g->result->ErrorMessage = g->fault.message;
    part_done(call);
}

/* ---- the whole ---- */

static struct fault find_refusal(struct call *call, const char *topic, struct fault of_total)
{
    if (call_counted(call, topic) > 1)
        return refuse(KERR_INVALID_REQUEST, "Duplicate topic in request.");
    enum kafka_error error = gate_topic(call, OPERATION_ALTER, topic);
    if (error != KERR_NONE)
        return refuse(error, NULL);
    if (topic_name_why_bad(topic))
        return refuse(KERR_UNKNOWN_TOPIC_OR_PARTITION, call_format(call, "The topic '%s' does not exist.", topic));
    if (lookup_topic_is_marked(call->server->config.mirror, topic))
        return refuse(KERR_INVALID_TOPIC_EXCEPTION, "The topic is queued for deletion.");
    return of_total;
}

static void create_partitions(struct call *call)
{
    const struct CreatePartitionsRequest *q = call->request;
    struct CreatePartitionsResponse *r = call->response;
    if (!call->metadata) {
        call_drop(call);
        return;
    }
    WIRE_ARRAY(struct create_topic) wanted = {0};
    WIRE_FOREACH (t, q->Topics)
        *wire_add(call->memory, wanted) = (struct create_topic){.name = t->Name, .partitions = t->Count};
    const struct fault of_total = fault_of_total(call, wanted.items, wanted.n);
    call->pending = (unsigned)r->Results.n + 1;
    for (int32_t i = 0; i < r->Results.n; i++) {
        struct growth *g = arena_alloc(call->memory, sizeof *g);
        *g = (struct growth){.call = call, .asked = &q->Topics.items[i], .result = &r->Results.items[i]};
        g->fault = find_refusal(call, g->asked->Name, of_total);
        if (g->fault.error != KERR_NONE) {
            grown(call, g, 0, NULL);
            continue;
        }
        operation_run(call, g, plan, q->ValidateOnly, grown);
    }
    part_done(call);
}

void handle_create_partitions(struct call *call)
{
    const struct CreatePartitionsRequest *q = call->request;
    struct CreatePartitionsResponse *r = call->response;
    bool is_controller = call_is_for_controller(call);
    for (int32_t i = 0; i < q->Topics.n; i++) {
        topic_result *t = wire_add(call->memory, r->Results);
        t->Name = q->Topics.items[i].Name;
        t->ErrorCode = is_controller ? KERR_NONE : KERR_NOT_CONTROLLER;
        call_add_topic(call, t->Name);
        call_count(call, t->Name);
    }
    if (is_controller)
        call_metadata(call, /* all= */ false, create_partitions);
    else
        call_answer(call);
}
