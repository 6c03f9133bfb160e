/* Which groups exist. ListGroups silently omits the groups of a leaderless offsets partition and those that ACLs hide,
 * so other requests must show that the list is complete. */
#include <errno.h>
#include <string.h>
#include "controller/state/live.h"

#define OFFSETS_TOPIC "__consumer_offsets"
#define DESCRIBE_OPERATION (1u << 8) /* AclOperation.DESCRIBE */
#define RECALL_US (2 * G_TIME_SPAN_SECOND)
/* Small enough for a busy broker to respond within the client's timeout. */
#define BATCH_SIZE 200

GPtrArray *live_send_batches(
        struct query *q, const group_list *groups, Request *(*make)(struct query *q, const GPtrArray *batch))
{
    GPtrArray *requests = g_ptr_array_new();
    struct group *all = groups->items;
    g_autofree bool *taken = g_new0(bool, (gsize)groups->n);
    for (int32_t first = 0; first < groups->n && q->failure.err == 0; first++) {
        if (taken[first])
            continue;
        g_autoptr(GPtrArray) batch = g_ptr_array_new();
        for (int32_t k = first; k < groups->n && batch->len < BATCH_SIZE; k++)
            if (all[k].coordinator == all[first].coordinator && all[k].type == all[first].type) {
                g_ptr_array_add(batch, &all[k]);
                taken[k] = true;
            }
        Request *r = make(q, batch);
        if (r)
            g_ptr_array_add(requests, query_send(q, all[first].coordinator, r));
    }
    return requests;
}

static void add_group(struct query *q, group_list *groups, const char *id, enum group_type type, int32_t coordinator)
{
    struct group *g = groups_add(q->memory, groups, id);
    g->type = type;
    g->coordinator = coordinator;
}

/* ---- the last listing: the kernel looks a group up for every file that is opened or listed ---- */

struct recent_group {
    int64_t expires_us;
    enum group_type type;
    int32_t coordinator;
    char id[];
};

static void remember(struct state *s, const group_list *groups)
{
    int64_t expires_us = g_get_monotonic_time() + RECALL_US;
    pthread_mutex_lock(&s->lock);
    g_hash_table_remove_all(s->recent_groups);
    WIRE_FOREACH (group, *groups) {
        size_t size = strlen(group->id) + 1;
        struct recent_group *recent = g_malloc(sizeof *recent + size);
        *recent = (struct recent_group){expires_us, group->type, group->coordinator};
        memcpy(recent->id, group->id, size);
        g_hash_table_insert(s->recent_groups, g_strdup(group->name), recent);
    }
    pthread_mutex_unlock(&s->lock);
}

bool live_recall_group(struct query *q, group_list *groups)
{
    struct state *s = q->state;
    pthread_mutex_lock(&s->lock);
    const struct recent_group *recent = g_hash_table_lookup(s->recent_groups, q->group);
    if (recent && g_get_monotonic_time() < recent->expires_us)
        add_group(q, groups, recent->id, recent->type, recent->coordinator);
    pthread_mutex_unlock(&s->lock);
    return groups->n > 0;
}

/* ---- is the list complete? ---- */

/* `metadata`: of the offsets topic, one Request for each broker. */
static const struct MetadataResponse *metadata_of(const GPtrArray *metadata, int32_t broker)
{
    for (guint k = 0; k < metadata->len; k++)
        if (((Request *)metadata->pdata[k])->broker == broker)
            return request_wait(metadata->pdata[k]);
    return NULL;
}

static bool knows_that_it_leads(const GPtrArray *metadata, int32_t broker, int32_t partition)
{
    const struct MetadataResponse *r = metadata_of(metadata, broker);
    if (!r || r->Topics.n != 1)
        return false;
    WIRE_FOREACH (p, r->Topics.items[0].Partitions) {
        if (p->PartitionIndex == partition)
            return p->LeaderId == broker;
    }
    return false;
}

static void check_leaders(struct query *q, const GPtrArray *metadata, const struct MetadataResponseTopic *t)
{
    WIRE_FOREACH (p, t->Partitions) {
        if (p->LeaderId < 0)
            query_fail(q, EIO, OFFSETS_TOPIC "-%d has no leader, so its groups are unknown", p->PartitionIndex);
        else if (!knows_that_it_leads(metadata, p->LeaderId, p->PartitionIndex))
            query_fail(q, EBUSY, "the leader of " OFFSETS_TOPIC "-%d is changing; read .state/settled and try again",
                    p->PartitionIndex);
    }
}

/* Without the leaders of the offsets topic, any broker may be a coordinator. */
static void check_all_brokers(struct query *q, const GPtrArray *metadata, const struct MetadataResponse *r)
{
    g_autoptr(GArray) down = brokers_down(q);
    if (down->len > 0)
        query_fail(q, ETIMEDOUT, "broker %d is down and may hold groups: this user cannot describe " OFFSETS_TOPIC,
                g_array_index(down, int32_t, 0));
    for (int32_t k = 0; r && k < r->Brokers.n; k++)
        if (!metadata_of(metadata, r->Brokers.items[k].NodeId))
            query_fail(q, EBUSY, "broker %d is new; read .state/settled and try again", r->Brokers.items[k].NodeId);
}

static void check_coordinators(struct query *q, const GPtrArray *metadata, Request *i)
{
    const struct MetadataResponse *r = !request_wait(i) && i->err == EOPNOTSUPP ? NULL : query_response(q, i);
    const struct MetadataResponseTopic *t = r && r->Topics.n == 1 ? r->Topics.items : NULL;
    if (!t || t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED) {
        check_all_brokers(q, metadata, r);
        return;
    }
    bool never_used = t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION && !lookup_topic_exists(q->tree, OFFSETS_TOPIC);
    if (!never_used && query_check(q, i, t->ErrorCode, "topic", OFFSETS_TOPIC))
        check_leaders(q, metadata, t);
}

/* A partition that has a replica on a running broker, as a request to that broker. NULL: the tree shows none. */
static Request *request_one_log(struct query *q)
{
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    for (guint k = 0; topics && k < topics->len; k++) {
        struct leader_and_isr state;
        if (!lookup_partition_state(q->tree, topics->pdata[k], 0, &state))
            continue;
        int32_t leader = state.leader;
        leader_and_isr_clear(&state);
        if (!lookup_is_registered(q->tree, leader) || lookup_topic_is_marked(q->tree, topics->pdata[k]))
            continue;
        Request *r = request_new(&DescribeLogDirsRequest_message, 0);
        struct DescribeLogDirsRequest *body = r->body;
        wire_add(q->memory, body->Topics)->Topic = request_text(r, topics->pdata[k]);
        *wire_add(q->memory, body->Topics.items->Partitions) = 0;
        return query_send(q, leader, r);
    }
    return NULL;
}

/* Before Kafka 2.8, try a request that needs the same permission. Redpanda refuses it with log dirs that hold nothing.
 */
static bool may_describe_log_dirs(struct query *q, int32_t broker)
{
    Request *of_one = request_one_log(q);
    const struct DescribeLogDirsResponse *r =
            query_response(q, of_one ? of_one : query_send(q, broker, request_new(&DescribeLogDirsRequest_message, 0)));
    if (!r || log_dirs_error(r) != KERR_NONE)
        return false;
    WIRE_FOREACH (dir, r->Results)
        if (!of_one || dir->ErrorCode != KERR_NONE || dir->Topics.n > 0)
            return true;
    return false;
}

static void check_permission(struct query *q, Request *i)
{
    const struct DescribeClusterResponse *r = request_wait(i);
    bool told = r && r->ErrorCode == KERR_NONE && r->ClusterAuthorizedOperations != INT32_MIN;
    if (told ? !((uint32_t)r->ClusterAuthorizedOperations & DESCRIBE_OPERATION) : !may_describe_log_dirs(q, i->broker))
        query_fail(q, EACCES,
                "Kafka hides groups from a user without the Describe permission on the cluster; "
                "a group that this user may describe can be read by name: cat .state/groups/GROUP/offsets");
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

static void add_listed(struct query *q, group_list *groups, Request *i, GHashTable *seen)
{
    const struct ListGroupsResponse *r = query_response(q, i);
    if (!r)
        return;
    query_check(q, i, r->ErrorCode, "its", "groups");
    WIRE_FOREACH (listed, r->Groups) {
        if (strcmp(listed->GroupState, "Dead") != 0 && g_hash_table_add(seen, (gpointer)listed->GroupId))
            add_group(q, groups, listed->GroupId, type_of(listed->GroupType), i->broker);
    }
}

void live_list_groups(struct query *q, group_list *groups)
{
    g_autoptr(GArray) brokers = query_brokers(q);
    g_autoptr(GPtrArray) metadata = g_ptr_array_new(), lists = g_ptr_array_new();
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    *groups = (group_list){0};
    if (brokers->len == 0) {
        query_fail(q, ETIMEDOUT, "no broker is running");
        return;
    }
    for (guint k = 0; k < brokers->len; k++) {
        int32_t broker = g_array_index(brokers, int32_t, k);
        Request *r = metadata_request();
        metadata_add_topic(r, q->tree, OFFSETS_TOPIC);
        g_ptr_array_add(metadata, query_send(q, broker, r));
        g_ptr_array_add(lists, query_send(q, broker, request_new(&ListGroupsRequest_message, 0)));
    }
    Request *cluster = request_new(&DescribeClusterRequest_message, 0);
    ((struct DescribeClusterRequest *)cluster->body)->IncludeClusterAuthorizedOperations = true;
    query_send(q, g_array_index(brokers, int32_t, 0), cluster);

    for (guint k = 0; k < lists->len; k++)
        add_listed(q, groups, lists->pdata[k], seen);
    groups_sort(groups);
    remember(q->state, groups);
    for (guint k = 0; k < metadata->len && q->failure.err == 0; k++)
        check_coordinators(q, metadata, metadata->pdata[k]);
    if (q->failure.err == 0)
        check_permission(q, cluster);
}
