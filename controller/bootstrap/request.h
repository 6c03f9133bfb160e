#pragma once
/* One request to one broker, for code that may block. Several can be in flight at a time. */
#include <semaphore.h>
#include "controller/client/client.h"
#include "controller/kafka/dialect.h"
#include "controller/wire/messages.h"

typedef struct {
    struct client_question question; /* first */
    struct arena *memory;            /* holds the body and the response */
    void *body;
    const void *response;
    int err; /* 0, or an errno that `why` explains */
    char *why;
    int64_t elapsed_us;
    bool in_flight;
    sem_t answered;
} Request;

/* The body has the message's defaults. */
Request *request_new(const struct wire_message *message, int min_version);
/* Waits for a response that is still due. */
void request_free(Request *r);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Request, request_free)
GPtrArray *request_list_new(void);
/* A copy that lasts as long as the request. */
const char *request_text(Request *r, const char *text);

/* The caller has set the question's address. A request can be sent again after its response. */
void request_send(Request *r, struct client *client, enum client_channel channel, int timeout_ms);
/* NULL: see `err`. EOPNOTSUPP: the broker lacks the request; ETIMEDOUT: any other cause, such as a refused login. */
const void *request_wait(Request *r);
/* Sets `err` and `why` from an error code of the response, and returns `err`. `message` may be NULL. */
int request_check(Request *r, int error_code, const char *message);

static inline int64_t monotonic_ms(void)
{
    return g_get_monotonic_time() / 1000;
}
