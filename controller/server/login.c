#include "controller/server/login.h"
#include "fs/base/clock.h"

GByteArray *login_wrap_token(struct connection *c, const uint8_t *data, size_t len)
{
    if (!connection_login(c)->has_raw_tokens || connection_login(c)->deadline_ms == 0)
        return NULL;
    const struct wire_message *m = &SaslAuthenticateRequest_message;
    const struct SaslAuthenticateRequest body = {.AuthBytes = {.items = (int8_t *)data, .n = (int32_t)len}};
    GByteArray *out = g_byte_array_new();
    request_header_write(&(struct request_header){.key = m->number, .request = m}, out);
    wire_encode(m, 0, &body, out);
    return out;
}

GByteArray *login_respond(const struct call *call, enum kafka_error error, GByteArray *response)
{
    struct login *l = connection_login(call->connection);
    if (l->deadline_ms == 0)
        return response;
    bool is_about_versions = call->header.key == ApiVersionsRequest_message.number;
    l->has_failed = error != KERR_NONE && !is_about_versions;
    if (error == KERR_NONE) {
        l->has_versions |= is_about_versions;
        l->deadline_ms = l->principal ? 0 : monotonic_ms() + LOGIN_STEP_MS;
    }
    if (!l->has_raw_tokens || call->header.key != SaslAuthenticateRequest_message.number)
        return response;
    const struct SaslAuthenticateResponse *r = call->response;
    g_byte_array_unref(response);
    if (l->has_failed) /* A raw token has no room for an error. */
        return NULL;
    return g_byte_array_append(g_byte_array_new(), (const uint8_t *)r->AuthBytes.items, (guint)r->AuthBytes.n);
}
