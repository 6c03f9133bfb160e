#pragma once
/*
 * The network thread: every listener of every hosted broker, and their connections. It takes requests apart from the
 * stream and hands them over one by one, since Kafka answers a connection's requests in their order. Whatever a client
 * sends is foreign: buffers grow with what has arrived, and requests and connections have a limit.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#define MAX_REQUEST ((size_t)8 << 20)
#define MAX_LOGIN_REQUEST ((size_t)512 << 10) /* This is Kafka's default of sasl.server.max.receive.size. */
#define LOGIN_STEP_MS 10000

struct network;
struct connection;

/* Who the client of a connection is. The network enforces the limits, and login.c and sasl.c do the rest. */
struct login {
    const char *protocol; /* of the listener */
    int64_t deadline_ms;  /* The client must send its next request by then. It is 0 if no login is outstanding. */
    bool has_failed;      /* The connection is closed when the response has been sent. */
    bool is_unchecked;    /* The listener needs TLS or has no known mechanism, so it asks for no login. */
    bool has_versions, has_raw_tokens; /* After version 0 of SaslHandshake, tokens come without a request. */
    const char *offered[4], *mechanism;
    char *transcript, *principal; /* SCRAM's first two messages, and the result of the login */
};

struct network_config {
    void *ctx;
    /* Returns whether to serve a connection that was just accepted. If not, it is closed unread. */
    bool (*admits)(void *ctx, int32_t broker, int fd);
    /* A whole request, without its length; valid during the call. Answered with connection_answer(), now or later.
     * With connection_oversized() it is only the beginning, and the connection is closed afterwards. */
    void (*handle)(void *ctx, struct connection *c, const uint8_t *data, size_t len);
    /* Called before the thread sleeps: what waits for a time is looked at. Returns the ms until the next time, -1:
     * none.
     */
    int (*tick)(void *ctx);
};

struct network *network_new(const struct network_config *config);
/* 0 or -errno. */
int network_start(struct network *n);
/* Closes everything, and returns when every request has been answered: connection_unref(). */
void network_stop(struct network *n);
void network_free(struct network *n);
/* Has network_stop() been called? Who waits for something then does so no longer. Any thread. */
bool network_ended(struct network *n);

/* ---- any thread ---- */
/* Listens for a broker. `*port` 0: one is chosen, and returned there. 0 or -errno. */
int network_listen(struct network *n, int32_t broker, const char *listener, const char *protocol, const char *address,
        int32_t *port);
/* Its ports are closed when this returns; its connections end soon. */
void network_close(struct network *n, int32_t broker);
/* Runs `fn(arg)` on the network thread, which does not end as long as somebody has a connection. */
void network_post(struct network *n, void (*fn)(void *arg), void *arg);

/* ---- network thread ---- */
int32_t connection_broker(const struct connection *c);
const char *connection_listener(const struct connection *c);
struct login *connection_login(struct connection *c);
/* The IP address at which the client has reached it. */
const char *connection_address(const struct connection *c);
/* The client's IP address and port. */
const char *connection_peer(const struct connection *c, int32_t *ret_port);
/* The size that the current request announces, if that is above the limit; else 0. */
size_t connection_oversized(const struct connection *c);
bool connection_is_open(const struct connection *c);
/* Returns whether its listener is still open, even if the client has gone. */
bool connection_is_served(const struct connection *c);
struct connection *connection_ref(struct connection *c);
void connection_unref(struct connection *c);
/* The answer to the request that was handed over, without its length; taken over. NULL: the connection is closed. */
void connection_answer(struct connection *c, GByteArray *answer);
