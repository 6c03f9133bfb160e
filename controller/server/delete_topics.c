/* DeleteTopics (KafkaApis.handleDeleteTopicsRequest): what `mkdir admin/delete_topics/T` does. It returns when this
 * broker has forgotten the topics, which may be long before their logs are gone. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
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

static void delete_topics(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    struct DeleteTopicsResponse *r = call->response;
    if (!m) {
        call_drop(call);
        return;
    }
    call->pending = (unsigned)r->Responses.n + 1;
    for (int32_t i = 0; i < r->Responses.n; i++) {
        topic_result *t = &r->Responses.items[i];
        if (t->ErrorCode == KERR_NONE && !broker_metadata_find(m, t->Name))
            t->ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION;
        if (t->ErrorCode != KERR_NONE) {
            part_done(call);
            continue;
        }
        operation_run(call, t, plan, /* validate_only= */ false, marked);
    }
    part_done(call);
}

/* Topics that are named by their ids get their names here. */
static void find_names(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    struct DeleteTopicsResponse *r = call->response;
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; m && i < m->topics->len; i++) {
        const struct topic_metadata *t = &g_array_index(m->topics, struct topic_metadata, i);
        g_hash_table_insert(names, t->topic->id, t->topic->name);
    }
    for (int32_t i = 0; i < r->Responses.n; i++) {
        topic_result *t = &r->Responses.items[i];
        char id[23];
        if (t->Name)
            continue;
        uuid_to_text(t->TopicId.bytes, id);
        t->Name = call_text(call, g_hash_table_lookup(names, id));
        if (t->Name)
            call_add_topic(call, t->Name);
        else
            t->ErrorCode = KERR_UNKNOWN_TOPIC_ID;
    }
    delete_topics(call);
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
    bool by_id = false;
    for (int32_t i = 0; i < q->TopicNames.n; i++)
        add_result(call, q->TopicNames.items[i], NULL, refusal);
    for (int32_t i = 0; i < q->Topics.n; i++) {
        add_result(call, q->Topics.items[i].Name, &q->Topics.items[i].TopicId, refusal);
        by_id |= !q->Topics.items[i].Name;
    }
    if (refusal != KERR_NONE)
        call_answer(call);
    else
        call_metadata(call, by_id, by_id ? find_names : delete_topics);
}
