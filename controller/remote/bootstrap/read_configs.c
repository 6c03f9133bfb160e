/* The overrides of topics, brokers, groups and client metrics. */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/entity.h"
#include "controller/remote/kraft/image_core.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

enum { SOURCE_CLIENT_METRICS = 7, SOURCE_GROUP = 8 };
/* Ends the search for single topics on a server that describes none. */
enum { FAILURES_MAX = 32 };

typedef struct DescribeConfigsRequest_DescribeConfigsResource Resource;
typedef struct DescribeConfigsResponse_DescribeConfigsResult Result;

static int override_source(const Resource *resource)
{
    switch (resource->ResourceType) {
    case RESOURCE_TOPIC:
        return SOURCE_TOPIC;
    case RESOURCE_BROKER:
        return *resource->ResourceName ? SOURCE_DYNAMIC_BROKER : SOURCE_DYNAMIC_DEFAULT_BROKER;
    case RESOURCE_GROUP:
        return SOURCE_GROUP;
    default:
        return SOURCE_CLIENT_METRICS;
    }
}

/* NULL: the key is not set at this level. A broker's entry has the effective value, which follows a change later, and
 * the source of any synonym that overrides it, so its synonyms decide. Some servers omit its own level there. */
static const char *override_of(const struct DescribeConfigsResponse_DescribeConfigsResourceResult *entry, int source)
{
    bool own = entry->ConfigSource == source;
    if (own && source != SOURCE_DYNAMIC_BROKER && source != SOURCE_DYNAMIC_DEFAULT_BROKER)
        return entry->Value ?: HIDDEN_VALUE;
    WIRE_FOREACH (synonym, entry->Synonyms) {
        if (synonym->Source == source && strcmp(synonym->Name, entry->Name) == 0)
            return synonym->Value ?: HIDDEN_VALUE;
        own = own && synonym->Source != source;
    }
    return own ? entry->Value ?: HIDDEN_VALUE : NULL;
}

/* NULL: there is no node, as for any resource without overrides but a topic. */
static struct bytes *overrides_of(const Resource *resource, const Result *result)
{
    g_autoptr(GHashTable) pairs = g_hash_table_new(g_str_hash, g_str_equal);
    int source = override_source(resource);
    WIRE_FOREACH (entry, result->Configs) {
        const char *value = override_of(entry, source);
        if (value)
            g_hash_table_insert(pairs, (char *)entry->Name, (char *)value);
    }
    return g_hash_table_size(pairs) > 0 || source == SOURCE_TOPIC ? config_entity_encode(pairs) : NULL;
}

/* Sets the request's error to that of one resource. Results are mostly in the order of the request. */
static const Result *find_result(Request *request, int32_t index)
{
    const Resource *resource = &((struct DescribeConfigsRequest *)request->body)->Resources.items[index];
    const struct DescribeConfigsResponse *response = request->response;
    for (int32_t i = 0; response && i < response->Results.n; i++) {
        const Result *result = &response->Results.items[(index + i) % response->Results.n];
        if (result->ResourceType != resource->ResourceType || strcmp(result->ResourceName, resource->ResourceName) != 0)
            continue;
        /* Kafka lists a topic's inherited keys too, so a result without any says nothing about overrides. */
        if (result->ErrorCode == KERR_NONE && resource->ResourceType == RESOURCE_TOPIC && result->Configs.n <= 0)
            request_check(request, KERR_UNSUPPORTED_VERSION, "the response has no key of this topic");
        else
            request_check(request, result->ErrorCode, result->ErrorMessage);
        return request->err == 0 ? result : NULL;
    }
    if (response)
        request_check(request, KERR_UNKNOWN_SERVER_ERROR, "the response lacks this resource");
    return NULL;
}

/* ---- topics ---- */

Request *topic_configs_send(struct reader *r, const char *const *names, guint n)
{
    Request *request = describe_configs_request();
    for (guint i = 0; i < n; i++)
        describe_configs_add(request, RESOURCE_TOPIC, names[i], NULL);
    connection_send(&r->connection, r->connection.broker, request, CLIENT_LARGE_RESPONSE);
    return request;
}

static bool has_topic(const struct reader *r, const char *name)
{
    g_autofree char *path = path_join(PART_TOPICS, name);
    g_autoptr(Bytes) shown = lookup_data(r->config.mirror, path);
    return shown || g_hash_table_contains(r->update.nodes, path);
}

/* `result` NULL: the request's error is this topic's. */
static void set_config(struct reader *r, const Request *request, const Resource *resource, const Result *result)
{
    const char *name = resource->ResourceName;
    g_autofree char *path = path_join(PART_TOPIC_CONFIGS, name);
    if (!has_topic(r, name))
        return;
    if (request->err != ENOENT)
        g_hash_table_remove(r->vanished, name);
    else if (mirror_exists(r->config.mirror, path) && g_hash_table_add(r->vanished, g_strdup(name)))
        return; /* if it was deleted, the next poll removes it */
    omission_note(r, path, request->err, request->why);
    reader_note_read(r, path);
    update_set(&r->update, path, result ? overrides_of(resource, result) : placeholder_for(request->err));
}

/* No topic is to blame. An outage keeps the last known data. */
static void omit_config(struct reader *r, const char *name, int err)
{
    g_autofree char *path = path_join(PART_TOPIC_CONFIGS, name);
    if (has_topic(r, name) && !(err == ETIMEDOUT && mirror_exists(r->config.mirror, path)))
        update_set(&r->update, path, placeholder_for(err));
}

/* For a request without a usable response. After a timeout, a search for the topic would hold up everything else. */
static bool topics_are_to_blame(struct reader *r, const Request *request)
{
    g_autoptr(Request) without_topics = describe_configs_request();
    return request->err == ETIMEDOUT && request->elapsed_us / 1000 < SMALL_TIMEOUT_MS &&
           connection_call(&r->connection, without_topics, SMALL_TIMEOUT_MS);
}

/* One topic can fail a whole request: Kafka cannot encode a value above 32 KB, for example. So the topics that have
 * failed are requested again in halves. `failures`: how many requests in a row have described nothing. */
static int receive_part(struct reader *r, Request *request, bool repeated, guint *failures, char **ret_why)
{
    const struct DescribeConfigsRequest *body = request->body;
    if (!connection_wait(&r->connection, request) && !topics_are_to_blame(r, request)) {
        omission_note(r, PART_TOPIC_CONFIGS "/*", request->err, request->why);
        WIRE_FOREACH (resource, body->Resources)
            omit_config(r, resource->ResourceName, request->err);
        return request->err == ETIMEDOUT ? explain(ETIMEDOUT, ret_why, "%s", request->why) : 0;
    }
    if (r->loaded)
        omission_note(r, PART_TOPIC_CONFIGS "/*", 0, NULL);
    g_autoptr(GPtrArray) again = g_ptr_array_new();
    bool is_final = ++*failures > FAILURES_MAX || (repeated && body->Resources.n == 1);
    for (int32_t i = 0; i < body->Resources.n; i++) {
        const Resource *resource = &body->Resources.items[i];
        const Result *result = find_result(request, i);
        *failures = result ? 0 : *failures;
        if (result || is_final || request->err == EACCES) /* brokers log each refusal */
            set_config(r, request, resource, result);
        else
            g_ptr_array_add(again, (char *)resource->ResourceName);
    }
    int err = 0;
    guint asked = 0;
    for (guint half = (again->len + 1) / 2, n; err == 0 && asked < again->len; asked += n) {
        n = MIN(half, again->len - asked);
        g_autoptr(Request) part = topic_configs_send(r, (const char *const *)again->pdata + asked, n);
        err = receive_part(r, part, /* repeated= */ true, failures, ret_why);
    }
    for (guint i = asked; i < again->len; i++)
        omit_config(r, again->pdata[i], err);
    return err;
}

int topic_configs_receive(struct reader *r, Request *request, char **ret_why)
{
    guint failures = 0;
    return receive_part(r, request, /* repeated= */ false, &failures, ret_why);
}

/* ---- the others ---- */

static void add_nodes(struct reader *r, Request *request, GHashTable *nodes)
{
    const struct DescribeConfigsRequest *body = request->body;
    connection_wait(&r->connection, request);
    for (int32_t i = 0; i < body->Resources.n; i++) {
        const Resource *resource = &body->Resources.items[i];
        const Result *result = find_result(request, i);
        g_autofree char *path = config_resource_path(resource->ResourceType, resource->ResourceName);
        struct bytes *data = result ? overrides_of(resource, result) : placeholder_for(request->err);
        bool down =
                !request->response && request->err == ETIMEDOUT && override_source(resource) == SOURCE_DYNAMIC_BROKER;
        omission_note(r, path, down ? EHOSTDOWN : request->err, request->why);
        if (data)
            g_hash_table_insert(nodes, g_steal_pointer(&path), data);
    }
}

/* It is sent only once, unless the broker has got another address since. */
static Request *ask_broker(struct reader *r, int32_t broker, const char *name, sent_requests *sent)
{
    for (guint i = 0; i < sent->len; i++) {
        Request *earlier = sent->pdata[i];
        const struct DescribeConfigsRequest *body = earlier->body;
        if (earlier->question.request == &DescribeConfigsRequest_message &&
                strcmp(body->Resources.items->ResourceName, name) == 0 &&
                connection_leads_to(&r->connection, broker, earlier))
            return earlier;
    }
    Request *request = describe_configs_request();
    describe_configs_add(request, RESOURCE_BROKER, name, NULL);
    connection_send(&r->connection, broker, request, SMALL_TIMEOUT_MS);
    g_ptr_array_add(sent, request);
    return request;
}

/* Returns the requests that the present list of brokers needs. */
static GPtrArray *ask_brokers(struct reader *r, const char *only, sent_requests *sent)
{
    GPtrArray *requests = g_ptr_array_new();
    g_autoptr(GList) ids = g_hash_table_get_keys(r->known);
    if (!only || strcmp(only, ENTITY_DEFAULT) == 0)
        g_ptr_array_add(requests, ask_broker(r, r->connection.broker, "", sent));
    for (const GList *id = ids; id; id = id->next) {
        g_autofree char *name = g_strdup_printf("%d", GPOINTER_TO_INT(id->data));
        if (!only || strcmp(only, name) == 0)
            g_ptr_array_add(requests, ask_broker(r, GPOINTER_TO_INT(id->data), name, sent));
    }
    return requests;
}

void send_broker_configs(struct reader *r, const char *only, sent_requests *sent)
{
    g_ptr_array_unref(ask_brokers(r, only, sent));
}

/* Only a broker itself describes its settings. Those of a dead one are unknown, not absent. */
void read_broker_configs(struct reader *r, const char *only, sent_requests *sent)
{
    g_autoptr(GPtrArray) requests = ask_brokers(r, only, sent);
    g_autoptr(GHashTable) nodes = node_table_new();
    for (guint i = 0; i < requests->len; i++)
        add_nodes(r, requests->pdata[i], nodes);
    g_autofree char *top = g_strjoin("/", "/config/brokers", only, NULL);
    update_replace(&r->update, top, nodes);
    reader_note_read(r, top);
}

static void send_list(struct reader *r, int8_t type, sent_requests *sent)
{
    Request *list = request_new(&ListConfigResourcesRequest_message, type == RESOURCE_GROUP ? 1 : 0);
    *wire_add(list->memory, ((struct ListConfigResourcesRequest *)list->body)->ResourceTypes) = type;
    reader_send(r, sent, list, SMALL_TIMEOUT_MS);
}

void send_config_lists(struct reader *r, sent_requests *sent)
{
    send_list(r, RESOURCE_GROUP, sent);
    send_list(r, RESOURCE_CLIENT_METRICS, sent);
}

static int read_listed(struct reader *r, Request *list, int8_t type, const char *top, char **ret_why)
{
    g_autoptr(Request) describe = describe_configs_request();
    g_autoptr(GHashTable) nodes = node_table_new();
    const struct ListConfigResourcesResponse *response = connection_wait(&r->connection, list);
    if (!response || request_check(list, response->ErrorCode, NULL) != 0) {
        bool is_older_release = list->err == EOPNOTSUPP && !request_is_withheld(list); /* It has no such configs. */
        if (!is_older_release)
            return omit_subtree(r, top, list, ret_why);
        if (tree_is_unread(r->config.mirror, top))
            update_remove(&r->update, top);
        return 0;
    }
    omission_note(r, top, 0, NULL);
    WIRE_FOREACH (resource, response->ConfigResources)
        describe_configs_add(describe, type, resource->ResourceName, NULL);
    if (response->ConfigResources.n > 0) {
        connection_send(&r->connection, r->connection.broker, describe, CLIENT_LARGE_RESPONSE);
        add_nodes(r, describe, nodes);
    }
    update_replace(&r->update, top, nodes);
    reader_note_read(r, top);
    return 0;
}

int read_listed_configs(struct reader *r, const sent_requests *sent, char **ret_why)
{
    int err = read_listed(r, sent->pdata[0], RESOURCE_GROUP, "/config/groups", ret_why);
    int more = read_listed(
            r, sent->pdata[1], RESOURCE_CLIENT_METRICS, "/config/client-metrics", err == 0 ? ret_why : NULL);
    return err != 0 ? err : more;
}
