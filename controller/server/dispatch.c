#include "controller/server/dispatch.h"

#include "controller/brokers/faults/request_log.h"
#include "controller/server/apis.h"
#include "controller/server/failures.h"
#include "controller/server/gate.h"
#include "controller/server/login.h"
#include "fs/base/clock.h"

/* As in Kafka, a waiting request is carried out even if its client has left. Beyond this number it is dropped, because
 * a client that retries could otherwise fill the memory. */
enum { MAX_STALLED = 1000 };
enum { USUAL_RESPONSE = 512 };

/* ---- the end of a call ---- */

static void log_call(const struct call *call, const char *result)
{
    g_autoptr(GString) details = g_string_new(NULL);
    size_t n = 0;
    WIRE_FOREACH (subject, call->subjects.all)
        if (subject->name && n++ < MAX_LOGGED_NAMES)
            request_log_detail(details, subject->kind, subject->name);
    request_log_more(details, n);
    if (call->subjects.is_validation)
        request_log_detail(details, "validate-only", NULL);
    if (call->fault)
        request_log_detail(details, "fault", NULL);
    if (call->access.denials)
        g_string_append(details, call->access.denials->str);
    int16_t key = call->header.key;
    request_log_add(call->server->config.requests,
            &(struct logged_request){connection_broker(call->connection), call->header.client_id, call->principal,
                    key >= 0 && key < N_API_KEYS ? kafka_api_names[key] : "-", result, details});
}

void call_drop(struct call *call)
{
    log_call(call, RESULT_DROPPED);
    connection_answer(call->connection, NULL);
    call_free(call);
}

static void respond(struct call *call)
{
    const FaultLine *fault = call->fault;
    if (call->error != KERR_NONE)
        failures_put(call, call->error, NULL, NULL);
    if (fault && fault->effect == FAULT_ERROR)
        failures_put(call, fault->error, fault->topic, fault->group);
    GByteArray *out = g_byte_array_sized_new(USUAL_RESPONSE);
    response_header_write(&call->header, out);
    enum kafka_error error = wire_encode(call->header.response, call->header.version, call->response, out);
    log_call(call, error == KERR_NONE ? RESULT_OK : kafka_error_name(error));
    connection_answer(call->connection, login_respond(call, error, out));
    call_free(call);
}

/* ---- faults ---- */

/* Runs `then` unless the fault drops the call, and not before its wait has ended. */
static void suffer(struct call *call, bool is_applied, void (*then)(struct call *call))
{
    const FaultLine *fault = call->fault;
    if (!fault || fault->is_applied != is_applied || fault->effect == FAULT_ERROR) {
        then(call);
    } else if (fault->effect == FAULT_DROP) {
        call_drop(call);
    } else {
        call->deadline_ms = monotonic_ms() + fault->delay_ms + 1; /* The clock rounds down. */
        call->then = then;
        g_ptr_array_add(call->server->stalled, call);
    }
}

void call_answer(struct call *call)
{
    suffer(call, /* is_applied= */ true, respond);
}

void call_part_done(struct call *call)
{
    if (--call->pending == 0)
        call_answer(call);
}

/* `.state/settled` waits for the call from now on. The change of the faults still holds its own generation. */
static void release(struct call *call)
{
    struct settle *settle = call->server->config.settle;
    call->released_in = settle_hold_oldest(settle);
    settle_hold(settle, settle_background(call->released_in));
    settle_release(settle, call->released_in);
}

int dispatch_tick(struct server *s)
{
    int64_t next = -1;
    for (guint i = 0; i < s->stalled->len; i++) {
        struct call *call = s->stalled->pdata[i];
        bool is_held = call->fault->effect == FAULT_HOLD;
        bool is_lost = !connection_is_served(call->connection) ||
                       (s->stalled->len > MAX_STALLED && !connection_is_open(call->connection));
        int64_t left = call->deadline_ms - monotonic_ms();
        if (is_lost || (is_held ? !faults_have(s->config.faults, call->fault) : left <= 0)) {
            g_ptr_array_remove_index(s->stalled, i);
            if (is_held)
                release(call);
            (is_lost ? call_drop : call->then)(call);
            return 0; /* That may have changed the list, or have ended the last connection of a server that stops. */
        }
        if (!is_held && (next < 0 || left < next))
            next = left;
    }
    return (int)MIN(next, INT32_MAX);
}

static void carry_out(struct call *call)
{
    gate_begin(call);
    if (call->error != KERR_NONE && failures_need_no_results(call))
        call_answer(call);
    else
        call->api->handle(call);
}

static void meet_faults(struct call *call)
{
    subjects_resolve(call);
    g_autoptr(GPtrArray) topics = subjects_names(call, KIND_TOPIC), groups = subjects_names(call, KIND_GROUP);
    bool is_metadata = call->header.request == &MetadataRequest_message;
    g_autoptr(GPtrArray) all = is_metadata && subjects_are_all_topics(call)
                                       ? mirror_children(call->server->config.mirror, "/brokers/topics")
                                       : NULL;
    call->fault = faults_meet(
            call->server->config.faults, &(struct fault_question){.request = kafka_api_names[call->header.key],
                                                 .client = call->header.client_id ? call->header.client_id : "",
                                                 .broker = connection_broker(call->connection),
                                                 .topics = topics,
                                                 .groups = groups,
                                                 .described = is_metadata && !all ? topics : all});
    suffer(call, /* is_applied= */ false, carry_out);
}

void dispatch_begin(struct call *call)
{
    subjects_collect(call);
    if (faults_are_empty(call->server->config.faults))
        carry_out(call);
    else if (call->subjects.has_ids)
        call_metadata(call, /* all= */ true, meet_faults);
    else
        meet_faults(call);
}
