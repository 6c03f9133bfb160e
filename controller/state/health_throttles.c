/* Reads the brokers' replication rates for a snapshot, and which topics have throttled replicas. A polled tree is not
 * used, because it would still show a throttle, or a failed poll, after that has ended. */
#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/moves/throttle_ledger.h"
#include "controller/readers/reread.h"
#include "controller/readers/settings.h"
#include "controller/state/health_reading.h"
#include "fs/tree/path.h"

/* `value` is NULL or no number if the broker hides it. */
static void add_rate(struct health_reading *r, const char *entity, const char *value)
{
    struct throttle_rates *rates = &r->snapshot->rates;
    int64_t rate = value && g_ascii_isdigit(*value) ? g_ascii_strtoll(value, NULL, 10) : UNKNOWN;
    if (rate == INT64_MAX) /* This is Kafka's default, which means no throttle. */
        return;
    if (!rates->file) {
        rates->file = query_format(r->query, "config/brokers/%s", entity);
        rates->lowest = rates->highest = rate;
    }
    rates->lowest = MIN(rates->lowest, rate);
    rates->highest = MAX(rates->highest, rate);
}

/* ---- from the brokers ---- */

void send_rate_requests(struct health_reading *r)
{
    r->rate_requests = g_ptr_array_new();
    WIRE_FOREACH (b, r->snapshot->topics.brokers)
        if (metadata_find_broker(r->query->metadata, b->id))
            g_ptr_array_add(r->rate_requests, query_send(r->query, b->id, settings_request(b->id, throttle_rate_keys)));
}

static void read_rate_response(struct health_reading *r, Request *request)
{
    struct query *q = r->query;
    const struct DescribeConfigsResponse *response = query_response(q, request);
    const char *id = query_format(q, "%d", request->broker);
    if (!response)
        return;
    int code = response->Results.n == 1 ? response->Results.items->ErrorCode : KERR_UNKNOWN_SERVER_ERROR;
    if (code == KERR_CLUSTER_AUTHORIZATION_FAILED)
        query_fail(q, EACCES, "this user needs the DescribeConfigs permission on the cluster");
    if (!query_check(q, request, code, "broker", id))
        return;
    WIRE_FOREACH (e, response->Results.items->Configs) {
        if (!g_strv_contains(throttle_rate_keys, e->Name))
            continue;
        if (e->ConfigSource == SOURCE_DYNAMIC_BROKER)
            add_rate(r, id, e->Value);
        else if (e->ConfigSource == SOURCE_DYNAMIC_DEFAULT_BROKER)
            add_rate(r, "<default>", e->Value);
    }
}

/* ---- from the tree ---- */

static GHashTable *read_config_node(struct query *q, const char *directory, const char *name)
{
    g_autofree char *path = path_join(directory, name);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    int err = tree_unreadable(q->tree, path, "config", NULL);
    if (err != 0)
        query_fail(q, err, "%s cannot be read: %s", path, g_strerror(err));
    return config_pairs(data);
}

static void read_stored_rates(struct health_reading *r, const char *entity)
{
    g_autoptr(GHashTable) config = read_config_node(r->query, "/config/brokers", entity);
    for (int side = 0; side < THROTTLE_SIDES; side++) {
        const char *value = g_hash_table_lookup(config, throttle_rate_keys[side]);
        if (value)
            add_rate(r, entity, value);
    }
}

static void read_stored_lists(struct health_reading *r)
{
    WIRE_FOREACH (t, r->snapshot->topics.topics) {
        g_autoptr(GHashTable) config = read_config_node(r->query, "/config/topics", t->name);
        for (int side = 0; side < THROTTLE_SIDES; side++) {
            const char *list = g_hash_table_lookup(config, throttle_list_keys[side]);
            t->throttled |= list && *list;
        }
    }
    r->unread_configs = take_doubt(r->query);
}

/* A broker that is down cannot be asked, so its rate counts on no source. */
void read_throttles_for_health(struct health_reading *r)
{
    struct snapshot *s = r->snapshot;
    if (r->from_brokers) {
        for (guint k = 0; k < r->rate_requests->len; k++)
            read_rate_response(r, r->rate_requests->pdata[k]);
    } else {
        WIRE_FOREACH (b, s->brokers)
            if (!b->is_down || !r->query->reader)
                read_stored_rates(r, query_format(r->query, "%d", b->id));
        read_stored_rates(r, "<default>");
    }
    s->rates.unread = take_doubt(r->query);
    if (!s->rates.file && !s->rates.unread)
        return;
    if (!r->from_brokers)
        read_stored_lists(r);
    snapshot_add_gap(s, ABOUT_THROTTLES, NULL, r->unread_configs);
}
