#include "controller/server/coordinators.h"

#include "controller/kafka/lookup.h"
#include "controller/admin/readers/group.h"
#include "controller/server/addresses.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "fs/tree/path.h"

enum { KEY_GROUP, KEY_TRANSACTION, KEY_SHARE };

/* 0: the broker does not run, or lacks the listener at which the client came. */
static int32_t port_of(const struct call *call, int32_t broker)
{
    return addresses_port(call->server, broker, connection_listener(call->connection), NULL);
}

/* Children are listed in the order of their creation. */
static int32_t find_oldest(const struct call *call)
{
    g_autoptr(GPtrArray) names = mirror_children(call->server->config.mirror, "/brokers/ids");
    for (guint k = 0; names && k < names->len; k++) {
        int32_t broker;
        if (path_number(names->pdata[k], &broker) && port_of(call, broker) > 0)
            return broker;
    }
    return -1;
}

struct coordinators coordinators_read(struct call *call)
{
    g_autoptr(TopicAssignment) topic = topic_assignment_read(call->server->config.mirror, OFFSETS_TOPIC, NULL);
    struct coordinators c = {.call = call, .oldest = find_oldest(call)};
    if (topic)
        c.partitions = (int32_t)topic->partitions->len;
    return c;
}

/* Negative: the group has none. */
static int32_t coordinator_of(const struct coordinators *c, const char *group)
{
    if (c->partitions == 0)
        return c->oldest;
    struct leader_and_isr state;
    int32_t partition = group_offsets_partition(group, c->partitions);
    if (!lookup_partition_state(c->call->server->config.mirror, OFFSETS_TOPIC, partition, &state))
        return -1;
    int32_t leader = state.leader;
    leader_and_isr_clear(&state);
    return leader;
}

bool coordinators_is_local(const struct coordinators *c, const char *group)
{
    return coordinator_of(c, group) == connection_broker(c->call->connection);
}

/* ---- FindCoordinator ---- */

static struct FindCoordinatorResponse_Coordinator find(const struct coordinators *c, const char *key)
{
    struct call *call = c->call;
    const struct FindCoordinatorRequest *q = call->request;
    struct FindCoordinatorResponse_Coordinator found = {
            .Key = key, .NodeId = -1, .Host = "", .Port = -1, .ErrorCode = KERR_COORDINATOR_NOT_AVAILABLE};
    int32_t broker = -1;
    enum kafka_error denial = q->KeyType == KEY_GROUP ? gate_group(call, OPERATION_DESCRIBE, key)
                              : q->KeyType == KEY_TRANSACTION
                                      ? gate(call, OPERATION_DESCRIBE, ACL_RESOURCE_TRANSACTIONAL_ID, key)
                                      : KERR_NONE;
    if (denial != KERR_NONE)
        found.ErrorCode = (int16_t)denial;
    else if (q->KeyType == KEY_GROUP)
        broker = coordinator_of(c, key);
    else if (q->KeyType == KEY_TRANSACTION) /* Every broker can tell that there are none. */
        broker = connection_broker(call->connection);
    else if (q->KeyType != KEY_SHARE || call->header.version < 6)
        found.ErrorCode = KERR_INVALID_REQUEST;
    else if (!gate_allows(call, OPERATION_CLUSTER_ACTION, ACL_RESOURCE_CLUSTER, ACL_THE_CLUSTER.name))
        found.ErrorCode = KERR_CLUSTER_AUTHORIZATION_FAILED;
    int32_t port = port_of(call, broker);
    if (port > 0) {
        found.NodeId = broker;
        found.Host = connection_address(call->connection);
        found.Port = port;
        found.ErrorCode = KERR_NONE;
    }
    return found;
}

void handle_find_coordinator(struct call *call)
{
    const struct FindCoordinatorRequest *q = call->request;
    struct FindCoordinatorResponse *r = call->response;
    const struct coordinators coordinators = coordinators_read(call);
    WIRE_FOREACH (key, q->CoordinatorKeys)
        *wire_add(call->memory, r->Coordinators) = find(&coordinators, *key);
    if (call->header.version < 4) {
        const struct FindCoordinatorResponse_Coordinator found = find(&coordinators, q->Key);
        r->ErrorCode = found.ErrorCode;
        r->NodeId = found.NodeId;
        r->Host = found.Host;
        r->Port = found.Port;
    }
    call_answer(call);
}
