#pragma once
/* The certificates that are about to expire, as new connections see them. Without TLS, these functions do nothing. */
#include "controller/admin/readers/inventory.h"

struct expiring_certificate {
    int32_t broker;          /* -1 for the client's own */
    const char *name;        /* its subject, such as "CN=broker"; empty if only `unconfirmed` is to be reported */
    int64_t not_after_ms;    /* may be in the past */
    const char *unconfirmed; /* why no new handshake could confirm it, or NULL */
};
typedef WIRE_ARRAY(struct expiring_certificate) expiring_certificates;

/* Begins the handshakes that find_expiring_certificates() will need, so that they overlap the query's requests. Call it
 * as soon as `q->metadata` lists the brokers. Does not wait. */
void begin_certificate_checks(struct query *q);
/* Returns at most one for each broker, in their order, and then at most one for the client. Call it after the brokers
 * in `v` were asked something (v->brokers[].responds is set). Does not fail the query. */
expiring_certificates find_expiring_certificates(struct query *q, const struct inventory *v, int64_t now_ms);
