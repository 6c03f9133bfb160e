#include "controller/admin/readers/offsets_topic.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/readers/broker_reads.h"
#include "controller/kafka/fields.h"

partition_leaders offsets_leaders_in_tree(struct query *q)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(q->tree, OFFSETS_TOPIC, NULL);
    partition_leaders leaders = {0};
    for (int32_t k = 0; t && k < (int32_t)t->partitions->len; k++) {
        __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
        bool has_state = lookup_partition_state(q->tree, OFFSETS_TOPIC, k, &state);
        *wire_add(q->memory, leaders) = has_state ? state.leader : -1;
    }
    return leaders;
}

Request *offsets_topic_ask(struct query *q, int32_t broker)
{
    return broker_ask_topic(q, broker, OFFSETS_TOPIC);
}

int32_t offsets_leader_in(const struct MetadataResponse *r, int32_t partition)
{
    if (r && r->Topics.n == 1)
        WIRE_FOREACH (told, r->Topics.items->Partitions)
            if (told->PartitionIndex == partition)
                return told->LeaderId;
    return -1;
}

static bool responds(const GPtrArray *asked, int32_t broker)
{
    for (guint k = 0; k < asked->len; k++) {
        Request *r = asked->pdata[k];
        if (r->broker == broker)
            return request_wait(r) != NULL;
    }
    return false;
}

/* All brokers must agree, because one that was cut off still answers as the coordinator. */
static void check_leaders(struct query *q, const GPtrArray *asked, const struct MetadataResponse *r)
{
    const struct MetadataResponseTopic *t = r->Topics.items;
    const struct MetadataResponse *first = request_wait(asked->pdata[0]);
    if (t->Partitions.n <= 0)
        query_fail(q, EBUSY, "a broker knows no partition of " OFFSETS_TOPIC " yet; try again");
    WIRE_FOREACH (told, t->Partitions) {
        if (!metadata_find_broker(r, told->LeaderId))
            query_fail(q, EIO, OFFSETS_TOPIC "-%d has no leader, so its groups are unknown", told->PartitionIndex);
        else if (!responds(asked, told->LeaderId) || offsets_leader_in(first, told->PartitionIndex) != told->LeaderId)
            query_fail(q, EBUSY, "the leader of " OFFSETS_TOPIC "-%d is changing; read .state/settled and try again",
                    told->PartitionIndex);
    }
}

static void read_response(struct query *q, const GPtrArray *asked, Request *i, struct offsets_topic *ret)
{
    const struct MetadataResponse *r = !request_wait(i) && i->err == EOPNOTSUPP ? NULL : query_response(q, i);
    const struct MetadataResponseTopic *t = r && r->Topics.n == 1 ? r->Topics.items : NULL;
    if (r && r->Brokers.n <= 0)
        query_fail(q, EBUSY, "broker %d has just started and knows no topics yet; try again", i->broker);
    if (!t || t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED) {
        ret->status = OFFSETS_DENIED;
        return;
    }
    if (t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION && !lookup_topic_exists(q->tree, OFFSETS_TOPIC))
        return;
    if (query_check(q, i, t->ErrorCode, "topic", OFFSETS_TOPIC))
        check_leaders(q, asked, r);
    /* A broker that is catching up can know fewer partitions than another. */
    for (int32_t k = ret->leaders.n; k < t->Partitions.n; k++)
        *wire_add(q->memory, ret->leaders) = offsets_leader_in(r, k);
    if (ret->status == OFFSETS_UNKNOWN)
        ret->status = OFFSETS_SHOWN;
}

struct offsets_topic offsets_topic_read(struct query *q, const GPtrArray *asked)
{
    struct offsets_topic topic = {.status = OFFSETS_UNKNOWN};
    for (guint k = 0; k < asked->len; k++)
        read_response(q, asked, asked->pdata[k], &topic);
    return topic;
}

/* ---- a topic that is not shown ---- */

bool offsets_topic_is_denied(struct query *q)
{
    Request *r = metadata_request();
    metadata_add_topic(r, q->tree, OFFSETS_TOPIC);
    struct failure earlier = query_take_failure(q);
    const struct MetadataResponse *response = query_ask_any(q, r, -1);
    q->failure = earlier;
    return response && response->Topics.n == 1 && response->Topics.items->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED;
}

int32_t offsets_count_in_log_dirs(struct query *q, const GPtrArray *asked)
{
    enum { MAX_PARTITIONS = 1000 };
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    int32_t partitions[MAX_PARTITIONS + 1], count = 0; /* The last one shows whether the topic has more. */
    for (int32_t k = 0; k <= MAX_PARTITIONS; k++)
        partitions[k] = k;
    for (guint k = 0; k < asked->len; k++) {
        const Request *metadata = asked->pdata[k];
        g_ptr_array_add(requests, broker_ask_logs(q, metadata->broker, OFFSETS_TOPIC, partitions, MAX_PARTITIONS + 1));
    }
    for (guint k = 0; k < requests->len; k++) {
        const struct DescribeLogDirsResponse *r = request_wait(requests->pdata[k]);
        if (!r || log_dirs_error(r) != KERR_NONE)
            return UNKNOWN;
        WIRE_FOREACH (dir, r->Results)
            WIRE_FOREACH (t, dir->Topics)
                WIRE_FOREACH (log, t->Partitions)
                    if (strcmp(t->Name, OFFSETS_TOPIC) == 0)
                        count = MAX(count, MIN(log->PartitionIndex, MAX_PARTITIONS) + 1);
    }
    if (count > MAX_PARTITIONS)
        query_fail(q, EOPNOTSUPP,
                "groups may be missing: " OFFSETS_TOPIC
                " has more than %d partitions, and the cluster does not show them to this user",
                MAX_PARTITIONS);
    return count;
}

bool offsets_topic_has_config(struct query *q)
{
    static const char *const keys[] = {"cleanup.policy", NULL};
    Request *r = describe_configs_request();
    describe_configs_add(r, RESOURCE_TOPIC, OFFSETS_TOPIC, keys);
    const struct DescribeConfigsResponse *response = query_ask_any(q, r, -1);
    return response && response->Results.n == 1 && response->Results.items->ErrorCode == KERR_NONE;
}

void offsets_require_replicas(struct query *q)
{
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    for (guint k = 0; topics && k < topics->len; k++) {
        g_autoptr(TopicAssignment) t = topic_assignment_read(q->tree, topics->pdata[k], NULL);
        if (!t || t->partitions->len == 0)
            continue;
        if (g_array_index(t->partitions, struct partition_assignment, 0).replicas->n == 0)
            query_fail(q, EOPNOTSUPP,
                    "the cluster shows neither " OFFSETS_TOPIC " nor any replicas, so its lists may omit groups; "
                    "a group can be read by name: cat .state/groups/GROUP/offsets");
        return;
    }
}

static bool holds_replica(const struct query *q, int32_t broker)
{
    g_autoptr(GHashTable) holders = brokers_with_replicas(q->tree);
    return g_hash_table_contains(holders, GINT_TO_POINTER(broker));
}

void offsets_require_all_brokers(
        struct query *q, const GPtrArray *asked, const struct offsets_topic *topic, bool looks_unused)
{
    const char *why = topic->status == OFFSETS_DENIED ? "this user cannot describe" : "the cluster does not show";
    g_autoptr(GArray) down = brokers_down(q);
    for (guint k = 0; k < down->len && q->failure.err == 0; k++) {
        int32_t broker = g_array_index(down, int32_t, k);
        if (!looks_unused || holds_replica(q, broker) || offsets_topic_has_config(q))
            query_fail(q, ETIMEDOUT, "broker %d is down and may hold groups: %s " OFFSETS_TOPIC, broker, why);
    }
    for (guint k = 0; k < asked->len; k++) {
        const struct MetadataResponse *r = request_wait(asked->pdata[k]);
        for (int32_t i = 0; r && i < r->Brokers.n; i++)
            if (!responds(asked, r->Brokers.items[i].NodeId))
                query_fail(q, EBUSY, "broker %d is new; read .state/settled and try again", r->Brokers.items[i].NodeId);
    }
}
