#pragma once
/* Sending a change, or its validation. These functions block. */
#include "controller/remote/client/results.h"
#include "fs/base/clock.h"

enum {
    TO_CONTROLLER = -1,
    MIN_WRITE_MS = 2000, /* a write with less time left would only have an unknown outcome */
};

struct route {
    struct client *client;
    struct mirror *tree;
    int32_t broker;                /* or TO_CONTROLLER */
    int32_t forwarder;             /* on KRaft any broker forwards to the controller; this one is preferred */
    int64_t began_ms, deadline_ms; /* of the write, as monotonic_ms(); the first may be 0 */
};

/* Opens or tries the connection that a change will take, while the write is still reading. Does not wait. */
void route_prepare(const struct route *route);
/* Sends the request and waits. It is sent again only while every result says that nothing was done yet. NULL as for
 * request_await_response(); `question.sent` then tells whether the broker may have got it. */
const void *request_call(Request *r, const struct route *route);
/* Its two halves, so that several requests can be under way. The first does not wait. */
void request_begin_call(Request *r, const struct route *route);
const void *request_end_call(Request *r, const struct route *route);
/* Returns the throttle time of the response, or 0 if there is none. */
int32_t request_throttle_ms(const Request *r);
/* Waits for the throttle time of the response. False at once if no time would be left to send a request after it. */
bool request_outwait_throttle(const Request *r, int64_t deadline_ms);
