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

struct network;
struct connection;
struct authenticator;

struct network_config {
    void *ctx;
    /* Returns whether to serve a connection that was just accepted. If not, it is closed unread. */
    bool (*admits)(void *ctx, int32_t broker, int fd);
    /* Called for each new connection. If it returns an authenticator, no request is read until connection_resume(). */
    struct authenticator *(*new_authenticator)(void *ctx, struct connection *c);
    /* Called when a connection that has an authenticator is freed. */
    void (*free_authenticator)(struct authenticator *authenticator);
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
/* Returns the listener's security protocol, such as SASL_PLAINTEXT. */
const char *connection_protocol(const struct connection *c);
/* Returns NULL if the connection's listener is PLAINTEXT. */
struct authenticator *connection_authenticator(const struct connection *c);
/* The IP address at which the client has reached it. */
const char *connection_address(const struct connection *c);
/* The client's IP address and port. */
const char *connection_peer(const struct connection *c, int32_t *ret_port);
/* The size that the current request announces, if that is above the connection's limit; else 0. */
size_t connection_oversized(const struct connection *c);
/* The limit is MAX_REQUEST at first. */
size_t connection_limit(const struct connection *c);
void connection_set_limit(struct connection *c, size_t max_request);
void connection_resume(struct connection *c);
/* The connection is closed when its next response has been sent. */
void connection_end_after_response(struct connection *c);
bool connection_is_open(const struct connection *c);
/* Returns whether its listener is still open, even if the client has gone. */
bool connection_is_served(const struct connection *c);
struct connection *connection_ref(struct connection *c);
void connection_unref(struct connection *c);
/* The answer to the request that was handed over, without its length; taken over. NULL: the connection is closed. */
void connection_answer(struct connection *c, GByteArray *answer);
