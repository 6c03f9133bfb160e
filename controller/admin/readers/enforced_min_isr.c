#include "controller/admin/readers/enforced_min_isr.h"

#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/manager.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/log_settings.h"
#include "controller/admin/readers/settings.h"
#include "fs/tree/path.h"

#define MIN_ISR "min.insync.replicas"

static const char *const min_isr_keys[] = {MIN_ISR, NULL};
static const char *const health_keys[] = {MIN_ISR, "leader.replication.throttled.replicas",
        "follower.replication.throttled.replicas", CLEANUP_POLICY, REMOTE_STORAGE_ENABLE, NULL};

/* `text` may be NULL. */
static int32_t parse_min_isr(const char *text)
{
    gint64 value;
    g_autofree char *trimmed = text ? g_strstrip(g_strdup(text)) : NULL;
    if (trimmed && g_ascii_string_to_signed(trimmed, 10, 1, INT32_MAX, &value, NULL))
        return (int32_t)value;
    return UNKNOWN;
}

static void set_value_of(struct partition_info *p, int32_t broker, int32_t value)
{
    struct replica_info *r = partition_replica(p, broker);
    if (r)
        r->min_isr = value;
    if (p->leader == broker)
        p->min_isr = value;
}

/* ---- from live brokers ---- */

/* Another broker stands in for a leader that is missing, or that is known to be silent. */
static int32_t broker_to_ask(const struct inventory *v, const struct partition_info *p)
{
    const struct broker_info *leader = inventory_broker(v, p->leader);
    if (leader && (leader->responds || leader->no_logs.err == 0))
        return p->leader;
    return v->metadata_broker;
}

/* Adds the brokers (int32_t) whose value for this partition is needed and not yet known. */
static void find_unasked(const struct inventory *v, const struct partition_info *p, int32_t without, GArray *brokers)
{
    if (without < 0 && p->min_isr == UNKNOWN && !p->is_undescribed)
        g_array_append_vals(brokers, &(int32_t){broker_to_ask(v, p)}, 1);
    if (!partition_replica(p, without))
        return;
    WIRE_FOREACH (r, p->replicas)
        if (r->min_isr == UNKNOWN && replica_remains(v, r, without))
            g_array_append_val(brokers, r->broker);
}

static GPtrArray *send_requests(struct query *q, struct inventory *v, int32_t without, const char *const *keys)
{
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) brokers = g_array_new(FALSE, FALSE, sizeof(int32_t));
    FOREACH_PARTITION (t, p, v) {
        find_unasked(v, p, without, g_array_set_size(brokers, 0));
        for (guint k = 0; t->unknown.err == 0 && k < brokers->len; k++) {
            Request *r =
                    live_request_for(requests, g_array_index(brokers, int32_t, k), &DescribeConfigsRequest_message, 0);
            const struct DescribeConfigsRequest *body = r->body;
            int32_t last = body->Resources.n - 1;
            if (last < 0 || strcmp(body->Resources.items[last].ResourceName, t->name) != 0)
                describe_configs_add(r, RESOURCE_TOPIC, t->name, keys);
        }
    }
    GPtrArray *sent = g_ptr_array_new();
    live_send_all(q, requests, /* large= */ true, sent);
    return sent;
}

static void read_result(struct query *q, const struct inventory *v, const Request *r,
        const struct DescribeConfigsResponse_DescribeConfigsResult *result)
{
    struct topic_info *t = inventory_topic(v, result->ResourceName);
    if (result->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED)
        query_fail(q, EACCES, "this user needs the DescribeConfigs permission on topic %s", result->ResourceName);
    if (!t || !query_check(q, r, result->ErrorCode, "topic", t->name))
        return;
    int32_t value = UNKNOWN;
    WIRE_FOREACH (e, result->Configs) {
        if (strcmp(e->Name, MIN_ISR) == 0)
            value = parse_min_isr(e->Value);
        else if (g_strv_contains(health_keys, e->Name) && g_str_has_suffix(e->Name, ".throttled.replicas") &&
                 e->Value && *e->Value)
            t->throttled = true;
    }
    WIRE_FOREACH (p, t->partitions) {
        set_value_of(p, r->broker, value);
        if (broker_to_ask(v, p) == r->broker)
            p->min_isr = value;
    }
}

static void read_responses(struct query *q, struct inventory *v, int32_t without, const GPtrArray *requests)
{
    g_autoptr(GArray) unasked = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (guint k = 0; k < requests->len; k++) {
        const struct DescribeConfigsResponse *response = query_response(q, requests->pdata[k]);
        if (response)
            WIRE_FOREACH (result, response->Results)
                read_result(q, v, requests->pdata[k], result);
    }
    FOREACH_PARTITION (t, p, v) {
        find_unasked(v, p, without, unasked);
        if (unasked->len > 0) {
            query_fail_with(q, t->unknown);
            query_fail(q, EOPNOTSUPP, "the cluster does not tell " MIN_ISR " of topic %s", t->name);
            return;
        }
    }
}

void live_min_isr(struct query *q, struct inventory *v, int32_t without)
{
    g_autoptr(GPtrArray) requests = send_requests(q, v, without, min_isr_keys);
    read_responses(q, v, without, requests);
}

GPtrArray *live_topic_configs_send(struct query *q, struct inventory *v)
{
    return send_requests(q, v, -1, health_keys);
}

void live_topic_configs_read(struct query *q, struct inventory *v, const GPtrArray *requests)
{
    read_responses(q, v, -1, requests);
    for (guint k = 0; k < requests->len; k++)
        set_log_settings(v, request_wait(requests->pdata[k]));
}

/* ---- from the tree ---- */

/* Returns the errno of the node or, if it is missing, of the directory that would hold it. */
static int read_error(struct mirror *tree, const char *path)
{
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(tree, path, &data, NULL) != ZOK && path_depth(path) > 0) {
        g_autofree char *parent = path_parent(path);
        return read_error(tree, parent);
    }
    if (bytes_error(data) != 0)
        return bytes_error(data);
    bool is_placeholder_of_dump = data && data->len == 0 && mirror_exists(tree, DIALECT_ORIGIN);
    return is_placeholder_of_dump ? EACCES : 0;
}

static void require_readable(struct query *q, const char *path)
{
    int err = read_error(q->tree, path);
    if (err != 0)
        query_fail(q, err, "it depends on a node that cannot be read: %s", path);
}

static int32_t value_in(GHashTable *settings)
{
    return parse_min_isr(settings ? g_hash_table_lookup(settings, MIN_ISR) : NULL);
}

struct defaults {
    const struct config_def *def;
    GHashTable *values; /* broker -> its default */
    int32_t in_file;    /* the highest value of the brokers' properties files; UNKNOWN if none has told its own */
    const char *why_assumed;
};

static int32_t highest_in_files(struct query *q, const struct config_def *def, const GArray *brokers)
{
    int32_t highest = UNKNOWN;
    settings_ask(q, brokers);
    for (guint k = 0; q->reader && k < brokers->len; k++) {
        __attribute__((cleanup(fallback_clear))) struct fallback f;
        fallback_read(q, def, g_array_index(brokers, int32_t, k), NULL, &f);
        if (value_in(f.running) != UNKNOWN)
            highest = MAX(highest, MAX(value_in(f.levels[FROM_FILE]), 1));
    }
    return highest;
}

/* Returns the default that the broker uses. If it does not tell that, its dynamic configs decide, and then the other
 * brokers' properties files. */
static int32_t default_of(struct query *q, struct defaults *d, int32_t broker)
{
    int32_t value = GPOINTER_TO_INT(g_hash_table_lookup(d->values, GINT_TO_POINTER(broker)));
    if (value > 0)
        return value;
    __attribute__((cleanup(fallback_clear))) struct fallback f;
    bool runs = q->reader && lookup_is_registered(q->tree, broker);
    fallback_read(q, d->def, broker, runs ? NULL : "it is not running", &f);
    value = value_in(f.running);
    if (value == UNKNOWN)
        d->why_assumed = runs ? query_format(q, "broker %d: %s", broker, f.why ?: "it does not report this setting")
                              : "no broker is running";
    const char *paths[] = {query_format(q, "/config/brokers/%d", broker), "/config/brokers/" ENTITY_DEFAULT};
    for (enum settings_level level = FROM_OWN; level < FROM_FILE && value == UNKNOWN; level++) {
        require_readable(q, paths[level]);
        value = value_in(f.levels[level]);
    }
    value = value != UNKNOWN ? value : MAX(d->in_file, 1);
    g_hash_table_insert(d->values, GINT_TO_POINTER(broker), GINT_TO_POINTER(value));
    return value;
}

static int32_t override_of(struct query *q, const char *topic)
{
    g_autofree char *path = path_join("/config/topics", topic);
    g_autoptr(GHashTable) config = config_pairs_at(q->tree, path);
    require_readable(q, path);
    if (!q->reader && !mirror_exists(q->tree, path) && mirror_exists(q->tree, DIALECT_ORIGIN))
        query_fail(q, EOPNOTSUPP, "it depends on a node that cannot be read: the dump has left out %s", path);
    return value_in(config);
}

/* DescribeConfigs for the topics would tell no more, because a broker answers it from ZooKeeper. */
const char *tree_min_isr(struct query *q, struct inventory *v)
{
    g_autoptr(GArray) brokers = lookup_brokers(q->tree);
    g_autoptr(GHashTable) values = g_hash_table_new(NULL, NULL);
    const struct dialect dialect = dialect_of(q->tree);
    const struct config_def *def = config_def_find(config_release(&dialect)->topic, MIN_ISR);
    struct defaults d = {def, values, highest_in_files(q, def, brokers), NULL};
    int32_t stand_in = brokers->len > 0 ? g_array_index(brokers, int32_t, 0) : -1;
    bool has_any = d.in_file != UNKNOWN;
    WIRE_FOREACH (t, v->topics) {
        int32_t own = topic_lacks_min_isr(t) ? override_of(q, t->name) : UNKNOWN;
        WIRE_FOREACH (p, t->partitions) {
            if (p->min_isr == UNKNOWN)
                p->min_isr = own;
            if (p->min_isr == UNKNOWN)
                p->min_isr = default_of(q, &d, p->leader >= 0 ? p->leader : stand_in);
        }
    }
    if (!d.why_assumed || !q->kind.remote_brokers)
        return NULL;
    query_log(q, 0, "this assumes that %s " MIN_ISR ": %s",
            has_any ? "all properties files have the same" : "no properties file sets", d.why_assumed);
    return has_any ? NULL : d.why_assumed;
}

/* ---- from hosted brokers ---- */

/* This runs on the brokers' thread, while the query's thread waits. */
static void note_applied(void *inventory, const struct hosted_view *b)
{
    const struct inventory *v = inventory;
    if (!b->now.configs)
        return;
    WIRE_FOREACH (t, v->topics) {
        int32_t value = UNKNOWN;
        WIRE_FOREACH (p, t->partitions) {
            if (!partition_replica(p, b->id))
                continue;
            if (value == UNKNOWN) {
                g_autofree char *text = config_manager_topic_value(b->now.configs, t->name, MIN_ISR);
                value = parse_min_isr(text);
            }
            set_value_of(p, b->id, value);
        }
    }
}

void hosted_min_isr(struct query *q, struct inventory *v, int32_t without)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    brokers->inspect(brokers->ctx, -1, note_applied, v);
    if (without < 0)
        tree_min_isr(q, v); /* This is for the partitions without a running leader. */
}
