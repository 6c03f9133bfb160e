#pragma once
/*
 * The login of one connection, as in Kafka's SaslServerAuthenticator: which requests it may send, and for how long.
 * sasl.c handles the two requests that log in. Connections to a PLAINTEXT listener have none. Network thread.
 */
#include "controller/config/logins.h"
#include "controller/server/call.h"

enum login_state {
    LOGIN_VERSIONS,     /* The client may send ApiVersions or SaslHandshake. */
    LOGIN_HANDSHAKE,    /* It has got the versions, and must send SaslHandshake. */
    LOGIN_AUTHENTICATE, /* It has chosen a mechanism, and must send that mechanism's tokens. */
    LOGIN_DONE,
    LOGIN_UNCHECKED, /* The listener needs TLS or has no known mechanism, so it asks for no login. */
};

struct authenticator {
    struct server *server;
    struct connection *connection; /* It owns the authenticator. */
    enum login_state state;
    char *principal; /* NULL until the state is LOGIN_DONE */

    /* These are read from the broker when the client connects. */
    bool broker_runs;
    const char *mechanisms[N_MECHANISMS + 1];
    char *jaas;
    size_t max_request;
    int64_t step_ms; /* The client has this long for each step. */

    int64_t deadline_ms;
    bool waits_for_client; /* The deadline counts only then, so a fault can hold a request for longer. */

    /* These are set by sasl.c. */
    const char *mechanism;
    bool has_raw_tokens; /* After version 0 of SaslHandshake, tokens travel without a request around them. */
    char *client_id;     /* of the handshake */
    struct scram *scram;
    char *user, *credential;
};

/* These two are `new_authenticator` and `free_authenticator` of struct network_config. */
struct authenticator *authenticator_new(void *server, struct connection *c);
void authenticator_free(struct authenticator *a);
/* Closes the connections that are late. Returns the time until the next deadline, or -1 if there is none. */
int authenticator_tick(struct server *s);

/* Returns a SaslAuthenticate request with these bytes if they are a raw token, and otherwise NULL. */
GByteArray *authenticator_wrap_token(const struct connection *c, const uint8_t *data, size_t len);
/* Sets who has sent the call's request. */
void authenticator_identify(struct call *call);
/* Returns why the client may not send this request now, or NULL if it may. */
const char *authenticator_refusal(const struct call *call);
/* Takes over the call's encoded response, and returns what to send. NULL means that the connection is closed. */
GByteArray *authenticator_respond(const struct call *call, enum kafka_error error, GByteArray *response);
/* Returns the call's authenticator if the client has yet to log in, and otherwise NULL. */
struct authenticator *authenticator_unfinished(const struct call *call);
/* Lets the client send all requests, as this user. */
void authenticator_finish(struct call *call, const char *user);
