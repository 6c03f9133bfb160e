#include "controller/server/gate.h"

#include <string.h>
#include "controller/brokers/faults/request_log.h"
#include "controller/kafka/acl_host.h"
#include "controller/server/apis.h"
#include "controller/server/authorizer.h"
#include "controller/server/failures.h"
#include "fs/tree/file_name.h"

enum { MAX_LOGGED_DENIALS = 5 };

static const struct {
    enum kafka_error denial;
    unsigned operations; /* AclEntry.supportedOperations of Kafka 3.9 */
} resource_types[N_RESOURCE_TYPES] = {
        [ACL_RESOURCE_TOPIC] = {KERR_TOPIC_AUTHORIZATION_FAILED, 0xDF8},
        [ACL_RESOURCE_GROUP] = {KERR_GROUP_AUTHORIZATION_FAILED, 0x148},
        [ACL_RESOURCE_CLUSTER] = {KERR_CLUSTER_AUTHORIZATION_FAILED, 0x1FA0},
        [ACL_RESOURCE_TRANSACTIONAL_ID] = {KERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED, 0x110},
};

/* ---- ACLs ---- */

static char *setting(const struct call *call, const char *key)
{
    const struct brokers_port *brokers = &call->server->brokers;
    return brokers->file_value(brokers->ctx, connection_broker(call->connection), key);
}

static bool is_super_user(const struct call *call)
{
    g_autofree char *list = setting(call, "super.users");
    /* A clone has the original's authorizer, but neither its passwords nor its super users. */
    g_auto(GStrv) users = g_strsplit(list ? list : call->server->config.is_clone ? ANONYMOUS : "", ";", -1);
    for (char **user = users; *user; user++)
        if (strcmp(g_strstrip(*user), call->principal) == 0)
            return true;
    return false;
}

static void read_settings(struct call *call)
{
    g_autofree char *authorizer = setting(call, "authorizer.class.name");
    call->access.has_authorizer = authorizer && *authorizer;
    if (!call->access.has_authorizer || call->is_unchecked || !call->principal || is_super_user(call))
        return;
    int32_t port;
    const char *peer = connection_peer(call->connection, &port);
    g_autofree char *host = acl_host_java_spelling(peer), *everyone = setting(call, "allow.everyone.if.no.acl.found");
    call->access.host = host ? call_text(call, host) : peer;
    call->access.allows_everyone = everyone && g_ascii_strcasecmp(everyone, "true") == 0;
}

static unsigned ask(const struct call *call, int8_t type, const char *name, int8_t operation, char **ret_deny)
{
    if (!call->access.host)
        return ~0U;
    /* The model takes a literal `*` for all names. As a prefix, it gets the ACLs of a group with just that name. */
    const int8_t pattern = g_strcmp0(name, "*") == 0 ? PATTERN_PREFIXED : PATTERN_LITERAL;
    const struct acl_question q = {{type, pattern, name}, call->principal, call->access.host};
    return authorizer_allowed(call->server->authorizer, &q, call->access.allows_everyone, operation, ret_deny);
}

/* Handlers ask once for each partition, so a denial is noted only if it is new. */
static void note_denial(struct call *call, int8_t operation, int8_t type, const char *name, const char *deny)
{
    const char *what = call_format(call, "%s:%s:%s", acl_operation_name(operation), acl_resource_type_name(type), name);
    if (!call_first_time(call, call_format(call, "\xFF%s", what)))
        return;
    if (call->access.n_denials++ == 0)
        call->access.denials = g_string_new(NULL);
    request_log_detail(call->access.denials, "denied", what);
    g_autofree char *file = deny ? name_encode_path(deny) : NULL;
    if (file)
        request_log_detail(call->access.denials, "deny", file + 1);
}

bool gate_allows(struct call *call, int8_t operation, int8_t type, const char *name)
{
    bool is_noted = call->access.n_denials < MAX_LOGGED_DENIALS;
    g_autofree char *deny = NULL;
    if (ask(call, type, name, operation, is_noted ? &deny : NULL) & OPERATION_BIT(operation))
        return true;
    if (is_noted)
        note_denial(call, operation, type, name, deny);
    return false;
}

int32_t gate_operations(const struct call *call, int8_t type, const char *name)
{
    return (int32_t)(ask(call, type, name, 0, NULL) & resource_types[type].operations);
}

bool gate_cluster_allows(const struct call *call, int8_t operation)
{
    return ask(call, ACL_RESOURCE_CLUSTER, ACL_THE_CLUSTER.name, 0, NULL) & OPERATION_BIT(operation);
}

/* ---- faults and ACLs together ---- */

/* Returns the line whose error keeps the request, or a part of it, from being carried out. */
static const FaultLine *preventing_fault(const struct call *call)
{
    return call->fault && call->fault->effect == FAULT_ERROR && !call->fault->is_applied ? call->fault : NULL;
}

void gate_begin(struct call *call)
{
    const FaultLine *fault = preventing_fault(call);
    read_settings(call);
    if (fault && !failures_are_partial(call, fault))
        call->error = fault->error;
    call->error = gate_cluster(call, call->api->on_cluster);
}

enum kafka_error gate(struct call *call, int8_t operation, int8_t type, const char *name)
{
    const FaultLine *fault = preventing_fault(call);
    const char *pattern = !fault || !name                               ? NULL
                          : type == ACL_RESOURCE_TOPIC                  ? fault->topic
                          : type == ACL_RESOURCE_GROUP && !fault->topic ? fault->group
                                                                        : NULL;
    if (pattern && fault_pattern_matches(pattern, name))
        return fault->error;
    if (call->error != KERR_NONE || operation == 0 || gate_allows(call, operation, type, name))
        return call->error;
    return resource_types[type].denial;
}

enum kafka_error gate_creation(struct call *call, const char *topic)
{
    return gate_topic(call, gate_cluster_allows(call, OPERATION_CREATE) ? 0 : OPERATION_CREATE, topic);
}
