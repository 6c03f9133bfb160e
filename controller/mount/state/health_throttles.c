/* Reads the brokers' replication rates for a snapshot, and which topics have throttled replicas. A polled tree is not
 * used, because it would still show a throttle, or a failed poll, after that has ended. */
#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/java_text.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/settings.h"
#include "controller/mount/state/health_reading.h"
#include "fs/tree/path.h"

/* Returns the rate. `value` is NULL or no number if the broker hides it. */
static int64_t add_rate(struct health_reading *r, const char *entity, const char *value)
{
    struct throttle_rates *rates = &r->snapshot->rates;
    int64_t rate;
    if (!value || !java_parse_long(value, &rate) || rate < 0)
        rate = UNKNOWN;
    if (rate == NO_THROTTLE)
        return rate;
    if (!rates->file)
        rates->file = query_format(r->query, "config/brokers/%s", entity);
    rate_range_add(&rates->range, rate);
    return rate;
}

/* ---- from the brokers ---- */

void send_rate_requests(struct health_reading *r)
{
    r->rate_requests = g_ptr_array_new();
    WIRE_FOREACH (b, r->snapshot->topics.brokers)
        if (metadata_find_broker(r->query->metadata, b->id))
            g_ptr_array_add(r->rate_requests, query_send(r->query, b->id, settings_request(b->id, throttle_rate_keys)));
}

static int64_t read_told_rate(struct health_reading *r, const char *id,
        const struct DescribeConfigsResponse_DescribeConfigsResult *result, int side)
{
    WIRE_FOREACH (e, result->Configs) {
        if (!g_str_equal(e->Name, throttle_rate_keys[side]))
            continue;
        if (e->ConfigSource == SOURCE_DYNAMIC_BROKER)
            return add_rate(r, id, e->Value);
        if (e->ConfigSource == SOURCE_DYNAMIC_DEFAULT_BROKER)
            return add_rate(r, "<default>", e->Value);
    }
    return NO_THROTTLE;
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
    struct broker_health *b = snapshot_broker(r->snapshot, request->broker);
    for (int side = 0; b && side < THROTTLE_SIDES; side++)
        b->rates[side] = read_told_rate(r, id, response->Results.items, side);
}

/* ---- from the tree ---- */

/* Fails the query and returns NULL if the node cannot be read. */
static GHashTable *read_config_node(struct query *q, const char *directory, const char *name)
{
    g_autofree char *path = path_join(directory, name);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    int err = tree_unreadable(q->tree, path, "config", NULL);
    if (err == 0)
        return config_pairs(data);
    query_fail(q, err, "%s cannot be read: %s", path, g_strerror(err));
    return NULL;
}

/* A rate that the entity does not set is the cluster's default. */
static int64_t read_stored_rate(struct health_reading *r, const char *entity, int side)
{
    const char *const levels[] = {entity, "<default>"};
    for (size_t i = 0; i < G_N_ELEMENTS(levels); i++) {
        g_autoptr(GHashTable) config = read_config_node(r->query, "/config/brokers", levels[i]);
        if (!config)
            return UNKNOWN;
        const char *value = g_hash_table_lookup(config, throttle_rate_keys[side]);
        if (value)
            return add_rate(r, levels[i], value);
    }
    return NO_THROTTLE;
}

static void read_stored_rates(struct health_reading *r)
{
    WIRE_FOREACH (b, r->snapshot->brokers) {
        if (b->is_down && r->query->reader)
            continue;
        for (int side = 0; side < THROTTLE_SIDES; side++)
            b->rates[side] = read_stored_rate(r, query_format(r->query, "%d", b->id), side);
    }
    for (int side = 0; side < THROTTLE_SIDES; side++)
        read_stored_rate(r, "<default>", side);
}

static void read_stored_lists(struct health_reading *r)
{
    WIRE_FOREACH (t, r->snapshot->topics.topics) {
        g_autoptr(GHashTable) config = read_config_node(r->query, "/config/topics", t->name);
        for (int side = 0; config && side < THROTTLE_SIDES; side++) {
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
    WIRE_FOREACH (b, s->brokers)
        b->rates[THROTTLE_LEADER] = b->rates[THROTTLE_FOLLOWER] = UNKNOWN;
    if (r->from_brokers) {
        for (guint k = 0; k < r->rate_requests->len; k++)
            read_rate_response(r, r->rate_requests->pdata[k]);
    } else {
        read_stored_rates(r);
    }
    s->rates.unread = take_doubt(r->query);
    if (!s->rates.file && !s->rates.unread)
        return;
    if (!r->from_brokers)
        read_stored_lists(r);
    snapshot_add_gap(s, ABOUT_THROTTLES, NULL, r->unread_configs);
    if (s->moves_known && !r->file->topic)
        read_move_throttles(r);
}
