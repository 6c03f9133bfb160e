#include "controller/remote/client/request.h"

#include <string.h>
#include "controller/remote/client/address.h"
#include "controller/remote/client/handshakes.h"
#include "controller/kafka/lookup.h"

Request *request_new(const struct wire_message *message, int min_version)
{
    Request *r = g_new0(Request, 1);
    r->memory = arena_new();
    r->body = message ? wire_new(r->memory, message) : NULL;
    r->question = (struct client_question){
            .request = message, .body = r->body, .min_version = min_version, .memory = r->memory};
    sem_init(&r->answered, 0, 0);
    return r;
}

Request *request_new_handshake(const struct handshake_request *body)
{
    Request *r = request_new(NULL, 0);
    r->question.body = r->body = memcpy(arena_alloc(r->memory, sizeof *body), body, sizeof *body);
    return r;
}

void request_free(Request *r)
{
    if (!r)
        return;
    request_wait(r);
    sem_destroy(&r->answered);
    arena_free(r->memory);
    g_free(r->why);
    g_free(r);
}

GPtrArray *request_list_new(void)
{
    return g_ptr_array_new_with_free_func((GDestroyNotify)request_free);
}

const char *request_text(Request *r, const char *text)
{
    return text ? arena_text(r->memory, text, strlen(text)) : NULL;
}

static void answered(struct client_question *q, const void *response, int err, const char *why)
{
    Request *r = (Request *)q;
    r->response = response;
    r->err = err;
    r->why = g_strdup(why);
    r->elapsed_us += g_get_monotonic_time();
    if (r->done)
        r->done(r);
    else
        sem_post(&r->answered);
}

static void begin(Request *r)
{
    g_clear_pointer(&r->why, g_free);
    r->question.answer = answered;
    r->question.sent = false;
    r->elapsed_us = -g_get_monotonic_time();
    r->in_flight = !r->done;
}

void request_send(Request *r, struct client *client)
{
    begin(r);
    client_ask(client, &r->question);
}

void request_send_to(Request *r, struct client *client, struct mirror *tree, int32_t broker)
{
    g_autofree char *why = NULL;
    int err = address_find(client, tree, broker, &r->question, &why);
    r->broker = broker;
    if (err == 0) {
        request_send(r, client);
        return;
    }
    if (!why)
        why = g_strconcat("it is ", lookup_absence(tree, broker), NULL);
    begin(r);
    answered(&r->question, NULL, err == ENOENT ? ETIMEDOUT : err, why);
}

const struct MetadataResponseBroker *metadata_find_broker(const struct MetadataResponse *listed, int32_t broker)
{
    if (listed)
        WIRE_FOREACH (b, listed->Brokers)
            if (b->NodeId == broker)
                return b;
    return NULL;
}

void request_send_to_known(
        Request *r, struct client *client, struct mirror *tree, const struct MetadataResponse *listed, int32_t broker)
{
    const struct MetadataResponseBroker *b = metadata_find_broker(listed, broker);
    if (!b || lookup_is_registered(tree, broker)) {
        request_send_to(r, client, tree, broker);
        return;
    }
    r->broker = broker;
    r->question.host = request_text(r, b->Host);
    r->question.port = b->Port;
    r->question.names_node = true;
    r->question.node = broker;
    r->question.cluster = request_text(r, listed->ClusterId);
    request_send(r, client);
}

bool request_has_ended(Request *r)
{
    if (r->in_flight && sem_trywait(&r->answered) == 0)
        r->in_flight = false;
    return !r->in_flight;
}

void request_detach(Request *r)
{
    r->done = request_free;
}

const void *request_wait(Request *r)
{
    while (r->in_flight)
        r->in_flight = sem_wait(&r->answered) != 0;
    return r->response;
}

const void *request_await_response(Request *r)
{
    if (request_wait(r))
        return r->response;
    r->err = r->err == EOPNOTSUPP ? EOPNOTSUPP : ETIMEDOUT;
    if (r->err == EOPNOTSUPP && !r->question.sent) {
        g_free(r->why);
        r->why = g_strdup_printf("the cluster does not support %s", r->question.request->name);
    }
    return NULL;
}
