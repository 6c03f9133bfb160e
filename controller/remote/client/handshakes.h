#pragma once
/*
 * What the last TLS handshake with each address has shown. An open connection does not show that a certificate was
 * replaced, so outdated knowledge is renewed on a separate connection, which ends after its handshake.
 *
 * Other modules ask with request_new_handshake(). The functions here belong to the client's thread, and do not wait.
 */
#include "controller/remote/client/client.h"
#include "fs/net/certificate.h"
#include "fs/net/stream.h"

/* How long a certificate that is not expiring is believed to be still in use. */
#define HANDSHAKE_MAX_AGE_MS 5000

/* What to do if the last handshake is outdated. */
enum handshake_mode {
    HANDSHAKE_ALWAYS,
    HANDSHAKE_IF_OPEN, /* Without an open connection, the next request makes a handshake anyway. */
    HANDSHAKE_NEVER,
};

struct handshake_request {
    enum handshake_mode mode;
    int64_t began_ms; /* CLOCK_MONOTONIC. Ages count up to this time, and only a later handshake confirms an expiry. */
    int64_t now_ms;   /* the wall time at which certificates are judged */
};

/* It is zeroed if the last handshake is outdated, and the mode allows no other. */
struct handshake_response {
    struct certificate server, own; /* Each is zeroed unless it is expiring. `server` may be one of its CAs. */
    const char *unconfirmed;        /* why the last handshake failed, so that these are from an earlier one; or NULL */
};

struct peer_context;

/* Returns the table for `peer_context.handshakes`. Emptying it fails the open questions with ESHUTDOWN. */
GHashTable *handshakes_new(void);
/* Call it when stream_connect() has ended, even with a failure. Returns whether it has shown a certificate. */
bool handshakes_note(struct peer_context *c, const char *host, const char *port, const struct stream *stream);
/* `is_open` tells whether the question's channel has an open connection to its address. */
void handshakes_ask(struct peer_context *c, struct client_question *q, bool is_open);
/* Appends a struct pollfd for each connection. Returns how long to poll at most, in ms, or -1 for no limit. */
int handshakes_poll(const struct peer_context *c, GArray *fds);
void handshakes_work(struct peer_context *c);
