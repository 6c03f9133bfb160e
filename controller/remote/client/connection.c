#include "controller/remote/client/connection.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/race.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"

#define SERVERS_FORM "HOST[:PORT][,HOST[:PORT]...]"

enum { DEFAULT_PORT = 9092, CATCH_UP_MS = 10000, IN_ORDER_MS = 2000 };

static void clear_address(void *item)
{
    g_free(((struct broker_address *)item)->host);
}

static GArray *addresses_new(void)
{
    GArray *addresses = g_array_new(FALSE, FALSE, sizeof(struct broker_address));
    g_array_set_clear_func(addresses, clear_address);
    return addresses;
}

static bool add_server(GArray *servers, const char *text)
{
    g_autofree char *uri = g_strconcat("kafka://", text, NULL), *host = NULL, *path = NULL;
    int port;
    if (strpbrk(text, " ?#") || !g_uri_split(uri, 0, NULL, NULL, &host, &port, &path, NULL, NULL, NULL) || !host ||
            !*host || port == 0 || (*path && strcmp(path, "/") != 0))
        return false;
    struct broker_address a = {.id = -1, .port = port < 0 ? DEFAULT_PORT : port, .host = g_steal_pointer(&host)};
    g_array_append_val(servers, a);
    return true;
}

static int refuse_credentials(const char *origin, char **ret_why)
{
    if (origin)
        return explain(EINVAL, ret_why, "%s: credentials do not belong in the address: use sasl.jaas.config", origin);
    return explain(EINVAL, ret_why, "credentials do not belong in the address: use --command-config=FILE");
}

static int refuse_server(const char *server, const char *origin, char **ret_why)
{
    if (origin)
        return explain(EINVAL, ret_why,
                "%s: '%s' is not a bootstrap server: use " SERVERS_FORM ", without quotes or a comment", origin,
                server);
    return explain(EINVAL, ret_why, "'%s' is not a bootstrap server: use kafka://" SERVERS_FORM, server);
}

int connection_init(struct connection *c, struct client *client, const char *servers, const char *origin,
        const char *cluster_id, char **ret_why)
{
    *c = (struct connection){.client = client,
            .servers = addresses_new(),
            .brokers = addresses_new(),
            .origin = origin,
            .abandoned = request_list_new(),
            .cluster_id = g_strdup(cluster_id),
            .broker = -1,
            .controller = -1,
            .offset = -1};
    if (strchr(servers, '@')) /* not quoted: it may hold a password */
        return refuse_credentials(origin, ret_why);
    g_auto(GStrv) names = g_strsplit(servers, ",", -1);
    for (char **name = names; *name; name++)
        if (!add_server(c->servers, g_strstrip(*name)))
            return refuse_server(*name, origin, ret_why);
    return c->servers->len > 0 ? 0 : explain(EINVAL, ret_why, "no bootstrap server given: use kafka://" SERVERS_FORM);
}

void connection_clear(struct connection *c)
{
    g_array_unref(c->servers);
    g_array_unref(c->brokers);
    g_ptr_array_unref(c->abandoned);
    g_clear_pointer(&c->versions, request_free);
    g_free(c->cluster_id);
}

/* ---- sending ---- */

const struct broker_address *connection_find(const struct connection *c, int32_t broker)
{
    for (guint i = 0; i < c->brokers->len; i++)
        if (g_array_index(c->brokers, struct broker_address, i).id == broker)
            return &g_array_index(c->brokers, struct broker_address, i);
    return NULL;
}

static void send_to(struct connection *c, const struct broker_address *a, Request *r, int timeout_ms)
{
    r->question.host = request_text(r, a->host);
    r->question.port = a->port;
    r->question.names_node = a->id >= 0;
    r->question.node = a->id;
    r->question.cluster = request_text(r, c->cluster_id);
    r->question.channel = CHANNEL_POLL;
    r->question.timeout_ms = timeout_ms;
    request_send(r, c->client);
}

void connection_send(struct connection *c, int32_t broker, Request *r, int timeout_ms)
{
    const struct broker_address *a = connection_find(c, broker);
    if (a)
        send_to(c, a, r, timeout_ms);
    else if (broker < 0)
        r->err = explain(ETIMEDOUT, &r->why, "no broker is available for %s", r->question.request->name);
    else
        r->err = explain(ETIMEDOUT, &r->why, "broker %d is down", broker);
}

bool connection_leads_to(const struct connection *c, int32_t broker, const Request *sent)
{
    const struct broker_address *a = connection_find(c, broker);
    return a && g_strcmp0(sent->question.host, a->host) == 0 && sent->question.port == a->port &&
           sent->question.node == broker;
}

void connection_abandon(struct connection *c, Request *r)
{
    if (r)
        g_ptr_array_add(c->abandoned, r);
    for (guint i = c->abandoned->len; i-- > 0;)
        if (request_has_ended(c->abandoned->pdata[i]))
            g_ptr_array_remove_index_fast(c->abandoned, i);
}

const void *connection_wait(struct connection *c, Request *r)
{
    const void *response = request_await_response(r);
    if (!response)
        return NULL;
    c->work_us += r->question.work_us;
    return request_wait_offered(r, c->client, &c->permissions);
}

const void *connection_call(struct connection *c, Request *r, int timeout_ms)
{
    connection_send(c, c->broker, r, timeout_ms);
    return connection_wait(c, r);
}

/* ---- metadata offsets ---- */

/* A KRaft broker reports its metadata offset as the epoch of its features. -1: it does not. */
static int64_t offset_of(const struct ApiVersionsResponse *v)
{
    if (v)
        WIRE_FOREACH (feature, v->FinalizedFeatures)
            if (strcmp(feature->Name, "metadata.version") == 0 ||
                    strcmp(feature->Name, CONFLUENT_METADATA_VERSION) == 0)
                return v->FinalizedFeaturesEpoch;
    return -1;
}

static bool is_kraft(const struct ApiVersionsResponse *v)
{
    return api_versions_offer(v, &DescribeQuorumRequest_message, 0) || offset_of(v) >= 0;
}

/* Only Metadata is required: a broker need not list ApiVersions itself. */
static bool has_answered(const Request *versions)
{
    return versions->err != ETIMEDOUT;
}

static bool ask_versions(struct connection *c)
{
    g_clear_pointer(&c->versions, request_free);
    c->versions = api_versions_request();
    connection_call(c, c->versions, SMALL_TIMEOUT_MS);
    return has_answered(c->versions);
}

bool connection_confirm(struct connection *c, Request *versions)
{
    g_clear_pointer(&c->versions, request_free);
    c->versions = versions;
    int64_t offset = offset_of(connection_wait(c, versions));
    if (!has_answered(versions) || offset < c->offset || is_kraft(versions->response) != c->kraft)
        return false;
    c->offset = offset;
    return true;
}

int connection_await_offset(struct connection *c, int64_t offset, char **ret_why)
{
    int64_t start = monotonic_ms(), at = offset_of(c->versions->response);
    while (at >= 0 && at < offset) { /* Kafka has no event for this */
        int64_t waited = monotonic_ms() - start;
        g_usleep((gulong)MIN(waited * 250, 100000));
        if (waited > CATCH_UP_MS)
            return explain(ETIMEDOUT, ret_why,
                    "broker %d is behind: its metadata offset is %" G_GINT64_FORMAT ", not %" G_GINT64_FORMAT,
                    c->broker, at, offset);
        if (!ask_versions(c))
            return explain(ETIMEDOUT, ret_why, "%s", c->versions->why);
        at = offset_of(c->versions->response);
    }
    c->offset = MAX(c->offset, at);
    return 0;
}

/* ---- choosing ---- */

int connection_learn(struct connection *c, const struct MetadataResponse *m, char **ret_why)
{
    const char *id = m->ClusterId && *m->ClusterId ? m->ClusterId : NULL;
    if (c->cluster_id && g_strcmp0(c->cluster_id, id) != 0)
        return explain(ETIMEDOUT, ret_why, "the cluster id is %s, not %s", id ? id : "unknown", c->cluster_id);
    if (m->Brokers.n <= 0) /* its list of topics is empty too */
        return explain(ETIMEDOUT, ret_why, "the broker has no metadata yet: it lists no live broker");
    if (!c->cluster_id)
        c->cluster_id = g_strdup(id);
    c->controller = m->ControllerId;
    g_array_set_size(c->brokers, 0);
    WIRE_FOREACH (b, m->Brokers) {
        struct broker_address a = {.id = b->NodeId, .port = b->Port, .host = g_strdup(b->Host)};
        g_array_append_val(c->brokers, a);
    }
    return 0;
}

/* The broker that has answered, if its address is an advertised one. Otherwise the first. */
static void guess_broker(struct connection *c, const struct broker_address *server, Request *versions)
{
    const struct broker_address *all = (const struct broker_address *)c->brokers->data;
    c->broker = all[0].id;
    for (guint i = 0; i < c->brokers->len; i++)
        if (all[i].port == server->port && strcmp(all[i].host, server->host) == 0)
            c->broker = all[i].id;
    g_clear_pointer(&c->versions, request_free);
    c->versions = versions;
    c->kraft = true;
}

/* The requests to one bootstrap server. */
struct attempt {
    Request *metadata, *versions; /* NULL until they have ended */
};

static void clear_attempt(void *attempt)
{
    struct attempt *a = attempt;
    request_free(a->metadata);
    request_free(a->versions);
}

static void send_to_server(struct connection *c, guint index, Request *r, Race *race)
{
    r->broker = (int32_t)index; /* A bootstrap server has no id. */
    race_add(race, r);
    send_to(c, &g_array_index(c->servers, struct broker_address, index), r, SMALL_TIMEOUT_MS);
}

static bool accept_attempt(struct connection *c, struct attempt *a)
{
    const struct MetadataResponse *m = request_await_response(a->metadata);
    if (!m || connection_learn(c, m, &a->metadata->why) != 0)
        return false;
    const struct broker_address *server = &g_array_index(c->servers, struct broker_address, a->metadata->broker);
    if (a->versions && offset_of(request_await_response(a->versions)) >= 0)
        guess_broker(c, server, g_steal_pointer(&a->versions));
    return true;
}

/* The servers are tried in their order. If that takes long, all the others are asked at once, and the first response
 * counts. */
static bool try_servers(struct connection *c, bool guesses, GArray *attempts)
{
    g_autoptr(Race) race = race_new();
    const int64_t in_order_until_ms = monotonic_ms() + IN_ORDER_MS;
    for (guint sent = 0, failed = 0; failed < attempts->len;) {
        bool asks_all = monotonic_ms() >= in_order_until_ms;
        for (; sent < attempts->len && (sent == failed || asks_all); sent++) {
            send_to_server(c, sent, metadata_request(), race);
            if (guesses)
                send_to_server(c, sent, api_versions_request(), race);
        }
        Request *r = race_take(race, sent < attempts->len ? in_order_until_ms : -1);
        if (!r)
            continue;
        struct attempt *a = &g_array_index(attempts, struct attempt, r->broker);
        if (r->question.request == &MetadataRequest_message)
            a->metadata = r;
        else
            a->versions = r;
        if (!a->metadata || (guesses && !a->versions))
            continue;
        if (accept_attempt(c, a))
            return true;
        failed++;
    }
    return false;
}

static int ask_bootstrap_servers(struct connection *c, bool guesses, char **ret_why)
{
    g_autoptr(GString) causes = g_string_new(NULL);
    g_autoptr(GArray) attempts = g_array_new(FALSE, TRUE, sizeof(struct attempt));
    g_array_set_clear_func(attempts, clear_attempt);
    if (try_servers(c, guesses, g_array_set_size(attempts, c->servers->len)))
        return 0;
    for (guint i = 0; i < attempts->len; i++) {
        const Request *r = g_array_index(attempts, struct attempt, i).metadata;
        g_string_append_printf(causes, "%s%s%s", i > 0 ? "; " : "", r->why,
                r->err == EOPNOTSUPP ? " (is this a controller's port? Use a broker's)" : "");
    }
    /* Once a server has responded, a failure is an outage and not a mistake in the file. */
    bool has_ever_responded = c->brokers->len > 0;
    if (c->origin && !has_ever_responded)
        g_string_append_printf(
                causes, " (the %s from %s)", c->servers->len == 1 ? "address is" : "addresses are", c->origin);
    return explain(ETIMEDOUT, ret_why, "%s", causes->str);
}

/* Prefers the newest metadata: the highest offset on KRaft, else the controller. */
static int choose_broker(struct connection *c, char **ret_why)
{
    g_autoptr(GPtrArray) requests = request_list_new();
    const struct broker_address *all = (const struct broker_address *)c->brokers->data;
    int64_t best_rank = -1;
    guint best = 0;
    for (guint i = 0; i < c->brokers->len; i++) {
        g_ptr_array_add(requests, api_versions_request());
        send_to(c, &all[i], requests->pdata[i], SMALL_TIMEOUT_MS);
    }
    for (guint i = 0; i < requests->len; i++) {
        int64_t offset = offset_of(request_await_response(requests->pdata[i]));
        int64_t rank = offset >= 0 ? offset : all[i].id == c->controller;
        if (has_answered(requests->pdata[i]) && rank > best_rank) {
            best_rank = rank;
            best = i;
        }
    }
    if (best_rank < 0) {
        const char *why = ((Request *)requests->pdata[0])->why;
        return explain(ETIMEDOUT, ret_why,
                "the bootstrap server responds, but no broker is reachable at its advertised address "
                "(advertised.listeners). Broker %d: %s%s",
                all[0].id, why, g_str_has_suffix(why, CLIENT_DETOUR_ADVICE) ? "" : ". " CLIENT_DETOUR_ADVICE);
    }
    g_clear_pointer(&c->versions, request_free);
    c->versions = g_ptr_array_steal_index(requests, best);
    c->broker = all[best].id;
    return 0;
}

int connection_guess(struct connection *c, char **ret_why)
{
    return ask_bootstrap_servers(c, /* guesses= */ true, ret_why);
}

int connection_ensure(struct connection *c, char **ret_why)
{
    bool stays = c->broker >= 0 && ask_versions(c) && offset_of(c->versions->response) >= c->offset;
    int err = 0;
    if (!stays && (c->brokers->len == 0 || choose_broker(c, NULL) != 0)) {
        err = ask_bootstrap_servers(c, /* guesses= */ false, ret_why);
        if (err == 0)
            err = choose_broker(c, ret_why);
    }
    if (err == 0)
        err = connection_await_offset(c, c->offset, ret_why);
    if (err == 0)
        c->kraft = is_kraft(c->versions->response);
    else
        c->broker = -1;
    return err;
}
