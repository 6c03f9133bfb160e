#include "controller/admin/readers/log_settings.h"

#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/manager.h"

static bool compacts(const char *policy)
{
    return policy && strstr(policy, "compact");
}

/* Every broker knows the policy, and one without Tiered Storage omits the other key. */
static void read_result(struct topic_info *t, const struct DescribeConfigsResponse_DescribeConfigsResult *result)
{
    t->settings.were_requested = true;
    if (result->ErrorCode != KERR_NONE)
        return;
    WIRE_FOREACH (e, result->Configs) {
        if (e->Value && strcmp(e->Name, CLEANUP_POLICY) == 0) {
            t->settings.are_known = true;
            t->settings.is_compacted |= compacts(e->Value);
        } else if (e->Value && strcmp(e->Name, REMOTE_STORAGE_ENABLE) == 0) {
            t->settings.is_tiered |= g_ascii_strcasecmp(e->Value, "true") == 0;
        }
    }
}

void set_log_settings(const struct inventory *v, const struct DescribeConfigsResponse *response)
{
    if (!response)
        return;
    WIRE_FOREACH (result, response->Results) {
        struct topic_info *t = inventory_topic(v, result->ResourceName);
        if (t)
            read_result(t, result);
    }
}

/* It asks a leader of these topics, because the caller depends on that broker anyway. */
static void read_live(struct query *q, const struct inventory *v)
{
    static const char *const keys[] = {CLEANUP_POLICY, REMOTE_STORAGE_ENABLE, NULL};
    g_autoptr(Request) r = request_new(&DescribeConfigsRequest_message, 0);
    int32_t broker = -1;
    FOREACH_PARTITION (t, p, v) {
        if (t->settings.were_requested || p->leader < 0)
            continue;
        describe_configs_add(r, RESOURCE_TOPIC, t->name, keys);
        t->settings.were_requested = true;
        broker = p->leader;
    }
    if (broker < 0)
        return;
    r->question.timeout_ms = v->topics.n > 1 ? CLIENT_LARGE_RESPONSE : 0;
    set_log_settings(v, query_wait(q, query_send(q, broker, g_steal_pointer(&r))));
}

/* This runs on the brokers' thread, while the query's thread waits. */
static void note_applied_policies(void *inventory, const struct hosted_view *b)
{
    const struct inventory *v = inventory;
    if (!b->now.configs)
        return;
    WIRE_FOREACH (t, v->topics) {
        g_autofree char *policy = config_manager_topic_value(b->now.configs, t->name, CLEANUP_POLICY);
        t->settings.is_compacted |= compacts(policy);
    }
}

/* An override counts before its notification too, as it does in the response to DescribeConfigs. */
static void read_hosted(struct query *q, const struct inventory *v)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    WIRE_FOREACH (t, v->topics) {
        g_autoptr(GHashTable) overrides = config_pairs_at(q->tree, query_format(q, "/config/topics/%s", t->name));
        t->settings.were_requested = t->settings.are_known = true;
        t->settings.is_compacted = compacts(g_hash_table_lookup(overrides, CLEANUP_POLICY));
    }
    brokers->inspect(brokers->ctx, -1, note_applied_policies, (void *)v);
}

void read_log_settings(struct query *q, const struct inventory *v)
{
    if (q->kind.remote_brokers)
        read_live(q, v);
    else if (v->topics.n > 0)
        read_hosted(q, v);
}
