#include "controller/client/call.h"

#include "controller/client/messages.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/znodes.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

enum { PAUSE_MS = 100, ELECTION_MS = 5000 };

/* Any running broker stands in for one that is not. */
static int32_t find_controller(const struct route *route)
{
    int32_t wanted = route->forwarder, lowest = -1;
    struct bytes *data = NULL;
    if (!mirror_exists(route->tree, DIALECT_KRAFT) && mirror_get(route->tree, "/controller", &data, NULL) == ZOK)
        controller_znode_decode(data, &wanted, NULL);
    bytes_unref(data);
    g_autoptr(GPtrArray) names = mirror_children(route->tree, "/brokers/ids");
    for (guint i = 0; names && i < names->len; i++) {
        int32_t id;
        if (!path_number(names->pdata[i], &id))
            continue;
        if (id == wanted)
            return id;
        lowest = lowest < 0 ? id : MIN(lowest, id);
    }
    return lowest;
}

/* The error that allows the whole request to be repeated, or KERR_NONE. */
static int why_not_yet(const Request *r)
{
    g_autoptr(GArray) results = request_results(r);
    int code = KERR_NONE;
    for (guint i = 0; i < results->len; i++) {
        code = g_array_index(results, struct result, i).code;
        if (error_meaning(code).effect != EFFECT_NOT_YET)
            return KERR_NONE;
    }
    return code;
}

static bool pause_for(int64_t ms, int64_t deadline_ms)
{
    if (monotonic_ms() + ms + 2L * MIN_WRITE_MS > deadline_ms)
        return false;
    g_usleep((gulong)ms * 1000);
    return true;
}

bool request_outwait_throttle(const Request *r, int64_t deadline_ms)
{
    int32_t ms = 0;
    wire_get(wire_find(&kafka_responses, r->question.request->number)->body, r->response, "ThrottleTimeMs", WIRE_INT32,
            &ms);
    return pause_for(MAX(ms, PAUSE_MS), deadline_ms);
}

static const void *call_once(Request *r, const struct route *route)
{
    int64_t left_ms = route->deadline_ms - monotonic_ms();
    int32_t broker = route->broker == TO_CONTROLLER ? find_controller(route) : route->broker;
    r->response = NULL;
    r->question.sent = false;
    g_clear_pointer(&r->why, g_free);
    if (r->question.writes && left_ms < MIN_WRITE_MS) {
        r->err = explain(ETIMEDOUT, &r->why, "earlier requests used up the timeout of %s", r->question.request->name);
    } else if (broker < 0) {
        r->err = explain(ETIMEDOUT, &r->why, "no broker is running");
    } else {
        r->question.channel = CHANNEL_ADMIN;
        r->question.fixed_timeout = true;
        r->question.timeout_ms = (int)MAX(left_ms, 1);
        request_send_to(r, route->client, route->tree, broker);
    }
    return request_await_response(r);
}

/* Some servers look like KRaft but forward nothing. Java's client always uses the controller that Metadata names. */
static void follow_metadata(struct route *route, int32_t refuser)
{
    g_autoptr(Request) r = metadata_request();
    struct route same = *route;
    same.broker = refuser;
    const struct MetadataResponse *m = mirror_exists(route->tree, DIALECT_KRAFT) ? call_once(r, &same) : NULL;
    if (m && m->ControllerId >= 0)
        route->forwarder = m->ControllerId;
}

const void *request_call(Request *r, const struct route *given)
{
    struct route route = *given;
    int64_t elected_ms = monotonic_ms() + ELECTION_MS;
    while (call_once(r, &route)) {
        int code = why_not_yet(r);
        if (code == KERR_NOT_CONTROLLER && monotonic_ms() < elected_ms && pause_for(PAUSE_MS, route.deadline_ms)) {
            route.refresh(route.ctx);
            follow_metadata(&route, r->broker);
        } else if (code != KERR_THROTTLING_QUOTA_EXCEEDED || !request_outwait_throttle(r, route.deadline_ms)) {
            break;
        }
    }
    return r->response;
}
