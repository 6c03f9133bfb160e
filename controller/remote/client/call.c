#include "controller/remote/client/call.h"

#include "controller/remote/client/messages.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/znodes.h"
#include "fs/base/clock.h"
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

int32_t request_throttle_ms(const Request *r)
{
    int32_t ms = 0;
    if (r->response)
        wire_get(wire_find(&kafka_responses, r->question.request->number)->body, r->response, "ThrottleTimeMs",
                WIRE_INT32, &ms);
    return ms;
}

bool request_outwait_throttle(const Request *r, int64_t deadline_ms)
{
    int32_t ms = request_throttle_ms(r);
    return pause_for(MAX(ms, PAUSE_MS), deadline_ms);
}

/* `listed`: the Metadata of a broker that has denied being the controller; NULL: none has. */
static int32_t addressee(const struct route *route, const struct MetadataResponse *listed)
{
    if (route->broker != TO_CONTROLLER)
        return route->broker;
    if (listed)
        WIRE_FOREACH (b, listed->Brokers)
            if (b->NodeId == listed->ControllerId)
                return b->NodeId;
    return find_controller(route);
}

static void send_once(Request *r, const struct route *route, const struct MetadataResponse *listed)
{
    int64_t left_ms = route->deadline_ms - monotonic_ms();
    int32_t broker = addressee(route, listed);
    r->response = NULL;
    r->question.sent = false;
    g_clear_pointer(&r->why, g_free);
    if (r->question.writes && left_ms < MIN_WRITE_MS) {
        r->err = explain(ETIMEDOUT, &r->why, "earlier requests used up the timeout of %s", r->question.request->name);
    } else if (broker < 0) {
        r->err = explain(ETIMEDOUT, &r->why, "no broker is running");
    } else {
        r->question.channel = CHANNEL_ADMIN;
        r->question.began_ms = route->began_ms;
        r->question.fixed_timeout = true;
        r->question.timeout_ms = (int)MAX(left_ms, 1);
        request_send_to_known(r, route->client, route->tree, listed, broker);
    }
}

/* The tree may not have the new controller yet, and some servers look like KRaft but forward nothing. Java's client
 * always uses the controller that Metadata names. */
static Request *ask_for_controller(const struct route *route, int32_t refuser, const struct MetadataResponse *listed)
{
    Request *r = metadata_request();
    struct route same = *route;
    same.broker = refuser;
    send_once(r, &same, listed);
    request_await_response(r);
    return r;
}

void route_prepare(const struct route *route)
{
    Request *r = metadata_request();
    r->question.channel = CHANNEL_ADMIN;
    r->question.timeout_ms = CLIENT_SILENCE_MS; /* a slow broker must not count as silent for the change */
    request_detach(r);
    request_send_to(r, route->client, route->tree, addressee(route, NULL));
}

void request_begin_call(Request *r, const struct route *route)
{
    send_once(r, route, NULL);
}

const void *request_end_call(Request *r, const struct route *route)
{
    g_autoptr(GPtrArray) lookups = request_list_new();
    const struct MetadataResponse *listed = NULL;
    int64_t elected_ms = monotonic_ms() + ELECTION_MS;
    while (request_await_response(r)) {
        int code = why_not_yet(r);
        if (code == KERR_NOT_CONTROLLER && monotonic_ms() < elected_ms && pause_for(PAUSE_MS, route->deadline_ms)) {
            Request *lookup = ask_for_controller(route, r->broker, listed);
            g_ptr_array_add(lookups, lookup);
            listed = lookup->response;
            if (listed && listed->ControllerId == r->broker) /* it knows no successor, but the tree may */
                listed = NULL;
        } else if (code != KERR_THROTTLING_QUOTA_EXCEEDED || !request_outwait_throttle(r, route->deadline_ms)) {
            break;
        }
        send_once(r, route, listed);
    }
    return r->response;
}

const void *request_call(Request *r, const struct route *route)
{
    request_begin_call(r, route);
    return request_end_call(r, route);
}
