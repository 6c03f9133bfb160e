#include "controller/admin/readers/fresh_tree.h"

#include "controller/remote/bootstrap/poller.h"
#include "controller/remote/client/messages.h"
#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/kafka/lookup.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

static int take_reading(struct query *q, struct reading r, char **ret_why)
{
    g_autofree char *why = r.why;
    q->kraft = readers_is_kraft(q->readers);
    if (r.connected)
        q->readers->polled_broker = r.broker;
    return r.err == 0 ? 0 : explain(r.err, ret_why, "%s", why);
}

static int64_t deadline_of(const struct query *q)
{
    return q->deadline_ms != 0 ? q->deadline_ms : monotonic_ms() + OPERATION_MS;
}

static GHashTable *results_of(struct query *q)
{
    if (!q->reread)
        q->reread = g_hash_table_new(g_str_hash, g_str_equal);
    return q->reread;
}

int query_reread(struct query *q, const char *path, char **ret_why)
{
    struct poller *poller = q->readers->config.poller;
    if (!poller || (q->has_fresh_tree && !path_is_under(path, "/config/brokers")))
        return 0;
    struct failure *result = g_hash_table_lookup(results_of(q), path);
    if (!result) {
        g_autofree char *why = NULL;
        result = arena_alloc(q->memory, sizeof *result);
        result->err = take_reading(q, poller_read(poller, path, deadline_of(q)), &why);
        result->why = query_format(q, "%s", why ? why : "");
        g_hash_table_insert(q->reread, (char *)query_format(q, "%s", path), result);
    }
    return result->err == 0 ? 0 : explain(result->err, ret_why, "%s", result->why);
}

int query_reread_topics(struct query *q, GPtrArray *topics, char **ret_why)
{
    return take_reading(q, poller_read_some(q->readers->config.poller, PART_TOPICS, topics, deadline_of(q)), ret_why);
}

int query_reread_topic_configs(struct query *q, GPtrArray *topics, char **ret_why)
{
    if (q->has_fresh_tree)
        return 0;
    int err = take_reading(
            q, poller_read_some(q->readers->config.poller, PART_TOPIC_CONFIGS, topics, deadline_of(q)), ret_why);
    /* query_reread() of a config also reads its topic, so it has been done only if all topics were read too. */
    struct failure *of_topics = g_hash_table_lookup(results_of(q), PART_TOPICS);
    for (guint i = 0; err == 0 && of_topics && i < topics->len; i++)
        g_hash_table_replace(
                q->reread, (char *)query_format(q, PART_TOPIC_CONFIGS "/%s", (char *)topics->pdata[i]), of_topics);
    return err;
}

int query_read_unread(struct query *q, const struct scope *needs, char **ret_why)
{
    struct poller *poller = q->readers->config.poller;
    if (!poller)
        return 0;
    int64_t began_ms = monotonic_ms();
    struct reading r = poller_read_unread(poller, needs, began_ms);
    g_autofree char *why = r.why;
    if (q->deadline_ms != 0)
        q->deadline_ms += monotonic_ms() - began_ms;
    return r.connected ? 0 : explain(ETIMEDOUT, ret_why, "%s", why);
}

bool query_is_outdated(const struct query *q, const char *path)
{
    return store_is_outdated(poller_store(q->readers->config.poller), path);
}

bool query_complete_topics(struct query *q)
{
    struct poller *poller = q->readers->config.poller;
    g_autofree char *why = NULL;
    if (!poller || poller_has_all_topics(poller))
        return false;
    int err = query_reread(q, PART_TOPICS, &why);
    if (err != 0)
        query_fail(q, err, "%s", why);
    return err == 0;
}

int query_catch_up(struct query *q)
{
    const struct readers_config *config = &q->readers->config;
    if (!config->store)
        return 0;
    struct txn *txn = txn_new(TXN_CLIENT);
    store_commit(config->store, config->settle, txn);
    int err = zerr_errno(txn->rc);
    txn_free(txn);
    return err;
}

void tree_node_read(struct mirror *m, const char *path, struct tree_node *ret)
{
    ret->exists = mirror_get(m, path, &ret->now, &ret->seen) == ZOK;
    ret->shown = bytes_ref(ret->now);
}

void tree_node_clear(struct tree_node *n)
{
    bytes_unref(n->shown);
    bytes_unref(n->now);
}

int tree_unreadable(struct mirror *m, const char *path, const char *what, char **ret_why)
{
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(m, path, &data, NULL) != ZOK) {
        g_autofree char *parent = path_parent(path);
        return tree_unreadable(m, parent, what, ret_why);
    }
    int err = bytes_error(data);
    const char *cause = err == EACCES       ? "this user may not read"
                        : err == EOPNOTSUPP ? "the cluster does not describe"
                                            : "no broker is available to describe";
    return err == 0 ? 0 : explain(err, ret_why, "%s the current %s", cause, what);
}

int query_reread_unknown(struct query *q, const char *part, const char *path, const char *what, char **ret_why)
{
    int err = query_reread(q, part, ret_why);
    return err != 0 || !q->kind.polled ? err : tree_unreadable(q->tree, path, what, ret_why);
}

static void add_stored_overrides(struct mirror *tree, const GPtrArray *topics, GHashTable *all, char **ret_why)
{
    for (guint i = 0; i < topics->len; i++) {
        g_autofree char *path = path_join("/config/topics", topics->pdata[i]);
        bool is_first_gap = g_hash_table_size(all) == i;
        if (tree_unreadable(tree, path, "topic configs", is_first_gap ? ret_why : NULL) == 0)
            g_hash_table_replace(all, g_strdup(topics->pdata[i]), config_pairs_at(tree, path));
    }
}

Request *overrides_send(struct query *q, const GPtrArray *topics, const char *const *keys)
{
    if (!q->kind.polled || topics->len == 0)
        return NULL;
    Request *r = request_new(&DescribeConfigsRequest_message, /* the first with ConfigSource */ 1);
    /* An empty description proves nothing, and an old broker may know none of the keys. Every broker knows this one. */
    g_autoptr(GPtrArray) asked = g_ptr_array_new();
    for (const char *const *key = keys; *key; key++)
        g_ptr_array_add(asked, (char *)*key);
    if (!g_strv_contains(keys, "cleanup.policy"))
        g_ptr_array_add(asked, (char *)"cleanup.policy");
    g_ptr_array_add(asked, NULL);
    for (guint i = 0; i < topics->len; i++)
        describe_configs_add(r, RESOURCE_TOPIC, topics->pdata[i], (const char *const *)asked->pdata);
    r->question.fixed_timeout = true;
    r->question.timeout_ms = (int)MAX(deadline_of(q) - monotonic_ms(), 1);
    request_send_to(r, q->readers->config.client, q->tree, q->readers->polled_broker);
    return r;
}

GHashTable *overrides_read(struct query *q, const GPtrArray *topics, Request *r, char **ret_why)
{
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_hash_table_unref);
    if (!r) {
        add_stored_overrides(q->tree, topics, all, ret_why);
        return all;
    }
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

GHashTable *query_reread_overrides(struct query *q, const GPtrArray *topics, const char *const *keys, char **ret_why)
{
    g_autoptr(Request) r = overrides_send(q, topics, keys);
    return overrides_read(q, topics, r, ret_why);
}

struct route query_route(const struct query *q, int32_t broker)
{
    return (struct route){.client = q->readers->config.client,
            .tree = q->tree,
            .broker = broker,
            .forwarder = q->readers->polled_broker,
            .began_ms = q->began_ms,
            .deadline_ms = deadline_of(q)};
}

void query_send_now(struct query *q, int32_t broker, Request *r, int timeout_ms)
{
    r->question.timeout_ms = timeout_ms;
    request_send_to(r, q->readers->config.client, q->tree, broker);
}
