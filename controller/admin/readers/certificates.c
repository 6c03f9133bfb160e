#include "controller/admin/readers/certificates.h"

#include "controller/remote/client/handshakes.h"
#include "fs/base/clock.h"

static bool uses_tls(const struct query *q)
{
    return q->kind.remote_brokers && client_uses_tls(q->readers->config.client);
}

void begin_certificate_checks(struct query *q)
{
    g_autoptr(GArray) brokers = uses_tls(q) ? query_brokers(q) : NULL;
    for (guint k = 0; brokers && k < brokers->len; k++) {
        Request *r = request_new_handshake(&(struct handshake_request){HANDSHAKE_IF_OPEN, q->began_ms, wall_time_ms()});
        request_detach(r); /* The query must not wait for a broker that turns out to be silent. */
        request_send_to_known(r, q->readers->config.client, q->tree, q->metadata, g_array_index(brokers, int32_t, k));
    }
}

static struct expiring_certificate describe(
        struct query *q, int32_t broker, const struct certificate *c, const char *unconfirmed)
{
    return (struct expiring_certificate){.broker = broker,
            .name = query_format(q, "%s", c->name),
            .not_after_ms = c->not_after_ms,
            .unconfirmed = unconfirmed ? query_format(q, "%s", unconfirmed) : NULL};
}

expiring_certificates find_expiring_certificates(struct query *q, const struct inventory *v, int64_t now_ms)
{
    expiring_certificates found = {0};
    if (!uses_tls(q))
        return found;
    g_autoptr(GPtrArray) requests = request_list_new();
    WIRE_FOREACH (b, v->brokers) {
        /* An expired certificate may be why a broker does not respond. The failed connection has then shown it. */
        enum handshake_mode mode = b->responds ? HANDSHAKE_ALWAYS : HANDSHAKE_NEVER;
        Request *r = request_new_handshake(&(struct handshake_request){mode, q->began_ms, now_ms});
        g_ptr_array_add(requests, r);
        request_send_to_known(r, q->readers->config.client, q->tree, q->metadata, b->id);
    }
    const struct certificate *own = NULL;
    for (guint k = 0; k < requests->len; k++) {
        const struct broker_info *b = &v->brokers.items[k];
        const struct handshake_response *seen = request_wait(requests->pdata[k]);
        if (!seen || (seen->unconfirmed && !b->responds))
            continue;
        if (*seen->server.name || seen->unconfirmed)
            *wire_add(q->memory, found) = describe(q, b->id, &seen->server, seen->unconfirmed);
        if (*seen->own.name && (!own || seen->own.not_after_ms < own->not_after_ms))
            own = &seen->own;
    }
    if (own)
        *wire_add(q->memory, found) = describe(q, -1, own, NULL);
    return found;
}
