#include "controller/remote/client/greeting.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/node_check.h"
#include "controller/kafka/requests.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"

/* The first version of ApiVersions that names the client's software. */
#define VERSIONS_VERSION 3
/* A request needs time to reach the broker before the session ends. */
#define SESSION_MARGIN_MS 30000
/* The error code of a SaslHandshake at a listener without SASL. */

int greeting_version(const struct greeting *g, const struct wire_message *request, int min)
{
    struct wire_versions theirs = g->versions[request->number];
    int version = MIN(theirs.last, request->versions.last);
    return version >= MAX(MAX(theirs.first, request->versions.first), min) ? version : -1;
}

static void ask(struct greeting *g, const struct wire_message *request, int version, const void *body)
{
    g->request = version >= 0 ? request : NULL;
    g->version = version;
    g->body = body;
}

/* ---- the cluster id: an address may lead to another cluster by now ---- */

void greeting_ask_cluster(struct greeting *g)
{
    static const struct MetadataRequest no_topics = {0};
    static const struct DescribeClusterRequest brokers = {.EndpointType = 1};
    ask(g, &MetadataRequest_message, greeting_version(g, &MetadataRequest_message, /* has the id */ 2), &no_topics);
    if (!g->request)
        ask(g, &DescribeClusterRequest_message, greeting_version(g, &DescribeClusterRequest_message, 0), &brokers);
}

static int take_cluster(struct greeting *g, const char *id)
{
    g_free(g->cluster_id);
    g->cluster_id = id && *id ? g_strdup(id) : NULL;
    g->request = NULL;
    return 0;
}

/* ---- SASL ---- */

/* Takes `message`. */
static void authenticate(struct greeting *g, struct bytes *message)
{
    struct SaslAuthenticateRequest *body = wire_new(g->memory, &SaslAuthenticateRequest_message);
    body->AuthBytes.items = (int8_t *)arena_text(g->memory, message->data, message->len);
    body->AuthBytes.n = (int32_t)message->len;
    ask(g, &SaslAuthenticateRequest_message, greeting_version(g, &SaslAuthenticateRequest_message, 0), body);
    g->login_ms = monotonic_ms();
    bytes_unref(message);
}

static int refuse_sasl(const struct security *s, char **ret_why)
{
    return explain(
            EACCES, ret_why, "the listener does not use SASL: set security.protocol=%s", s->tls ? "SSL" : "PLAINTEXT");
}

static int refuse_mechanism(const struct security *s, const struct SaslHandshakeResponse *r, char **ret_why)
{
    if (r->ErrorCode == KERR_ILLEGAL_SASL_STATE)
        return refuse_sasl(s, ret_why);
    g_autoptr(GString) offered = g_string_new(NULL);
    for (int32_t i = 0; i < r->Mechanisms.n; i++)
        g_string_append_printf(offered, "%s%s", i > 0 ? ", " : "", r->Mechanisms.items[i]);
    return explain(
            EACCES, ret_why, "the listener does not offer sasl.mechanism=%s, only %s", s->mechanism, offered->str);
}

static int take_handshake(struct greeting *g, const struct SaslHandshakeResponse *r, char **ret_why)
{
    const struct security *s = g->security;
    struct bytes *first = NULL;
    if (r->ErrorCode != KERR_NONE)
        return refuse_mechanism(s, r, ret_why);
    if (g->token) { /* RFC 7628; libsasl2 lacks it */
        g_autofree char *text = g_strconcat("n,,\001auth=Bearer ", g->token, s->extensions->str, "\001\001", NULL);
        first = bytes_from_string(text);
    } else if (!(g->talk = sasl_talk_begin(s->login, s->service, g->host, &first, ret_why))) {
        return EACCES;
    }
    authenticate(g, first);
    return 0;
}

static int refuse_login(const struct greeting *g, const char *reason, char **ret_why)
{
    g_autofree char *line = token_redact(reason, g->token);
    const char *suspect = g->token                                        ? token_description(g->security->tokens)
                          : strcmp(g->security->mechanism, "GSSAPI") == 0 ? "the Kerberos principal"
                          : sasl_login_is_token(g->security->login)       ? "the delegation token's id, HMAC and expiry"
                                                                          : "the user name and password";
    token_expire(g->security->tokens, g->token, 0);
    return explain(EACCES, ret_why, "the broker rejected the login: %s; check %s", line, suspect);
}

static void logged_in(struct greeting *g, int64_t lifetime_ms)
{
    if (lifetime_ms != 0) { /* negative: the token has just expired */
        lifetime_ms = CLAMP(lifetime_ms, 0, INT64_MAX / 2);
        g->renew_ms = g->login_ms + lifetime_ms - MIN(lifetime_ms / 2, SESSION_MARGIN_MS);
        token_expire(g->security->tokens, g->token, g->renew_ms);
    }
    greeting_ask_cluster(g);
}

static int take_challenge(struct greeting *g, const struct SaslAuthenticateResponse *r, char **ret_why)
{
    if (r->ErrorCode != KERR_NONE)
        return refuse_login(g, r->ErrorMessage ? r->ErrorMessage : kafka_error_name(r->ErrorCode), ret_why);
    g_autofree char *why = NULL;
    struct bytes *challenge = bytes_new(r->AuthBytes.items, (size_t)MAX(r->AuthBytes.n, 0)), *next = NULL;
    int err = 0;
    if (g->token && challenge->len > 0) /* OAUTHBEARER's only challenge is an error */
        err = refuse_login(g, challenge->data, ret_why);
    else if (g->talk && sasl_talk_next(g->talk, challenge, &next, &why) < 0)
        err = refuse_login(g, why, ret_why);
    else if (next)
        authenticate(g, next);
    else
        logged_in(g, r->SessionLifetimeMs);
    bytes_unref(challenge);
    return err;
}

static int ask_handshake(struct greeting *g, char **ret_why)
{
    struct wire_versions handshake = g->versions[SaslHandshakeRequest_message.number];
    if (handshake.first > handshake.last) /* Every Kafka offers the request, but a hosted broker does not. */
        return refuse_sasl(g->security, ret_why);
    if (greeting_version(g, &SaslAuthenticateRequest_message, 0) < 0)
        return explain(
                EOPNOTSUPP, ret_why, "the broker does not support SaslAuthenticate, which needs Kafka 1.0 or later");
    struct SaslHandshakeRequest *body = wire_new(g->memory, &SaslHandshakeRequest_message);
    body->Mechanism = g->security->mechanism;
    ask(g, &SaslHandshakeRequest_message, 1, body);
    return 0;
}

/* ---- versions ---- */

void greeting_begin(struct greeting *g)
{
    static const struct ApiVersionsRequest body = {
            .ClientSoftwareName = "kafkafs", .ClientSoftwareVersion = KAFKAFS_VERSION};
    ask(g, &ApiVersionsRequest_message, VERSIONS_VERSION, &body);
}

/* Returns whether the cluster may have a KRaft node from before Kafka 3.3. Only KRaft offers DescribeQuorum, and 3.3
 * added its version 1. A newer broker offers that version until it has connected to an old controller, but the
 * metadata.version stays low until all controllers are upgraded. ApiVersions needs no permission. */
static bool may_be_early_kraft(const struct greeting *g, const struct ApiVersionsResponse *r)
{
    enum { IBP_3_3_IV0 = 4 }; /* MetadataVersion.featureLevel() */
    WIRE_FOREACH (feature, r->FinalizedFeatures)
        if (strcmp(feature->Name, "metadata.version") == 0 && feature->MaxVersionLevel < IBP_3_3_IV0)
            return true;
    return greeting_version(g, &DescribeQuorumRequest_message, 0) == 0;
}

static int take_versions(struct greeting *g, const struct ApiVersionsResponse *r, char **ret_why)
{
    if (!r || r->ErrorCode != KERR_NONE)
        return explain(EPROTO, ret_why, GREETING_NOT_KAFKA);
    for (int i = 0; i < GREETING_MAX_KEY; i++)
        g->versions[i] = (struct wire_versions){1, 0};
    for (int32_t i = 0; i < r->ApiKeys.n; i++) {
        const struct ApiVersionsResponse_ApiVersion *v = &r->ApiKeys.items[i];
        if (v->ApiKey >= 0 && v->ApiKey < GREETING_MAX_KEY)
            g->versions[v->ApiKey] =
                    (struct wire_versions){(int8_t)CLAMP(v->MinVersion, 0, 127), (int8_t)CLAMP(v->MaxVersion, -1, 127)};
    }
    g->may_ignore_validate_only = may_be_early_kraft(g, r);
    if (g->security->mechanism)
        return ask_handshake(g, ret_why);
    greeting_ask_cluster(g);
    return 0;
}

/* ---- all steps ---- */

int greeting_take(struct greeting *g, struct wire_reader *in, const void **ret, char **ret_why)
{
    const struct wire_message *type = wire_find(&kafka_responses, g->request->number);
    struct wire_reader ahead = *in;
    if (type == &ApiVersionsResponse_message && g->version > 0 && !g->node.running &&
            wire_read_int(&ahead, 2) == KERR_UNSUPPORTED_VERSION) {
        g->version = 0;
        return 0;
    }
    arena_clear(g->memory);
    const void *response = *ret = wire_decode(type, g->version, in, g->memory);
    if (g->node.running) {
        node_check_take(g, response);
        return 0;
    }
    if (type == &ApiVersionsResponse_message)
        return take_versions(g, response, ret_why);
    if (!response)
        return explain(EPROTO, ret_why, "malformed %s: %s", type->name, in->why);
    if (type == &SaslHandshakeResponse_message)
        return take_handshake(g, response, ret_why);
    if (type == &SaslAuthenticateResponse_message)
        return take_challenge(g, response, ret_why);
    if (type == &MetadataResponse_message) {
        const struct MetadataResponse *m = response;
        g->uninformed = m->Brokers.n <= 0;
        g_clear_pointer(&g->brokers, g_array_unref);
        g->brokers = g_array_new(FALSE, FALSE, sizeof(int32_t));
        WIRE_FOREACH (b, m->Brokers)
            g_array_append_val(g->brokers, b->NodeId);
        return take_cluster(g, m->ClusterId);
    }
    return take_cluster(g, ((const struct DescribeClusterResponse *)response)->ClusterId);
}

const char *greeting_why_closed(const struct greeting *g)
{
    const struct security *s = g->security;
    if (g->node.running)
        return "the broker closed the connection";
    if (g->request == &ApiVersionsRequest_message)
        return s->tls ? "the connection was closed after the TLS handshake: check the client certificate "
                        "(ssl.keystore.location)"
                      : "the connection was closed at once; if the listener uses TLS, set security.protocol=SSL or "
                        "SASL_SSL in --command-config=FILE";
    if (s->mechanism)
        return "the connection was closed during authentication";
    return s->tls ? "the connection was closed; the listener probably requires a SASL login: set "
                    "security.protocol=SASL_SSL"
                  : "the connection was closed; the listener probably requires a SASL login: set "
                    "security.protocol=SASL_PLAINTEXT in --command-config=FILE";
}

enum wait greeting_wait(const struct greeting *g)
{
    if (g->request == &SaslHandshakeRequest_message || g->request == &SaslAuthenticateRequest_message)
        return WAIT_LOGIN;
    return g->request == &ApiVersionsRequest_message ? WAIT_FIRST_RESPONSE : WAIT_RESPONSE;
}

void greeting_reset(struct greeting *g)
{
    g_clear_pointer(&g->talk, sasl_talk_free);
    g_clear_pointer(&g->token, g_free);
    g_clear_pointer(&g->cluster_id, g_free);
    g->request = NULL;
    g_clear_pointer(&g->brokers, g_array_unref);
    g->node = (struct node_check){0};
    g->renew_ms = 0;
    g->uninformed = false;
}
