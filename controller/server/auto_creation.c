#include "controller/server/auto_creation.h"

#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/gate.h"
#include "controller/server/new_topic.h"
#include "controller/server/operation.h"

/* ---- the broker's settings ---- */

/* Names the broker settings from which a new topic gets its size and its config. */
struct topic_defaults {
    const char *topic; /* NULL matches every topic. */
    const char *partitions_setting, *factor_setting;
    struct topic_override {
        const char *key;
        const char *value, *setting; /* The value is either fixed, or that of a broker setting. */
    } overrides[6];                  /* The list ends with a NULL key. */
};

static const struct topic_defaults all_defaults[] = {
        {"__consumer_offsets", "offsets.topic.num.partitions", "offsets.topic.replication.factor",
                {{"cleanup.policy", .value = "compact"}, {"compression.type", .value = "producer"},
                        {"segment.bytes", .setting = "offsets.topic.segment.bytes"}}},
        {"__transaction_state", "transaction.state.log.num.partitions", "transaction.state.log.replication.factor",
                {{"cleanup.policy", .value = "compact"}, {"compression.type", .value = "uncompressed"},
                        {"min.insync.replicas", .setting = "transaction.state.log.min.isr"},
                        {"segment.bytes", .setting = "transaction.state.log.segment.bytes"},
                        {"unclean.leader.election.enable", .value = "false"}}},
        {.partitions_setting = "num.partitions", .factor_setting = "default.replication.factor"},
};

static const struct topic_defaults *find_defaults(const char *topic)
{
    const struct topic_defaults *defaults = all_defaults;
    while (defaults->topic && strcmp(defaults->topic, topic) != 0)
        defaults++;
    return defaults;
}

static const char *broker_setting(const struct call *call, const char *key)
{
    const GArray *settings = call->configs->broker;
    for (guint i = 0; i < settings->len; i++) {
        const struct config_entry *entry = &g_array_index(settings, struct config_entry, i);
        if (entry->value && strcmp(entry->name, key) == 0)
            return entry->value;
    }
    return "";
}

static int32_t broker_number(const struct call *call, const char *key)
{
    return (int32_t)g_ascii_strtoll(broker_setting(call, key), NULL, 10);
}

static GArray *new_topic_config(const struct call *call, const struct topic_defaults *defaults)
{
    GArray *config = config_edits_new();
    for (const struct topic_override *o = defaults->overrides; o->key; o++)
        config_edits_add(config, CONFIG_SET, o->key, o->value ? o->value : broker_setting(call, o->setting));
    return config;
}

/* ---- one topic ---- */

struct auto_creation {
    struct MetadataResponseTopic *result;
    struct bytes *assignment;
    GArray *config;
    int32_t broker;
};

/* A Metadata response has no messages, so the reason for an unexpected error goes to `.state/errors`. */
static void set_result(const struct call *call, struct MetadataResponseTopic *result, struct fault fault)
{
    bool exists_now = fault.error == KERR_NONE || fault.error == KERR_TOPIC_ALREADY_EXISTS;
    result->ErrorCode = (int16_t)(exists_now ? KERR_LEADER_NOT_AVAILABLE : fault.error);
    if (fault.error == KERR_UNKNOWN_SERVER_ERROR)
        journal_error(call->server->config.errors, EIO, call_format(call, "/brokers/topics/%s", result->Name),
                "broker %d cannot create this topic for %s: %s", connection_broker(call->connection), call_client(call),
                fault.message);
}

/* Unlike CreateTopics, this leaves a topic without partitions alone, because a user is still building it with mkdir. */
static void plan_creation(const struct admin *admin, void *about, struct plan *ret)
{
    const struct auto_creation *c = about;
    const struct create_topic topic = {.name = c->result->Name,
            .assignment = c->assignment,
            .config = c->config,
            .scope = SCOPE_DOCUMENT,
            .broker = &c->broker};
    if (lookup_topic_exists(admin->mirror, topic.name))
        plan_refuse_with(ret, EEXIST, NULL);
    else
        admin_create_topic(admin, &topic, ret);
}

static void finish_creation(struct call *call, void *about, int err, const char *why)
{
    const struct auto_creation *c = about;
    struct fault fault = {0};
    if (err == 0) {
        int32_t port;
        const char *host = connection_peer(call->connection, &port);
        journal_event(call->server->config.events, "broker %d auto-created topic %s for %s at %s port %d", c->broker,
                c->result->Name, call_client(call), host, port);
    } else if (err == EEXIST) {
        fault.error = KERR_TOPIC_ALREADY_EXISTS;
    } else {
        fault.error = err == EINVAL ? KERR_INVALID_CONFIG : KERR_UNKNOWN_SERVER_ERROR;
        fault.message = why ? why : strerror(err);
    }
    set_result(call, c->result, fault);
    bytes_unref(c->assignment);
    g_array_unref(c->config);
    call_part_done(call);
}

/* As in Kafka, too few brokers are reported before a name that is not free. */
static void create_topic(struct call *call, struct MetadataResponseTopic *result)
{
    const struct admin *admin = &call->server->admin;
    const struct topic_defaults *defaults = find_defaults(result->Name);
    g_autoptr(TopicAssignment) assignment = topic_assignment_new();
    struct fault fault = place_partitions(call, assignment, broker_number(call, defaults->partitions_setting),
            broker_number(call, defaults->factor_setting));
    if (fault.error == KERR_NONE)
        fault = fault_of_existing(call, result->Name);
    /* CreateTopics refuses this name too, because a broker does not load a directory named like KRaft's log. */
    if (strcmp(result->Name, "__cluster_metadata") == 0)
        fault.error = KERR_INVALID_REQUEST;
    if (fault.error != KERR_NONE) {
        set_result(call, result, fault);
        return;
    }
    assignment->version = 3;
    uuid_generate(admin->random, admin->random_ctx, assignment->topic_id);
    struct auto_creation *c = arena_alloc(call->memory, sizeof *c);
    *c = (struct auto_creation){.result = result,
            .assignment = topic_assignment_encode(assignment),
            .config = new_topic_config(call, defaults),
            .broker = connection_broker(call->connection)};
    reserve_topic_name(call, result->Name);
    call->pending++;
    operation_run(call, c, plan_creation, /* validate_only= */ false, finish_creation);
}

/* ---- the request ---- */

/* An invalid name counts too, because Kafka first asks whether the client may create it. An unknown id does not. */
static bool is_missing(const struct MetadataResponseTopic *topic)
{
    return topic->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION || topic->ErrorCode == KERR_INVALID_TOPIC_EXCEPTION;
}

static void create_missing_topics(struct call *call)
{
    const struct MetadataResponse *response = call->response;
    if (!call->configs) {
        call_drop(call);
        return;
    }
    bool is_enabled = strcmp(broker_setting(call, "auto.create.topics.enable"), "true") == 0;
    call->pending = 1; /* This keeps the call alive until the loop has ended. */
    WIRE_FOREACH (topic, response->Topics) {
        if (!is_enabled || !is_missing(topic))
            continue;
        enum kafka_error denial = gate_creation(call, topic->Name);
        if (denial != KERR_NONE) {
            topic->ErrorCode = (int16_t)denial;
            topic->TopicAuthorizedOperations = INT32_MIN;
        } else if (topic->ErrorCode != KERR_INVALID_TOPIC_EXCEPTION) {
            create_topic(call, topic);
        }
    }
    call_part_done(call);
}

void auto_creation_answer(struct call *call)
{
    const struct server_config *server = &call->server->config;
    const struct MetadataRequest *request = call->request;
    const struct MetadataResponse *response = call->response;
    /* Versions below 4 lack AllowAutoTopicCreation, so it has its default there, which is true. */
    bool is_allowed = server->autocreate && !server->refusal && request->AllowAutoTopicCreation;
    bool has_missing_topic = false;
    WIRE_FOREACH (topic, response->Topics)
        has_missing_topic |= is_missing(topic);
    if (is_allowed && has_missing_topic) {
        call->describes_broker = true;
        call_configs(call, create_missing_topics);
    } else {
        call_answer(call);
    }
}
