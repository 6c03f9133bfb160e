/* DescribeConfigs (kafka.server.ConfigHelper): a topic's configuration is what the tree says, over what the broker that
 * is asked has in force. */
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/resources.h"

typedef struct DescribeConfigsRequest_DescribeConfigsResource asked_resource;
typedef struct DescribeConfigsResponse_DescribeConfigsResult resource_result;
typedef struct DescribeConfigsResponse_DescribeConfigsResourceResult entry_result;

struct target {
    const struct call *call;
    const asked_resource *asked;
    resource_result *result;
};

/* ConfigEntry.ConfigType */
static int8_t type_number(const struct config_def *def)
{
    static const int8_t numbers[] = {[TYPE_BOOLEAN] = 1,
            [TYPE_STRING] = 2,
            [TYPE_INT] = 3,
            [TYPE_SHORT] = 4,
            [TYPE_LONG] = 5,
            [TYPE_DOUBLE] = 6,
            [TYPE_LIST] = 7,
            [TYPE_CLASS] = 8,
            [TYPE_PASSWORD] = 9};
    return def ? numbers[def->type] : 0;
}

static bool is_wanted(const asked_resource *asked, const char *key)
{
    for (int32_t i = 0; i < asked->ConfigurationKeys.n; i++)
        if (strcmp(asked->ConfigurationKeys.items[i], key) == 0)
            return true;
    return asked->ConfigurationKeys.n <= 0;
}

static void add_synonym(const struct call *call, entry_result *r, const char *name, const char *value, int source)
{
    struct DescribeConfigsResponse_DescribeConfigsSynonym *s = wire_add(call->memory, r->Synonyms);
    s->Name = call_text(call, name);
    s->Value = call_text(call, value);
    s->Source = (int8_t)source;
}

static void add_entry(void *arg, const struct config_entry *e, const char *own)
{
    const struct target *t = arg;
    const struct call *call = t->call;
    if (!is_wanted(t->asked, e->name))
        return;
    entry_result *r = wire_add(call->memory, t->result->Configs);
    const char *value = e->is_sensitive ? NULL : own ? own : e->value;
    enum config_source source = own ? SOURCE_TOPIC : config_entry_source(e);
    r->Name = call_text(call, e->name);
    r->Value = call_text(call, value);
    r->ReadOnly = e->is_read_only;
    r->IsDefault = source == SOURCE_DEFAULT;
    r->ConfigSource = (int8_t)source;
    r->IsSensitive = e->is_sensitive;
    r->ConfigType = type_number(e->def);
    r->Documentation = NULL;
    if (!((const struct DescribeConfigsRequest *)call->request)->IncludeSynonyms)
        return;
    if (own)
        add_synonym(call, r, e->name, value, SOURCE_TOPIC);
    for (guint i = 0; i < e->origins->len; i++) {
        const struct config_origin *o = &g_array_index(e->origins, struct config_origin, i);
        add_synonym(call, r, o->name, o->value, o->source);
    }
}

static void add_all(struct target *t, const GArray *entries)
{
    for (guint i = 0; i < entries->len; i++)
        add_entry(t, &g_array_index(entries, struct config_entry, i), NULL);
}

static void fail(struct target *t, enum kafka_error error, const char *message)
{
    t->result->ErrorCode = (int16_t)error;
    t->result->ErrorMessage = message;
}

static void describe_broker(struct target *t)
{
    int32_t me = connection_broker(t->call->connection), id;
    const char *name = t->asked->ResourceName;
    bool is_logger = t->asked->ResourceType == RESOURCE_BROKER_LOGGER; /* a broker here has none */
    if (!*name && !is_logger)
        add_all(t, t->call->configs->cluster);
    else if (!resource_broker_id(name, &id))
        fail(t, KERR_INVALID_REQUEST, call_format(t->call, "Broker id must be an integer, but it is: %s", name));
    else if (id != me)
        fail(t, KERR_INVALID_REQUEST,
                call_format(t->call, "Unexpected broker id, expected %d or empty string, but received %s", me, name));
    else if (!is_logger)
        add_all(t, t->call->configs->broker);
}

static void describe_topic(struct target *t)
{
    struct fault fault = fault_of_name(t->call, t->asked->ResourceName);
    if (fault.error == KERR_NONE && !broker_metadata_find(t->call->metadata, t->asked->ResourceName))
        fault = (struct fault){KERR_UNKNOWN_TOPIC_OR_PARTITION, ""};
    if (fault.error != KERR_NONE) {
        fail(t, fault.error, fault.message);
        return;
    }
    g_autoptr(GHashTable) config = resource_config(t->call, call_format(t->call, "topics/%s", t->asked->ResourceName));
    broker_configs_visit_topic(t->call->configs, config, add_entry, t);
}

static bool is_new_question(struct call *call, const asked_resource *asked)
{
    g_autoptr(GString) key = g_string_new(NULL);
    g_string_printf(key, "%d %s", asked->ResourceType, asked->ResourceName);
    WIRE_FOREACH (name, asked->ConfigurationKeys)
        g_string_append_printf(key, "\n%s", *name);
    return call_first_time(call, key->str);
}

static void answer(struct call *call)
{
    const struct DescribeConfigsRequest *q = call->request;
    struct DescribeConfigsResponse *r = call->response;
    if (!call->metadata || !call->configs) {
        call_drop(call);
        return;
    }
    const char *refusal = NULL; /* of all resources */
    WIRE_FOREACH (asked, q->Resources)
        if (!refusal && !resource_type_is_known(asked->ResourceType))
            refusal = call_format(call, "Unsupported resource type: %d", asked->ResourceType);
    for (int32_t i = 0; i < q->Resources.n; i++) {
        const asked_resource *asked = &q->Resources.items[i];
        if (!is_new_question(call, asked))
            continue;
        struct target t = {call, asked, wire_add(call->memory, r->Results)};
        t.result->ResourceType = t.asked->ResourceType;
        t.result->ResourceName = t.asked->ResourceName;
        enum kafka_error error = refusal ? KERR_INVALID_REQUEST
                                 : asked->ResourceType == RESOURCE_TOPIC
                                         ? gate_topic(call, OPERATION_DESCRIBE_CONFIGS, asked->ResourceName)
                                         : gate_cluster(call, OPERATION_DESCRIBE_CONFIGS);
        if (error != KERR_NONE)
            fail(&t, error, refusal);
        else if (asked->ResourceType == RESOURCE_TOPIC)
            describe_topic(&t);
        else if (asked->ResourceType != RESOURCE_CLIENT_METRICS)
            describe_broker(&t);
        else if (!*asked->ResourceName)
            fail(&t, KERR_INVALID_REQUEST, "Client metrics subscription name must not be empty");
    }
    call_answer(call);
}

static void ask_configs(struct call *call)
{
    call_configs(call, answer);
}

void handle_describe_configs(struct call *call)
{
    const struct DescribeConfigsRequest *q = call->request;
    WIRE_FOREACH (asked, q->Resources) {
        if (asked->ResourceType == RESOURCE_TOPIC)
            call_add_topic(call, asked->ResourceName);
        else
            call->describes_broker = true;
    }
    call_metadata(call, /* all= */ false, ask_configs);
}
