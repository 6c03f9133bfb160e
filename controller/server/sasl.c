/* SaslHandshake and SaslAuthenticate, with the mechanisms PLAIN (RFC 4616) and SCRAM. A client gets Kafka's messages,
 * which hide the cause of a failure. `.state/errors` has the cause. It names only users that exist, because an unknown
 * name may be a password in the wrong place. */
#include <errno.h>
#include <openssl/crypto.h>
#include <string.h>
#include "controller/config/credential.h"
#include "controller/server/apis.h"
#include "controller/server/authenticator.h"
#include "fs/base/text.h"
#include "fs/net/jaas.h"
#include "fs/net/scram.h"

#define FAILED "Authentication failed: "
#define OTHER_ID FAILED "Client requested an authorization id that is different from username"

void handle_sasl_handshake(struct call *call)
{
    const struct SaslHandshakeRequest *q = call->request;
    struct SaslHandshakeResponse *r = call->response;
    struct authenticator *a = authenticator_unfinished(call);
    if (!a || a->state == LOGIN_AUTHENTICATE) {
        r->ErrorCode = KERR_ILLEGAL_SASL_STATE;
        call_answer(call);
        return;
    }
    for (const char *const *name = a->mechanisms; *name; name++) {
        *wire_add(call->memory, r->Mechanisms) = *name;
        if (strcmp(*name, q->Mechanism) == 0)
            a->mechanism = *name;
    }
    if (a->mechanism) {
        a->state = LOGIN_AUTHENTICATE;
        a->has_raw_tokens = call->header.version == 0;
        a->client_id = g_strdup(call->header.client_id);
    } else {
        r->ErrorCode = KERR_UNSUPPORTED_SASL_MECHANISM;
        unsupported_report(call, EACCES, "its mechanism is not in sasl.enabled.mechanisms, or is not PLAIN or SCRAM");
    }
    call_answer(call);
}

/* The client gets `message`. If `why` is NULL, that is also the cause. */
static void refuse(struct call *call, const char *message, const char *why)
{
    struct SaslAuthenticateResponse *r = call->response;
    r->ErrorCode = KERR_SASL_AUTHENTICATION_FAILED;
    r->ErrorMessage = message;
    const char *mechanism = authenticator_unfinished(call)->mechanism;
    unsupported_report(call, EACCES, call_format(call, "the login with %s failed: %s", mechanism, why ? why : message));
    call_answer(call);
}

static const char *wrong_password(const struct call *call, const char *user)
{
    return call_format(call, "wrong password for the user %s", text_clip(user));
}

/* ---- PLAIN ---- */

/* Compares digests, so that the time depends on neither the length nor the content of the expected password. */
static bool is_same_secret(const char *a, const char *b)
{
    g_autofree char *x = g_compute_checksum_for_string(G_CHECKSUM_SHA256, a, -1);
    g_autofree char *y = g_compute_checksum_for_string(G_CHECKSUM_SHA256, b, -1);
    return CRYPTO_memcmp(x, y, strlen(x)) == 0;
}

/* Returns why the password is not accepted, or NULL if it is. */
static const char *check_password(const struct call *call, const char *config, const char *user, const char *password)
{
    if (!config)
        return "the listener has no sasl.jaas.config";
    g_autoptr(Jaas) jaas = jaas_parse(config, JAAS_PROPERTY, NULL);
    if (jaas->mistake)
        return call_format(call, "the listener's sasl.jaas.config is encrypted or invalid: %s", jaas->mistake);
    for (guint i = 0; i < jaas->entries->len; i++) {
        const char *expected = jaas_option(jaas->entries->pdata[i], call_format(call, "user_%s", user));
        if (expected)
            return is_same_secret(expected, password) ? NULL : wrong_password(call, user);
    }
    return "the listener's sasl.jaas.config has no option user_NAME for this user";
}

/* The token is the authorization id, the user and the password, with a NUL between them. */
static void take_plain(struct call *call, const struct authenticator *a, const char *token, size_t len)
{
    const char *parts[4];
    size_t n = 0;
    for (const char *at = token; at <= token + len && n < G_N_ELEMENTS(parts); at += strlen(at) + 1)
        parts[n++] = at;
    if (n != 3) {
        refuse(call, call_format(call, "Invalid SASL/PLAIN response: expected 3 tokens, got %zu", n), NULL);
        return;
    }
    const char *acts_as = parts[0], *user = parts[1], *password = parts[2];
    const char *why = check_password(call, a->jaas, user, password);
    if (!*user || !*password) {
        refuse(call, *user ? FAILED "password not specified" : FAILED "username not specified", NULL);
    } else if (why) {
        refuse(call, FAILED "Invalid username or password", why);
    } else if (*acts_as && strcmp(acts_as, user) != 0) {
        refuse(call, OTHER_ID, NULL);
    } else {
        authenticator_finish(call, user);
        call_answer(call);
    }
}

/* ---- SCRAM ---- */

/* Sends the reply and frees it. Without a reply, the login fails for this reason. */
static void reply_scram(struct call *call, char *reply, const char *why)
{
    struct SaslAuthenticateResponse *r = call->response;
    if (!reply) {
        refuse(call,
                call_format(call,
                        "Authentication failed during authentication due to invalid credentials with SASL mechanism %s",
                        authenticator_unfinished(call)->mechanism),
                why);
        return;
    }
    r->AuthBytes.items = (int8_t *)call_text(call, reply);
    r->AuthBytes.n = (int32_t)strlen(reply);
    g_free(reply);
    call_answer(call);
}

/* This runs on the engine thread. */
static void read_credential(struct call *call, const struct running_broker *b)
{
    struct authenticator *a = connection_authenticator(call->connection);
    a->broker_runs = b != NULL;
    a->credential = b ? g_strdup(logins_credential(b->configs, a->user, a->mechanism)) : NULL;
}

static void challenge(struct call *call)
{
    const struct authenticator *a = authenticator_unfinished(call);
    const char *acts_as = call->work, *stored = a->credential ? a->credential : "";
    g_autofree char *salt = credential_field(stored, "salt="), *count = credential_field(stored, "iterations=");
    int iterations = (int)g_ascii_strtoll(count, NULL, 10);
    if (!a->broker_runs)
        call_drop(call);
    else if (!a->credential)
        reply_scram(call, NULL, "config/users has no such credential for this user, or the broker was not notified");
    else if (acts_as && strcmp(acts_as, a->user) != 0)
        refuse(call, OTHER_ID, NULL);
    else if (iterations < MIN_ITERATIONS)
        reply_scram(call, NULL, "the user's credential has too few iterations");
    else
        reply_scram(call, scram_challenge(a->scram, salt, iterations), "OpenSSL cannot make a nonce");
}

static void take_first_scram(struct call *call, struct authenticator *a, const char *token)
{
    g_autofree char *acts_as = NULL;
    a->scram = scram_accept(a->mechanism, token, &a->user, &acts_as);
    call->work = (void *)call_text(call, acts_as);
    if (a->scram)
        call_ask(call, read_credential, challenge);
    else
        reply_scram(call, NULL, "the first message is malformed, or asks for a delegation token");
}

static void take_last_scram(struct call *call, const struct authenticator *a, const char *token)
{
    g_autofree char *stored_key = credential_field(a->credential, "stored_key=");
    g_autofree char *server_key = credential_field(a->credential, "server_key=");
    char *reply = scram_verify(a->scram, token, stored_key, server_key);
    if (reply)
        authenticator_finish(call, a->user);
    reply_scram(call, reply, wrong_password(call, a->user));
}

void handle_sasl_authenticate(struct call *call)
{
    const struct SaslAuthenticateRequest *q = call->request;
    struct SaslAuthenticateResponse *r = call->response;
    struct authenticator *a = authenticator_unfinished(call);
    size_t len = (size_t)MAX(q->AuthBytes.n, 0);
    const char *token = arena_text(call->memory, len > 0 ? (const char *)q->AuthBytes.items : "", len);
    if (!a) {
        r->ErrorCode = KERR_ILLEGAL_SASL_STATE;
        r->ErrorMessage = "SaslAuthenticate request received after successful authentication";
        call_answer(call);
    } else if (!scram_is_mechanism(a->mechanism)) {
        take_plain(call, a, token, len);
    } else if (!a->scram) {
        take_first_scram(call, a, token);
    } else {
        take_last_scram(call, a, token);
    }
}
