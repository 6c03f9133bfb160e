#include "controller/remote/client/node_check.h"

#include <string.h>
#include "controller/remote/client/messages.h"

enum { NODE_ID_VERSION = 5, REBOOTSTRAP_REQUIRED = 129 };
/* Kafka goes on with ", expected OWN ...", and Redpanda with " ASKED expected OWN". */
#define WRONG_ID_PREFIX "Unexpected broker id"
#define BEFORE_OWN_ID "expected "

static bool ask_versions(struct greeting *g, int32_t node)
{
    g->version = greeting_version(g, &ApiVersionsRequest_message, NODE_ID_VERSION);
    if (g->version < 0 || !g->cluster_id)
        return false;
    struct ApiVersionsRequest *body = wire_new(g->memory, &ApiVersionsRequest_message);
    *body = (struct ApiVersionsRequest){"kafkafs", KAFKAFS_VERSION, g->cluster_id, node};
    g->request = &ApiVersionsRequest_message;
    g->body = body;
    g->node.asked = node;
    return true;
}

static bool ask_configs(struct greeting *g)
{
    g->version = greeting_version(g, &DescribeConfigsRequest_message, 0);
    if (g->version < 0)
        return false;
    g_autofree char *name = g_strdup_printf("%d", g->node.expected);
    struct DescribeConfigsRequest *body = wire_new(g->memory, &DescribeConfigsRequest_message);
    struct DescribeConfigsRequest_DescribeConfigsResource *resource = wire_add(g->memory, body->Resources);
    resource->ResourceType = RESOURCE_BROKER;
    resource->ResourceName = arena_text(g->memory, name, strlen(name));
    *wire_add(g->memory, resource->ConfigurationKeys) = "broker.id";
    g->request = &DescribeConfigsRequest_message;
    g->body = body;
    return true;
}

/* ApiVersions does not name the right id. A user who may not describe configs finds it by trying each broker's. */
static void ask_next_candidate(struct greeting *g)
{
    if (g->brokers && g->node.tried < g->brokers->len)
        ask_versions(g, g_array_index(g->brokers, int32_t, g->node.tried++));
}

static void take_versions(struct greeting *g, const struct ApiVersionsResponse *r)
{
    struct node_check *check = &g->node;
    if (r->ErrorCode == KERR_NONE)
        check->actual = check->asked;
    if (r->ErrorCode != REBOOTSTRAP_REQUIRED)
        return;
    bool is_first_refusal = !check->wrong;
    check->wrong = true;
    if (!is_first_refusal || !ask_configs(g))
        ask_next_candidate(g);
}

bool node_check_is_wrong_id(const struct DescribeConfigsResponse_DescribeConfigsResult *result)
{
    const char *message = result->ErrorMessage;
    return result->ErrorCode == KERR_INVALID_REQUEST && message && g_str_has_prefix(message, WRONG_ID_PREFIX);
}

static void take_configs(struct greeting *g, const struct DescribeConfigsResponse *r)
{
    struct node_check *check = &g->node;
    WIRE_FOREACH (result, r->Results) {
        if (!node_check_is_wrong_id(result))
            continue;
        const char *own = strstr(result->ErrorMessage + strlen(WRONG_ID_PREFIX), BEFORE_OWN_ID);
        if (own)
            check->actual = (int32_t)g_ascii_strtoll(own + strlen(BEFORE_OWN_ID), NULL, 10);
        check->wrong |= check->actual != check->expected;
        if (own)
            return;
    }
    if (check->wrong)
        ask_next_candidate(g);
}

void node_check_begin(struct greeting *g, int32_t node)
{
    g->node = (struct node_check){.begun = true, .expected = node, .actual = -1};
    g->node.running = ask_versions(g, node) || ask_configs(g);
}

void node_check_take(struct greeting *g, const void *response)
{
    const struct wire_message *answered = g->request;
    g->request = NULL;
    if (response && answered == &ApiVersionsRequest_message)
        take_versions(g, response);
    else if (response)
        take_configs(g, response);
    g->node.running = g->request != NULL;
}

char *node_check_describe(const struct node_check *check)
{
    g_autofree char *actual =
            check->actual >= 0 ? g_strdup_printf("broker %d", check->actual) : g_strdup("another node");
    return g_strdup_printf(
            "%s answers at the address of broker %d, which therefore counts as unreachable. Each broker needs its own "
            "address: check tunnels, DNS and advertised.listeners",
            actual, check->expected);
}
