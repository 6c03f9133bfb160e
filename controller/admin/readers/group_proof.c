#include "controller/admin/readers/group_proof.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/readers/broker_reads.h"
#include "controller/admin/readers/group_access.h"
#include "controller/admin/readers/probe_ids.h"

/* Kafka's default. That many probes also cover any smaller number of partitions. */
enum { USUAL_PARTITIONS = 50 };

/* ---- probes ---- */

static bool is_denial(int code)
{
    return code == KERR_GROUP_AUTHORIZATION_FAILED || code == KERR_INVALID_GROUP_ID;
}

/* Tests with a single id whether the user may probe, because brokers log each id that they deny. Any broker will do,
 * because it checks the ACLs before it looks for the group. */
static void try_one_probe(struct query *q, struct group_proof *p)
{
    const group_ids one = probe_ids(q->memory, 1, GROUP_HASH_KAFKA);
    Request *r = group_probe_request(one.items, one.n);
    const struct DescribeGroupsResponse *response = query_ask_any(q, r, -1);
    query_take_failure(q); /* If the failure lasts, the requests that follow will report it. */
    if (response && response->Groups.n == 1) {
        p->denied = is_denial(response->Groups.items->ErrorCode);
        q->readers->probes_allowed = !p->denied;
    }
}

static bool is_among(const GArray *brokers, int32_t broker)
{
    return g_array_binary_search((GArray *)brokers, &broker, id_compare, NULL);
}

/* A probe whose coordinator is not known goes to all brokers, and so do the groups that were lost. */
static group_ids probes_for(struct query *q, const struct group_proof *p, const GArray *brokers, int32_t broker)
{
    group_ids ids = {0};
    for (int32_t k = 0; k < p->probed.n; k++) {
        int32_t expected = k < p->routes.n ? p->routes.items[k] : -1;
        if (expected == broker || !is_among(brokers, expected))
            *wire_add(q->memory, ids) = p->probed.items[k];
    }
    WIRE_FOREACH (id, p->lost)
        *wire_add(q->memory, ids) = *id;
    return ids;
}

static Request *send_probe(struct query *q, const group_ids *ids, int32_t broker)
{
    return ids->n > 0 ? query_send(q, broker, group_probe_request(ids->items, ids->n)) : NULL;
}

/* What the probes have shown. The keys are group ids. */
struct probed {
    GHashTable *covered; /* id -> the broker that was its loaded and current coordinator while it made its list */
    GHashTable *denied;  /* the ids that the user may not describe */
    const struct barrier *stalled; /* a barrier that a loaded coordinator has not passed, or NULL */
};

/* Returns the set of the ids that the broker coordinates. */
static GHashTable *read_probe(struct query *q, Request *probe, GHashTable *denied)
{
    GHashTable *loaded = g_hash_table_new(g_str_hash, g_str_equal);
    if (!request_wait(probe) && probe->err == EOPNOTSUPP) {
        WIRE_FOREACH (id, ((struct DescribeGroupsRequest *)probe->body)->Groups)
            g_hash_table_add(denied, (char *)*id);
        return loaded;
    }
    const struct DescribeGroupsResponse *r = query_response(q, probe);
    if (!r)
        return loaded;
    WIRE_FOREACH (g, r->Groups) {
        if (g->ErrorCode == KERR_NONE || g->ErrorCode == KERR_GROUP_ID_NOT_FOUND)
            g_hash_table_add(loaded, (char *)g->GroupId);
        else if (is_denial(g->ErrorCode))
            g_hash_table_add(denied, (char *)g->GroupId);
    }
    return loaded;
}

static void read_probes(struct query *q, const struct broker_listing *b, struct probed *ret)
{
    g_autoptr(GHashTable) before = read_probe(q, b->before, ret->denied), after = read_probe(q, b->after, ret->denied);
    g_autoptr(GHashTable) passed = barrier_passed(&b->barrier);
    /* After a broken connection, the list may come from a broker that has just started again. */
    bool same_connection = b->before->question.connection == b->after->question.connection;
    WIRE_FOREACH (id, ((struct DescribeGroupsRequest *)b->before->body)->Groups) {
        bool loaded = g_hash_table_contains(before, *id) && g_hash_table_contains(after, *id);
        if (loaded && !g_hash_table_contains(passed, *id))
            ret->stalled = &b->barrier;
        else if (loaded && same_connection)
            g_hash_table_insert(ret->covered, (char *)*id, GINT_TO_POINTER(b->list->broker));
    }
}

/* ---- where the probes go ---- */

static bool are_equal(const partition_leaders *a, const partition_leaders *b)
{
    return a->n == b->n && (a->n == 0 || memcmp(a->items, b->items, (size_t)a->n * sizeof *a->items) == 0);
}

/* If the leaders are unknown, one probe to every broker finds the coordinators. The two probes and the barrier of the
 * proof then go only to those, and cause no NOT_COORDINATOR errors. After a failure here, the remaining ids go to all
 * brokers. */
static void locate_coordinators(struct query *q, struct group_proof *p, const GArray *brokers)
{
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    g_autoptr(GHashTable) denied = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint k = 0; k < brokers->len; k++)
        g_ptr_array_add(requests, send_probe(q, &p->probed, g_array_index(brokers, int32_t, k)));
    for (int32_t i = 0; i < p->probed.n; i++)
        *wire_add(q->memory, p->routes) = -1;
    for (guint k = 0; k < requests->len; k++) {
        g_autoptr(GHashTable) loaded = read_probe(q, requests->pdata[k], denied);
        for (int32_t i = 0; i < p->probed.n; i++)
            if (g_hash_table_contains(loaded, p->probed.items[i]))
                p->routes.items[i] = g_array_index(brokers, int32_t, k);
    }
    query_take_failure(q);
    p->has_located = true;
}

/* Called when an id was not covered. The next try probes the new leaders if they have changed. Otherwise it probes all
 * brokers, because the cluster may map groups to partitions with another hash than was assumed. */
static void reroute(struct group_proof *p, const partition_leaders *leaders)
{
    if (p->routes.n == 0)
        return;
    p->routes = are_equal(&p->routes, leaders) ? (partition_leaders){0} : *leaders;
    p->retry = RETRY_AT_ONCE;
}

/* If Metadata does not show the offsets topic, the next listing starts with the coordinators that this one has
 * found. */
static void remember_routes(struct query *q, struct group_proof *p, GHashTable *covered)
{
    struct readers *readers = q->readers;
    p->routes = (partition_leaders){0};
    WIRE_FOREACH (id, p->probed)
        *wire_add(q->memory, p->routes) = GPOINTER_TO_INT(g_hash_table_lookup(covered, *id));
    pthread_mutex_lock(&readers->lock);
    g_array_append_vals(g_array_set_size(readers->coordinators, 0), p->routes.items, (guint)p->routes.n);
    pthread_mutex_unlock(&readers->lock);
}

static partition_leaders recall_routes(struct query *q)
{
    struct readers *readers = q->readers;
    partition_leaders routes = {0};
    pthread_mutex_lock(&readers->lock);
    for (guint k = 0; k < readers->coordinators->len; k++)
        *wire_add(q->memory, routes) = g_array_index(readers->coordinators, int32_t, k);
    pthread_mutex_unlock(&readers->lock);
    return routes;
}

/* ---- the weaker check ---- */

static void check_listed_once(struct query *q, const struct group_proof *p, const group_list *groups)
{
    WIRE_FOREACH (b, p->brokers) {
        WIRE_FOREACH (listed, ((const struct ListGroupsResponse *)b->list->response)->Groups) {
            const struct group *g = groups_find(groups, listed->GroupId);
            if (g && g->coordinator != b->list->broker)
                query_fail(q, EBUSY,
                        "brokers %d and %d both list group %s: its coordinator is changing, or both addresses lead to "
                        "one broker",
                        g->coordinator, b->list->broker, g->name);
        }
    }
}

static void compare_with_earlier(
        struct query *q, struct group_proof *p, const group_list *groups, const struct probed *probed)
{
    enum { RECENT_US = 2 * G_USEC_PER_SEC };
    struct readers *readers = q->readers;
    GHashTableIter it;
    gpointer id;
    p->lost = (group_ids){0};
    pthread_mutex_lock(&readers->lock);
    bool has_earlier = p->compared || g_get_monotonic_time() < readers->seen_groups_us + RECENT_US;
    g_hash_table_iter_init(&it, readers->seen_groups);
    while (g_hash_table_iter_next(&it, &id, NULL)) {
        if (g_hash_table_contains(probed->covered, id) || g_hash_table_contains(probed->denied, id))
            g_hash_table_iter_remove(&it);
        else if (!groups_find(groups, id))
            *wire_add(q->memory, p->lost) = arena_text(q->memory, id, strlen(id));
    }
    WIRE_FOREACH (g, *groups)
        g_hash_table_add(readers->seen_groups, g_strdup(g->id));
    if (has_earlier)
        readers->seen_groups_us = g_get_monotonic_time();
    pthread_mutex_unlock(&readers->lock);
    p->compared = true;
    if (p->lost.n > 0)
        query_fail(q, EBUSY, "no broker answers as the coordinator of group %s; try again", *p->lost.items);
    else if (!has_earlier)
        query_fail(q, EBUSY, "a coordinator may be changing; try again");
}

/* ---- sending one try ---- */

struct group_proof group_proof_begin(struct query *q)
{
    const partition_leaders leaders = offsets_leaders_in_tree(q);
    struct group_proof p = {.routes = leaders.n > 0 ? leaders : recall_routes(q)};
    p.partitions = p.routes.n;
    p.has_topic = p.routes.n > 0;
    p.topic_is_denied = leaders.n == 0 && q->kind.polled && offsets_topic_is_denied(q);
    return p;
}

static void ask_for_permissions(struct query *q, struct group_proof *p)
{
    p->cluster = query_send(q, p->brokers.items->list->broker, cluster_operations_request());
}

static void leave_out_unreachable(struct query *q, struct group_proof *p)
{
    int32_t kept = 0;
    WIRE_FOREACH (b, p->brokers) {
        if (request_wait(b->list) || b->list->err != ETIMEDOUT)
            p->brokers.items[kept++] = *b;
        else
            query_response(q, b->list);
    }
    p->brokers.n = kept;
    if (kept == 0)
        return;
    p->unreachable = query_take_failure(q);
    if (p->cluster->broker != p->brokers.items->list->broker)
        ask_for_permissions(q, p);
}

void group_proof_send(struct query *q, struct group_proof *p)
{
    g_autoptr(GArray) ids = query_brokers(q);
    if (p->partitions > 0 && !p->denied && !q->readers->probes_allowed)
        try_one_probe(q, p);
    p->probed = probe_ids(q->memory, p->denied ? 0 : p->partitions, q->readers->service.group_hash);
    p->retry = RETRY_AFTER_PAUSE;
    memset(&p->brokers, 0, sizeof p->brokers);
    if (ids->len == 0) {
        query_fail(q, ETIMEDOUT, "no broker is running");
        return;
    }
    if (p->probed.n > 0 && p->routes.n == 0 && !p->has_located && ids->len > 1)
        locate_coordinators(q, p, ids);
    const struct barrier_bypass bypass = barrier_read_bypass(q);
    for (guint k = 0; k < ids->len; k++) {
        int32_t broker = g_array_index(ids, int32_t, k);
        const group_ids probes = probes_for(q, p, ids, broker);
        struct broker_listing *b = wire_add(q->memory, p->brokers);
        b->metadata = p->topic_is_denied ? broker_ping(q, broker) : offsets_topic_ask(q, broker);
        b->before = send_probe(q, &probes, broker);
        b->barrier = barrier_send(q, &bypass, broker, &probes);
        b->list = query_send(q, broker, request_new(&ListGroupsRequest_message, 0));
        b->after = send_probe(q, &probes, broker);
    }
    ask_for_permissions(q, p);
    leave_out_unreachable(q, p);
}

/* ---- checking one try ---- */

static void fail_as_stalled(struct query *q, struct group_proof *p, const struct barrier *stalled)
{
    int err = barrier_errno(stalled);
    barrier_note_stall(q, stalled);
    if (!stalled->follows_bypass)
        p->retry = RETRY_AT_ONCE;
    else if (err == ETIMEDOUT)
        p->retry = RETRY_NEVER;
    query_fail(q, err, "groups may be missing: " STALE_COORDINATOR, stalled->broker);
}

static void fail_as_uncovered(struct query *q)
{
    query_fail(q, EBUSY,
            "a partition of " OFFSETS_TOPIC " has no loaded coordinator, so its groups are unknown; try again");
}

static int32_t count_covered(const struct group_proof *p, const struct probed *probed)
{
    int32_t n = 0;
    WIRE_FOREACH (id, p->probed)
        n += g_hash_table_contains(probed->covered, *id);
    return n;
}

/* Fails the query unless every id is covered. `partitions` may be UNKNOWN. A cluster without an offsets topic covers no
 * id, so that is a failure only if something shows that the topic exists. */
static void check_coverage(struct query *q, struct group_proof *p, const struct offsets_topic *topic,
        int32_t partitions, const struct probed *probed, const group_list *groups)
{
    int32_t covered = count_covered(p, probed);
    bool shows_topic = covered > 0 || partitions != UNKNOWN || p->has_topic;
    /* A broker that is catching up can know fewer partitions than the tree. */
    p->partitions = MAX(p->partitions, partitions == UNKNOWN ? USUAL_PARTITIONS : partitions);
    if (p->probed.n != p->partitions) {
        p->routes = topic->leaders;
        p->retry = RETRY_AT_ONCE;
        fail_as_uncovered(q);
    } else if (covered == p->probed.n) {
        p->has_topic = true;
        if (topic->status != OFFSETS_SHOWN)
            remember_routes(q, p, probed->covered);
    } else if (shows_topic || (groups->n == 0 && offsets_topic_has_config(q))) {
        reroute(p, &topic->leaders);
        fail_as_uncovered(q);
    }
}

static void check_coordinators(struct query *q, struct group_proof *p, const struct offsets_topic *topic,
        int32_t partitions, const group_list *groups)
{
    g_autoptr(GHashTable) covered = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) denied = g_hash_table_new(g_str_hash, g_str_equal);
    struct probed probed = {covered, denied, NULL};
    WIRE_FOREACH (b, p->brokers)
        if (b->before)
            read_probes(q, b, &probed);
    if (q->failure.err != 0)
        return;
    if (g_hash_table_size(denied) > 0) {
        p->denied = true;
        q->readers->probes_allowed = false;
    }
    if (probed.stalled) {
        fail_as_stalled(q, p, probed.stalled);
        return;
    }
    if (!p->denied)
        check_coverage(q, p, topic, partitions, &probed, groups);
    else if (partitions > 0)
        check_listed_once(q, p, groups);
    if (p->denied || (partitions == UNKNOWN && q->failure.err == 0))
        compare_with_earlier(q, p, groups, &probed);
}

static bool are_hosted(struct query *q, int32_t broker)
{
    return api_versions_show_hosted(request_wait(query_send(q, broker, api_versions_request())));
}

/* Returns the number of partitions of an offsets topic that Metadata does not show: 0 if the topic does not exist, or
 * UNKNOWN. */
static int32_t count_unshown(struct query *q, const struct group_proof *p, const GPtrArray *asked,
        const struct offsets_topic *topic, const group_list *groups)
{
    bool is_unknown = topic->status == OFFSETS_UNKNOWN;
    /* A tree that is not polled would have the topic if it existed. Hosted brokers keep groups without the topic. */
    if (is_unknown && (!q->kind.polled || are_hosted(q, p->cluster->broker)))
        return 0;
    int32_t partitions = p->unreachable.err == 0 ? offsets_count_in_log_dirs(q, asked) : UNKNOWN;
    if (is_unknown && partitions == 0 && (groups->n > 0 || p->has_topic))
        partitions = UNKNOWN;
    offsets_require_all_brokers(q, asked, topic, /* looks_unused= */ is_unknown && partitions == 0);
    return partitions;
}

void group_proof_check(struct query *q, struct group_proof *p, const group_list *groups)
{
    g_autoptr(GPtrArray) asked = g_ptr_array_new();
    WIRE_FOREACH (b, p->brokers)
        g_ptr_array_add(asked, b->metadata);
    const struct offsets_topic topic = offsets_topic_read(q, asked);
    int32_t partitions = topic.leaders.n;
    if (topic.status != OFFSETS_SHOWN && q->kind.polled)
        offsets_require_replicas(q);
    if (q->failure.err == 0)
        check_may_list_groups(q, p->cluster);
    if (q->failure.err == 0 && topic.status != OFFSETS_SHOWN)
        partitions = count_unshown(q, p, asked, &topic, groups);
    if (q->failure.err == 0 && partitions != 0)
        check_coordinators(q, p, &topic, partitions, groups);
    bool proved = q->failure.err == 0 && partitions > 0 && !p->denied;
    if (p->unreachable.err != 0 && !proved)
        q->failure = p->unreachable;
    if (proved)
        WIRE_FOREACH (g, *groups)
            g->view = VIEW_CURRENT;
}
