/* DeleteTopics (KafkaApis.handleDeleteTopicsRequest): what `mkdir admin/delete_topics/T` does. It returns when this
 * broker has forgotten the topics, which may be long before their logs are gone. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/operation.h"
#include "controller/server/waiting.h"
#include "fs/tree/path.h"

typedef struct DeleteTopicsResponse_DeletableTopicResult topic_result;

static bool all_forgotten(const struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct DeleteTopicsResponse *r = call->response;
    for (int32_t i = 0; i < r->Responses.n; i++)
        if (r->Responses.items[i].ErrorCode == KERR_NONE && broker_metadata_find(m, r->Responses.items[i].Name))
            return false;
    return true;
}

static void answer(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct DeleteTopicsRequest *q = call->request;
    struct DeleteTopicsResponse *r = call->response;
    for (int32_t i = 0; i < r->Responses.n; i++) {
        topic_result *t = &r->Responses.items[i];
        if (t->ErrorCode == KERR_NONE && (!m || q->TimeoutMs <= 0 || broker_metadata_find(m, t->Name)))
            t->ErrorCode = KERR_REQUEST_TIMED_OUT;
    }
    call_answer(call);
}

static void part_done(struct call *call)
{
    const struct DeleteTopicsRequest *q = call->request;
    if (--call->pending == 0)
        wait_for_metadata(call, q->TimeoutMs, all_forgotten, answer);
}

/* A topic that is marked already is waited for like the others. */
static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const topic_result *t = about;
    g_autoptr(Bytes) empty = bytes_new("", 0);
    if (lookup_topic_is_marked(admin->mirror, t->Name))
        ret->type = PLAN_NOTHING;
    else
        admin_delete_topics(admin, &(struct delete_topics){.names = &t->Name, .n = 1, .marker = empty}, ret);
}

static void marked(struct call *call, void *about, int err, const char *why)
{
    topic_result *t = about;
    if (err != 0) {
        t->ErrorCode = err == ENOENT ? KERR_UNKNOWN_TOPIC_OR_PARTITION : KERR_UNKNOWN_SERVER_ERROR;
        t->ErrorMessage = call_text(call, why);
    }
    part_done(call);
}

static enum kafka_error why_not_deletable(struct call *call, topic_result *t)
{
    if (t->Name && topic_id_is_set(&t->TopicId) &&
            !gate_allows(call, OPERATION_DESCRIBE, ACL_RESOURCE_TOPIC, t->Name)) {
        t->Name = NULL; /* The response must not reveal it. */
        return KERR_TOPIC_AUTHORIZATION_FAILED;
    }
    enum kafka_error error = t->Name ? gate_topic(call, OPERATION_DELETE, t->Name) : KERR_UNKNOWN_TOPIC_ID;
    return error != KERR_NONE || broker_metadata_find(call->metadata, t->Name) ? error
                                                                               : KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

/* The results are in the order of the request's subjects, which have the names of the topics that came as ids. */
static void delete_topics(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    struct DeleteTopicsResponse *r = call->response;
    if (!m) {
        call_drop(call);
        return;
    }
    subjects_resolve(call);
    call->pending = (unsigned)r->Responses.n + 1;
    for (int32_t i = 0; i < r->Responses.n; i++) {
        topic_result *t = &r->Responses.items[i];
        t->Name = call->subjects.all.items[i].name;
        t->ErrorCode = (int16_t)why_not_deletable(call, t);
        if (t->ErrorCode != KERR_NONE) {
            part_done(call);
            continue;
        }
        call_add_topic(call, t->Name);
        operation_run(call, t, plan, /* validate_only= */ false, marked);
    }
    part_done(call);
}

static void add_result(struct call *call, const char *name, const struct wire_uuid *id, enum kafka_error error)
{
    struct DeleteTopicsResponse *r = call->response;
    topic_result *t = wire_add(call->memory, r->Responses);
    t->Name = name;
    if (id)
        t->TopicId = *id;
    t->ErrorCode = (int16_t)error;
    if (name)
        call_add_topic(call, name);
}

/* What keeps this broker from deleting any topic. */
static enum kafka_error find_refusal(const struct call *call)
{
    const struct brokers_port *brokers = &call->server->brokers;
    g_autofree char *enabled =
            brokers->file_value(brokers->ctx, connection_broker(call->connection), "delete.topic.enable");
    if (!call_is_for_controller(call))
        return KERR_NOT_CONTROLLER;
    if (enabled && g_ascii_strcasecmp(enabled, "false") == 0)
        return call->header.version < 3 ? KERR_INVALID_REQUEST : KERR_TOPIC_DELETION_DISABLED;
    const struct DeleteTopicsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        if (t->Name && topic_id_is_set(&t->TopicId))
            return KERR_INVALID_REQUEST;
    return KERR_NONE;
}

void handle_delete_topics(struct call *call)
{
    const struct DeleteTopicsRequest *q = call->request;
    enum kafka_error refusal = find_refusal(call);
    for (int32_t i = 0; i < q->TopicNames.n; i++)
        add_result(call, q->TopicNames.items[i], NULL, refusal);
    for (int32_t i = 0; i < q->Topics.n; i++)
        add_result(call, q->Topics.items[i].Name, &q->Topics.items[i].TopicId, refusal);
    if (refusal != KERR_NONE)
        call_answer(call);
    else
        call_metadata(call, call->subjects.has_ids, delete_topics);
}
