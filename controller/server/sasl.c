/* The requests of a client that has not logged in, with the mechanisms PLAIN (RFC 4616) and SCRAM. The client gets
 * Kafka's messages, and `.state/errors` the cause. An unknown user is not named, because it may be a password. */
#include <errno.h>
#include <openssl/crypto.h>
#include "controller/config/logins.h"
#include "controller/server/apis.h"
#include "controller/server/dispatch.h"
#include "fs/base/text.h"
#include "fs/net/jaas.h"
#include "fs/net/scram.h"

#define FAILED "Authentication failed"
#define OTHER_ID FAILED ": Client requested an authorization id that is different from username"
#define WRONG_PASSWORD "wrong password for the user %s"

/* This runs on the engine thread. */
static void read_mechanisms(struct call *call, const struct running_broker *b)
{
    struct login *l = connection_login(call->connection);
    l->is_unchecked =
            b && !logins_mechanisms(b->configs, connection_listener(call->connection), l->protocol, l->offered);
}

static void admit(struct call *call)
{
    struct login *l = connection_login(call->connection);
    if (l->is_unchecked) {
        l->deadline_ms = 0;
        call->principal = ANONYMOUS;
        call->is_unchecked = true;
    }
    bool is_next = l->mechanism ? call->api->handle == handle_sasl_authenticate
                                : call->header.key == ApiVersionsRequest_message.number && !l->has_versions;
    if (!l->is_unchecked && !l->offered[0]) /* The broker does not run. */
        call_drop(call);
    else if (l->is_unchecked || is_next || call->api->handle == handle_sasl_handshake)
        dispatch_begin(call);
    else
        unsupported_drop(call, EACCES, "this listener requires a login first, with security.protocol=SASL_PLAINTEXT");
}

void sasl_admit(struct call *call)
{
    call_ask(call, read_mechanisms, admit);
}

void handle_sasl_handshake(struct call *call)
{
    const struct SaslHandshakeRequest *q = call->request;
    struct SaslHandshakeResponse *r = call->response;
    struct login *l = connection_login(call->connection);
    r->ErrorCode = call->principal || l->mechanism ? KERR_ILLEGAL_SASL_STATE : KERR_UNSUPPORTED_SASL_MECHANISM;
    for (const char *const *name = l->offered; *name && r->ErrorCode != KERR_ILLEGAL_SASL_STATE; name++) {
        *wire_add(call->memory, r->Mechanisms) = *name;
        if (strcmp(*name, q->Mechanism) == 0) {
            r->ErrorCode = KERR_NONE;
            l->mechanism = *name;
            l->has_raw_tokens = call->header.version == 0;
        }
    }
    call_answer(call);
}

/* The client gets `message`. If `why` is NULL, that is also the cause, which `call->work` keeps for the log. */
static void refuse(struct call *call, const char *message, const char *why)
{
    struct SaslAuthenticateResponse *r = call->response;
    const char *mechanism = connection_login(call->connection)->mechanism;
    r->ErrorCode = KERR_SASL_AUTHENTICATION_FAILED;
    r->ErrorMessage =
            message ? message
                    : call_format(call,
                              FAILED " during authentication due to invalid credentials with SASL mechanism %s",
                              mechanism);
    call->work = (void *)call_format(call, "the login with %s failed: %s", mechanism, why ? why : message);
}

/* Returns why the password is not accepted, or NULL. Comparing digests hides the length of the right one. */
static const char *check_password(const struct call *call, const char *config, const char *user, const char *password)
{
    g_autoptr(Jaas) jaas = jaas_parse(config ? config : "", JAAS_PROPERTY, NULL);
    if (jaas->mistake)
        return call_format(call, "the listener's sasl.jaas.config is encrypted or invalid: %s", jaas->mistake);
    if (jaas->entries->len == 0)
        return "the listener has no sasl.jaas.config";
    const char *right = jaas_option(jaas->entries->pdata[0], call_format(call, "user_%s", user));
    if (!right)
        return "the listener's sasl.jaas.config has no option user_NAME for this user";
    g_autofree char *a = g_compute_checksum_for_string(G_CHECKSUM_SHA256, right, -1);
    g_autofree char *b = g_compute_checksum_for_string(G_CHECKSUM_SHA256, password, -1);
    return CRYPTO_memcmp(a, b, strlen(a)) == 0 ? NULL : call_format(call, WRONG_PASSWORD, text_clip(user));
}

/* The token is the authorization id, the user and the password, with a NUL between them. */
static void take_plain(struct call *call, const char *jaas, const char *token, size_t len)
{
    const char *parts[4] = {"", "", ""};
    size_t n = 0;
    for (const char *at = token; at <= token + len && n < G_N_ELEMENTS(parts); at += strlen(at) + 1)
        parts[n++] = at;
    const char *acts_as = parts[0], *user = parts[1], *why = check_password(call, jaas, user, parts[2]);
    if (n != 3)
        refuse(call, call_format(call, "Invalid SASL/PLAIN response: expected 3 tokens, got %zu", n), NULL);
    else if (!*user || !*parts[2])
        refuse(call, *user ? FAILED ": password not specified" : FAILED ": username not specified", NULL);
    else if (why)
        refuse(call, FAILED ": Invalid username or password", why);
    else if (*acts_as && strcmp(acts_as, user) != 0)
        refuse(call, OTHER_ID, NULL);
    else
        call->principal = connection_login(call->connection)->principal = g_strconcat("User:", user, NULL);
}

static void take_scram(struct call *call, struct config_manager *configs, const char *token)
{
    struct SaslAuthenticateResponse *r = call->response;
    struct login *l = connection_login(call->connection);
    bool is_first = !l->transcript;
    g_autofree char *acts_as = NULL, *user = scram_user(is_first ? token : l->transcript, &acts_as), *reply = NULL;
    g_autoptr(GHashTable) credential = user ? logins_credential(configs, user, l->mechanism) : NULL;
    if (credential)
        reply = is_first ? scram_challenge(credential, token, &l->transcript)
                         : scram_verify(credential, l->mechanism, l->transcript, token);
    if (!user)
        refuse(call, NULL, "the first message is malformed, or asks for a delegation token");
    else if (!credential)
        refuse(call, NULL, "config/users has no such credential for this user, or the broker was not notified of it");
    else if (acts_as && strcmp(acts_as, user) != 0)
        refuse(call, OTHER_ID, NULL);
    else if (!reply)
        refuse(call, NULL,
                is_first ? "the credential has too few iterations"
                         : call_format(call, WRONG_PASSWORD, text_clip(user)));
    else if (!is_first)
        call->principal = l->principal = g_strconcat("User:", user, NULL);
    r->AuthBytes.items = (int8_t *)call_text(call, reply);
    r->AuthBytes.n = r->ErrorCode == KERR_NONE && reply ? (int32_t)strlen(reply) : 0;
}

/* This runs on the engine thread, which has the passwords. */
static void take_token(struct call *call, const struct running_broker *b)
{
    const struct SaslAuthenticateRequest *q = call->request;
    size_t len = (size_t)MAX(q->AuthBytes.n, 0);
    const char *token = arena_text(call->memory, len > 0 ? (const char *)q->AuthBytes.items : "", len);
    if (!b) /* The broker has died, and answer_token() closes the connection. */
        connection_login(call->connection)->mechanism = NULL;
    else if (scram_is_mechanism(connection_login(call->connection)->mechanism))
        take_scram(call, b->configs, token);
    else
        take_plain(call, logins_plain_jaas(b->configs, connection_listener(call->connection)), token, len);
}

static void answer_token(struct call *call)
{
    if (call->work)
        unsupported_report(call, EACCES, call->work);
    if (connection_login(call->connection)->mechanism)
        call_answer(call);
    else
        call_drop(call);
}

void handle_sasl_authenticate(struct call *call)
{
    struct SaslAuthenticateResponse *r = call->response;
    if (!call->principal) {
        call_ask(call, take_token, answer_token);
        return;
    }
    r->ErrorCode = KERR_ILLEGAL_SASL_STATE;
    r->ErrorMessage = "SaslAuthenticate request received after successful authentication";
    call_answer(call);
}
