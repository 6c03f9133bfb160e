/* Which groups exist. ListGroups silently omits the groups of a leaderless offsets partition and those that ACLs hide,
 * so other requests must show that the list is complete. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/remote/group_query.h"

#define OFFSETS_TOPIC "__consumer_offsets"
#define DESCRIBE_OPERATION (1u << 8) /* AclOperation.DESCRIBE */
#define RECALL_US (2 * G_TIME_SPAN_SECOND)
/* Small enough for a busy broker to respond within the client's timeout. */
#define BATCH_SIZE 200

/* ---- the set of groups ---- */

static int compare_ids(const void *a, const void *b)
{
    return strcmp(((const struct group *)a)->id, ((const struct group *)b)->id);
}

struct group *groups_find(const struct group_query *g, const char *id)
{
    const struct group key = {.id = id};
    return g->groups.n > 0 ? bsearch(&key, g->groups.items, (size_t)g->groups.n, sizeof key, compare_ids) : NULL;
}

void groups_in_batches(struct group_query *g, void (*add)(struct query *q, const GPtrArray *batch))
{
    struct group *all = g->groups.items;
    g_autofree bool *taken = g_new0(bool, (gsize)g->groups.n);
    for (int32_t first = 0; first < g->groups.n; first++) {
        if (taken[first])
            continue;
        g_autoptr(GPtrArray) batch = g_ptr_array_new();
        for (int32_t k = first; k < g->groups.n && batch->len < BATCH_SIZE; k++)
            if (all[k].coordinator == all[first].coordinator && all[k].type == all[first].type) {
                g_ptr_array_add(batch, &all[k]);
                taken[k] = true;
            }
        add(&g->query, batch);
    }
}

static void add_group(struct group_query *g, const char *id, enum group_type type, int32_t coordinator)
{
    struct query *q = &g->query;
    g_autofree char *name = group_file_name(id);
    *wire_add(q->memory, g->groups) = (struct group){.id = query_format(q, "%s", id),
            .name = query_format(q, "%s", name),
            .type = type,
            .coordinator = coordinator};
}

/* ---- the last listing: the kernel looks a group up for every file that is opened or listed ---- */

struct recent_group {
    int64_t expires_us;
    enum group_type type;
    int32_t coordinator;
    char id[];
};

static void remember(const struct group_query *g)
{
    struct remote *r = g->query.remote;
    int64_t expires_us = g_get_monotonic_time() + RECALL_US;
    pthread_mutex_lock(&r->lock);
    g_hash_table_remove_all(r->recent_groups);
    WIRE_FOREACH (group, g->groups) {
        size_t size = strlen(group->id) + 1;
        struct recent_group *recent = g_malloc(sizeof *recent + size);
        *recent = (struct recent_group){expires_us, group->type, group->coordinator};
        memcpy(recent->id, group->id, size);
        g_hash_table_insert(r->recent_groups, g_strdup(group->name), recent);
    }
    pthread_mutex_unlock(&r->lock);
}

bool groups_recall(struct group_query *g, const char *name)
{
    struct remote *r = g->query.remote;
    pthread_mutex_lock(&r->lock);
    const struct recent_group *recent = g_hash_table_lookup(r->recent_groups, name);
    if (recent && g_get_monotonic_time() < recent->expires_us)
        add_group(g, recent->id, recent->type, recent->coordinator);
    pthread_mutex_unlock(&r->lock);
    return g->groups.n > 0;
}

/* ---- is the list complete? ---- */

/* The first round is a pair of requests for each broker, then DescribeCluster. */
static guint count_brokers(const struct query *q)
{
    return q->responses->len / 2;
}

static const Request *metadata_item(const struct query *q, size_t k)
{
    return q->responses->pdata[2 * k];
}

static const Request *list_item(const struct query *q, size_t k)
{
    return q->responses->pdata[2 * k + 1];
}

static const struct MetadataResponse *metadata_of(const struct query *q, int32_t broker)
{
    for (guint k = 0; k < count_brokers(q); k++)
        if (metadata_item(q, k)->broker == broker)
            return metadata_item(q, k)->response;
    return NULL;
}

static bool knows_that_it_leads(const struct query *q, int32_t broker, int32_t partition)
{
    const struct MetadataResponse *r = metadata_of(q, broker);
    if (!r || r->Topics.n != 1)
        return false;
    WIRE_FOREACH (p, r->Topics.items[0].Partitions) {
        if (p->PartitionIndex == partition)
            return p->LeaderId == broker;
    }
    return false;
}

static void check_leaders(struct query *q, const struct MetadataResponseTopic *t)
{
    WIRE_FOREACH (p, t->Partitions) {
        if (p->LeaderId < 0)
            query_fail(q, EIO, OFFSETS_TOPIC "-%d has no leader, so its groups are unknown", p->PartitionIndex);
        else if (!knows_that_it_leads(q, p->LeaderId, p->PartitionIndex))
            query_fail(q, EBUSY, "the leader of " OFFSETS_TOPIC "-%d is changing; read .state/settled and try again",
                    p->PartitionIndex);
    }
}

/* Without the leaders of the offsets topic, any broker may be a coordinator. */
static void check_all_brokers(struct query *q, const struct MetadataResponse *r)
{
    g_autoptr(GArray) down = brokers_down(q->remote);
    if (down->len > 0)
        query_fail(q, ETIMEDOUT, "broker %d is down and may hold groups: this user cannot describe " OFFSETS_TOPIC,
                g_array_index(down, int32_t, 0));
    for (int32_t k = 0; r && k < r->Brokers.n; k++)
        if (!metadata_of(q, r->Brokers.items[k].NodeId))
            query_fail(q, EBUSY, "broker %d is new; read .state/settled and try again", r->Brokers.items[k].NodeId);
}

static void check_coordinators(struct query *q, const Request *i)
{
    const struct MetadataResponse *r = i->err == EOPNOTSUPP ? NULL : query_response(q, i);
    const struct MetadataResponseTopic *t = r && r->Topics.n == 1 ? r->Topics.items : NULL;
    if (!t || t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED) {
        check_all_brokers(q, r);
        return;
    }
    bool never_used = t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION &&
                      !lookup_topic_exists(q->remote->config.mirror, OFFSETS_TOPIC);
    if (!never_used && query_check(q, i, t->ErrorCode, "topic", OFFSETS_TOPIC))
        check_leaders(q, t);
}

static void finish_listing(struct query *q, bool denied)
{
    if (denied)
        query_fail(q, EACCES,
                "Kafka hides groups from a user without the Describe permission on the cluster; "
                "a group that this user may describe can be read by name: cat .state/groups/GROUP/offsets");
    ((struct group_query *)q)->done(q);
}

static void probed(struct query *q)
{
    const struct DescribeLogDirsResponse *r = query_response(q, q->responses->pdata[0]);
    finish_listing(q, r && log_dirs_error(r) != KERR_NONE);
}

static void check_permission(struct query *q, const Request *i)
{
    const struct DescribeClusterResponse *r = i->response;
    if (r && r->ErrorCode == KERR_NONE && r->ClusterAuthorizedOperations != INT32_MIN) {
        finish_listing(q, !((uint32_t)r->ClusterAuthorizedOperations & DESCRIBE_OPERATION));
        return;
    }
    /* Before Kafka 2.8, try a request that needs the same permission. */
    query_add(q, i->broker, request_new(&DescribeLogDirsRequest_message, 0));
    query_send(q, probed);
}

/* ---- listing ---- */

static enum group_type type_of(const char *name)
{
    static const char *const names[] = {"classic", "consumer", "share", "streams"};
    for (enum group_type type = GROUP_CLASSIC; type < GROUP_UNKNOWN; type++)
        if (g_ascii_strcasecmp(name, names[type]) == 0)
            return type;
    return *name ? GROUP_UNKNOWN : GROUP_CLASSIC;
}

static void add_listed(struct group_query *g, const Request *i, GHashTable *seen)
{
    const struct ListGroupsResponse *r = query_response(&g->query, i);
    if (!r)
        return;
    query_check(&g->query, i, r->ErrorCode, "its", "groups");
    WIRE_FOREACH (listed, r->Groups) {
        if (strcmp(listed->GroupState, "Dead") != 0 && g_hash_table_add(seen, (gpointer)listed->GroupId))
            add_group(g, listed->GroupId, type_of(listed->GroupType), i->broker);
    }
}

static void take_lists(struct query *q)
{
    struct group_query *g = (struct group_query *)q;
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint k = 0; k < count_brokers(q); k++)
        add_listed(g, list_item(q, k), seen);
    if (g->groups.n > 1)
        qsort(g->groups.items, (size_t)g->groups.n, sizeof *g->groups.items, compare_ids);
    remember(g);
    for (guint k = 0; k < count_brokers(q) && q->error.err == 0; k++)
        check_coordinators(q, metadata_item(q, k));
    if (q->error.err != 0)
        g->done(q);
    else
        check_permission(q, q->responses->pdata[q->responses->len - 1]);
}

void groups_list(struct group_query *g, query_step *done)
{
    struct query *q = &g->query;
    struct mirror *tree = q->remote->config.mirror;
    g_autoptr(GArray) brokers = lookup_brokers(tree);
    for (guint k = 0; k < brokers->len; k++) {
        int32_t broker = g_array_index(brokers, int32_t, k);
        Request *metadata = metadata_request();
        metadata_add_topic(metadata, tree, OFFSETS_TOPIC);
        query_add(q, broker, metadata);
        query_add(q, broker, request_new(&ListGroupsRequest_message, 0));
    }
    if (brokers->len > 0) {
        struct DescribeClusterRequest *cluster =
                query_add(q, g_array_index(brokers, int32_t, 0), request_new(&DescribeClusterRequest_message, 0));
        cluster->IncludeClusterAuthorizedOperations = true;
    } else {
        query_fail(q, ETIMEDOUT, "no broker is running");
    }
    g->groups = (typeof(g->groups)){0};
    g->done = done;
    query_send(q, take_lists);
}
