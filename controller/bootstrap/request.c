#include "controller/bootstrap/request.h"

#include <errno.h>
#include <string.h>

Request *request_new(const struct wire_message *message, int min_version)
{
    Request *r = g_new0(Request, 1);
    r->memory = arena_new();
    r->body = wire_new(r->memory, message);
    r->question = (struct client_question){
            .request = message, .body = r->body, .min_version = min_version, .memory = r->memory};
    sem_init(&r->answered, 0, 0);
    return r;
}

void request_free(Request *r)
{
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
    r->err = err == 0 || err == EOPNOTSUPP ? err : ETIMEDOUT;
    r->why = err == EOPNOTSUPP ? g_strdup_printf("the cluster does not support %s", q->request->name) : g_strdup(why);
    r->elapsed_us += g_get_monotonic_time();
    sem_post(&r->answered);
}

void request_send(Request *r, struct client *client, enum client_channel channel, int timeout_ms)
{
    g_clear_pointer(&r->why, g_free);
    r->question.answer = answered;
    r->question.channel = channel;
    r->question.timeout_ms = timeout_ms;
    r->elapsed_us = -g_get_monotonic_time();
    r->in_flight = true;
    client_ask(client, &r->question);
}

const void *request_wait(Request *r)
{
    while (r->in_flight)
        r->in_flight = sem_wait(&r->answered) != 0;
    return r->response;
}

/* Any error that is not known to be a refusal leaves the outcome open, as a timeout does. */
static int errno_of(int error_code)
{
    switch (error_code) {
    case KERR_NONE:
        return 0;
    case KERR_TOPIC_AUTHORIZATION_FAILED:
    case KERR_GROUP_AUTHORIZATION_FAILED:
    case KERR_CLUSTER_AUTHORIZATION_FAILED:
        return EACCES;
    case KERR_UNSUPPORTED_VERSION:
    case KERR_SECURITY_DISABLED:
        return EOPNOTSUPP;
    case KERR_UNKNOWN_TOPIC_OR_PARTITION:
    case KERR_UNKNOWN_TOPIC_ID:
    case KERR_RESOURCE_NOT_FOUND:
        return ENOENT;
    case KERR_TOPIC_ALREADY_EXISTS:
        return EEXIST;
    case KERR_TOPIC_DELETION_DISABLED:
        return EPERM;
    case KERR_REASSIGNMENT_IN_PROGRESS:
    case KERR_PREFERRED_LEADER_NOT_AVAILABLE:
        return EBUSY;
    case KERR_THROTTLING_QUOTA_EXCEEDED:
        return EAGAIN;
    case KERR_INVALID_TOPIC_EXCEPTION:
    case KERR_INVALID_PARTITIONS:
    case KERR_INVALID_REPLICATION_FACTOR:
    case KERR_INVALID_REPLICA_ASSIGNMENT:
    case KERR_INVALID_CONFIG:
    case KERR_INVALID_REQUEST:
    case KERR_POLICY_VIOLATION:
        return EINVAL;
    case KERR_UNKNOWN_SERVER_ERROR:
        return EIO;
    default:
        return ETIMEDOUT;
    }
}

int request_check(Request *r, int error_code, const char *message)
{
    g_clear_pointer(&r->why, g_free);
    r->err = errno_of(error_code);
    /* For a refusal, Kafka's message is often the whole request. */
    bool helps = message && *message && r->err != EACCES;
    if (r->err != 0)
        r->why = g_strdup_printf("%s failed with %s%s%s", r->question.request->name, kafka_error_name(error_code),
                helps ? ": " : "", helps ? message : "");
    return r->err;
}
