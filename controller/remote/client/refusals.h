#pragma once
/*
 * Tells a request that a service has switched off from one that the user may not send.
 *
 * Confluent Cloud refuses some reads to everybody, with the error for a missing permission. The cluster also tells
 * which operations the user may perform. If those include the one that the request needs, the service does not offer
 * it. To callers, such a request then looks like one that the broker lacks.
 */
#include "controller/remote/client/request.h"

/* The cluster's last answer, which serves other refusals for a second. Zero it at first. */
struct permissions {
    int64_t expires_ms;
    int32_t operations; /* a bit for each AclOperation; 0 also if the cluster does not tell them */
};

/* Like request_wait(). A request that the cluster does not offer has no response, and fails with EOPNOTSUPP. After a
 * refusal, this may take another round trip. */
const void *request_wait_offered(Request *r, struct client *client, struct permissions *known);
/* Has that function taken the response away? */
bool request_is_withheld(const Request *r);
