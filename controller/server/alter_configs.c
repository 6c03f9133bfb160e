/* AlterConfigs and IncrementalAlterConfigs (ConfigAdminManager, ZkAdminManager): what a write to config/topics/T does,
 * and the notification that makes brokers read it, in one transaction. */
#include <string.h>
#include "controller/config/manager.h"
#include "controller/kafka/znodes.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/resources.h"
#include "controller/server/operation.h"

struct asked_op {
    enum config_op kind;
    const char *key, *value;
};

/* One resource of a request, of either kind. */
struct alteration {
    struct call *call;
    int8_t type;
    const char *name;
    int32_t broker; /* that is asked */
    bool replace;   /* AlterConfigs: what is not named goes */
    size_t n;
    struct asked_op *ops;
    const char *refusal; /* of the broker that is asked, if it is about brokers; NULL: none */
    /* of the result */
    int16_t *error;
    const char **message;
};

/* The request. */
struct alterations {
    bool only_check;
    int32_t n;
    struct alteration *items;
};

static const struct config_def *find_def(const struct alteration *a, const char *key)
{
    const struct dialect *d = &a->call->server->admin.dialect;
    return a->type == RESOURCE_TOPIC ? config_def_find(config_release(d)->topic, key) : config_def_broker(d, key);
}

/* ---- what is wrong ---- */

static const char *describe_resource(const struct alteration *a)
{
    return call_format(
            a->call, "ConfigResource(type=%s, name='%s')", a->type == RESOURCE_TOPIC ? "TOPIC" : "BROKER", a->name);
}

static struct fault fault(enum kafka_error error, const char *message)
{
    return (struct fault){error, message};
}

static const char *resource_key(const struct alteration *a)
{
    return call_format(a->call, "%d %s", a->type, a->name);
}

/* ConfigAdminManager.preprocess */
static struct fault fault_of_request(const struct alteration *a)
{
    int32_t id;
    if (call_counted(a->call, resource_key(a)) > 1)
        return fault(KERR_INVALID_REQUEST, "Each resource must appear at most once.");
    for (size_t i = 0; i < a->n; i++) {
        const struct asked_op *op = &a->ops[i];
        if (!call_first_time(a->call, call_format(a->call, "%p %s", (const void *)a, op->key)))
            return fault(KERR_INVALID_REQUEST, "Error due to duplicate config keys");
        if (!op->value && op->kind != CONFIG_DELETE)
            return fault(KERR_INVALID_REQUEST, call_format(a->call, "Null value not supported for : %s", op->key));
    }
    if (a->type == RESOURCE_TOPIC)
        return *a->name ? (struct fault){0} : fault(KERR_INVALID_REQUEST, "Default topic resources are not allowed.");
    if (a->type == RESOURCE_BROKER_LOGGER && !a->replace &&
            !gate_allows(a->call, OPERATION_ALTER_CONFIGS, ACL_RESOURCE_CLUSTER, ACL_THE_CLUSTER.name))
        return fault(KERR_CLUSTER_AUTHORIZATION_FAILED, NULL);
    if (a->type != RESOURCE_BROKER)
        return fault(KERR_INVALID_REQUEST,
                call_format(a->call, "AlterConfigs is only supported for topics and brokers, but resource type is %d",
                        a->type));
    if (*a->name && !resource_broker_id(a->name, &id))
        return fault(
                KERR_INVALID_REQUEST, call_format(a->call, "Broker id must be an integer, but it is: %s", a->name));
    if (*a->name && id != a->broker)
        return fault(KERR_INVALID_REQUEST,
                call_format(a->call, "Unexpected broker id, expected %d, but received %s", a->broker, a->name));
    return (struct fault){0};
}

/* ConfigAdminManager.prepareIncrementalConfigs */
static struct fault fault_of_ops(const struct alteration *a)
{
    for (size_t i = 0; i < a->n; i++)
        if ((unsigned)a->ops[i].kind > CONFIG_SUBTRACT)
            return fault(KERR_INVALID_REQUEST, call_format(a->call, "Unknown operations type %d", (int)a->ops[i].kind));
    for (size_t i = 0; i < a->n; i++) {
        const struct asked_op *op = &a->ops[i];
        const struct config_def *def = find_def(a, op->key);
        if (op->kind >= CONFIG_APPEND && !(def && def->type == TYPE_LIST))
            return fault(KERR_INVALID_CONFIG, call_format(a->call, "Config value %s is not allowed for config key: %s",
                                                      op->kind == CONFIG_APPEND ? "append" : "subtract", op->key));
    }
    return (struct fault){0};
}

static struct fault fault_of_topic(const struct alteration *a)
{
    struct fault f = {0};
    if (!broker_metadata_find(a->call->metadata, a->name))
        return fault(KERR_UNKNOWN_TOPIC_OR_PARTITION, call_format(a->call, "The topic '%s' does not exist.", a->name));
    for (size_t i = 0; i < a->n && f.error == KERR_NONE; i++)
        if (a->ops[i].kind == CONFIG_SET)
            f = fault_of_config(a->call, a->ops[i].key, a->ops[i].value);
    return f;
}

/* In Kafka's order, which decides the error code. */
static struct fault find_fault(const struct alteration *a)
{
    struct fault f = fault_of_request(a);
    if (f.error == KERR_NONE && a->type == RESOURCE_TOPIC)
        f.error = gate_topic(a->call, OPERATION_ALTER_CONFIGS, a->name);
    if (f.error == KERR_NONE)
        f = fault_of_ops(a);
    if (f.error != KERR_NONE)
        return f;
    if (a->type == RESOURCE_TOPIC)
        return fault_of_topic(a);
    return a->refusal ? fault(KERR_INVALID_REQUEST, a->refusal)
                      : fault(gate_cluster(a->call, OPERATION_ALTER_CONFIGS), NULL);
}

/* ---- each resource ---- */

/* Its path below /config. */
static const char *entity_of(const struct alteration *a)
{
    if (a->type == RESOURCE_TOPIC)
        return call_format(a->call, "topics/%s", a->name);
    return *a->name ? call_format(a->call, "brokers/%d", a->broker) : "brokers/" ENTITY_DEFAULT;
}

static GArray *edits_of(const struct alteration *a)
{
    GArray *edits = config_edits_new();
    for (size_t i = 0; i < a->n; i++)
        config_edits_add(edits, a->ops[i].kind, a->ops[i].key, a->ops[i].value);
    return edits;
}

static struct alter_config operation_of(const struct alteration *a, const GArray *edits)
{
    return (struct alter_config){.path = call_format(a->call, "/config/%s", entity_of(a)),
            .scope = a->replace ? SCOPE_DOCUMENT : SCOPE_KEYS,
            .edits = edits,
            .broker = &a->broker};
}

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    g_autoptr(GArray) edits = edits_of(about);
    const struct alter_config op = operation_of(about, edits);
    admin_alter_config(admin, &op, ret);
}

static void altered(struct call *call, void *about, int err, const char *why)
{
    const struct alteration *a = about;
    if (err != 0) {
        *a->error = KERR_INVALID_CONFIG;
        *a->message = call_format(
                call, "Invalid config value for resource %s: %s", describe_resource(a), why ? why : strerror(err));
    }
    call_part_done(call);
}

static void alter(struct alteration *a)
{
    struct fault f = find_fault(a);
    *a->error = (int16_t)f.error;
    *a->message = f.message;
    if (f.error != KERR_NONE) {
        call_part_done(a->call);
        return;
    }
    operation_run(a->call, a, plan, ((const struct alterations *)a->call->work)->only_check, altered);
}

/* ---- all of them ---- */

static void alter_all(struct call *call)
{
    const struct alterations *all = call->work;
    if (!call->metadata) {
        call_drop(call);
        return;
    }
    call->pending = (unsigned)all->n + 1;
    for (int32_t i = 0; i < all->n; i++)
        alter(&all->items[i]);
    call_part_done(call);
}

static bool lacks_value(const struct alteration *a)
{
    for (size_t i = 0; i < a->n; i++)
        if (!a->ops[i].value && a->ops[i].kind != CONFIG_DELETE)
            return true;
    return false;
}

/* Engine thread. Kafka asks the running broker before it stores what brokers are to read. */
static void ask_broker(struct call *call, const struct running_broker *b)
{
    const struct alterations *all = call->work;
    for (int32_t i = 0; b && i < all->n; i++) {
        struct alteration *a = &all->items[i];
        if (a->type != RESOURCE_BROKER || lacks_value(a))
            continue;
        g_autoptr(GHashTable) present = resource_config(call, entity_of(a));
        g_autoptr(GArray) edits = edits_of(a);
        const struct alter_config op = operation_of(a, edits);
        const struct config_entity entity = {.dialect = call->server->admin.dialect,
                .kind = ENTITY_BROKER,
                .name = (char *)(*a->name ? a->name : ENTITY_DEFAULT)};
        g_autoptr(GHashTable) config = config_merge(&entity, present, &op);
        g_autofree char *why = config_manager_refusal(b->configs, !*a->name, config);
        a->refusal = call_text(call, why);
    }
}

static void judge_all(struct call *call)
{
    call_ask(call, ask_broker, alter_all);
}

/* ---- the requests ---- */

static struct alterations *new_alterations(struct call *call, int32_t n, bool only_check)
{
    struct alterations *all = call->work = arena_alloc(call->memory, sizeof *all);
    *all = (struct alterations){only_check, n, arena_alloc(call->memory, ((size_t)n + 1) * sizeof *all->items)};
    return all;
}

static struct alteration *set_resource(
        struct call *call, int32_t i, int8_t type, const char *name, int32_t n, int16_t *error, const char **message)
{
    struct alteration *a = &((struct alterations *)call->work)->items[i];
    *a = (struct alteration){.call = call, .type = type, .name = name, .n = (size_t)MAX(n, 0)};
    a->broker = connection_broker(call->connection);
    a->ops = arena_alloc(call->memory, (a->n + 1) * sizeof *a->ops);
    a->error = error;
    a->message = message;
    call_add_topic(call, name);
    call_count(call, resource_key(a));
    return a;
}

void handle_alter_configs(struct call *call)
{
    const struct AlterConfigsRequest *q = call->request;
    struct AlterConfigsResponse *r = call->response;
    for (int32_t i = 0; i < q->Resources.n; i++)
        wire_add(call->memory, r->Responses);
    new_alterations(call, r->Responses.n, q->ValidateOnly);
    for (int32_t i = 0; i < r->Responses.n; i++) {
        const struct AlterConfigsRequest_AlterConfigsResource *asked = &q->Resources.items[i];
        struct AlterConfigsResponse_AlterConfigsResourceResponse *result = &r->Responses.items[i];
        struct alteration *a = set_resource(call, i, result->ResourceType = asked->ResourceType,
                result->ResourceName = asked->ResourceName, asked->Configs.n, &result->ErrorCode,
                &result->ErrorMessage);
        a->replace = true;
        for (size_t k = 0; k < a->n; k++)
            a->ops[k] = (struct asked_op){CONFIG_SET, asked->Configs.items[k].Name, asked->Configs.items[k].Value};
    }
    call_metadata(call, /* all= */ false, judge_all);
}

void handle_incremental_alter_configs(struct call *call)
{
    const struct IncrementalAlterConfigsRequest *q = call->request;
    struct IncrementalAlterConfigsResponse *r = call->response;
    for (int32_t i = 0; i < q->Resources.n; i++)
        wire_add(call->memory, r->Responses);
    new_alterations(call, r->Responses.n, q->ValidateOnly);
    for (int32_t i = 0; i < r->Responses.n; i++) {
        const struct IncrementalAlterConfigsRequest_AlterConfigsResource *asked = &q->Resources.items[i];
        struct IncrementalAlterConfigsResponse_AlterConfigsResourceResponse *result = &r->Responses.items[i];
        struct alteration *a = set_resource(call, i, result->ResourceType = asked->ResourceType,
                result->ResourceName = asked->ResourceName, asked->Configs.n, &result->ErrorCode,
                &result->ErrorMessage);
        for (size_t k = 0; k < a->n; k++)
            a->ops[k] = (struct asked_op){(enum config_op)asked->Configs.items[k].ConfigOperation,
                    asked->Configs.items[k].Name, asked->Configs.items[k].Value};
    }
    call_metadata(call, /* all= */ false, judge_all);
}
