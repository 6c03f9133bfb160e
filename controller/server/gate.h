#pragma once
/*
 * The one question that a handler asks before it touches a resource. An injected error and a denial are the same to
 * it: this resource gets the code, and the rest of the request goes on. Any thread that has the call may ask.
 */
#include "controller/kafka/acl.h"
#include "controller/server/call.h"

/* Reads the broker's rules of access, and sets `call->error` if the whole request fails. */
void gate_begin(struct call *call);
/* Returns the code for a resource, or KERR_NONE. An operation of 0 needs no permission. */
enum kafka_error gate(struct call *call, int8_t operation, int8_t type, const char *name);

/* Asks only the ACLs, for a response that leaves out what is denied. Like gate(), it notes a denial for the log. */
bool gate_allows(struct call *call, int8_t operation, int8_t type, const char *name);
/* Returns the authorized operations, with one bit for each, as responses report them. It notes no denial. */
int32_t gate_operations(const struct call *call, int8_t type, const char *name);
/* Returns whether an operation is allowed on the cluster, where it can stand for one on every topic or group. */
bool gate_cluster_allows(const struct call *call, int8_t operation);
/* Asks gate() whether a topic may be created, which Create on the cluster also allows. */
enum kafka_error gate_creation(struct call *call, const char *topic);

static inline enum kafka_error gate_cluster(struct call *call, int8_t operation)
{
    return gate(call, operation, ACL_RESOURCE_CLUSTER, ACL_THE_CLUSTER.name);
}

static inline enum kafka_error gate_topic(struct call *call, int8_t operation, const char *topic)
{
    return gate(call, operation, ACL_RESOURCE_TOPIC, topic);
}

static inline enum kafka_error gate_group(struct call *call, int8_t operation, const char *group)
{
    return gate(call, operation, ACL_RESOURCE_GROUP, group);
}
