#include "controller/admin/reread.h"

#include "controller/kafka/lookup.h"
#include "controller/admin/record.h"
#include "controller/client/messages.h"
#include "controller/config/dynamic_broker.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

enum {
    SHOW_MS = 10000,
    /* A broker applies configs and ACLs just after it reports their offset. A later write may also replace ours. */
    SHOW_CONFIRMED_MS = 1000,
};

int admin_refresh(const struct admin *a, const char *path, char **ret_why)
{
    struct polled_cluster *polled = a->executor->polled;
    if (!polled)
        return 0;
    struct reading r = polled->read(a->executor->ctx, path, polled->deadline_ms);
    g_autofree char *why = r.why;
    if (r.connected)
        polled->broker = r.broker;
    return r.err == 0 ? 0 : explain(r.err, ret_why, "%s", why);
}

bool admin_reread(const struct admin *a, const char *path, struct plan *plan)
{
    g_autofree char *why = NULL;
    int err = admin_refresh(a, path, &why);
    if (err != 0)
        plan_refuse(plan, err, "nothing was sent, because the current state is unknown: %s", why);
    return err == 0;
}

void tree_node_read(struct mirror *m, const char *path, struct tree_node *ret)
{
    ret->exists = mirror_get(m, path, &ret->now, &ret->seen) == ZOK;
    ret->shown = bytes_ref(ret->now);
}

bool tree_node_reread(const struct admin *a, const char *path, struct tree_node *ret, struct plan *plan)
{
    tree_node_read(a->mirror, path, ret);
    if (!a->executor->polled)
        return true;
    ret->now = bytes_unref(ret->now);
    if (!admin_reread(a, path, plan))
        return false;
    ret->exists = mirror_get(a->mirror, path, &ret->now, &ret->seen) == ZOK;
    return true;
}

void tree_node_clear(struct tree_node *n)
{
    bytes_unref(n->shown);
    bytes_unref(n->now);
}

int admin_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why)
{
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(m, path, &data, NULL) != ZOK) {
        g_autofree char *parent = path_parent(path);
        return admin_unreadable(m, parent, what, ret_why);
    }
    int err = bytes_error(data);
    const char *cause = err == EACCES       ? "this user may not read"
                        : err == EOPNOTSUPP ? "the cluster does not describe"
                                            : "no broker is available to describe";
    return err == 0 ? 0 : explain(err, ret_why, "%s the current %s", cause, what);
}

int admin_unknown(const struct admin *a, const char *part, const char *path, const char *what, char **ret_why)
{
    int err = admin_refresh(a, part, ret_why);
    return err != 0 || !a->executor->polled ? err : admin_unreadable(a->mirror, path, what, ret_why);
}

GHashTable *admin_reread_overrides(
        const struct admin *a, const GPtrArray *topics, const char *const *keys, char **ret_why)
{
    const struct polled_cluster *polled = a->executor->polled;
    if (!polled)
        return NULL;
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    g_autoptr(Request) r = request_new(&DescribeConfigsRequest_message, /* the first with sources */ 1);
    for (guint i = 0; i < topics->len; i++)
        describe_configs_add(r, RESOURCE_TOPIC, topics->pdata[i], keys);
    r->question.fixed_timeout = true;
    r->question.timeout_ms = (int)MAX(polled->deadline_ms - monotonic_ms(), 1);
    request_send_to(r, a->executor->client, a->mirror, polled->broker);
    const struct DescribeConfigsResponse *response = request_await_response(r);
    for (int32_t i = 0; response && i < response->Results.n; i++) {
        const struct DescribeConfigsResponse_DescribeConfigsResult *result = &response->Results.items[i];
        if (result->ErrorCode != KERR_NONE || result->Configs.n <= 0)
            continue;
        GHashTable *pairs = config_pairs(NULL);
        WIRE_FOREACH (entry, result->Configs)
            if (entry->ConfigSource == SOURCE_TOPIC && entry->Value)
                g_hash_table_replace(pairs, g_strdup(entry->Name), g_strdup(entry->Value));
        g_hash_table_replace(all, g_strdup(result->ResourceName), pairs);
    }
    if (g_hash_table_size(all) < topics->len)
        explain(0, ret_why, "the cluster has not told the config of every topic%s%s", response ? "" : ": ",
                response ? "" : r->why);
    return all;
}

struct route admin_route(const struct admin *a, int32_t broker)
{
    const struct polled_cluster *polled = a->executor->polled;
    return (struct route){.client = a->executor->client,
            .tree = a->mirror,
            .broker = broker,
            .forwarder = polled ? polled->broker : -1,
            .deadline_ms = polled ? polled->deadline_ms : monotonic_ms() + OPERATION_MS};
}

/* Kafka has no event for a broker's having applied a change. */
void admin_await_shown(const struct admin *a, const char *path, tree_shows *shows, const void *arg, struct plan *plan)
{
    const struct polled_cluster *polled = a->executor->polled;
    bool failed = plan->type == PLAN_REFUSE;
    int64_t end = MIN(monotonic_ms() + SHOW_MS, polled->deadline_ms);
    if (failed ? !plan->record->applied : !plan->record->sent)
        return;
    for (gulong pause_us = 500;; pause_us = MIN(pause_us * 2, 200000)) {
        struct reading r = polled->read(a->executor->ctx, path, polled->deadline_ms);
        g_autofree char *why = r.why;
        if (shows(a->mirror, arg))
            return;
        if (r.confirmed || failed)
            end = MIN(end, monotonic_ms() + SHOW_CONFIRMED_MS);
        if (r.err == EACCES || monotonic_ms() >= end) {
            if (!failed)
                plan_warn(plan, "the cluster accepted the change, but does not show it: %s",
                        why ? why : "the broker is behind, or another client has changed it again");
            return;
        }
        g_usleep(pause_us);
    }
}
