/* CreateTopics (ZkAdminManager.createTopics): what `mkdir` and `echo > brokers/topics/T` do, with the topic's
 * configuration in the same transaction. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"
#include "controller/server/new_topic.h"
#include "controller/server/waiting.h"

typedef struct CreateTopicsRequest_CreatableTopic asked_topic;
typedef struct CreateTopicsResponse_CreatableTopicResult topic_result;

static void set_fault(topic_result *t, struct fault fault)
{
    t->ErrorCode = (int16_t)fault.error;
    t->ErrorMessage = fault.message;
    if (fault.error != KERR_NONE) {
        t->NumPartitions = -1;
        t->ReplicationFactor = -1;
        t->Configs.n = 0;
    }
    if (fault.error != KERR_NONE && fault.error != KERR_REQUEST_TIMED_OUT)
        t->TopicId = (struct wire_uuid){0};
}

/* ---- the end ---- */

/* DelayedCreatePartitions: every new partition has a leader, as far as this broker knows. */
static bool all_have_leaders(const struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct CreateTopicsResponse *r = call->response;
    for (int32_t i = 0; i < r->Topics.n; i++) {
        const topic_result *t = &r->Topics.items[i];
        if (t->ErrorCode == KERR_NONE && !topic_has_leaders(m, t->Name, t->NumPartitions))
            return false;
    }
    return true;
}

/* Kafka resets TopicConfigErrorCode if it has tried to create the topic, and has failed. */
static bool has_config_error_code(struct call *call, const topic_result *t)
{
    if (strcmp(t->Name, "__cluster_metadata") == 0)
        return false;
    return t->ErrorCode == KERR_NONE || t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED ||
           call_counted(call, call_format(call, "asked %s", t->Name)) > 1;
}

/* Without DescribeConfigs, a client learns nothing about the topic that it has created. */
static void answer_what_is_visible(struct call *call)
{
    struct CreateTopicsResponse *r = call->response;
    WIRE_FOREACH (t, r->Topics)
        if (!(gate_operations(call, ACL_RESOURCE_TOPIC, t->Name) & OPERATION_BIT(OPERATION_DESCRIBE_CONFIGS)))
            *t = (topic_result){.Name = t->Name,
                    .ErrorCode = t->ErrorCode,
                    .ErrorMessage = t->ErrorMessage,
                    .TopicConfigErrorCode = has_config_error_code(call, t) ? KERR_TOPIC_AUTHORIZATION_FAILED : 0,
                    .NumPartitions = -1,
                    .ReplicationFactor = -1};
    call_answer(call);
}

static void answer(struct call *call)
{
    const struct broker_metadata *m = call->metadata;
    const struct CreateTopicsRequest *q = call->request;
    struct CreateTopicsResponse *r = call->response;
    for (int32_t i = 0; i < r->Topics.n; i++) {
        topic_result *t = &r->Topics.items[i];
        if (t->ErrorCode == KERR_NONE && (!m || q->timeoutMs <= 0 || !topic_has_leaders(m, t->Name, t->NumPartitions)))
            set_fault(t, (struct fault){KERR_REQUEST_TIMED_OUT, NULL});
    }
    answer_what_is_visible(call);
}

static void part_done(struct call *call)
{
    const struct CreateTopicsRequest *q = call->request;
    if (--call->pending > 0)
        return;
    if (q->validateOnly)
        answer_what_is_visible(call);
    else
        wait_for_metadata(call, q->timeoutMs, all_have_leaders, answer);
}

/* ---- each topic ---- */

static struct fault fault_of_errno(const struct call *call, const char *topic, int err, const char *why)
{
    if (err != EEXIST)
        return (struct fault){err == EINVAL ? KERR_INVALID_CONFIG : KERR_UNKNOWN_SERVER_ERROR,
                call_text(call, why ? why : strerror(err))};
    struct fault fault = fault_of_existing(call, topic);
    if (fault.error == KERR_NONE)
        fault = (struct fault){KERR_TOPIC_ALREADY_EXISTS, call_format(call, "Topic '%s' already exists.", topic)};
    return fault;
}

struct creation {
    topic_result *result;
    struct bytes *assignment;
    GArray *config;
    int32_t broker;
};

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const struct creation *c = about;
    if (lookup_topic_is_taken(admin->mirror, c->result->Name))
        plan_refuse_with(ret, EEXIST, NULL);
    else
        admin_create_topic(admin,
                &(struct create_topic){.name = c->result->Name,
                        .assignment = c->assignment,
                        .config = c->config,
                        .scope = SCOPE_DOCUMENT,
                        .broker = &c->broker},
                ret);
}

static void created(struct call *call, void *about, int err, const char *why)
{
    const struct creation *c = about;
    topic_result *t = c->result;
    bytes_unref(c->assignment);
    g_array_unref(c->config);
    if (err != 0)
        set_fault(t, fault_of_errno(call, t->Name, err, why));
    part_done(call);
}

static int compare_partitions(const void *pa, const void *pb)
{
    const struct CreateTopicsRequest_CreatableReplicaAssignment *a = *(void *const *)pa, *b = *(void *const *)pb;
    return (a->PartitionIndex > b->PartitionIndex) - (a->PartitionIndex < b->PartitionIndex);
}

static struct fault assign(const struct call *call, const asked_topic *asked, struct topic_assignment *a)
{
    const struct brokers_port *brokers = &call->server->brokers;
    if (asked->Assignments.n > 0) {
        if (asked->NumPartitions != -1 || asked->ReplicationFactor != -1)
            return (struct fault){KERR_INVALID_REQUEST,
                    "Both numPartitions or replicationFactor and replicasAssignments were set. Both cannot be used at "
                    "the same time."};
        /* a stable sort: the last entry of a partition counts */
        g_autoptr(GPtrArray) sorted = g_ptr_array_new();
        WIRE_FOREACH (p, asked->Assignments)
            g_ptr_array_add(sorted, p);
        g_ptr_array_sort(sorted, compare_partitions);
        for (guint i = 0; i < sorted->len; i++) {
            const struct CreateTopicsRequest_CreatableReplicaAssignment *p = sorted->pdata[i];
            if (i + 1 == sorted->len || compare_partitions(&sorted->pdata[i], &sorted->pdata[i + 1]) != 0)
                topic_assignment_add(a, p->PartitionIndex,
                        broker_ids_new(p->BrokerIds.items, (size_t)MAX(p->BrokerIds.n, 0)), NULL, NULL);
        }
        return (struct fault){0};
    }
    int64_t n = asked->NumPartitions, factor = asked->ReplicationFactor;
    if (n == -1)
        n = brokers->default_int(brokers->ctx, "num.partitions", 1);
    if (factor == -1)
        factor = brokers->default_int(brokers->ctx, "default.replication.factor", 1);
    return place_partitions(call, a, (int32_t)n, (int32_t)factor);
}

static struct fault read_configs(const struct call *call, const asked_topic *asked, GHashTable *configs)
{
    struct fault fault = {0};
    for (int32_t i = 0; i < asked->Configs.n && fault.error == KERR_NONE; i++) {
        const struct CreateTopicsRequest_CreatableTopicConfig *c = &asked->Configs.items[i];
        fault = fault_of_config(call, c->Name, c->Value);
        if (fault.error == KERR_NONE)
            g_hash_table_replace(configs, g_strdup(c->Name), g_strdup(c->Value));
    }
    return fault;
}

static uint32_t random_bits(void *unused)
{
    return g_random_int();
}

struct config_target {
    const struct call *call;
    topic_result *result;
};

static void add_config(void *arg, const struct config_entry *e, const char *own)
{
    const struct config_target *t = arg;
    struct CreateTopicsResponse_CreatableTopicConfigs *c = wire_add(t->call->memory, t->result->Configs);
    c->Name = call_text(t->call, e->name);
    c->Value = e->is_sensitive ? NULL : call_text(t->call, own ? own : e->value);
    c->ConfigSource = (int8_t)(own ? SOURCE_TOPIC : config_entry_source(e));
    c->IsSensitive = e->is_sensitive;
}

static void add_edit(void *key, void *value, void *edits)
{
    config_edits_add(edits, CONFIG_SET, key, value);
}

static void create(struct call *call, topic_result *t, struct topic_assignment *a, GHashTable *configs)
{
    const struct CreateTopicsRequest *q = call->request;
    /* A bare topic may have an id already, and the controller would keep that one. */
    g_autoptr(TopicAssignment) bare = topic_assignment_read(call->server->config.mirror, t->Name, NULL);
    if (bare && bare->topic_id[0])
        g_strlcpy(a->topic_id, bare->topic_id, sizeof(a->topic_id));
    else
        uuid_generate(random_bits, NULL, a->topic_id);
    if (!q->validateOnly)
        uuid_to_bytes(a->topic_id, t->TopicId.bytes);
    t->ErrorMessage = NULL;
    t->NumPartitions = (int32_t)a->partitions->len;
    t->ReplicationFactor = (int16_t)g_array_index(a->partitions, struct partition_assignment, 0).replicas->n;
    if (call->header.version >= 5) /* Older responses have no configs. */
        broker_configs_visit_topic(call->configs, configs, add_config, &(struct config_target){call, t});
    struct creation *c = arena_alloc(call->memory, sizeof *c);
    *c = (struct creation){t, topic_assignment_encode(a), config_edits_new(), connection_broker(call->connection)};
    g_hash_table_foreach(configs, add_edit, c->config);
    operation_run(call, c, plan, q->validateOnly, created);
    if (!q->validateOnly && t->ErrorCode == KERR_NONE) /* the tree does not have it yet */
        reserve_topic_name(call, t->Name);
}

static void handle_topic(struct call *call, struct fault of_total, const asked_topic *asked, topic_result *t)
{
    struct topic_assignment *a = topic_assignment_new();
    g_autoptr(GHashTable) configs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    struct fault fault = {.error = gate_creation(call, asked->Name)};
    a->version = 3;
    if (fault.error == KERR_NONE && broker_metadata_find(call->metadata, asked->Name))
        fault = fault_of_errno(call, asked->Name, EEXIST, NULL);
    WIRE_FOREACH (config, asked->Configs)
        if (fault.error == KERR_NONE && !config->Value)
            fault = fault_of_config(call, config->Name, NULL);
    if (fault.error == KERR_NONE)
        fault = of_total.error != KERR_NONE ? of_total : assign(call, asked, a);
    if (fault.error == KERR_NONE)
        fault = fault_of_name(call, asked->Name);
    if (fault.error == KERR_NONE)
        fault = fault_of_existing(call, asked->Name);
    if (fault.error == KERR_NONE)
        fault = fault_of_assignment(call, a, 0);
    if (fault.error == KERR_NONE)
        fault = read_configs(call, asked, configs);
    if (fault.error == KERR_NONE) {
        create(call, t, a, configs);
    } else {
        set_fault(t, fault);
        part_done(call);
    }
    topic_assignment_free(a);
}

/* ---- the whole ---- */

static void create_topics(struct call *call)
{
    const struct CreateTopicsRequest *q = call->request;
    struct CreateTopicsResponse *r = call->response;
    if (!call->metadata || !call->configs) {
        call_drop(call);
        return;
    }
    /* All results are there before a pointer to one is kept. A name that comes twice has one. */
    WIRE_FOREACH (asked, q->Topics)
        if (call_first_time(call, call_format(call, "asked %s", asked->Name)))
            ((topic_result *)wire_add(call->memory, r->Topics))->Name = asked->Name;
    WIRE_ARRAY(struct create_topic) wanted = {0};
    WIRE_FOREACH (t, q->Topics)
        *wire_add(call->memory, wanted) = (struct create_topic){
                .name = t->Name, .partitions = t->NumPartitions, .replication_factor = MAX(t->ReplicationFactor, 0)};
    const struct fault of_total = fault_of_total(call, wanted.items, wanted.n);
    call->pending = (unsigned)r->Topics.n + 1;
    for (int32_t i = 0, k = 0; k < r->Topics.n; i++) {
        topic_result *t = &r->Topics.items[k];
        if (strcmp(q->Topics.items[i].Name, t->Name) != 0)
            continue;
        k++;
        const char *why = strcmp(t->Name, "__cluster_metadata") == 0
                                  ? "Creation of internal topic __cluster_metadata is prohibited."
                          : call_counted(call, call_format(call, "asked %s", t->Name)) > 1
                                  ? "Found multiple entries for this topic."
                                  : NULL;
        if (!why) {
            handle_topic(call, of_total, &q->Topics.items[i], t);
            continue;
        }
        set_fault(t, (struct fault){KERR_INVALID_REQUEST, why});
        part_done(call);
    }
    part_done(call);
}

static void ask_configs(struct call *call)
{
    call_configs(call, create_topics);
}

void handle_create_topics(struct call *call)
{
    const struct CreateTopicsRequest *q = call->request;
    struct CreateTopicsResponse *r = call->response;
    bool is_controller = call_is_for_controller(call);
    for (int32_t i = 0; i < q->Topics.n; i++) {
        call_add_topic(call, q->Topics.items[i].Name);
        if (is_controller)
            continue;
        topic_result *t = wire_add(call->memory, r->Topics);
        t->Name = q->Topics.items[i].Name;
        t->ErrorCode = KERR_NOT_CONTROLLER;
    }
    if (is_controller)
        call_metadata(call, /* all= */ false, ask_configs);
    else
        call_answer(call);
}
