#pragma once
/* The steps of a login, as in Kafka's SaslServerAuthenticator. sasl.c handles its two requests. Network thread. */
#include "controller/server/call.h"

/* Returns a SaslAuthenticate request with these bytes if they are a raw token, and otherwise NULL. */
GByteArray *login_wrap_token(struct connection *c, const uint8_t *data, size_t len);
/* Takes over the call's encoded response, and returns what to send. NULL means that the connection is closed. */
GByteArray *login_respond(const struct call *call, enum kafka_error error, GByteArray *response);
