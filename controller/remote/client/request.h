#pragma once
/*
 * One request to one broker: the only way in which the other modules send one. Several can be in flight at a time.
 *
 *   messages.h  bodies that more than one module needs
 *   results.h   the results in a response, and what their error codes mean
 *   refusals.h  whether a refused request lacks a permission, or is not offered
 *   race.h      several requests, of which the first response counts
 *   call.h      a change: to the controller, repeated while nothing was done, until a deadline
 */
#include <errno.h>
#include <semaphore.h>
#include "controller/remote/client/client.h"
#include "controller/kafka/wire/messages.h"
#include "fs/tree/mirror.h"

struct handshake_request;

typedef struct kafka_request Request;
struct kafka_request {
    struct client_question question; /* first; the caller may set `channel`, `timeout_ms` and `writes` */
    struct arena *memory;            /* holds the body and the response */
    void *body;
    /* Gets the request when it has ended, on any thread, and may free it. NULL: the caller waits. */
    void (*done)(Request *r);
    void *arg;
    /* For a change: the error that its second delivery would get, if the state before the write rules that error out. A
     * broker forwards a request again when the controller changes, so it does not show that nothing was done. */
    int error_if_repeated;

    int32_t broker; /* of request_send_to() */
    const void *response;
    int err; /* 0, or an errno that `why` explains; without a response, as in client.h */
    char *why;
    int64_t elapsed_us;

    bool in_flight;
    sem_t answered;
};

/* The body has the message's defaults. */
Request *request_new(const struct wire_message *message, int min_version);
/* Asks for certificates (handshakes.h), and sends no Kafka message. Wait for it with request_wait() only. */
Request *request_new_handshake(const struct handshake_request *body);
/* Waits for a response that is still due. Accepts NULL. */
void request_free(Request *r);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Request, request_free)
GPtrArray *request_list_new(void);
/* A copy that lasts as long as the request. */
const char *request_text(Request *r, const char *text);

/* To the address in its question. A request can be sent again after it has ended. */
void request_send(Request *r, struct client *client);
/* To a broker that is registered in the tree. */
void request_send_to(Request *r, struct client *client, struct mirror *tree, int32_t broker);
/* The same, or else to a broker that the tree lacks and `listed` has. `listed` may be NULL, and is borrowed. */
void request_send_to_known(
        Request *r, struct client *client, struct mirror *tree, const struct MetadataResponse *listed, int32_t broker);
/* NULL: it is not listed. `listed` may be NULL. */
const struct MetadataResponseBroker *metadata_find_broker(const struct MetadataResponse *listed, int32_t broker);
/* Does not wait. */
bool request_has_ended(Request *r);
/* Call it before the request is sent. Nobody will look at the response, and the request frees itself. */
void request_detach(Request *r);
/* NULL: see `err`. */
const void *request_wait(Request *r);
/* The same with only two errors: EOPNOTSUPP, or ETIMEDOUT for any other cause. A refused login then cannot be taken
 * for a refused request. */
const void *request_await_response(Request *r);
