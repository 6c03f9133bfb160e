#include "controller/server/authenticator.h"
#include <errno.h>
#include <string.h>
#include "fs/base/clock.h"
#include "fs/net/scram.h"

enum { MAX_STEP_MS = 10000, REPORT_INTERVAL_MS = 60000 };

static uint64_t number_of(struct config_manager *m, const char *key)
{
    g_autofree char *text = config_manager_broker_value(m, key);
    return (uint64_t)g_ascii_strtoll(text, NULL, 10); /* Kafka's -1 for no limit becomes the highest number. */
}

static void resume(void *authenticator)
{
    struct authenticator *a = authenticator;
    struct connection *c = a->connection;
    if (a->state != LOGIN_UNCHECKED && a->broker_runs) {
        connection_set_limit(c, a->max_request);
        a->deadline_ms = monotonic_ms() + a->step_ms;
        a->waits_for_client = true;
        g_ptr_array_add(a->server->logins, a);
    }
    if (a->broker_runs)
        connection_resume(c);
    else
        connection_answer(c, NULL);
    connection_unref(c);
}

/* This runs on the engine thread, while the connection waits. */
static void read_settings(void *authenticator, const struct running_broker *b)
{
    struct authenticator *a = authenticator;
    const char *listener = connection_listener(a->connection);
    a->broker_runs = b != NULL;
    if (b && logins_mechanisms(b->configs, listener, connection_protocol(a->connection), a->mechanisms)) {
        a->jaas = g_strdup(logins_plain_jaas(b->configs, listener));
        a->max_request = MIN(number_of(b->configs, "sasl.server.max.receive.size"), MAX_REQUEST);
        a->step_ms = (int64_t)MIN(number_of(b->configs, "connections.max.idle.ms"), MAX_STEP_MS);
    } else if (b) {
        a->state = LOGIN_UNCHECKED;
    }
    network_post(a->server->network, resume, a);
}

struct authenticator *authenticator_new(void *server, struct connection *c)
{
    if (strcmp(connection_protocol(c), "PLAINTEXT") == 0)
        return NULL;
    struct authenticator *a = g_new0(struct authenticator, 1);
    *a = (struct authenticator){.server = server, .connection = connection_ref(c)};
    a->server->brokers.visit(a->server->brokers.ctx, connection_broker(c), read_settings, a);
    return a;
}

void authenticator_free(struct authenticator *a)
{
    g_ptr_array_remove_fast(a->server->logins, a);
    scram_free(a->scram);
    g_free(a->principal);
    g_free(a->jaas);
    g_free(a->client_id);
    g_free(a->user);
    g_free(a->credential);
    g_free(a);
}

static void close_late(struct server *s, const struct authenticator *a, int64_t now_ms)
{
    if (now_ms >= s->next_late_login_report_ms) {
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", connection_broker(a->connection));
        int32_t port;
        const char *host = connection_peer(a->connection, &port);
        journal_error(s->config.errors, ETIMEDOUT, path,
                "a client at %s port %d has not gone on with its login for %d ms; connection closed", host, port,
                (int)a->step_ms);
        s->next_late_login_report_ms = now_ms + REPORT_INTERVAL_MS;
    }
    connection_answer(a->connection, NULL);
}

int authenticator_tick(struct server *s)
{
    int next = -1;
    for (guint i = s->logins->len; i-- > 0;) {
        const struct authenticator *a = s->logins->pdata[i];
        int64_t now_ms = monotonic_ms(), left_ms = a->deadline_ms - now_ms;
        if (a->waits_for_client && left_ms <= 0)
            close_late(s, a, now_ms);
        else if (a->waits_for_client && (next < 0 || left_ms < next))
            next = (int)left_ms;
    }
    return next;
}

GByteArray *authenticator_wrap_token(const struct connection *c, const uint8_t *data, size_t len)
{
    const struct authenticator *a = connection_authenticator(c);
    if (!a || a->state != LOGIN_AUTHENTICATE || !a->has_raw_tokens)
        return NULL;
    const struct wire_message *m = &SaslAuthenticateRequest_message;
    GByteArray *out = g_byte_array_new();
    request_header_write(&(struct request_header){.key = m->number, .client_id = a->client_id, .request = m}, out);
    wire_encode(
            m, 0, &(struct SaslAuthenticateRequest){.AuthBytes = {.items = (int8_t *)data, .n = (int32_t)len}}, out);
    return out;
}

void authenticator_identify(struct call *call)
{
    struct authenticator *a = connection_authenticator(call->connection);
    call->is_unchecked = a && a->state == LOGIN_UNCHECKED;
    call->principal = a && !call->is_unchecked ? a->principal : ANONYMOUS;
    if (a)
        a->waits_for_client = false;
}

struct authenticator *authenticator_unfinished(const struct call *call)
{
    struct authenticator *a = connection_authenticator(call->connection);
    return a && a->state < LOGIN_DONE ? a : NULL;
}

const char *authenticator_refusal(const struct call *call)
{
    const struct authenticator *a = authenticator_unfinished(call);
    int16_t key = call->header.key;
    if (!a || key == SaslHandshakeRequest_message.number ||
            (key == ApiVersionsRequest_message.number && a->state == LOGIN_VERSIONS) ||
            (key == SaslAuthenticateRequest_message.number && a->state == LOGIN_AUTHENTICATE))
        return NULL;
    return a->state == LOGIN_AUTHENTICATE ? "the login must go on with SaslAuthenticate"
                                          : "this listener requires a login, with security.protocol=SASL_PLAINTEXT";
}

GByteArray *authenticator_respond(const struct call *call, enum kafka_error error, GByteArray *response)
{
    struct authenticator *a = connection_authenticator(call->connection);
    if (!a || !g_ptr_array_find(a->server->logins, a, NULL))
        return response;
    bool is_about_versions = call->header.key == ApiVersionsRequest_message.number;
    a->waits_for_client = true;
    if (error == KERR_NONE)
        a->deadline_ms = monotonic_ms() + a->step_ms;
    if (error == KERR_NONE && is_about_versions)
        a->state = LOGIN_HANDSHAKE;
    if (error != KERR_NONE && !is_about_versions)
        connection_end_after_response(call->connection);
    if (error == KERR_NONE && a->state == LOGIN_DONE)
        g_ptr_array_remove_fast(a->server->logins, a);
    if (!a->has_raw_tokens || call->header.key != SaslAuthenticateRequest_message.number)
        return response;
    const struct SaslAuthenticateResponse *r = call->response;
    g_byte_array_unref(response);
    if (error != KERR_NONE) /* A raw token has no room for an error. */
        return NULL;
    return g_byte_array_append(g_byte_array_new(), (const uint8_t *)r->AuthBytes.items, (guint)r->AuthBytes.n);
}

void authenticator_finish(struct call *call, const char *user)
{
    struct authenticator *a = connection_authenticator(call->connection);
    a->state = LOGIN_DONE;
    call->principal = a->principal = g_strconcat("User:", user, NULL);
    connection_set_limit(call->connection, MAX_REQUEST);
}
