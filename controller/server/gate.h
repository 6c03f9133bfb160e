#pragma once
/*
 * The one question that a handler asks before it touches a resource. An injected error and a denial are the same to
 * it: this resource gets the code, and the rest of the request goes on. Any thread that has the call may ask.
 */
#include "controller/kafka/acl.h"
#include "controller/server/call.h"

/* Sets `call->error` if the whole request fails. */
void gate_begin(struct call *call);
/* Returns the code for a resource, or KERR_NONE. An operation of 0 needs no permission. */
enum kafka_error gate(struct call *call, int8_t operation, int8_t type, const char *name);

static inline enum kafka_error gate_topic(struct call *call, int8_t operation, const char *topic)
{
    return gate(call, operation, ACL_RESOURCE_TOPIC, topic);
}

static inline enum kafka_error gate_group(struct call *call, int8_t operation, const char *group)
{
    return gate(call, operation, ACL_RESOURCE_GROUP, group);
}
