/* The end offsets (high watermarks) of a group's partitions. A partition that does not exist has none. */
#include <errno.h>
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/remote/group_query.h"

#define LATEST_TIMESTAMP (-1)
#define CONSUMER_REPLICA_ID (-1)

static void read_leader(struct query *q, const struct group *group, const Request *i)
{
    const struct ListOffsetsRequest *request = i->question.body;
    const struct ListOffsetsResponse *r = i->response;
    WIRE_FOREACH (t, r->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            struct group_partition *offset = group_find_offset(group, t->Name, p->PartitionIndex);
            if (offset && query_check(q, i, p->ErrorCode, "topic", t->Name))
                offset->end = p->Offset;
        }
    }
    WIRE_FOREACH (t, request->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            if (group_find_offset(group, t->Name, p->PartitionIndex)->end < 0)
                query_fail(
                        q, EPROTO, "broker %d returned no end offset for %s-%d", i->broker, t->Name, p->PartitionIndex);
        }
    }
}

static void take_end_offsets(struct query *q)
{
    struct group_query *g = (struct group_query *)q;
    for (guint k = 0; k < q->responses->len; k++)
        if (query_response(q, q->responses->pdata[k]))
            read_leader(q, g->groups.items, q->responses->pdata[k]);
    g->done(q);
}

/* `requests`: leader -> its request. Partitions come topic by topic. */
static void add_partition(
        struct query *q, GHashTable *requests, const char *topic, const struct MetadataResponsePartition *p)
{
    if (p->LeaderId < 0) {
        query_fail(q, EIO, "%s-%d has no leader, so its end offset is unknown", topic, p->PartitionIndex);
        return;
    }
    struct ListOffsetsRequest *body = g_hash_table_lookup(requests, GINT_TO_POINTER(p->LeaderId));
    if (!body) {
        body = query_add(q, p->LeaderId, request_new(&ListOffsetsRequest_message, 1));
        body->ReplicaId = CONSUMER_REPLICA_ID;
        g_hash_table_insert(requests, GINT_TO_POINTER(p->LeaderId), body);
    }
    if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != topic)
        wire_add(q->memory, body->Topics)->Name = topic;
    struct ListOffsetsRequest_ListOffsetsPartition *wanted =
            wire_add(q->memory, body->Topics.items[body->Topics.n - 1].Partitions);
    wanted->PartitionIndex = p->PartitionIndex;
    wanted->Timestamp = LATEST_TIMESTAMP;
}

/* A broker that has just started may not know a topic that exists. */
static bool is_deleted(const struct query *q, const struct MetadataResponseTopic *t)
{
    struct mirror *tree = q->remote->config.mirror;
    return t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION &&
           (!lookup_topic_exists(tree, t->Name) || lookup_topic_is_marked(tree, t->Name));
}

static void ask_leaders(struct query *q)
{
    const struct group *group = ((struct group_query *)q)->groups.items;
    g_autoptr(GHashTable) requests = g_hash_table_new(NULL, NULL);
    for (int32_t k = 0; q->metadata && k < q->metadata->Topics.n; k++) {
        const struct MetadataResponseTopic *t = &q->metadata->Topics.items[k];
        if (!t->Name || is_deleted(q, t) || !query_check(q, q->responses->pdata[0], t->ErrorCode, "topic", t->Name))
            continue;
        WIRE_FOREACH (p, t->Partitions) {
            if (group_find_offset(group, t->Name, p->PartitionIndex))
                add_partition(q, requests, t->Name, p);
        }
    }
    query_send(q, take_end_offsets);
}

void groups_fetch_end_offsets(struct group_query *g, query_step *done)
{
    struct query *q = &g->query;
    if (q->error.err != 0) {
        done(q);
        return;
    }
    struct group *group = g->groups.items;
    q->topics.n = 0;
    group_merge_assignments(q->memory, group);
    WIRE_FOREACH (p, group->offsets) {
        if (p == group->offsets.items || strcmp(p->topic, p[-1].topic) != 0)
            *wire_add(q->memory, q->topics) = p->topic;
    }
    g->done = done;
    query_metadata(q, ask_leaders);
}
